/**
 * Switches between the old and the new daemon on the disk. In every state between two operations, a
 * boot starts at most one of them, and it starts one if an enabled unit has run the old daemon.
 */
import { dirname } from 'node:path'
import type { Daemon } from '@baton/host/daemons/daemons'
import { RECORD_DIRECTORY } from '@baton/host/daemons/adoption-records'
import { systemctl } from '../operations/systemctl.ts'
import type { Host } from '../operations/host.ts'
import { UNIT_DIRECTORY } from '../operations/unit-writing.ts'
import { textFile } from './added-files.ts'
import { isForwarding } from './old-names.ts'
import { keepsUnit, readRecords, recordPath, type Adoption } from './records.ts'

const BOOT_TARGET = 'multi-user.target'
/** These patterns match the command line of a Java daemon, but not their own text. */
export const JAVA_PATTERNS = {
  journalnode: 'server[.]JournalNode',
  server: 'zookeeper[.]server[.].*Main',
  namenode: 'namenode[.]NameNode',
  zkfc: 'tools[.]DFSZKFailoverController',
}

const startBlockPath = (unit: string): string =>
  `/run/systemd/system/${unit}.d/baton-adopt-hold.conf`

/**
 * Lets each start of the new unit fail while the Java process runs. The old names forward before that
 * process stops, and this program may be killed in between. systemd repeats a failed start, so the
 * new daemon follows as soon as the old one exits.
 */
export async function blockStart(host: Host, adoption: Adoption, old?: Daemon): Promise<void> {
  if (old === undefined || !adoption.files.some(isForwarding)) return
  const { part, unit } = adoption
  const runs = `grep -qs "${JAVA_PATTERNS[part]}" /proc/${old.process.pid}/cmdline`
  const refuse = `echo "The Java daemon still runs. Repeat baton adopt."; exit 1`
  // The unit has the PATH and the libraries of the daemon's account, so root must not run this.
  const line = `ExecStartPre=/bin/sh -c 'if ${runs}; then ${refuse}; fi'`
  await host.write(textFile(startBlockPath(unit), ['[Service]', line]))
}

/** Removes the file of `blockStart`, as a reboot does. */
export async function unblockStart(host: Host, unit: string): Promise<void> {
  for (const path of [startBlockPath(unit), dirname(startBlockPath(unit))]) await host.remove(path)
}

/** The forwarding files come last, when the new unit has all its settings. */
export async function writeFiles(host: Host, { files, obsolete = [] }: Adoption): Promise<void> {
  for (const file of files) if (!isForwarding(file)) await host.write(file)
  for (const file of files.filter(isForwarding)) await host.write(file)
  for (const path of obsolete) await host.remove(path)
}

/** systemd does not reload yet, so the old unit still has its own command for the stop. */
export async function forwardOldUnits(host: Host, adoption: Adoption): Promise<void> {
  for (const file of adoption.files.filter(isForwarding)) await host.write(file)
  await enable(host, adoption)
}

/** `systemctl enable` would also create the links of the unit's `Alias=` and `Also=`. */
export async function enable(host: Host, adoption: Adoption): Promise<void> {
  if (keepsUnit(adoption) && adoption.wasEnabled) return
  await systemctl(host, 'add-wants', BOOT_TARGET, adoption.unit, '--no-reload')
}

/** Without the link, Hadoop's scripts ignore the new unit too. */
export async function switchToOldUnits(host: Host, adoption: Adoption): Promise<void> {
  if (!(keepsUnit(adoption) && adoption.wasEnabled))
    await host.remove(`${UNIT_DIRECTORY}/${BOOT_TARGET}.wants/${adoption.unit}`)
  const forwarding = adoption.files.filter(isForwarding)
  for (const { path } of forwarding.toReversed()) await host.remove(path)
  if (forwarding.length > 0) await systemctl(host, 'daemon-reload')
}

/** Removes the files that no other part needs. */
export async function removeFiles(host: Host, adoption: Adoption): Promise<void> {
  const { part, files, obsolete = [], directories } = adoption
  const others = Object.values(await readRecords(host)).filter(record => record.part !== part)
  const needed = others.flatMap(record => record.files.map(({ path }) => path))
  const own = [...files.map(({ path }) => path), ...obsolete]
  for (const path of own) if (!needed.includes(path)) await host.remove(path)
  for (const directory of directories) await host.remove(directory)
  await systemctl(host, 'daemon-reload')
}

/** Removes every trace of an adoption, with its record last. */
export async function removeAdoption(host: Host, adoption: Adoption): Promise<void> {
  await switchToOldUnits(host, adoption)
  if (!keepsUnit(adoption)) {
    await host.run(['systemctl', 'stop', adoption.unit])
    await host.run(['systemctl', 'reset-failed', adoption.unit])
  }
  await unblockStart(host, adoption.unit)
  await removeFiles(host, adoption)
  await host.remove(recordPath(adoption.part))
  await host.remove(RECORD_DIRECTORY)
}
