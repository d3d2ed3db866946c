/**
 * Predicts what happens if the host of the active NameNode loses its power or its network. Such a
 * host answers neither ssh nor RPC, so it cannot confirm that its NameNode has stopped.
 *
 * - `covered`: the lease is enough. Both controllers use it, with the same JournalNodes.
 * - `unfenced`: a standby takes over because of a method that succeeds without fencing.
 * - `perhaps`: a standby takes over only if the operator's script can fence the lost host, a third
 *   NameNode may block it, or a fact on which the takeover depends is unknown.
 * - `nobody`: no standby takes over, because only `sshfence` is left, a person must decide, or no
 *   majority of the coordination servers or JournalNodes is left.
 */
import { fail, succeed, type Result } from '@baton/runtime'
import { fencesNothing, needsHost, requiresOperator, type FencingProof } from '@baton/zkfc'
import { collectProofs, electionOf, listActive, reportOf } from '../../facts/answers.ts'
import { assumeLinks, findBlockedLinks } from '../evidence/blocked-links.ts'
import type { NameNodeFacts, NameserviceFacts } from '../../facts/facts.ts'
import { findLeaseFault } from '../evidence/lease-faults.ts'
import { findRival, takeoverBy } from '../../standing/readiness.ts'
import { judgeHostLoss } from './takeover-quorums.ts'
import { estimateTakeover, secondsText } from './takeover-time.ts'
import { isJournalLost, isNewWriterRefused } from '../../spare/journal-majority.ts'
import { listCandidates } from './candidates.ts'

export interface HostLoss {
  readonly outcome: 'covered' | 'unfenced' | 'perhaps' | 'nobody'
  /** The end of the sentence "If the host of nn1 is gone, …". */
  readonly text: string
  /** Present with `perhaps` if fencing is not among the reasons. */
  readonly isUnjudged?: true
  /** The step that would let the quorums survive the loss, unless a finding has it. */
  readonly remedy?: string
  /** What was assumed in the place of facts that the daemons do not tell. */
  readonly assumptions?: readonly string[]
}

/**
 * Matches `shell(false)`, a fencing method that fails at once. A controller needs at least one
 * method, so this one is the placeholder in clusters that rely only on the controller's lease (a
 * controller that cannot renew its lease stops its own NameNode with SIGSTOP).
 */
const FAILS_AT_ONCE = /^shell\((?:(?:\/usr)?\/bin\/)?false\)/
const BEST_FIRST: readonly HostLoss['outcome'][] = ['covered', 'perhaps', 'unfenced', 'nobody']

/** Returns the best prediction for any candidate, or undefined if no failover is possible. */
export function predictHostLoss(facts: NameserviceFacts): HostLoss | undefined {
  return predictBest(facts, predictWithQuorums)
}

/** Like `predictHostLoss`, but only as far as fencing and the lease decide it. */
export function predictByFencing(facts: NameserviceFacts): HostLoss | undefined {
  return predictBest(facts, predictTakeover)
}

function predictBest(
  facts: NameserviceFacts,
  predict: typeof predictTakeover,
): HostLoss | undefined {
  const [active, second] = listActive(facts)
  if (active === undefined || second !== undefined) return undefined
  // No failover is possible without JournalNodes and ZooKeeper, so there is nothing to predict.
  if (isJournalLost(facts) || isNewWriterRefused(facts) || electionOf(facts) === undefined)
    return undefined
  const candidates = listCandidates(facts)
  // Only the controllers know whether they have a lease.
  if ([active, ...candidates].some(({ controller }) => controller?.denial)) return undefined
  const all = candidates.map(candidate => predict(facts, active, candidate))
  const ranked = BEST_FIRST.flatMap(outcome => all.filter(one => one.outcome === outcome))
  const best = ranked.find(one => !one.isUnjudged && one.outcome !== 'nobody') ?? ranked[0]
  if (best?.outcome !== 'perhaps') return best
  // Among doubtful takeovers, the best is one for which the lease is enough.
  const withLease = candidates
    .filter(candidate => predictTakeover(facts, active, candidate).outcome === 'covered')
    .map(candidate => predict(facts, active, candidate))
  return withLease.find(({ isUnjudged }) => isUnjudged) ?? best
}

/** Adds to the prediction by fencing whether the quorums that `standby` needs survive the loss. */
function predictWithQuorums(
  facts: NameserviceFacts,
  active: NameNodeFacts,
  standby: NameNodeFacts,
): HostLoss {
  const seen = judgeHostLoss(facts, active, standby)
  const blocked = findBlockedLinks(facts, standby)
  const { obstacles } = judgeHostLoss(facts, active, standby, blocked)
  // A blocked link has a finding with its remedy.
  const steps = seen.obstacles.map(one => one.remedyInStatus ?? one.remedy).filter(Boolean)
  const advice = steps.length > 0 && { remedy: [...new Set(steps)].join(' ') }
  const left = obstacles.flatMap(one => one.left ?? [])
  const toWhom = blocked.some(({ part }) => part === 'journalnode') ? ` to ${standby.id}` : ''
  const why =
    left.length > 0
      ? `without that host, only ${left.join(' and ')} are available${toWhom}, which is no majority`
      : obstacles.find(({ doubt }) => doubt === undefined)?.text
  if (why !== undefined)
    return { outcome: 'nobody', text: `no standby takes over: ${why}`, ...advice }
  const byFencing = predictTakeover(facts, active, standby)
  if (byFencing.outcome === 'nobody') return byFencing
  const doubt = obstacles[0]?.doubt
  if (doubt !== undefined) return { ...addDoubt(byFencing, doubt), ...advice }
  const rival = findRival(standby, facts)
  if (rival !== undefined) {
    const risk = `${rival.id} may get the lock first and fail, and ${standby.id} cannot fence it`
    return addDoubt(byFencing, risk)
  }
  const cutOff = findCutOffRival(facts, active, standby)
  if (cutOff !== undefined) {
    const risk = `${cutOff.id} may win the election, and then reach no majority of the JournalNodes`
    return addDoubt(byFencing, risk)
  }
  const assumptions = [...seen.assumptions, ...assumeLinks(standby)]
  return { ...byFencing, ...(assumptions.length > 0 && { assumptions }) }
}

/** Such a standby has no obstacle until the host is lost, so it does not let `standby` go first. */
function findCutOffRival(
  facts: NameserviceFacts,
  active: NameNodeFacts,
  standby: NameNodeFacts,
): NameNodeFacts | undefined {
  return facts.nameNodes.find(rival => {
    if (rival.id === standby.id || rival.sharesHostWith?.includes(active.id)) return false
    const blocked = findBlockedLinks(facts, rival).filter(({ part }) => part === 'journalnode')
    if (blocked.length === 0 || takeoverBy(rival, facts)?.isPossible !== true) return false
    return judgeHostLoss(facts, active, rival, blocked).obstacles.some(({ left }) => left)
  })
}

/** A doubt withdraws the promise. It must not hide that the takeover also depends on a script. */
function addDoubt(byFencing: HostLoss, doubt: string): HostLoss {
  const text = `no takeover is promised: ${doubt}`
  return byFencing.outcome === 'perhaps'
    ? { outcome: 'perhaps', text: `${byFencing.text}. Even after fencing, ${text}` }
    : { outcome: 'perhaps', text, isUnjudged: true }
}

function predictTakeover(
  facts: NameserviceFacts,
  active: NameNodeFacts,
  standby: NameNodeFacts,
): HostLoss {
  const { id } = standby
  const rehearsed = collectProofs(facts.nameNodes, active.id).filter(({ by }) => by === id)
  const methods =
    rehearsed.length === 0 ? active.fencing.methods : rehearsed.map(({ method }) => method)
  const people = methods.find(requiresOperator)
  if (people !== undefined) {
    return {
      outcome: 'nobody',
      text: `no standby takes over: ${people} leaves the decision to a person`,
    }
  }
  const idle = methods.findIndex(fencesNothing)
  const leaseMs = usableLeaseMs(facts, active, standby)
  if (leaseMs.ok) {
    const { totalMs, delays, isActivationMeasured } = estimateTakeover(
      facts,
      { active, standby },
      leaseMs.value,
    )
    const parts = delays.length === 0 ? '' : ` (including ${delays.join(' and ')})`
    const unknown = isActivationMeasured ? '' : ', plus an unknown time to become active'
    const tried = idle < 0 ? methods : methods.slice(0, idle)
    const text = `${id} takes over in about ${secondsText(totalMs)}${parts}${unknown}${describeScriptDelay(tried, rehearsed)}`
    return { outcome: 'covered', text }
  }
  const why = leaseMs.reason
  if (idle >= 0) {
    const when = methods.slice(0, idle).some(needsHost) ? ' once sshfence has given up' : ''
    const text = `${id} takes over${when}, but ${active.id} may keep running: ${methods[idle]} fences nothing`
    return { outcome: 'unfenced', text }
  }
  const able = methods.filter(method => !needsHost(method) && !FAILS_AT_ONCE.test(method))
  if (able.length === 0) {
    const other = methods.length === 0 ? 'no fencing method is known' : `${methods[0]} always fails`
    const ssh = methods.some(needsHost) ? 'sshfence needs that host' : other
    return { outcome: 'nobody', text: `no standby takes over: ${ssh}, and ${why}` }
  }
  const text = `${id} takes over only if ${able.join(' or ')} can fence a host that is down: ${why}`
  return { outcome: 'perhaps', text }
}

/**
 * Describes the delay that fencing scripts add. A failover waits for each script to end, even after
 * the old active NameNode's lease has expired.
 */
function describeScriptDelay(methods: readonly string[], proofs: readonly FencingProof[]): string {
  const scripts = methods.filter(method => !needsHost(method) && !FAILS_AT_ONCE.test(method))
  if (scripts.length === 0) return ''
  const limits = scripts.map(script => proofs.find(({ method }) => method === script)?.limitMs)
  const totalMs = limits.reduce<number>((sum, limitMs = Infinity) => sum + limitMs, 0)
  const time = totalMs === Infinity ? 'the time' : `up to ${Math.ceil(totalMs / 1_000)} s`
  return `, plus ${time} for ${scripts.join(' and ')}`
}

/**
 * Returns the duration in ms of the lease that the active NameNode's controller holds. Fails if a
 * failover cannot rely on that lease.
 */
function usableLeaseMs(
  { journalNodes }: NameserviceFacts,
  active: NameNodeFacts,
  standby: NameNodeFacts,
): Result<number> {
  const taker = standby.id
  const takers = reportOf(standby.controller)?.lease
  const own = reportOf(active.controller)?.lease
  if (own === undefined) return fail(explainMissingLease(active))
  if (takers === undefined) return fail(explainMissingLease(standby))
  if (own === null || takers === null) {
    if (journalNodes === undefined) return fail('the shared edits are not on JournalNodes')
    const without = own === null ? active : standby
    const why = findLeaseFault(without)?.why ?? 'baton.zkfc.lease.ms'
    return fail(`the controller of ${without.id} uses no lease (${why})`)
  }
  if (own.freezeProblem !== undefined) {
    return fail(`the controller of ${active.id} cannot use a lease: ${own.freezeProblem.cause}`)
  }
  if (own.problem === null) {
    const fault = findLeaseFault(active)
    return fail(`the controller of ${active.id} has no lease${fault ? ` (${fault.why})` : ' yet'}`)
  }
  if (own.problem !== '')
    return fail(`the controller of ${active.id} cannot use a lease: ${own.problem}`)
  if (own.quorum === takers.quorum) return succeed(own.leaseMs)
  return fail(
    `${active.id} and ${taker} are configured with different JournalNodes (${own.quorum}; ${takers.quorum})`,
  )
}

/** Says why a controller reports nothing about a lease. */
function explainMissingLease({ id, controller }: NameNodeFacts): string {
  const subject = `the controller of ${id}`
  if (controller?.answer.kind !== 'answered') return `${subject} does not answer`
  if (controller.software?.implementation === 'java')
    return `${subject} is Hadoop's own, which has no lease`
  return `${subject} does not say whether it has a lease`
}
