import { orAbort } from './call-options.ts'

/** Ends a turn, and also identifies it. */
export type EndTurn = () => void

interface Turn {
  readonly isShared: boolean
  /** The shared turns in which this turn is nested. */
  readonly within: readonly EndTurn[]
  readonly begin: () => void
  readonly end: EndTurn
}

/**
 * Lets the calls of one process take turns, in the order of their requests. Shared turns that follow
 * each other run together, and every other turn runs alone.
 *
 * A turn that is nested in shared turns goes first, because those cannot end without it. If it is
 * exclusive, it waits until each shared turn has ended or waits for an exclusive turn of its own.
 */
export class Turns {
  readonly #running = new Set<EndTurn>()
  readonly #waiting = new Set<Turn>()
  readonly #waitingNested = new Set<Turn>()
  readonly #onIdle: (() => void)[] = []
  #exclusive: Turn | undefined

  /** True if a new turn would begin at once. */
  isFree(isShared: boolean, within: readonly EndTurn[]): boolean {
    if (this.#exclusive !== undefined) return false
    if (within.length === 0 && this.#waiting.size + this.#waitingNested.size > 0) return false
    return isShared || [...this.#running].every(end => within.includes(end))
  }

  /** Waits for a turn, and returns the function that ends it. */
  async take(
    signal: AbortSignal,
    isShared = false,
    within: readonly EndTurn[] = [],
  ): Promise<EndTurn> {
    const queue = within.length === 0 ? this.#waiting : this.#waitingNested
    let end = (): void => {}
    const begun = new Promise<void>(begin => {
      end = () => {
        queue.delete(turn)
        this.#running.delete(end)
        if (this.#exclusive === turn) this.#exclusive = undefined
        this.#advance()
      }
      const turn = { isShared, within, begin, end }
      queue.add(turn)
    })
    this.#advance()
    try {
      await orAbort(signal, begun)
      return end
    } catch (error) {
      end()
      throw error
    }
  }

  /** Calls `run` once, as soon as no turn runs or waits. */
  whenIdle(run: () => void): void {
    this.#onIdle.push(run)
    this.#advance()
  }

  #advance(): void {
    if (this.#exclusive !== undefined) return
    for (const turn of this.#waitingNested) if (turn.isShared) this.#begin(turn)
    const [upgrade] = this.#waitingNested
    if (upgrade !== undefined) {
      const paused = new Set([...this.#waitingNested].flatMap(turn => turn.within))
      if ([...this.#running].every(end => paused.has(end))) this.#begin(upgrade)
      return
    }
    for (const turn of this.#waiting) {
      if (turn.isShared || this.#running.size === 0) this.#begin(turn)
      if (!turn.isShared) return
    }
    if (this.#running.size === 0) for (const run of this.#onIdle.splice(0)) run()
  }

  #begin(turn: Turn): void {
    this.#waiting.delete(turn)
    this.#waitingNested.delete(turn)
    this.#running.add(turn.end)
    if (!turn.isShared) this.#exclusive = turn
    turn.begin()
  }
}
