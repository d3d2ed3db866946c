import { atMostEvery } from '@baton/console/node'
import type { Configuration } from '@baton/hadoop'
import { within, type Clock } from '@baton/runtime'
import {
  describeSilence,
  isSilent,
  listShown,
  routersAmong,
  updated,
} from '../shared/cluster/routers.ts'
import type { Identified } from '../shared/cluster/routers.ts'

const ASK_EVERY_MS = 5_000
/** How long a status waits for the Routers. A later answer appears in a later status. */
const WAIT_MS = 300

/** Keeps the warnings of `baton status` about Routers current. */
export class RouterWatch {
  /** Asks the Routers again, unless their answers are recent. */
  readonly refresh: () => Promise<unknown>
  readonly #site: Configuration
  readonly #firstCount: number
  #latest: readonly Identified[]

  constructor(
    clock: Clock,
    site: Configuration,
    first: readonly Identified[],
    identify: () => Promise<readonly Identified[]>,
  ) {
    this.#site = site
    this.#firstCount = routersAmong(first).length
    this.#latest = first.filter(
      one => one.kind === 'routers' || (one.kind === 'unknown' && isSilent(one)),
    )
    const ask = async (): Promise<void> => {
      if (this.#latest.length === 0) return
      const all = await identify()
      this.#latest = updated(this.#latest, all)
    }
    this.refresh = atMostEvery(clock, ASK_EVERY_MS, () => within(clock, WAIT_MS, ask()))
  }

  /** True if servers that were silent at first, as during a boot, have turned out to be Routers. */
  get hasFoundMore(): boolean {
    return routersAmong(this.#latest).length > this.#firstCount
  }

  get warnings(): readonly string[] {
    return listShown(this.#site, this.#latest)
      .filter(isSilent)
      .map(describeSilence)
      .map(({ why, remedy }) => `${why}. → ${remedy}`)
  }
}
