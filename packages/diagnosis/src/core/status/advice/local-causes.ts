/** The advice for a silent daemon of this host, if its process or the owner of its port explains it. */
import { cmd } from '@baton/runtime'
import { evidenceOf, hostOf, isLate } from '../../facts/answers.ts'
import { commandTo, type Setup } from './commands.ts'
import type { Answer, Daemon, LocalProcess, Unit } from '../../facts/facts.ts'

export function findLocalUnit({ setup }: Setup, daemon: Daemon, host: string): Unit | undefined {
  const unit = setup?.units[daemon]
  return unit?.host === host && !unit.isUnused ? unit : undefined
}

export function findProcess(
  { portOwners }: Setup,
  answer: Answer<unknown>,
): LocalProcess | undefined {
  return portOwners?.[evidenceOf(answer)?.address ?? '']?.process
}

export function adviseOnProcess(
  facts: Setup,
  daemon: Daemon,
  answer: Answer<unknown>,
): string | undefined {
  const process = findProcess(facts, answer)
  if (process === undefined) return undefined
  const { pid, fault, isForeign } = process
  const host = hostOf(evidenceOf(answer)?.address ?? '')
  const restart = commandTo(facts, 'restart', daemon, host)
  if (isForeign) {
    return `unless process ${pid} on ${host} forwards the port to the daemon, stop it or give it another port. Then ${restart}`
  }
  if (fault === 'outOfFiles') {
    return `on ${host}: raise the limit with ${cmd`prlimit --pid ${pid} --nofile=NUMBER`}, or stop the client with the most connections`
  }
  // To end or to continue a NameNode can do harm, so `rules/silent-name-node.ts` decides that.
  if (daemon === 'namenode') return undefined
  const unit = findLocalUnit(facts, daemon, host)
  const isFailing = unit?.state === 'restarting' || unit?.state === 'failed'
  if (isLate(answer) && isFailing && unit.name !== process.unit) {
    return `the unit cannot start while another process has its port. On ${host}: ${cmd`kill -9 ${pid}`}, then ${restart}`
  }
  const resume = adviseResume(process)
  return resume && `unless a dump or a snapshot is running, on ${host}: ${resume}`
}

/** Says how a process that stands still continues. Undefined if it runs. */
export function adviseResume({ pid, fault, unit }: LocalProcess): string | undefined {
  if (fault === 'suspended') return cmd`kill -CONT ${pid}`
  if (fault === 'traced') return `end the program that /proc/${pid}/status names as TracerPid`
  if (fault !== 'frozenGroup') return undefined
  return unit === undefined ? `thaw the group in /proc/${pid}/cgroup` : cmd`systemctl thaw ${unit}`
}
