import { waitFor } from '@baton/host/access/commands'
import type { Daemon } from '@baton/host/daemons/daemons'
import type { HostProcess } from '@baton/host/access/host-reader'
import { requireNone } from '@baton/host/access/obstacle'
import { sideEffectsOf } from '@baton/host/daemons/side-effects'
import { numberAfter, stateIn } from '@baton/runtime/proc/process-files'
import type { Host } from './host.ts'
import { WITHOUT_DEPENDENTS } from './unit-writing.ts'

const STOP_WITHIN_MS = 120_000

/**
 * Stops a daemon through its unit or with SIGTERM, and waits until its process is gone. It sends
 * SIGKILL only if `killAfterMs` is given. Throws `CommandFailure` before it acts if anything else
 * might stop too. With `isAlone`, the services that require the unit keep running.
 */
export async function stopDaemon(
  host: Host,
  daemon: Daemon,
  killAfterMs = Infinity,
  { isAlone = false } = {},
): Promise<void> {
  const { kind, process, starter } = daemon
  requireNone(await sideEffectsOf(host, daemon, isAlone ? 'stopAlone' : 'stop'))
  // A unit's command may fail, and the daemon may end by itself, so only the wait below decides.
  if (starter.by === 'unit') {
    await host.run([
      'systemctl',
      'stop',
      starter.unit.name,
      ...(isAlone ? [WITHOUT_DEPENDENTS] : []),
    ])
    // A JVM exits with 143 after SIGTERM, which leaves many units in the state "failed".
    await host.run(['systemctl', 'reset-failed', starter.unit.name])
  }
  const signal = (name: string) =>
    host.run(['sh', '-c', 'kill -s "$0" "$1"', name, `${process.pid}`])
  if (await exists(host, process)) await signal('TERM')
  const killAtMs = host.now() + killAfterMs
  await waitFor(
    host,
    STOP_WITHIN_MS,
    `The ${kind} (process ${process.pid}) has not stopped within ${STOP_WITHIN_MS / 1000} s.`,
    async () => {
      if (!(await exists(host, process))) return true
      if (host.now() >= killAtMs) await signal('KILL')
      return false
    },
  )
}

/** An exiting JVM loses its command line before it closes its ports and locks. */
async function exists(host: Host, { pid }: HostProcess): Promise<boolean> {
  const status = await host.read(`/proc/${pid}/status`)
  if (status === undefined) return false
  const isZombie = stateIn(status) === 'Z' && numberAfter('Threads', status) === 1
  return !isZombie
}
