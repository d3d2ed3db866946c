import type { ControllerEvent, HealthState } from '../core/events.ts'
import { isFailedTry } from './change-cause.ts'
import { isLeaving } from './outage-recorder.ts'

/**
 * What the events of an unfinished change of the active NameNode show so far. In a long outage, one
 * change has many thousands of events, so each event is examined only once.
 */
export class ChangeSigns {
  /** True if any controller has released or taken the lock. */
  hasMoved = false
  hasFailedTry = false
  readonly #from: string | undefined
  readonly #health = new Map<string | undefined, HealthState>()
  #hasSilence = false
  #hasWorse = false

  /** `from` is the NameNode that was active before the change. */
  constructor(from: string | undefined) {
    this.#from = from
  }

  take(event: ControllerEvent): void {
    const { kind, namenodeId } = event
    const isMove = kind === 'lockAcquired' || isLeaving(event)
    const isSilence =
      kind === 'healthChanged' && namenodeId === this.#from && event.silentMs !== undefined
    const isRefused = kind === 'healthConnectionEnded' && event.how === 'refused'
    if (kind === 'healthChanged') this.#health.set(namenodeId, event.to)
    this.hasMoved ||= isMove
    this.hasFailedTry ||= isFailedTry(event)
    this.#hasSilence ||= isSilence
    this.#hasWorse ||= isRefused || (isMove && !isSilence)
  }

  /**
   * True if the NameNode `id` was last reported as not responding. It may still be named in the
   * election lock, because its controller cannot release the lock while ZooKeeper is down.
   */
  isSilent(id: string | undefined): boolean {
    return this.#health.get(id) === 'notResponding'
  }

  /** True if `id` is the active NameNode and was silent, but kept its process and its lock. */
  wasOnlySilent(id: string): boolean {
    return id === this.#from && this.#hasSilence && !this.#hasWorse
  }
}
