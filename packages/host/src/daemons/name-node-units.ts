import { join } from 'node:path'
import type { Unit } from '@baton/diagnosis/check'
import type { Configuration } from '@baton/hadoop'
import type { HostIo } from '../access/host-io.ts'
import { list, read } from '../access/readable-files.ts'
import { mayRunNameNode } from './local-name-node.ts'

/** The unit directories in systemd's order of precedence. */
const DIRECTORIES = ['/etc/systemd/system', '/usr/lib/systemd/system', '/lib/systemd/system']
const NAMENODE = /(^|[^a-z])namenode[^/]*\.service$/i

/** Finds the systemd units of NameNodes. Files that this user cannot read are skipped. */
export async function nameNodeUnits(
  io: HostIo,
  conf: Configuration,
  directories: readonly string[] = DIRECTORIES,
): Promise<readonly Unit[]> {
  // Some sites install every unit on every host.
  if (!(await mayRunNameNode(io, conf))) return []
  const listed = await Promise.all(directories.map(async path => [path, await list(path)] as const))
  const found = listed.flatMap(([path, names]) =>
    names.filter(name => NAMENODE.test(name)).map(name => [name, join(path, name)] as const),
  )
  const first = new Map(found.toReversed())
  return Promise.all(
    [...first].map(async ([name, file]) => {
      const dropIns = directories.toReversed().map(async path => {
        const added = join(path, `${name}.d`)
        return (await list(added)).filter(one => one.endsWith('.conf')).map(one => join(added, one))
      })
      const files = [file, ...(await Promise.all(dropIns)).flat()]
      const texts = await Promise.all(files.map(read))
      const lines = texts.join('\n').matchAll(/^\s*Restart\s*=\s*(\S*)/gm)
      return { name, files, restart: [...lines].at(-1)?.[1] || 'no' }
    }),
  )
}
