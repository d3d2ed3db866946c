import type { Checkpoint } from '@baton/hadoop'
import type { CedeRequests } from './cede-requests.ts'
import { formatCallerContext } from './reason.ts'
import type { Called } from '../inputs-and-effects.ts'
import { findObstacle } from '../readiness/readiness.ts'
import { HandoverPolicy, isColdStart, isOutranked } from '../readiness/succession.ts'
import type { HandoverOrder, ReadinessSurvey } from '../readiness/succession.ts'
import { isFault, TAKEOVER_ANSWER_MS } from '../readiness/takeover.ts'
import type { FailoverSettings } from '../settings.ts'
import type { StepContext } from '../step-context.ts'
import { isUndisturbed } from '../readiness/standing.ts'
import type { Standing } from '../readiness/standing.ts'
import type { Successors } from '../survey/successors.ts'
import { QUERY_MS } from '../survey/facts.ts'
import type { Facts } from '../survey/facts.ts'
import type { Surveys } from '../survey/surveys.ts'

const EVERY_MS = 10_000
/** Enough for all requests to all web ports, one after the other. */
const NAMENODES_MS = 20_000
const CHECKPOINT_EVERY_MS = 30_000

interface Parts {
  readonly context: StepContext
  readonly surveys: Surveys
  readonly successors: Successors
  readonly cedes: Pick<CedeRequests, 'expectSwitchover'>
}

/**
 * Surveys all NameNodes in the background, so that a failover never waits for a web port, and
 * starts the handovers that `HandoverPolicy` orders.
 */
export class ReadinessWatch {
  /** True if the last survey showed that another standby should take over before ours. */
  isOutranked = false
  /** The last checkpoint of our NameNode while it is active, for the metrics. */
  checkpoint: Checkpoint | undefined
  readonly #settings: FailoverSettings
  readonly #parts: Parts
  readonly #policy: HandoverPolicy
  #nameNodes: Facts['nameNodes']
  #isColdStart = true
  #checkpointDueMs = Infinity
  #handover: { readonly id: number; readonly to: string } | undefined

  constructor(settings: FailoverSettings, parts: Parts) {
    this.#settings = settings
    this.#parts = parts
    this.#policy = new HandoverPolicy(settings.handoverAfterMs)
  }

  begin(standing: Standing, hasMetrics: boolean): void {
    if (hasMetrics) this.#checkpointDueMs = this.#parts.context.now
    this.#askLater(standing)
  }

  #askLater({ role }: Standing): void {
    const { context, surveys, successors } = this.#parts
    const { handoverAfterMs, others } = this.#settings
    const needsCheckpoint = role === 'active' && context.now >= this.#checkpointDueMs
    if (needsCheckpoint) this.#checkpointDueMs = context.now + CHECKPOINT_EVERY_MS
    const hasWebPort = this.#nameNodes?.own.safeMode !== undefined
    const wanted = {
      ...(role !== 'active' && hasWebPort && { tailer: QUERY_MS }),
      // The only standby takes over whether it has an obstacle or not.
      ...(others.length > 1 && successors.wanted),
      ...(needsCheckpoint && { checkpoint: QUERY_MS }),
      nameNodes: NAMENODES_MS,
      mark: QUERY_MS,
    }
    const afterMs = Math.min(EVERY_MS, Math.max(1000, handoverAfterMs / 4 || Infinity))
    surveys.ask('readiness', wanted, afterMs)
  }

  /**
   * The other controllers matter only if our NameNode has an obstacle. They are not asked otherwise,
   * because Hadoop's controller logs each request that it does not know.
   */
  onReadiness(facts: Facts, standing: Standing): void {
    const { surveys, successors } = this.#parts
    const { nameNodes } = facts
    const isActive = standing.role === 'active'
    this.#nameNodes = nameNodes
    // One failed query keeps the last answer, so that it does not interrupt an alert.
    this.checkpoint = isActive ? (facts.checkpoint ?? this.checkpoint) : undefined
    const hasObstacle = isActive
      ? nameNodes && findObstacle(nameNodes.own, [nameNodes.own, ...nameNodes.others])
      : this.#settings.others.length > 1 &&
        successors.judgeOwn(facts, standing).obstacles.some(isFault)
    if (!hasObstacle) return this.onPeers({}, standing)
    const wanted = { peers: TAKEOVER_ANSWER_MS, unresolved: QUERY_MS }
    surveys.ask('handover', { ...wanted, ...(isActive && { isResponsive: QUERY_MS }) })
  }

  onPeers(facts: Facts, standing: Standing): void {
    const { context, successors } = this.#parts
    this.#askLater(standing)
    if (this.#nameNodes === undefined) return
    const better = facts.peers?.filter(one =>
      successors.judgePeer(one, facts).obstacles.every(({ kind }) => kind === 'fencing'),
    )
    const survey: ReadinessSurvey = {
      ...this.#nameNodes,
      betterIds: better?.map(({ id }) => id) ?? [],
    }
    this.#isColdStart = isColdStart(survey, this.#isColdStart)
    this.isOutranked = isOutranked(survey, this.#isColdStart)
    const isHolding = isUndisturbed(standing) && standing.session.state === 'connected'
    const mayHandOver = isHolding && facts.isResponsive === true
    const order = this.#policy.decide({ ...survey, mayHandOver }, context.now)
    if (order !== undefined) this.#handOver(order)
  }

  /**
   * Moves the active role as `baton switchover` does. This controller keeps the lock until its
   * NameNode has stepped down, so the NameNode is not fenced.
   */
  #handOver({ to, reason }: HandoverOrder): void {
    const { context, cedes } = this.#parts
    const text = `hands the active role over to ${to}, which can serve blocks: ${reason}`
    context.event({ kind: 'decision', text })
    cedes.expectSwitchover(true)
    const id = context.nextId()
    this.#handover = { id, to }
    const callerContext = formatCallerContext(`automatic handover: ${reason}`)
    context.emit({ kind: 'failOverTo', id, namenodeId: to, callerContext })
  }

  onCalled({ id, outcome }: Called): void {
    if (id !== this.#handover?.id || outcome.ok) return
    const text = `the handover to ${this.#handover.to} failed: ${outcome.text}`
    this.#parts.context.event({ kind: 'decision', text })
    // Without an answer the failover may still begin, so the switchover stays expected.
    if (outcome.how !== 'noAnswer') this.#parts.cedes.expectSwitchover(false)
  }
}
