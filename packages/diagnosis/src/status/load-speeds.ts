import { fetchLoadSpeed, NOTABLE_LOAD_TXNS } from '@baton/hadoop'
import { isBusy, reportOf, valueOf } from '../core/status/facts/answers.ts'
import { ANSWER_WITHIN_MS, type NameNodeFacts } from '../core/status/facts/facts.ts'
import { countMissingEdits } from '../core/status/evidence/readiness.ts'
import type { NameNodeTools } from './ask-name-node.ts'
import { atMostEvery } from './at-most-every.ts'

/** By default, a NameNode caches its metrics for this time. */
const READ_EVERY_MS = 10_000

/** Finds out how fast the standbys that lag load edits. */
export class LoadSpeeds {
  readonly #tools: NameNodeTools
  readonly #readers = new Map<string, () => Promise<number | undefined>>()

  constructor(tools: NameNodeTools) {
    this.#tools = tools
  }

  /** A new standby has loaded nothing yet. The speed of the previous one then stands in. */
  addTo(nodes: readonly NameNodeFacts[]): Promise<readonly NameNodeFacts[]> {
    const active = nodes.find(({ status }) => valueOf(status)?.state === 'active')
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
    const read = this.#readers.get(id) ?? this.#createReader(webUrl)
    this.#readers.set(id, read)
    return this.#tools.lastAnswers.orLast(`speed of ${id}`, read(), () => true)
  }

  #createReader(url: string): () => Promise<number | undefined> {
    const { clock, web: access } = this.#tools
    let known: number | undefined
    return atMostEvery(clock, READ_EVERY_MS, async () => {
      known = (await fetchLoadSpeed({ access, url }, ANSWER_WITHIN_MS)) ?? known
      return known
    })
  }
}
