/*
 * Keeps the stop of a controller from ending the protection of safe mode. To keep the role is not
 * enough: the session of a stopped controller expires, and another controller then takes over. So
 * the controller pauses its NameNode before it stops, as `baton pause` would. `safe-mode-pause.ts`
 * ends that pause.
 */
import type { Pauses } from '../election/pauses.ts'
import type { ServingFacts } from '../readiness/readiness.ts'
import {
  findSafeModeRisk,
  mayProtectBlocks,
  PENDING_COUNT_AGE_MS_MAX,
} from '../readiness/safe-mode-guard.ts'
import type { StepContext } from '../step-context.ts'
import { QUERY_MS } from './facts.ts'
import type { Facts } from './facts.ts'
import { SAFE_MODE_PAUSE_MS } from './safe-mode-pause.ts'
import type { Surveys } from './surveys.ts'

const REASON = 'its controller was stopped, and a failover would end the protection of safe mode'

interface Parts {
  readonly context: StepContext
  readonly surveys: Surveys
  readonly pauses: Pauses
}

export class StopGuard {
  isStopping = false
  readonly #namenodeId: string
  readonly #parts: Parts
  #own: ServingFacts | undefined
  #hasRecounted = false

  constructor(namenodeId: string, parts: Parts) {
    this.#namenodeId = namenodeId
    this.#parts = parts
  }

  /** The effect `stopPrepared` follows when the controller may begin to stop. */
  onStopIntended(mayBeActive: boolean): void {
    const { context, surveys, pauses } = this.#parts
    this.isStopping = true
    if (!mayBeActive || pauses.ours !== undefined) return context.emit({ kind: 'stopPrepared' })
    surveys.ask('stopGuard', { protection: QUERY_MS })
  }

  /** A NameNode that has lost the role during the survey protects nothing any more. */
  onSurveyed({ protection: own = this.#own, standbys }: Facts, staysInactive: boolean): void {
    const { context, surveys } = this.#parts
    if (staysInactive) return context.emit({ kind: 'stopPrepared' })
    this.#own = own
    if (own === undefined || !mayProtectBlocks(own)) return context.emit({ kind: 'stopPrepared' })
    if (standbys === undefined) return surveys.ask('stopGuard', { standbys: QUERY_MS })
    const [risk] = standbys.flatMap(standby => findSafeModeRisk(own, standby) ?? [])
    if (risk !== undefined) return this.#pause(risk.text)
    const restsOnCount = standbys.some(one =>
      findSafeModeRisk(own, { ...one, pendingReportCount: undefined }),
    )
    if (!restsOnCount || this.#hasRecounted) return context.emit({ kind: 'stopPrepared' })
    this.#hasRecounted = true
    surveys.ask('stopGuard', { standbys: QUERY_MS }, PENDING_COUNT_AGE_MS_MAX)
  }

  #pause(why: string): void {
    const { context, pauses } = this.#parts
    const namenodeId = this.#namenodeId
    const text = `${namenodeId} stays active and is paused, because ${why}. Start this controller again to end the pause`
    context.emit({ kind: 'warn', text })
    const untilMs = Math.round(context.wallMs) + SAFE_MODE_PAUSE_MS
    const pause = { namenodeId, reason: `${REASON}: ${why}`, cause: 'safeMode', untilMs } as const
    pauses.pause({ ...pause, owner: `the controller of ${namenodeId}` })
    context.emit({ kind: 'stopPrepared', pause })
  }
}
