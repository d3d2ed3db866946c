/** Finds the sockets that the agent never resets, because they may be a daemon's. */
import { within, type Clock } from '@baton/runtime'
import type { ListedSocket, Listener, SocketTable } from './node/socket-table.ts'
import type { Surroundings, WatchedNameNode } from './watched-name-node.ts'

/** The search for Routers must leave the other evidence fresh. A late search finds none. */
const SEARCH_MS = 1_000
const SEARCH_FAILED =
  "cannot search this host's processes for Routers, so all connections of the daemons' users stay"
const WILDCARDS: ReadonlySet<string> = new Set(['0.0.0.0', '0:0:0:0:0:0:0:0'])

export interface HostView extends Pick<Surroundings, 'warnings'> {
  readonly sockets: SocketTable
  /** The RPC ports of NameNodes, controllers and JournalNodes. The files list Routers as NameNodes. */
  readonly daemonPorts: readonly number[]
  /** Returns the cookies of those sockets that provably belong to a Router's process. */
  readonly findRouterSockets: (sockets: readonly ListedSocket[]) => Promise<ReadonlySet<bigint>>
}

export class SparedSockets {
  readonly #host: HostView
  readonly #clock: Clock
  readonly #nameNodes: readonly WatchedNameNode[]
  /** Says by cookie whether a Router has answered at a listening socket. A socket keeps its server. */
  readonly #isRouter = new Map<bigint, boolean>()
  #search: Promise<ReadonlySet<bigint>> | undefined

  /** `nameNodes` are those of all nameservices. */
  constructor(host: HostView, clock: Clock, nameNodes: readonly WatchedNameNode[]) {
    this.#host = host
    this.#clock = clock
    this.#nameNodes = nameNodes
  }

  /** Returns the users that run a NameNode, a controller or a JournalNode on this host. */
  daemonUids(): ReadonlySet<number> {
    const daemons = this.#listeners().filter(({ cookie }) => !this.#isRouter.get(cookie))
    return new Set(daemons.map(({ uid }) => uid))
  }

  /** Asks whether a Router listens for the users of these sockets. Until it says so, it is a daemon. */
  identifyListeners(sockets: readonly ListedSocket[]): void {
    for (const { cookie, uid, local } of this.#listeners()) {
      const ofUser = sockets.find(socket => socket.uid === uid)
      if (ofUser === undefined || this.#isRouter.has(cookie)) continue
      const remote = WILDCARDS.has(local.host) ? { ...local, host: ofUser.local.host } : local
      const server = this.#nameNodes.find(each => each.isPeerOf({ remote }))
      void server?.askIsRouter().then(isRouter => {
        if (isRouter !== undefined) this.#isRouter.set(cookie, isRouter)
      })
    }
  }

  /** Returns the cookies of the Routers' sockets among those of the daemons' users. */
  async findRouters(sockets: readonly ListedSocket[]): Promise<ReadonlySet<bigint>> {
    const uids = this.daemonUids()
    const doubtful = sockets.filter(({ uid }) => uids.has(uid))
    const [first] = doubtful
    if (first === undefined) return new Set()
    // Searches take turns, so that a process whose command line cannot be read blocks only one thread.
    const untilMs = this.#clock.now() + SEARCH_MS
    while (this.#search !== undefined) {
      if (this.#clock.now() >= untilMs) return new Set()
      await within(this.#clock, untilMs - this.#clock.now(), this.#search)
    }
    this.#search = this.#host
      .findRouterSockets(doubtful)
      .catch(({ message }: Error) => {
        // The connections of the other users must still be reset.
        this.#host.warnings.warn(first.remote, SEARCH_FAILED, { error: message })
        return new Set<bigint>()
      })
      .finally(() => (this.#search = undefined))
    const leftMs = Math.max(0, untilMs - this.#clock.now())
    return (await within(this.#clock, leftMs, this.#search)) ?? new Set()
  }

  #listeners(): readonly Listener[] {
    return this.#host.sockets.listeningOn(this.#host.daemonPorts)
  }
}
