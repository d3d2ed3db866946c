/**
 * Switches between the old and the new daemon on the disk. In every state between two operations, a
 * boot starts at most one of them, and it starts one if an enabled unit has run the old daemon.
 */
import type { Host } from '../host/host.ts'
import { systemctl, UNIT_DIRECTORY } from '../host/systemd.ts'
import { isForwarding } from './old-names.ts'
import { keepsUnit, readRecords, RECORD_DIRECTORY, recordPath, type Adoption } from './records.ts'

const TARGET = 'multi-user.target'

/** The forwarding files come last, when the new unit has all its settings. */
export async function writeFiles(host: Host, { files, obsolete = [] }: Adoption): Promise<void> {
  for (const file of files) if (!isForwarding(file)) await host.write(file)
  for (const file of files.filter(isForwarding)) await host.write(file)
  for (const path of obsolete) await host.remove(path)
}

/** systemd does not reload yet, so the old unit still has its own command for the stop. */
export async function switchOn(host: Host, adoption: Adoption): Promise<void> {
  for (const file of adoption.files.filter(isForwarding)) await host.write(file)
  await enable(host, adoption)
}

/** `systemctl enable` would also create the links of the unit's `Alias=` and `Also=`. */
export async function enable(host: Host, adoption: Adoption): Promise<void> {
  if (keepsUnit(adoption) && adoption.wasEnabled) return
  await systemctl(host, 'add-wants', TARGET, adoption.unit, '--no-reload')
}

/** Without the link, Hadoop's scripts ignore the new unit too. */
export async function switchOff(host: Host, adoption: Adoption): Promise<void> {
  if (!(keepsUnit(adoption) && adoption.wasEnabled))
    await host.remove(`${UNIT_DIRECTORY}/${TARGET}.wants/${adoption.unit}`)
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
export async function forget(host: Host, adoption: Adoption): Promise<void> {
  await switchOff(host, adoption)
  if (!keepsUnit(adoption)) {
    await host.run(['systemctl', 'stop', adoption.unit])
    await host.run(['systemctl', 'reset-failed', adoption.unit])
  }
  await removeFiles(host, adoption)
  await host.remove(recordPath(adoption.part))
  await host.remove(RECORD_DIRECTORY)
}
