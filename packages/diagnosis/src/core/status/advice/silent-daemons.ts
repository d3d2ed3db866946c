/** The advice for a daemon that does not answer. It goes only as far as `evidence.ts` can conclude. */
import { batonCmd, withSudo } from '@baton/hadoop/cluster-commands'
import { cmd } from '@baton/runtime'
import type { Found } from '../../findings.ts'
import { evidenceOf, hostOf, isDown, isRefused, isUnresolved, portOf } from '../../facts/answers.ts'
import { commandForLog, commandOn, logCommand, type Setup } from './commands.ts'
import type { AnswerAt } from '../evidence/evidence.ts'
import type { Answer, Daemon, NameserviceFacts } from '../../facts/facts.ts'
import { adviseOnProcess } from './local-causes.ts'
import { podOf } from '../../facts/pod-names.ts'
import { adviseOnSilentPod } from './pods.ts'

/** A daemon that hangs needs `restart`, because `start` does nothing while its process exists. */
export function verbFor(answer: Answer<unknown>): 'start' | 'restart' {
  return isRefused(answer) ? 'start' : 'restart'
}

/** Returns the advice that brings a silent daemon back. */
export function adviseStart(
  facts: Setup,
  daemon: Daemon,
  host: string,
  answer: Answer<unknown>,
): string {
  const instead = adviseInsteadOfStart(facts, daemon, host, answer)
  return (
    instead ?? adviseBeforeStart(facts, [answer]) + commandOn(facts, verbFor(answer), daemon, host)
  )
}

/**
 * Returns the words that must precede the advice to start or restart silent daemons. They name the
 * command that tells the causes apart. The text is empty if the evidence is enough.
 */
export function adviseBeforeStart(facts: Setup, answers: readonly Answer<unknown>[]): string {
  const doubts = answers.flatMap(answer => {
    const evidence = evidenceOf(answer)
    const isPlain = isDown(answer) || (!isRefused(answer) && evidence?.isLocal)
    return evidence === undefined || isPlain ? [] : { ...evidence, isRefused: isRefused(answer) }
  })
  if (doubts.length === 0 || facts.isHostChecked) return ''
  const list = (words: readonly unknown[]): string => [...new Set(words)].join(' or ')
  const hosts = list(doubts.map(({ address }) => hostOf(address)))
  if (doubts.every(one => one.isRefused)) {
    const ports = list(doubts.map(({ address }) => portOf(address)))
    return `if ${cmd`ss -ltn`} on ${hosts} lists port ${ports}, check the address that it shows, and the firewall. Otherwise, `
  }
  const others = list(
    doubts.filter(({ isLocal }) => !isLocal).map(({ address }) => hostOf(address)),
  )
  const run = doubts.every(({ isHostUp }) => isHostUp)
    ? `run ${batonCmd('status')} on ${others}`
    : `check that ${others} is up, and run ${batonCmd('status')} there`
  return `${run}. If the daemon answers there, check the firewall and the network. Otherwise, `
}

/** Returns the advice for a silent daemon if starting it would not help, or else undefined. */
export function adviseInsteadOfStart(
  facts: Setup,
  daemon: Daemon,
  host: string,
  answer: Answer<unknown>,
): string | undefined {
  if (answer.kind === 'silent' && answer.sameAs !== undefined) {
    return `${host} leads to the same JournalNode as ${answer.sameAs}, so correct that name in dfs.namenode.shared.edits.dir, or in /etc/hosts or the DNS`
  }
  const pod = podOf(facts, host)
  if (pod !== undefined) return adviseOnSilentPod(pod, daemon, answer)
  return (
    adviseOnProcess(facts, daemon, answer) ??
    adviseOnConnection(facts, daemon, answer) ??
    adviseOnUnit(facts, daemon, host, answer)
  )
}

/**
 * Explains the silence of daemons if none of their names exists here. That says nothing about their
 * hosts or the network, unless the name servers are silent too. A pod loses its name when it stops.
 */
export function explainUnresolved(
  { slowLookups = [], kubernetes }: NameserviceFacts,
  members: readonly AnswerAt[],
): Pick<Found, 'why' | 'remedy'> | undefined {
  if (kubernetes !== undefined || slowLookups.some(({ hasFailed }) => hasFailed)) return undefined
  const names = [...new Set(members.map(({ address }) => hostOf(address)))]
  const [first] = names
  if (first === undefined || !members.every(({ answer }) => isUnresolved(answer))) return undefined
  const why = `this host cannot resolve ${names.join(', ')}, so no daemon there was asked`
  const remedy = `check that ${first} runs, because a stopped machine or container may lose its name. If it runs, ${adviseOnName(first)}`
  return { why, remedy }
}

function adviseOnName(host: string): string {
  return `check the spelling of ${host} in the configuration. If it is right, correct /etc/hosts or the DNS until ${cmd`getent hosts ${host}`} works on this host`
}

/** Returns advice only if every coordination server accepts this host's connections, and closes them. */
export function adviseOnClosingServers({
  coordinationServers: servers,
}: NameserviceFacts): string | undefined {
  const [first] = servers
  const allClose = servers.every(({ answer }) => answer.kind === 'silent' && answer.isClosed)
  return first && allClose ? adviseOnClosedConnection(first.address) : undefined
}

function adviseOnClosedConnection(address: string): string {
  return `a server closes new connections while it starts or exits, if this host already has maxClientCnxns of them, or if the port needs TLS. Run ${cmd`sudo ss -tnp dport = :${portOf(address)}`} on this host, which shows the programs that have connections. If there are only a few, read the log of the server`
}

function adviseOnConnection(
  facts: Setup,
  daemon: Daemon,
  answer: Answer<unknown>,
): string | undefined {
  if (answer.kind !== 'silent' || answer.evidence === undefined) return undefined
  const { address, conclusion, listensOn } = answer.evidence
  const [host, port] = [hostOf(address), portOf(address)]
  if (answer.isUnknownHost) return adviseOnName(host)
  if (conclusion === 'firewall') {
    return `${host} answers at other ports, so a firewall rejects this one: let this host connect to ${address}`
  }
  if (listensOn !== undefined) {
    return `a program listens on port ${port}, but only at ${listensOn.join(' and ')}: make the daemon listen at the address of ${host}, or correct that address`
  }
  if (conclusion === 'runs') {
    return `do not start it, because it runs. If this lasts, run ${cmd`sudo ss -ltnp`} on ${host}, which shows where it listens. If that is not ${address}, correct the configuration. Otherwise check the firewall`
  }
  if (daemon === 'server' && answer.isClosed) return adviseOnClosedConnection(address)
  if (answer.cause !== 'other') return undefined
  return `if this lasts, run ${cmd`sudo ss -ltnp`} on ${host}, which shows the program at port ${port}. If it is another program, correct the address. Otherwise ${commandForLog(facts, daemon, [host])}`
}

/** Advises on a daemon of this host if systemd is starting it, or has seen it fail. */
function adviseOnUnit(
  facts: Setup,
  daemon: Daemon,
  host: string,
  answer: Answer<unknown>,
): string | undefined {
  const unit = facts.setup?.units[daemon]
  if (unit?.host !== host || !isRefused(answer)) return undefined
  const { name, state } = unit
  const log = cmd`sudo ${logCommand(name)}`
  if (state === 'starting') {
    return `wait: systemd has started ${name} on ${host}, which does not listen yet. If that lasts: ${log}`
  }
  const correct = `correct the error in its log, which ${withSudo('root', batonCmd('status'))} quotes`
  if (state === 'restarting') {
    return `systemd is restarting ${name} on ${host} by itself. If it keeps exiting, ${correct}`
  }
  if (state !== 'failed') return undefined
  return `if it has exited by itself, ${correct}. Then ${commandOn(facts, 'start', daemon, host)}`
}
