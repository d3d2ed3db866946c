/**
 * Advice for a NameNode that does not answer this host. That alone is no reason to kill it: a
 * firewall may be in the way, or it may be collecting garbage. Only its own controller can prove
 * that it hangs.
 */
import { ageText, cmd } from '@baton/runtime'
import {
  causeOf,
  evidenceOf,
  isLate,
  isRefused,
  portOf,
  ownReportOf,
  reportOf,
} from '../../facts/answers.ts'
import { adviseKill, adviseStatusOn, commandForLog } from '../advice/commands.ts'
import { commandOn, firewallOf, runsJava, startCommandFor } from '../advice/commands.ts'
import { adviseBootstrap } from './conversion.ts'
import type { NameNodeFacts, NameserviceFacts } from '../../facts/facts.ts'
import { adviseOnProcess, adviseResume, findProcess } from '../advice/local-causes.ts'
import { podOf } from '../../facts/pod-names.ts'
import { describePod } from '../advice/pods.ts'
import { adviseBeforeStart, adviseInsteadOfStart } from '../advice/silent-daemons.ts'
import { isFailoverPaused } from '../takeover/candidates.ts'

/** True if the NameNode does not answer this host, although it answers its own controller. */
export function answersItsController(node: NameNodeFacts): boolean {
  const report = ownReportOf(node)
  if (node.status.kind !== 'silent' || report === undefined || report.silence) return false
  const { state, leftMs } = report.health
  return (
    (state === 'healthy' || state === 'unhealthy') && leftMs === null && !report.lease?.isFrozen
  )
}

/** Returns the advice that makes a silent NameNode answer again. */
export function adviseOnSilence(facts: NameserviceFacts, node: NameNodeFacts): string {
  const { id, exitDuringScript: exit } = node
  const advice = adviseOnAnswer(facts, node)
  if (exit === undefined) return advice
  return `${advice}. Before the next failover, make sure that ${exit.method} acts on the host of ${exit.target}, and does not stop ${id}`
}

/** Hadoop's RPC server accepts a connection beyond its limit, and closes it at once. */
function adviseOnClosing(facts: NameserviceFacts, node: NameNodeFacts): string | undefined {
  const { id, host, address, status } = node
  const isLimited = (facts.connectionLimit ?? 0) > 0
  if (status.kind !== 'silent' || !status.isClosed) return undefined
  if (!isLimited && !answersItsController(node)) return undefined
  const reached = isLimited
    ? 'it has probably reached ipc.server.max.connections'
    : 'it accepts connections and closes them, as it does if its own files set ipc.server.max.connections'
  const list = cmd`ss -tn sport = :${portOf(address)}`
  return `do not restart it: ${reached}. On ${host}, ${list} shows the clients. Stop the one with the most connections, or raise the limit for the next start of ${id}. If there are only a few, ${commandForLog(facts, 'namenode', [host])}`
}

function adviseOnAnswer(facts: NameserviceFacts, node: NameNodeFacts): string {
  const { id, host, address, status, lastTxid, controller } = node
  const start = startCommandFor(facts, node)
  const instead = adviseInsteadOfStart(facts, 'namenode', host, status)
  const firewall = firewallOf(facts, host)
  const pod = podOf(facts, host)
  const local = pod ? undefined : adviseOnProcess(facts, 'namenode', status)
  if (local !== undefined) return local
  const onClosing = adviseOnClosing(facts, node)
  if (onClosing !== undefined) return onClosing
  if (answersItsController(node)) {
    // The controller's connection is old, so it does not show that the NameNode accepts new ones.
    const first = isLate(status)
      ? 'search its log for "Too many open files". If you find that, stop the client with the most connections, or raise the limit. Otherwise '
      : ''
    return `do not restart it, because it answers its own controller. If this lasts, ${first}let the other hosts connect to ${address}: check ${firewall}, and the address on which ${id} listens`
  }
  if (isRefused(status)) {
    if (instead !== undefined && pod === undefined)
      return (
        (evidenceOf(status)?.conclusion === 'runs' ? '' : adviseBootstrap(facts, node)) + instead
      )
    // A NameNode opens its web port first, and its RPC port when it has loaded the namespace.
    if (causeOf(lastTxid) !== 'starting') {
      const unit = facts.setup?.units.namenode
      const note = unit && !unit.staysActive ? ' systemd may do that by itself.' : ''
      return (
        instead ??
        `${adviseBeforeStart(facts, [status])}${adviseBootstrap(facts, node)}on ${host}: ${start}.${note} If it exits again, look up the error of its log in deploy/manual/runbook.md`
      )
    }
    const log = pod ? commandForLog(facts, 'namenode', [host]) : `Its log on ${host}`
    return `wait while it makes progress: its web port answers, as it does while a NameNode is loading its namespace. ${log} shows that progress, or what it waits for`
  }
  if (!isLate(status)) return instead ?? `${adviseBeforeStart(facts, [status])}on ${host}: ${start}`
  const report = reportOf(controller)
  const kill = adviseKill(facts, node, report?.silence?.pid)
  if (report?.silence?.heldLeftMs !== undefined) {
    return `${id} is suspended on ${host}. If a dump or a snapshot is running there, wait for it or end it`
  }
  if (report?.silence?.isProven === true) return pod ? kill : `on ${host}: ${kill}`
  const onStandstill = adviseOnLeftFrozen(facts, node) ?? adviseOnStandstill(facts, node)
  if (onStandstill !== undefined) return onStandstill
  const leftMs = report?.health.leftMs ?? null
  if (leftMs !== null) {
    return `wait, because it may only be busy, and a restart takes longer. Its controller gives up in ${ageText(leftMs)} at the latest. Check again then`
  }
  // A NameNode answers nothing during a transition (Hadoop 3.4.3 `NameNode.getServiceStatus`).
  const log = pod ? `with ${commandForLog(facts, 'namenode', [host])}` : `on ${host}`
  const look = `read the log of ${id} ${log}, and wait while it loads edits, saves its namespace or collects garbage. Only if it does none of these: ${kill}`
  if (report?.health.state === 'notResponding') {
    return isFailoverPaused(facts) ? waitForDump(node) + look : look
  }
  const there = adviseStatusOn(facts, host)
  if (there === undefined) return look
  const first = pod ? `if ${describePod(pod)} shows that the pod and its node are up, ` : ''
  return `${first}${there}. If ${id} answers there, check ${firewall}. Otherwise ${look}`
}

/** Baton's controller leaves a frozen NameNode frozen when it stops, and its watchdog freezes too. */
function adviseOnLeftFrozen(facts: NameserviceFacts, node: NameNodeFacts): string | undefined {
  const { id, host, status, controller } = node
  const process = findProcess(facts, status)
  if (!controller || !isRefused(controller.answer) || runsJava(facts, 'zkfc')) return undefined
  if (process !== undefined && process.fault !== 'suspended') return undefined
  return `${id} may have been left frozen when Baton's controller stopped, and only the controller knows whether it may continue. So do not continue it by hand, but start its controller and check again: ${commandOn(facts, 'start', 'zkfc', host)}`
}

/**
 * Advises on a NameNode of this host whose process stands still. If it was active, it may have been
 * frozen and replaced, and would then serve old data. Only its controller knows that it was a standby.
 */
function adviseOnStandstill(facts: NameserviceFacts, node: NameNodeFacts): string | undefined {
  const process = findProcess(facts, node.status)
  const resume = process && adviseResume(process)
  if (process === undefined || resume === undefined) return undefined
  const { activeAtMs, nameNode, lease } = ownReportOf(node) ?? {}
  const wasStandby =
    activeAtMs === null || ['standby', 'observer'].includes(nameNode?.reported ?? '')
  const where = `unless a dump or a snapshot is running, on ${node.host}:`
  if (wasStandby && !lease?.isFrozen) return `${where} ${resume}`
  return `${where} if you know that ${node.id} was a standby, ${resume}. Otherwise ${adviseKill(facts, node, process.pid)}`
}

/** Begins the advice on a silent NameNode during a pause, which is how operators take a long dump. */
export function waitForDump({ id }: NameNodeFacts): string {
  return `if a dump or a snapshot has suspended ${id}, wait until it answers again. Otherwise `
}
