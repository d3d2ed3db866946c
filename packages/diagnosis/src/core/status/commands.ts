/**
 * Chooses the commands in the advice, so that they fit the way in which the daemons are run: by
 * systemd, by Hadoop's scripts, or in pods.
 */
import { isRefused } from './answers.ts'
import type { Answer, Daemon, NameNodeFacts, NameserviceFacts } from './facts.ts'
import { adviseOnSilentPod, describePod, killInPod, logOfPod, podOf } from './pods.ts'
import { restartPod, runInPod } from './pods.ts'

type Setup = Pick<NameserviceFacts, 'setup' | 'kubernetes'>
type NameNode = Pick<NameNodeFacts, 'host' | 'startCommand'>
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

/** Returns the command for an ordinary host. For a pod, `adviseInsteadOfStart` comes first. */
export function commandTo(view: Setup, verb: Verb, daemon: Daemon): string {
  const unit = unitOf(view, daemon)
  // `systemctl start` does nothing for a unit that stays active after its process has exited.
  const staysActive = view.setup?.units[daemon]?.staysActive === true
  // Baton's package installs its server's unit also where the site has a ZooKeeper of its own.
  // An unused unit suggests that only on a host that should run a server.
  if (unit === USUAL_UNITS.server && view.setup?.isServerUnitUnused) {
    return view.setup.units.server?.host === undefined
      ? `systemctl ${verb} ${unit} (or for Apache ZooKeeper: zkServer.sh ${verb})`
      : `zkServer.sh ${verb} (or for Baton's server: systemctl ${verb} ${unit})`
  }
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

/** Returns the command that starts or restarts a daemon, and says where to run it. */
export function commandOn(view: Setup, verb: Verb, daemon: Daemon, host: string): string {
  const pod = podOf(view, host)
  if (pod === undefined) return `on ${host}: ${commandTo(view, verb, daemon)}`
  return verb === 'restart' ? restartPod(pod, daemon) : describePod(pod)
}

/** Returns the command that restarts a daemon, for advice that has already named `host`. */
export function commandToRestart(view: Setup, daemon: Daemon, host: string): string {
  const pod = podOf(view, host)
  return pod === undefined ? commandTo(view, 'restart', daemon) : restartPod(pod, daemon)
}

/** Like `commandToRestart`, for several hosts. The result can end a sentence. */
export function restartThere(view: Setup, daemon: Daemon, hosts: readonly string[]): string {
  const restart = (host: string): string =>
    `${commandToRestart(view, daemon, host)}${podOf(view, host) ? '' : ' there'}`
  return [...new Set(hosts.map(restart))].join('; ')
}

export function startCommandFor(view: Setup, { startCommand }: NameNode): string {
  return startCommand ?? commandTo(view, 'start', 'namenode')
}

/** Says how to kill a NameNode and get it back, for advice that has already named its host. */
export function adviseKill(view: Setup, node: NameNode, pid?: number): string {
  const pod = podOf(view, node.host)
  if (pod !== undefined) return `kill it with ${killInPod(pod, pid)}, and Kubernetes restarts it`
  const kill = pid === undefined ? 'kill its process (kill -9)' : `kill -9 ${pid}`
  return `${kill}, then ${startCommandFor(view, node)}`
}

/** Returns the commands that end NameNodes in pods, in parentheses. A host needs no command. */
export function stopCommands(view: Setup, nodes: readonly NameNode[]): string {
  const commands = nodes.flatMap(({ host }) => podOf(view, host) ?? []).map(pod => killInPod(pod))
  return commands.length === 0 ? '' : ` (${commands.join('; ')})`
}

/** Says how to see the cluster from the place of a NameNode. */
export function adviseStatusOn(view: Setup, host: string): string {
  const pod = podOf(view, host)
  return `run ${pod === undefined ? `baton status on ${host}` : runInPod(pod, 'baton status')}`
}

/** Names what may block a connection to `host`. */
export function firewallOf(view: Setup, host: string): string {
  return podOf(view, host) === undefined ? 'the firewall' : 'the NetworkPolicies'
}

/** Returns the commands that show the logs of a daemon on `hosts`, and says where to run them. */
export function commandForLog(view: Setup, daemon: Daemon, hosts: readonly string[]): string {
  const plain = [...new Set(hosts)].filter(host => podOf(view, host) === undefined)
  return [
    ...(plain.length === 0 ? [] : [`${logCommand(view, daemon)} on ${plain.join(', ')}`]),
    ...hosts.flatMap(host => podOf(view, host) ?? []).map(pod => logOfPod(pod, daemon)),
  ].join('; ')
}

function logCommand(view: Setup, daemon: Daemon): string {
  const unit = unitOf(view, daemon)
  return unit === undefined ? 'read the end of the log' : `journalctl -u ${unit} -n 50`
}

/** A daemon that hangs needs `restart`, because `start` does nothing while its process exists. */
export function verbFor(answer: Answer<unknown>): Verb {
  return isRefused(answer) ? 'start' : 'restart'
}

/** Returns the advice that brings a silent daemon back. */
export function adviseStart(
  view: Setup,
  daemon: Daemon,
  host: string,
  answer: Answer<unknown>,
): string {
  const instead = adviseInsteadOfStart(view, daemon, host, answer)
  return instead ?? commandOn(view, verbFor(answer), daemon, host)
}

/**
 * Returns the advice for a silent daemon if starting it would not help: it runs in a pod, or it
 * belongs to this host and the state of its unit shows that. Otherwise returns undefined.
 */
export function adviseInsteadOfStart(
  view: Setup,
  daemon: Daemon,
  host: string,
  answer: Answer<unknown>,
): string | undefined {
  const pod = podOf(view, host)
  if (pod !== undefined) return adviseOnSilentPod(pod, daemon, answer)
  const unit = view.setup?.units[daemon]
  if (unit?.host !== host || !isRefused(answer)) return undefined
  const { name, state, lastError } = unit
  const log = `sudo ${logCommand(view, daemon)}`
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
