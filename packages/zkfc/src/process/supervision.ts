/** Finds out whether anything would restart a NameNode that is killed or exits in a failover. */
import type { Exec } from '@baton/runtime'
import { readUnit } from '@baton/runtime/unit-properties'
import { numbersOf, systemdGroupIn } from '@baton/runtime/proc/process-files'
import { restartsAfterFailure } from './restart-setting.ts'

const ANSWER_WITHIN_MS = 5_000
/** A shell that runs a script may be a loop that restarts the NameNode, but a login shell is not. */
const INTERACTIVE_SHELL = /^-?(?:\S*\/)?(?:ba|z|k)?sh\0(?:(?:-[il]+|--login)\0)*$/

/**
 * Returns true only if that is certain: no living parent could be a supervisor, and the process is
 * not the main one of a unit that restarts it. `read` returns an empty text for a hidden file.
 */
export async function isUnsupervised(
  pid: number,
  read: (path: string) => Promise<string>,
  exec: Exec,
): Promise<boolean> {
  const status = await read(`/proc/${pid}/status`)
  const [parent = 0] = numbersOf('PPid', status)
  // The end of a container's main process usually makes its runtime start the container again.
  if (numbersOf('NSpid', status).length > 1) return false
  if (INTERACTIVE_SHELL.test(await read(`/proc/${parent}/cmdline`))) return parent !== 1
  if (!['systemd\n', 'init\n'].includes(await read(`/proc/${parent}/comm`))) return false
  const group = systemdGroupIn(await read(`/proc/${pid}/cgroup`))
  const [, path = '', unit] = /^(.*)\/([^/]+\.service)$/.exec(group) ?? []
  if (unit === undefined) return true
  if (path.includes('/user@')) return false
  // A process that was started over ssh or by cron is in their unit, which does not restart it.
  const options = { env: { PATH: '/usr/bin:/bin', LC_ALL: 'C' }, timeoutMs: ANSWER_WITHIN_MS }
  const run = async (command: readonly string[]) => (await exec.run(command, options)).stdout
  const { MainPID, Restart = '' } = await readUnit(run, unit, ['MainPID', 'Restart'])
  return MainPID !== undefined && !(MainPID === pid && restartsAfterFailure(Restart))
}
