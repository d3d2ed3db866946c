/*
 * Keeps the stop of a controller from ending the protection of safe mode. To keep the role is not
 * enough: the session of a stopped controller expires, and another controller then takes over. So
 * the controller pauses its NameNode before it stops, as `baton pause` would. It ends that pause
 * itself when it runs again beside the active NameNode.
 */
import { HAServiceProtocol } from '@baton/hadoop'
import type { IpcClient } from '@baton/hadoop'
import { sleep } from '@baton/runtime'
import type { Clock, HttpAccess, Logger } from '@baton/runtime'
import type { HaServiceTarget } from '../config/ha-service-target.ts'
import { ControlClient } from '../control/control-client.ts'
import type { ControllerReport } from '../core/controller/report.ts'
import { causeOfPause } from '../core/history/older-formats.ts'
import { NO_FACTS } from '../core/readiness/readiness.ts'
import type { ServingFacts } from '../core/readiness/readiness.ts'
import {
  findSafeModeRisk,
  mayProtectBlocks,
  PENDING_COUNT_AGE_MS_MAX,
} from '../core/readiness/safe-mode-guard.ts'
import type { SafeModeRisk } from '../core/readiness/safe-mode-guard.ts'
import { fetchNumber, fetchText, LIVE_COUNT, SAFE_MODE } from './name-node-beans.ts'
import { classifyCallError } from './ha-service-client.ts'
import {
  fetchPendingReportCount,
  fetchSafeModeByRpc,
  revealBlocksFromFuture,
} from './safe-mode-facts.ts'

export interface StopGuardOptions {
  readonly clock: Clock
  readonly logger: Logger
  readonly ipc: IpcClient
  readonly webAccess: HttpAccess
  readonly local: HaServiceTarget
  readonly others: readonly HaServiceTarget[]
  /** Returns the current state of this controller. */
  readonly report: () => ControllerReport
}

const QUERY_LIMIT_MS = 2000
const QUERY_LIMITS = { rpcTimeoutMs: QUERY_LIMIT_MS, connectTimeoutMs: QUERY_LIMIT_MS }
/** A controller answers a pause request after at most 2 s, even if its disk does not. */
const CALL_LIMITS = { ...QUERY_LIMITS, rpcTimeoutMs: 3000 }
/** The pause outlasts a weekend. */
const PAUSE_MS = 3 * 24 * 3_600_000
const REASON = 'its controller was stopped, and a failover would end the protection of safe mode'

export class StopGuard {
  readonly #options: StopGuardOptions
  readonly #control: ControlClient
  #protected: Promise<void> | undefined

  constructor(options: StopGuardOptions) {
    this.#options = options
    this.#control = new ControlClient(options.ipc, CALL_LIMITS)
  }

  /** Resolves when the controller may begin to stop. */
  beforeStop(): Promise<void> {
    this.#protected ??= this.#protect()
    return this.#protected
  }

  /** Ends the pause of an earlier stop, if this controller holds the active role again. */
  async endPause(): Promise<void> {
    const { local, report, logger } = this.#options
    const { namenodeId } = local.ref
    const { role, session, pauses } = report()
    const isOurs = pauses.some(
      one => one.namenodeId === namenodeId && causeOfPause(one) === 'safeMode',
    )
    const isBack = role === 'active' && session.state === 'connected'
    if (!isOurs || !isBack || this.#protected !== undefined) return
    const answer = await this.#control.resume(local.zkfcAddress, { namenodeId })
    if (answer.kind === 'answered') return
    logger.warn(
      {},
      `the pause of ${namenodeId} could not be ended (${answer.why}): run baton resume ${namenodeId} --force`,
    )
  }

  async #protect(): Promise<void> {
    const { clock, logger, local, others, report } = this.#options
    const { namenodeId } = local.ref
    const { role, nameNode, pauses } = report()
    const isPaused = pauses.some(one => (one.namenodeId ?? namenodeId) === namenodeId)
    if (isPaused || (role !== 'active' && nameNode.reported !== 'active')) return
    const risk = await this.#findRisk()
    if (risk === undefined) return
    const reason = `${REASON}: ${risk.text}`
    const request = {
      namenodeId,
      reason,
      cause: 'safeMode',
      untilMs: clock.wallTime() + PAUSE_MS,
    } as const
    const pause = async ({ ref, zkfcAddress }: HaServiceTarget): Promise<void> => {
      const answer = await this.#control.pause(zkfcAddress, request)
      if (answer.kind === 'answered') return
      const text = `the controller of ${ref.namenodeId} has not confirmed the pause (${answer.why}). If it is Hadoop's controller, stop it at once, or it takes over`
      logger.error({}, text)
    }
    const text = `${namenodeId} stays active and is paused, because ${risk.text}. Start this controller again to end the pause`
    logger.warn({}, text)
    await Promise.all([local, ...others].map(pause))
  }

  async #findRisk(): Promise<SafeModeRisk | undefined> {
    const own = await this.#fetchFacts(this.#options.local)
    if (!mayProtectBlocks(own)) return undefined
    const riskIn = (standbys: readonly ServingFacts[]): SafeModeRisk | undefined =>
      standbys.flatMap(standby => findSafeModeRisk(own, standby) ?? [])[0]
    const standbys = await this.#fetchSuccessors()
    const risk = riskIn(standbys)
    const uncounted = standbys.map(standby => ({ ...standby, pendingReportCount: undefined }))
    if (risk !== undefined || riskIn(uncounted) === undefined) return risk
    await sleep(this.#options.clock, PENDING_COUNT_AGE_MS_MAX)
    return riskIn(await this.#fetchSuccessors())
  }

  /**
   * Returns the NameNodes that may take over. One that is slow to answer counts. One that is down,
   * or whose controller is, does not. So stopping a whole cluster, the standbys first, leaves no
   * pause behind.
   */
  async #fetchSuccessors(): Promise<readonly ServingFacts[]> {
    const { ipc, webAccess, others } = this.#options
    const control = new ControlClient(ipc, QUERY_LIMITS)
    const fetch = async (target: HaServiceTarget): Promise<readonly ServingFacts[]> => {
      const [{ status, isUp }, controller] = await Promise.all([
        ipc.call(target.address, HAServiceProtocol.getServiceStatus, {}, QUERY_LIMITS).then(
          answer => ({ status: answer, isUp: answer.state !== 'observer' }),
          (error: unknown) => ({ status: undefined, isUp: hasConnected(error) }),
        ),
        control.getControllerStatus(target.zkfcAddress),
      ])
      if (!isUp || (controller.kind === 'silent' && !hasConnected(controller.error))) return []
      const count = await fetchPendingReportCount({ access: webAccess, url: target.web })
      return [{ ...NO_FACTS, id: target.ref.namenodeId, status, pendingReportCount: count }]
    }
    return (await Promise.all(others.map(fetch))).flat()
  }

  async #fetchFacts({ ref, web: url, address }: HaServiceTarget): Promise<ServingFacts> {
    const { ipc, webAccess } = this.#options
    const web = { access: webAccess, url }
    const [message, liveCount] = await Promise.all([
      fetchText(web, SAFE_MODE),
      fetchNumber(web, LIVE_COUNT),
    ])
    const safeMode =
      typeof message === 'string'
        ? await revealBlocksFromFuture(web, message)
        : await fetchSafeModeByRpc(ipc, address, QUERY_LIMIT_MS)
    const dataNodes = liveCount === 0 ? { liveCount, heardCount: 0 } : undefined
    return { ...NO_FACTS, id: ref.namenodeId, safeMode, dataNodes }
  }
}

function hasConnected(error: unknown): boolean {
  const outcome = classifyCallError(error)
  return outcome.ok || (outcome.how !== 'refused' && outcome.how !== 'notConnected')
}
