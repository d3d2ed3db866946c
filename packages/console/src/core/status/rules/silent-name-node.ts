/**
 * Advice for a NameNode that does not answer this host. That alone is no reason to kill it: a
 * firewall may be in the way, or it may be collecting garbage. Only its own controller can prove
 * that it hangs.
 */
import { ageText } from '@baton/runtime'
import { causeOf, isLate, isRefused, reportOf } from '../answers.ts'
import { adviseOnUnit } from '../commands.ts'
import { startCommandFor, type NameNodeFacts } from '../facts.ts'
import type { View } from '../view.ts'

/** True if the NameNode answers its own controller in time, and only not this host. */
export function answersItsController({ status, controller }: NameNodeFacts): boolean {
  const report = reportOf(controller)
  if (status.kind !== 'silent' || report === undefined || report.silence) return false
  const { state, leftMs = null } = report.health
  return (
    (state === 'healthy' || state === 'unhealthy') && leftMs === null && !report.lease?.isFrozen
  )
}

/** Returns the advice that makes a silent NameNode answer again. */
export function adviseOnSilence(view: View, node: NameNodeFacts): string {
  const { id, host, address, status, lastTxid, controller } = node
  const start = startCommandFor(node)
  if (answersItsController(node)) {
    return `do not restart it, because it answers its own controller. If this lasts, let the other hosts connect to ${address}: check the firewall, and the address on which ${id} listens`
  }
  if (isRefused(status)) {
    const onUnit = adviseOnUnit(view, 'namenode', host, status)
    if (onUnit !== undefined) return onUnit
    // A NameNode opens its web port first, and its RPC port when it has loaded the namespace.
    return causeOf(lastTxid) === 'starting'
      ? `wait: its web port answers, so it is probably loading its namespace. Its log on ${host} shows the progress`
      : `on ${host}: ${start}. If it exits again, check its log`
  }
  if (!isLate(status)) return `first check ${host}, its name and its network; then ${start} there`
  const report = reportOf(controller)
  const pid = report?.silence?.pid
  const kill = `${pid === undefined ? 'kill its process (kill -9)' : `kill -9 ${pid}`}, then ${start}`
  if (report?.silence?.isProven === true) return `on ${host}: ${kill}`
  const leftMs = report?.health.leftMs ?? null
  if (leftMs !== null) {
    return `wait, because it may only be busy, and a restart takes longer. Its controller gives up in ${ageText(leftMs)} at the latest. Check again then`
  }
  // A NameNode answers nothing during a transition (Hadoop 3.4.3 `NameNode.getServiceStatus`).
  const look = `read the log of ${id} on ${host}, and wait while it loads edits, saves its namespace or collects garbage. Only if it does none of these: ${kill}`
  if (report?.health.state === 'notResponding') return look
  return `run baton status on ${host}. If ${id} answers there, check the firewall. Otherwise ${look}`
}
