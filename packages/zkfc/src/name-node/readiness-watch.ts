import { IpcError, NamenodeProtocol, RemoteException } from '@baton/hadoop'
import type { IpcClient } from '@baton/hadoop'
import type { Cancel, Clock } from '@baton/runtime'
import type { HaServiceTarget } from '../config/ha-service-target.ts'
import { ControlClient } from '../control/control-client.ts'
import { formatCallerContext } from '../core/controller/reason.ts'
import type { ControllerReport } from '../core/controller/report.ts'
import { findObstacle } from '../core/readiness/readiness.ts'
import { HandoverPolicy, isColdStart, isOutranked } from '../core/readiness/succession.ts'
import type { HandoverOrder, Survey } from '../core/readiness/succession.ts'
import { isFault } from '../core/readiness/takeover.ts'
import type { EventSender } from '../history/event-sender.ts'
import type { StopGuard } from './stop-guard.ts'
import type { TakeoverCheck } from './takeover-check.ts'

export interface ReadinessWatchOptions {
  readonly clock: Clock
  readonly ipc: IpcClient
  readonly local: HaServiceTarget
  readonly others: readonly HaServiceTarget[]
  readonly handoverAfterMs: number
  /** Returns the current state of this controller. */
  readonly report: () => ControllerReport
  readonly takeover: TakeoverCheck
  readonly stopGuard: Pick<StopGuard, 'endPause'>
  readonly events: Pick<EventSender, 'send'>
}

const SURVEY_EVERY_MS = 10_000
const QUERY_LIMIT_MS = 2000
const CALL_LIMITS = { rpcTimeoutMs: QUERY_LIMIT_MS, connectTimeoutMs: QUERY_LIMIT_MS }
/** How long to wait for the result of a handover. The controllers continue it after this time. */
const HANDOVER_LIMIT_MS = 90_000

/**
 * Surveys the readiness of all NameNodes in the background, so that a failover never waits for a
 * web port. It also carries out the handovers that `HandoverPolicy` orders.
 */
export class ReadinessWatch {
  readonly #options: ReadinessWatchOptions
  readonly #policy: HandoverPolicy
  #last: Survey | undefined
  #isColdStart = true
  #cancel: Cancel | undefined

  constructor(options: ReadinessWatchOptions) {
    this.#options = options
    this.#policy = new HandoverPolicy(options.handoverAfterMs)
  }

  /** True if the last survey showed that another standby should take over before ours. */
  get isOutranked(): boolean {
    return this.#last !== undefined && isOutranked(this.#last, this.#isColdStart)
  }

  start(): void {
    const { clock, handoverAfterMs } = this.#options
    const everyMs = Math.min(SURVEY_EVERY_MS, Math.max(1000, handoverAfterMs / 4 || Infinity))
    this.#cancel = clock.after(everyMs, () => {
      void this.#runOnce().then(() => this.#cancel && this.start())
    })
  }

  stop(): void {
    this.#cancel?.()
    this.#cancel = undefined
  }

  async #runOnce(): Promise<void> {
    const { clock, report } = this.#options
    const survey = await this.#survey()
    this.#last = survey
    this.#isColdStart = isColdStart(survey, this.#isColdStart)
    const isResponsive =
      survey.own.status?.state === 'active' &&
      survey.betterIds.length > 0 &&
      (await this.#answersRequests())
    if (this.#cancel === undefined) return
    await this.#options.stopGuard.endPause()
    const mayHandOver = isResponsive && holdsRoleUndisturbed(report())
    const order = this.#policy.decide({ ...survey, mayHandOver }, clock.now())
    if (order !== undefined) await this.#handOver(order)
  }

  async #survey(): Promise<Survey> {
    const { others: targets, takeover, report } = this.#options
    const { own, others } = await takeover.survey()
    // The other controllers matter only if our NameNode has an obstacle. They are not asked
    // otherwise, because Hadoop's controller logs each request that it does not know. The only
    // standby takes over whether it has an obstacle or not.
    const hasObstacle =
      report().role === 'active'
        ? findObstacle(own, [own, ...others]) !== undefined
        : targets.length > 1 && (await takeover.judgeOwn()).obstacles.some(isFault)
    const asked = hasObstacle ? targets : []
    const answers = await Promise.all(asked.map(one => takeover.ask(one)))
    const better = asked.filter((_, at) => answers[at]?.obstacles.length === 0)
    return { own, others, betterIds: better.map(({ ref }) => ref.namenodeId) }
  }

  /** Sends our NameNode a request that needs the namespace lock, as a heartbeat does. */
  async #answersRequests(): Promise<boolean> {
    const { ipc, local } = this.#options
    try {
      await ipc.call(local.address, NamenodeProtocol.versionRequest, {}, CALL_LIMITS)
      return true
    } catch (error) {
      if (error instanceof IpcError) return false
      if (!(error instanceof RemoteException)) throw error
      // An overloaded NameNode may reject a call before it has tried to take the lock.
      return !error.className.endsWith('RetriableException')
    }
  }

  /**
   * Moves the active role with the requests of `baton switchover`. After the announcement, this
   * controller keeps the lock until its NameNode has stepped down, so the NameNode is not fenced.
   */
  async #handOver({ to, reason }: HandoverOrder): Promise<void> {
    const { ipc, local, others, events } = this.#options
    const successor = others.find(({ ref }) => ref.namenodeId === to)
    if (successor === undefined) return
    const text = `hands the active role over to ${to}, which can serve blocks: ${reason}`
    events.send({ kind: 'decision', text })
    const own = new ControlClient(ipc, CALL_LIMITS)
    const remote = new ControlClient(ipc, {
      rpcTimeoutMs: HANDOVER_LIMIT_MS,
      callerContext: formatCallerContext(`automatic handover: ${reason}`),
    })
    const announced = await own.announceSwitchover(local.zkfcAddress, true)
    const answer =
      announced.kind === 'answered'
        ? await remote.gracefulFailover(successor.zkfcAddress)
        : announced
    if (answer.kind === 'answered' || this.#cancel === undefined) return
    events.send({ kind: 'decision', text: `the handover to ${to} failed: ${answer.why}` })
    // After a timeout the failover may still begin, so only a refusal withdraws the announcement.
    if (answer.kind === 'refused') await own.announceSwitchover(local.zkfcAddress, false)
  }
}

/** True if the controller holds the active role, and neither a pause nor a fault is in progress. */
function holdsRoleUndisturbed(report: ControllerReport): boolean {
  const { role, session, health, pauses, silence, transition } = report
  const isHolding = role === 'active' && session.state === 'connected'
  return isHolding && health.state === 'healthy' && pauses.length === 0 && !silence && !transition
}
