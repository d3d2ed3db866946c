import { atMostEvery } from '@baton/diagnosis/status'
import { within, type Clock } from '@baton/runtime'
import { describeSilence, isSilent, type Identified } from '../shared/cluster/routers.ts'

const ASK_EVERY_MS = 5_000
/** How long a status waits for the Routers. A later answer appears in a later status. */
const WAIT_MS = 300

/** Keeps the warnings of `baton status` about Routers current. */
export class RouterWatch {
  /** Asks the Routers again, unless their answers are recent. */
  readonly refresh: () => Promise<unknown>
  #latest: readonly Identified[]

  constructor(
    clock: Clock,
    routers: readonly Identified[],
    identify: () => Promise<readonly Identified[]>,
  ) {
    this.#latest = routers
    const names = routers.map(({ nameservice }) => nameservice)
    const ask = async (): Promise<void> => {
      if (names.length === 0) return
      // Routers that have fallen silent are still Routers.
      this.#latest = (await identify()).filter(({ nameservice }) => names.includes(nameservice))
    }
    this.refresh = atMostEvery(clock, ASK_EVERY_MS, () => within(clock, WAIT_MS, ask()))
  }

  get warnings(): readonly string[] {
    return this.#latest.filter(isSilent).map(({ nameservice }) => {
      const { why, remedy } = describeSilence(nameservice)
      return `${why}. → ${remedy}`
    })
  }
}
