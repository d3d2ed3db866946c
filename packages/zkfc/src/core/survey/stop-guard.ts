/*
 * Keeps the stop of a controller from ending the safe mode of its running NameNode. To keep the role
 * is not enough: the session of a stopped controller expires, and another controller then takes over.
 * So the controller pauses its NameNode before it stops, as `baton pause` would. `safe-mode-pause.ts`
 * ends that pause.
 */
import { classifySafeMode, QUEUE_PROOF_MS } from '@baton/hadoop'
import type { Pauses } from '../election/pauses.ts'
import { describeEndOfPause } from '../pause-cause.ts'
import type { PauseRequest } from '../pause-requests.ts'
import { findSafeModeRisk } from '../readiness/safe-mode-guard.ts'
import type { StepContext } from '../step-context.ts'
import { QUERY_MS } from './facts.ts'
import type { Facts } from './facts.ts'
import { pauseForNewerBlocks, SAFE_MODE_PAUSE_MS } from './safe-mode-pause.ts'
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
  /** The facts of the surveys so far. */
  #facts: Facts = {}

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
  onSurveyed(facts: Facts, staysInactive: boolean): void {
    const { context, surveys, pauses } = this.#parts
    // A pause for newer blocks may have begun meanwhile, and the pause of a stop would replace it.
    if (pauses.ours !== undefined) return context.emit({ kind: 'stopPrepared' })
    this.#facts = { ...this.#facts, ...facts }
    const { protection: own, standbys, emptyQueues } = this.#facts
    if (staysInactive || !own?.safeMode) return context.emit({ kind: 'stopPrepared' })
    if (classifySafeMode(own.safeMode) === 'blocksFromFuture')
      return this.#pause(pauseForNewerBlocks(this.#namenodeId, context.wallMs))
    if (standbys === undefined) return surveys.ask('stopGuard', { standbys: QUERY_MS })
    const risks = standbys.flatMap(standby => {
      const risk = findSafeModeRisk(own, standby)
      return risk === undefined || emptyQueues?.includes(standby.id) ? [] : [risk]
    })
    const [risk] = risks
    if (risk === undefined) return context.emit({ kind: 'stopPrepared' })
    if (emptyQueues === undefined && risks.every(({ kind }) => kind === 'unprovenQueue'))
      return surveys.ask('stopGuard', { emptyQueues: QUEUE_PROOF_MS })
    this.#pause({
      namenodeId: this.#namenodeId,
      reason: `${REASON}: ${risk.text}`,
      cause: 'safeMode',
      untilMs: Math.round(context.wallMs) + SAFE_MODE_PAUSE_MS,
    })
  }

  #pause(pause: PauseRequest): void {
    const { context, pauses } = this.#parts
    const id = this.#namenodeId
    const text = `${id} stays active and is paused, because ${pause.reason}. The pause ${describeEndOfPause(pause)}`
    context.emit({ kind: 'warn', text })
    pauses.pause({ ...pause, owner: `the controller of ${id}` })
    context.emit({ kind: 'stopPrepared', pause })
  }
}
