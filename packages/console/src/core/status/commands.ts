/** Chooses the commands in the advice, so that they fit the way in which the daemons are run. */
import { isRefused } from './answers.ts'
import type { Answer, Daemon, NameserviceFacts } from './facts.ts'

type Setup = Pick<NameserviceFacts, 'setup'>
type Verb = 'start' | 'restart'

const USUAL_UNITS: Readonly<Record<Daemon, string | undefined>> = {
  server: 'baton-server',
  journalnode: 'baton-journalnode',
  zkfc: 'baton-zkfc',
  namenode: undefined,
}

/** The other hosts of the cluster are assumed to run a daemon in the same way as this host. */
function unitOf({ setup }: Setup, daemon: Daemon): string | undefined {
  if (setup?.isWithoutSystemd === true) return undefined
  return setup?.units[daemon]?.name ?? USUAL_UNITS[daemon]
}

export function commandTo(view: Setup, verb: Verb, daemon: Daemon): string {
  const unit = unitOf(view, daemon)
  // `systemctl start` does nothing for a unit that stays active after its process has exited.
  const staysActive = view.setup?.units[daemon]?.staysActive === true
  if (unit !== undefined) return `systemctl ${staysActive ? 'restart' : verb} ${unit}`
  const stop = daemon === 'server' ? 'stop its process' : `hdfs --daemon stop ${daemon}`
  const start = {
    server: 'baton server ZOO_CFG',
    journalnode:
      "hdfs --daemon start journalnode (without Baton's shell profile: baton journalnode)",
    zkfc: "hdfs --daemon start zkfc (without Baton's shell profile: baton zkfc)",
    namenode: 'hdfs --daemon start namenode',
  }[daemon]
  return verb === 'start' ? start : `${stop}, then ${start}`
}

export function commandForLog(view: Setup, daemon: Daemon): string {
  const unit = unitOf(view, daemon)
  return unit === undefined ? 'read the end of the log' : `journalctl -u ${unit} -n 50`
}

/** A daemon that hangs needs `restart`, because `start` does nothing while its process exists. */
export function verbFor(answer: Answer<unknown>): Verb {
  return isRefused(answer) ? 'start' : 'restart'
}

/**
 * Returns the advice for a daemon of this host that does not listen, if the state of its unit shows
 * that starting it would not help. Otherwise returns undefined.
 */
export function adviseOnUnit(
  view: Setup,
  daemon: Daemon,
  host: string,
  answer: Answer<unknown>,
): string | undefined {
  const unit = view.setup?.units[daemon]
  if (unit?.host !== host || !isRefused(answer)) return undefined
  const { name, state, lastError } = unit
  const log = `sudo ${commandForLog(view, daemon)}`
  if (state === 'starting') {
    return `wait: systemd has started ${name} on ${host}, which does not listen yet. If that lasts: ${log}`
  }
  if (state === 'restarting') {
    const cause = lastError === '' ? `find the reason with ${log}` : `correct this: ${lastError}`
    return `systemd is restarting ${name} on ${host} by itself. If it keeps exiting, ${cause}`
  }
  if (state !== 'failed' || lastError === '') return undefined
  return `on ${host}: correct the error with which ${name} has exited (${lastError}), then ${commandTo(view, 'start', daemon)}`
}
