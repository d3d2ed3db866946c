import { fetchLoadSpeed, NOTABLE_LOAD_TXNS } from '@baton/hadoop'
import { isActive, isBusy, reportOf } from '../../core/facts/answers.ts'
import { ANSWER_WITHIN_MS, type NameNodeFacts } from '../../core/facts/facts.ts'
import { countMissingEdits } from '../../core/standing/readiness.ts'
import type { NameNodeTools } from './ask-name-node.ts'

/** Finds out how fast the standbys that lag load edits. */
export class LoadSpeeds {
  readonly #tools: NameNodeTools
  /** The last speed that each NameNode has reported. Its metrics soon forget a load. */
  readonly #known = new Map<string, number | undefined>()

  constructor(tools: NameNodeTools) {
    this.#tools = tools
  }

  /** A new standby has loaded nothing yet. The speed of the previous one then stands in. */
  addTo(nodes: readonly NameNodeFacts[]): Promise<readonly NameNodeFacts[]> {
    const active = nodes.find(isActive)
    const completed = nodes.map(async node => {
      if (!active || (countMissingEdits(node, active) ?? 0) < NOTABLE_LOAD_TXNS) return node
      return { ...node, loadedTxnsPerSecond: (await this.#ask(node)) ?? (await this.#ask(active)) }
    })
    return Promise.all(completed)
  }

  async #ask(node: NameNodeFacts): Promise<number | undefined> {
    const { id, controller, webUrl } = node
    const reported = reportOf(controller)?.editLoading?.txnsPerSecond
    if (reported !== undefined || webUrl === undefined || isBusy(node)) return reported
    const { cache, web: access } = this.#tools
    return cache.reuseOrLast('loadSpeed', id, async () => {
      const speed = await fetchLoadSpeed({ access, url: webUrl }, ANSWER_WITHIN_MS)
      this.#known.set(id, speed ?? this.#known.get(id))
      return this.#known.get(id)
    })
  }
}
