import { durationText, Effects, type Core } from '@baton/runtime'
import type { Pause } from '../core/pause-requests.ts'
import { describePause } from '../core/events.ts'
import type { ControllerEvent } from '../core/events.ts'
import { ControllerStory } from './controller-story.ts'
import { describeChange } from './describe-change.ts'
import type { NameNodeIds } from './role-changes.ts'
import { FAILURE_ADVICE } from './why-not.ts'

export interface NewsLine {
  readonly level: 'info' | 'warn' | 'error'
  readonly text: string
}

const REPEAT_MS = 60_000
const PAUSE_REPEAT_MS = 600_000

/**
 * Writes the log lines that an operator looks for first. One line says why this NameNode took over.
 * Other lines are repeated while no NameNode is active, with advice, or while a pause is in effect.
 * This class only reads events, and has no influence on the controller's decisions.
 */
export class RoleNews implements Core<ControllerEvent | 'tick', NewsLine> {
  readonly #effects = new Effects<NewsLine>()
  readonly #story: ControllerStory
  #failingSinceMs: number | undefined
  #failureDueMs = Infinity
  #pauseDueMs = Infinity

  constructor(nodes: NameNodeIds) {
    this.#story = new ControllerStory(nodes)
  }

  get wakeAt(): number {
    return Math.min(this.#failureDueMs, this.#pauseDueMs)
  }

  step(input: ControllerEvent | 'tick', now: number): readonly NewsLine[] {
    const effects = this.#effects.begin()
    if (input === 'tick') this.#repeat(now)
    else this.#onEvent(input, now)
    return effects
  }

  #onEvent(event: ControllerEvent, now: number): void {
    const change = this.#story.take(event)
    if (this.#pauses.length === 0) this.#pauseDueMs = Infinity
    else if (this.#pauseDueMs === Infinity) this.#pauseDueMs = now + PAUSE_REPEAT_MS
    if (this.#story.view?.failure === undefined) {
      this.#failingSinceMs = undefined
      this.#failureDueMs = Infinity
      if (change !== undefined) this.#effects.emit({ level: 'info', text: describeChange(change) })
    } else if (this.#failingSinceMs === undefined) {
      this.#failingSinceMs = now
      this.#logNoneActive(now)
    }
  }

  #repeat(now: number): void {
    if (now >= this.#failureDueMs) this.#logNoneActive(now)
    if (now >= this.#pauseDueMs) {
      this.#pauseDueMs = now + PAUSE_REPEAT_MS
      for (const pause of this.#pauses) {
        this.#effects.emit({ level: 'warn', text: `reminder: ${describePause(pause)}` })
      }
    }
  }

  get #pauses(): readonly Pause[] {
    return this.#story.view?.pauses ?? []
  }

  #logNoneActive(now: number): void {
    const failure = this.#story.view?.failure
    if (failure === undefined) return
    this.#failureDueMs = now + REPEAT_MS
    const forMs = now - (this.#failingSinceMs ?? now)
    const howLong = forMs === 0 ? '' : ` for ${durationText(forMs)}`
    const text = `no NameNode is active${howLong}: ${failure.reason}. Do this: ${FAILURE_ADVICE[failure.kind]}`
    this.#effects.emit({ level: 'error', text })
  }
}
