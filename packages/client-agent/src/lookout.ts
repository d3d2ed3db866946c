/**
 * Asks the NameNodes of one nameservice from the agent's own network namespace, once for the whole
 * host. It tells when the other namespaces are worth a look, and remembers what the NameNodes have said.
 */
import { hadTwoActiveLately } from './core/reset-decision.ts'
import { extendSpan, type WatchSpan } from './core/watch-span.ts'
import { REQUEST_INTERVAL_MS, type Nameservice } from './nameservice-watch.ts'
import type { ListedSocket } from './node/socket-table.ts'
import { inTurn, type Surroundings, type WatchedNameNode } from './watched-name-node.ts'

export class Lookout {
  readonly nameNodes: readonly WatchedNameNode[]
  readonly #id: string
  #span: WatchSpan
  #nextRequestMs = -Infinity

  constructor({ id, nameNodes, span }: Nameservice) {
    this.nameNodes = nameNodes
    this.#id = id
    this.#span = span
  }

  /** Asks one NameNode each second. While one of them is silent, it asks all the others. */
  poll(nowMs: number): void {
    this.#span = extendSpan(this.#span, this.nameNodes, nowMs)
    if (nowMs < this.#nextRequestMs) return
    this.#nextRequestMs = nowMs + REQUEST_INTERVAL_MS
    const count = this.nameNodes.some(({ isOverdue }) => isOverdue) ? Infinity : 1
    for (const nameNode of inTurn(this.nameNodes).slice(0, count)) void nameNode.askState()
    for (const nameNode of this.#overdueBesideActive())
      if (nameNode.host !== 'answers') void nameNode.probeHost()
  }

  /**
   * Returns the NameNodes whose connections may need a reset: their host is silent, or they may have
   * been replaced. A NameNode that merely pauses must not be among them. The requests and probes from
   * all pods would fill its backlog, so that its host would seem silent.
   */
  suspects(): readonly WatchedNameNode[] {
    const mayBeReplaced = !hadTwoActiveLately(this.#span, this.#span.untilMs)
    return this.#overdueBesideActive().filter(
      ({ host, activePeriod }) =>
        host === 'silent' || (mayBeReplaced && activePeriod !== undefined),
    )
  }

  /** Returns what the watch of a namespace with these sockets begins with. */
  handOver(world: Surroundings, sockets: readonly ListedSocket[]): Nameservice {
    const suspectIds = new Set(this.suspects().map(({ id }) => id))
    const isCutOff = this.nameNodes.every(({ isOverdue }) => isOverdue)
    const nameNodes = this.nameNodes.map(each => each.copyFor(world, sockets, isCutOff))
    const suspected = nameNodes.filter(({ id }) => suspectIds.has(id))
    return { id: this.#id, nameNodes, span: this.#span, suspected }
  }

  #overdueBesideActive(): readonly WatchedNameNode[] {
    const hasActive = this.nameNodes.some(each => !each.isOverdue && each.activePeriod)
    return hasActive ? this.nameNodes.filter(({ isOverdue }) => isOverdue) : []
  }
}
