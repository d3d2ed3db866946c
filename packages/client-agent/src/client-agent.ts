/** The driver of `baton client-agent` for one network namespace, with all of its nameservices. */
import type { Address, Cancel } from '@baton/runtime'
import { NOT_WATCHED } from './core/watch-span.ts'
import { NameserviceWatch, type Nameservice } from './nameservice-watch.ts'
import type { ListedSocket, SocketTable } from './node/socket-table.ts'
import { SparedSockets, type HostView } from './spared-sockets.ts'
import { WatchedNameNode, type Surroundings } from './watched-name-node.ts'

/** A new client is found by two listings and one `SILENCE_MS`, which must fit into a second. */
export const LISTING_INTERVAL_MS = 250
export const LOOKUP_INTERVAL_MS = 60_000

export interface AgentOptions extends Surroundings, HostView {
  /** The RPC address of each NameNode, by nameservice and NameNode id. */
  readonly nameservices: ReadonlyMap<string, ReadonlyMap<string, Address>>
  readonly isDryRun: boolean
}

/** Starts the agent for its own network namespace, and returns a function that stops it. */
export async function startClientAgent(options: AgentOptions): Promise<Cancel> {
  const { clock } = options.runtime
  const watch = new NamespaceWatch(unwatchedNameservices(options), options)
  await watch.resolve()
  const cancels = [
    clock.every(LOOKUP_INTERVAL_MS, () => void watch.resolve()),
    clock.every(LISTING_INTERVAL_MS, () => void watch.poll()),
  ]
  return () => {
    for (const cancel of cancels) cancel()
  }
}

export function unwatchedNameservices(
  options: Surroundings & Pick<AgentOptions, 'nameservices'>,
): readonly Nameservice[] {
  return [...options.nameservices].map(([id, all]) => ({
    id,
    nameNodes: [...all].map(([name, at]) => new WatchedNameNode(name, at, options)),
    span: NOT_WATCHED,
    suspected: [],
  }))
}

/** Lists the sockets of other processes to the ports of these NameNodes. */
export function listClients(
  sockets: SocketTable,
  nameNodes: readonly WatchedNameNode[],
): readonly ListedSocket[] {
  const ports = [...new Set(nameNodes.map(({ address }) => address.port))]
  return sockets.connectedTo(ports).filter(({ isOwn }) => !isOwn)
}

export class NamespaceWatch {
  readonly #options: AgentOptions
  readonly #nameNodes: readonly WatchedNameNode[]
  readonly #watches: readonly NameserviceWatch[]

  constructor(nameservices: readonly Nameservice[], options: AgentOptions) {
    const nameNodes = nameservices.flatMap(each => each.nameNodes)
    const shared = {
      ...options,
      list: () => listClients(options.sockets, nameNodes),
      spared: new SparedSockets(options, options.runtime.clock, nameNodes),
    }
    this.#options = options
    this.#nameNodes = nameNodes
    this.#watches = nameservices.map(each => new NameserviceWatch(each, shared))
  }

  async resolve(): Promise<void> {
    await Promise.all(this.#nameNodes.map(each => each.resolve()))
  }

  /** Lists the clients' sockets, starts the requests that are due, and returns the listing. */
  poll(): readonly ListedSocket[] {
    // The time is taken first, so that a stall makes the listing seem older, never newer.
    const listedMs = this.#options.runtime.clock.now()
    const listed = listClients(this.#options.sockets, this.#nameNodes)
    for (const watch of this.#watches) watch.onListing(listed, listedMs)
    return listed
  }
}
