import { orAbort } from './call-options.ts'

interface Turn {
  readonly isShared: boolean
  readonly begin: () => void
}

/**
 * Lets the calls of one process take turns, in the order of their requests. Shared turns that follow
 * each other run together, and every other turn runs alone.
 */
export class Turns {
  /** The turns that run or wait, in their order. */
  readonly #turns = new Set<Turn>()
  readonly #onIdle: (() => void)[] = []
  #upgrades: Turns | undefined

  /** The turns of the calls that are nested in shared turns, and must not wait for those. */
  get upgrades(): Turns {
    return (this.#upgrades ??= new Turns())
  }

  /** True if a new turn would begin at once. */
  isFree(isShared: boolean): boolean {
    return isShared ? [...this.#turns].every(turn => turn.isShared) : this.#turns.size === 0
  }

  /** Waits for a turn, and returns the function that ends it. */
  async take(signal: AbortSignal, isShared = false): Promise<() => void> {
    let end = (): void => {}
    const begun = new Promise<void>(begin => {
      const turn = { isShared, begin }
      this.#turns.add(turn)
      end = () => {
        this.#turns.delete(turn)
        this.#advance()
      }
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
    const [first] = this.#turns
    if (first === undefined) for (const run of this.#onIdle.splice(0)) run()
    else if (!first.isShared) first.begin()
    else {
      for (const turn of this.#turns) {
        if (!turn.isShared) return
        turn.begin()
      }
    }
  }
}
