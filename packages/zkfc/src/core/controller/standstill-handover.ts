import { durationText } from '@baton/runtime'
import type { CedeRequests } from './cede-requests.ts'
import type { ProgressWatch } from '../name-node/progress-watch.ts'
import { findSafeModeRisk } from '../readiness/safe-mode-guard.ts'
import { TAKEOVER_ANSWER_MS } from '../readiness/takeover.ts'
import type { FailoverSettings } from '../settings.ts'
import type { StepContext } from '../step-context.ts'
import type { Facts, Surveyed } from '../survey/facts.ts'
import type { Successors } from '../survey/successors.ts'
import type { Surveys } from '../survey/surveys.ts'

/*
 * Gives the active role away once the NameNode answers again after its JVM was entirely silent for longer
 * than the health timeout. Another such collection is likely, and would get the NameNode killed.
 *
 * The JVM may run for only a second or two. So the successor is checked during the standstill, and the
 * question for the safe mode already waits in the JVM, beside the health call. The step-down leaves as
 * soon as both are answered. Hadoop's controller first waits for a thread dump, which takes longer.
 * If the early question fails or is late, one more call decides. `BacklogGuard` and the sampler keep
 * the rest of our requests out of the way. Clients may have filled the port's backlog, so the questions
 * and the step-down use connections from before the standstill where there are any.
 *
 * This is safe, and ends no worse than with Hadoop, for these reasons:
 *
 * 1. Hadoop's controller gives up the role after every such silence. Ours does so only if new facts
 *    show that a successor can take over, and that safe mode protects nothing.
 * 2. The step-down is that of a switchover. The controller keeps the lock and the lease meanwhile, and
 *    deletes the breadcrumb only after the NameNode has confirmed standby. It sends no signal.
 * 3. If the successor fails after all, this controller rejoins the election when its cede period ends.
 * 4. If the next collection begins before the step-down ends, Hadoop's controllers fence after their
 *    timeout for a step-down. Ours then leaves the election and keeps the breadcrumb, so that clients
 *    do not wait for a second collection. A step-down that is merely slow gets far more time.
 *
 * The step-down itself is not sent ahead, because Hadoop cannot take a call back. Only a question
 * waits, so nothing is decided until the JVM runs:
 *
 * | during the standstill         | what follows                                                     |
 * | the collection never ends     | No transition has begun that would earn time. The health monitor |
 * |                               | gives up at its usual limit, and the NameNode is fenced.         |
 * | the successor fails           | The NameNode stays active. A waiting step-down would leave the   |
 * | a pause begins                | cluster without an active NameNode for the cede period.          |
 * | safe mode had just begun      | The answer dates from after the standstill, so it shows that.    |
 * |                               | The last survey would not, and the successor could delete blocks.|
 * | the controller restarts       | No call of the old process can change the NameNode's state.      |
 */

/** A survey takes less, unless the controller has stalled. */
const FACTS_AGE_MS_MAX = 10_000
const PEERS_AGE_MS_MAX = 2500
/** The limit of the call after a standstill, and the age up to which the early answer replaces it. */
const SAFE_MODE_MS = 1000
/** The early question must outlast the standstill. The end of the NameNode's process ends it too. */
const EARLY_QUESTION_MS = 3_600_000
/** A Kerberos login gives up after 20 s. A question that fails sooner than this was refused. */
const REPEAT_AFTER_MS = 10_000

interface Parts {
  readonly context: StepContext
  readonly watch: Pick<ProgressWatch, 'takeEndedStandstillMs' | 'standstillMs' | 'transitionAt'>
  readonly surveys: Pick<Surveys, 'ask'>
  readonly successors: Pick<Successors, 'isAnyReady'>
  readonly cedes: Pick<CedeRequests, 'resign' | 'isResigning' | 'stopWaiting'>
}

export class StandstillHandover {
  readonly #settings: FailoverSettings
  readonly #parts: Parts
  /** The length of the standstill that has ended, until it is decided what follows. */
  #endedMs: number | undefined
  #hasAskedEarly = false
  #earlyAnswer: (Surveyed & { readonly atMs: number }) | undefined
  /** The last survey that our NameNode has answered. It may stand still again during the next one. */
  #known: Facts['nameNodes']
  #peers: { readonly facts: Facts; readonly atMs: number } = { facts: {}, atMs: -Infinity }

  constructor(settings: FailoverSettings, parts: Parts) {
    this.#settings = settings
    this.#parts = parts
  }

  remember(facts: Facts): void {
    const { nameNodes, firstPeers } = facts
    if (firstPeers !== undefined) this.#peers = { facts, atMs: this.#parts.context.now }
    if (nameNodes?.own.safeMode !== undefined) this.#known = nameNodes
  }

  /**
   * Is called after every input. `canFailOver` is false during a pause, or without the role.
   * `mayResign` says whether our healthy NameNode has the role, and nothing else is changing that.
   */
  advance(canFailOver: boolean, mayResign: () => boolean): void {
    const { watch, surveys, cedes } = this.#parts
    const endedMs = watch.takeEndedStandstillMs()
    if (!canFailOver) return
    if (cedes.isResigning) {
      const why = this.#whyStopWaiting()
      if (why !== undefined) cedes.stopWaiting(why)
      return
    }
    this.#askEarly()
    const hasJustEnded = endedMs > this.#settings.healthTimeoutMs
    if (hasJustEnded) this.#endedMs = Math.round(endedMs)
    if (this.#endedMs === undefined) return
    const facts = this.#earlyFacts
    if (facts !== undefined && this.#isSuccessorChecked()) return this.#decide(facts, mayResign())
    if (!hasJustEnded) return
    const peers = !this.#isSuccessorChecked() && { firstPeers: TAKEOVER_ANSWER_MS }
    surveys.ask('standstill', { safeMode: SAFE_MODE_MS, ...peers })
  }

  onEarlyAnswer(answer: Surveyed): void {
    const { now } = this.#parts.context
    this.#earlyAnswer = { ...answer, atMs: now }
    const hasExpired = answer.facts.safeMode === undefined && now - answer.askedMs > REPEAT_AFTER_MS
    if (hasExpired) this.#hasAskedEarly = false
  }

  onSurveyed({ facts, askedMs }: Surveyed, mayResign: boolean): void {
    this.#decide(facts, mayResign && this.#parts.context.now - askedMs <= FACTS_AGE_MS_MAX)
  }

  /** Lets only one question wait in each standstill, because the NameNode audits the call. */
  #askEarly(): void {
    const { watch, surveys } = this.#parts
    const isLong = watch.standstillMs > this.#settings.healthTimeoutMs
    if (isLong && !this.#hasAskedEarly) {
      surveys.ask('duringStandstill', { safeMode: EARLY_QUESTION_MS })
    }
    this.#hasAskedEarly = isLong
  }

  /** The early answer, if it is new. After a stall of the controller, its age is unknown. */
  get #earlyFacts(): Facts | undefined {
    const { context } = this.#parts
    if (this.#earlyAnswer?.facts.safeMode === undefined) return undefined
    const { facts, askedMs, atMs } = this.#earlyAnswer
    return context.now - atMs <= SAFE_MODE_MS && context.isCurrent(askedMs) ? facts : undefined
  }

  #isSuccessorChecked(): boolean {
    return this.#parts.context.now - this.#peers.atMs <= PEERS_AGE_MS_MAX && this.#hasSuccessor()
  }

  #decide(facts: Facts, mayResign: boolean): void {
    const { context, cedes } = this.#parts
    const standstillMs = this.#endedMs
    this.#endedMs = undefined
    if (standstillMs === undefined || !mayResign) return
    const what = `its NameNode was entirely silent for ${durationText(standstillMs)}, as in a garbage collection`
    const why = this.#whyKeepRole(facts)
    if (why !== undefined) {
      return context.event({ kind: 'decision', text: `${what}, but stays active, because ${why}` })
    }
    const text = `${what}, and steps down before the next one`
    context.event({ kind: 'decision', text, standstillMs })
    cedes.resign()
  }

  #hasSuccessor(): boolean {
    return this.#parts.successors.isAnyReady(this.#peers.facts, 'stop')
  }

  #whyKeepRole(facts: Facts): string | undefined {
    if (!this.#hasSuccessor()) return 'no other NameNode can take over'
    const known = this.#known
    const safeMode = facts.safeMode ?? known?.own.safeMode
    if (safeMode) return 'it is in safe mode'
    return known?.others
      .map(other => findSafeModeRisk({ ...known.own, safeMode }, other)?.text)
      .find(Boolean)
  }

  #whyStopWaiting(): string | undefined {
    const { context, watch } = this.#parts
    const { gracefulFenceTimeoutMs, healthTimeoutMs, busyLimitMs } = this.#settings
    const { idleMs = 0, runningMs = 0 } = watch.transitionAt(context.now) ?? {}
    if (watch.standstillMs >= gracefulFenceTimeoutMs) return 'it is silent again'
    if (idleMs >= healthTimeoutMs) return 'it shows no activity'
    return runningMs >= Math.max(busyLimitMs, healthTimeoutMs) ? 'it takes too long' : undefined
  }
}
