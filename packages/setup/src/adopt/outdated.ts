/**
 * Finds what is outdated in an adoption, and plans its update. Operators may have edited the files
 * since, so an update keeps the text on the disk.
 */
import type { Daemon } from '@baton/host/daemons/daemons'
import { cmd } from '@baton/runtime'
import type { Host, HostFile } from '../operations/host.ts'
import { HOME_FILE, homeFile, isProfile } from './added-files.ts'
import type { Surroundings } from './cluster.ts'
import { isBlocking } from './old-names.ts'
import { PARTS, type Part } from './parts.ts'
import type { Adoption } from './records.ts'
import { isSameDirectory } from './unit-hadoop.ts'

/** A record of format 1 can be undone, but not updated. */
export function mustBeRepeated({ format, files }: Adoption): boolean {
  return format === 1 && files.length > 0
}

export function adviseToRepeat(parts: readonly Part[]): string {
  // The undo of a NameNode alone would leave its controller without a restart after a kill.
  const isNamed = (part: Part): boolean =>
    parts.includes(part) || (part === 'zkfc' && parts.includes('namenode'))
  const names = PARTS.filter(isNamed).join(' ')
  return `Undo the adoption and adopt again, which restarts the daemons. Run as root ${cmd`baton adopt ${names} --undo`}, and then ${cmd`baton adopt ${names}`}`
}

/** Returns phrases such as "Hadoop has moved from /opt/a to /opt/b". */
export async function findOutdated(
  host: Host,
  record: Adoption,
  daemon: Daemon | undefined,
): Promise<readonly string[]> {
  const { part, files } = record
  // The playbooks write a record without files for a unit that they maintain themselves.
  if (files.length === 0) return []
  if (record.isUpdating) return ['an update has not finished']
  if (mustBeRepeated(record)) return ['release 0.7.0 has written its files']
  const profile = files.find(isProfile)?.path
  if (profile === undefined) return []
  const [recorded, home] = [(await host.read(HOME_FILE))?.trimEnd(), daemon?.hadoopHome]
  const hasMoved =
    part === 'namenode' && recorded && home && !(await isSameDirectory(host, recorded, home))
  return [
    ...((await host.stat(profile)) ? [] : [`${profile} is missing`]),
    ...(hasMoved ? [`Hadoop has moved from ${recorded} to ${home}`] : []),
  ]
}

/** Returns the adoption as it is after its update. `daemon` runs in the adoption's unit. */
export async function updatedAdoption(
  { host, profile }: Surroundings,
  record: Adoption,
  daemon: Daemon | undefined,
): Promise<Adoption> {
  if (record.isUpdating) return record
  const texts = new Map<string, HostFile>()
  for (const file of record.files.filter(one => !isBlocking(one))) {
    const text = isProfile(file) ? profile : ((await host.read(file.path)) ?? file.text)
    texts.set(file.path, { ...file, text })
  }
  const home = daemon?.hadoopHome ?? record.identity.env['HADOOP_HOME']
  if (record.part === 'namenode' && home && record.files.some(isProfile)) {
    if (daemon || !texts.has(HOME_FILE)) texts.set(HOME_FILE, homeFile(home))
  }
  return { ...record, files: [...texts.values()] }
}
