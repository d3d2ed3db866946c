/**
 * Watches one nameservice from one network namespace. It gathers the evidence that `decideReset`
 * needs, as cheaply as it can, and carries out the verdicts.
 *
 * While the namespace has a socket to the nameservice, the agent asks one of its NameNodes each second,
 * in turn. Only if a socket's NameNode does not answer, it holds an inquiry instead, and asks them all.
 * While an inquiry waits for a busy NameNode, the others are again asked in turn.
 */
import type { ServiceState } from '@baton/hadoop'
import { formatAddress, within } from '@baton/runtime'
import { decideReset, REASONS_TO_KEEP, type Evidence } from './core/reset-decision.ts'
import { extendSpan, type WatchSpan } from './core/watch-span.ts'
import { isHostSilent } from './host-probe.ts'
import type { ListedSocket, SocketTable } from './node/socket-table.ts'
import type { SparedSockets } from './spared-sockets.ts'
import { inTurn, type Surroundings, type WatchedNameNode } from './watched-name-node.ts'

export const REQUEST_INTERVAL_MS = 1_000
/** How long an inquiry waits for a NameNode whose last answer was not "active". */
const ANSWER_MS = 1_000

/** The answers of one inquiry. `atMs` is the earliest time at which an answer can have arrived. */
type Answers = Map<WatchedNameNode, { readonly state: ServiceState; readonly atMs: number }>

type AboutSuccessor = Pick<Evidence, 'isInSafeMode' | 'isRouter'>
const NOT_ASKED: AboutSuccessor = { isInSafeMode: undefined, isRouter: undefined }

/** What the agent knows about a nameservice when a watch begins. */
export interface Nameservice {
  readonly id: string
  readonly nameNodes: readonly WatchedNameNode[]
  readonly span: WatchSpan
  /** The NameNodes that may be silent. A suspicion starts an inquiry, but is no evidence in it. */
  readonly suspected: readonly WatchedNameNode[]
}

/** What the watches of all nameservices in a network namespace share. */
interface Shared extends Pick<Surroundings, 'runtime'> {
  readonly sockets: SocketTable
  readonly isDryRun: boolean
  readonly list: () => readonly ListedSocket[]
  readonly spared: SparedSockets
}

export class NameserviceWatch {
  readonly nameNodes: readonly WatchedNameNode[]
  readonly #id: string
  readonly #options: Shared
  /** The cookies of the sockets that were connecting at the previous listing. */
  #connecting: ReadonlySet<bigint> = new Set()
  #lastListingMs = -Infinity
  /**
   * The time of the listing before the last. The agent has read all that had arrived by then, so an
   * answer that has waited in its socket during a stall does not pass for a new one.
   */
  #readUpToMs = -Infinity
  /** It counts only the listings that have found a socket. */
  #span: WatchSpan
  /** The NameNodes about which the first listing starts an inquiry, if it has sockets to them. */
  #suspected: readonly WatchedNameNode[]
  #nextRequestMs = -Infinity
  /** Infinite while an inquiry runs. */
  #nextInquiryMs = -Infinity
  /** The lines of the previous inquiry. A line is logged only once while it stays true. */
  #logged: ReadonlySet<string> = new Set()

  constructor({ id, nameNodes, span, suspected }: Nameservice, options: Shared) {
    this.nameNodes = nameNodes
    this.#id = id
    this.#span = span
    this.#suspected = suspected
    this.#options = options
  }

  onListing(all: readonly ListedSocket[], listedMs: number): void {
    this.#readUpToMs = this.#lastListingMs
    this.#lastListingMs = listedMs
    const listed = all.filter(socket => this.nameNodes.some(each => each.isPeerOf(socket)))
    const connecting = listed.filter(({ isConnecting }) => isConnecting)
    const stuck = connecting.filter(({ cookie }) => this.#connecting.has(cookie))
    this.#connecting = new Set(connecting.map(({ cookie }) => cookie))
    const suspected = this.#suspected
    this.#suspected = []
    if (listed.length === 0) return
    this.#span = extendSpan(this.#span, this.nameNodes, listedMs)
    const suspects = this.nameNodes.filter(each =>
      (each.isOverdue || suspected.includes(each) ? listed : stuck).some(socket =>
        each.isPeerOf(socket),
      ),
    )
    if (suspects.length > 0 && listedMs >= this.#nextInquiryMs) {
      this.#nextRequestMs = listedMs + REQUEST_INTERVAL_MS
      void this.#inquire(suspects, listed, listedMs)
    } else if (listedMs >= this.#nextRequestMs) {
      this.#nextRequestMs = listedMs + REQUEST_INTERVAL_MS
      if (suspects.length === 0) this.#logged = new Set()
      void this.#askNext()
    }
  }

  async #askNext(): Promise<void> {
    const [next] = inTurn(this.nameNodes)
    // A running inquiry may be waiting for the very NameNode that this one has replaced.
    if ((await next?.askState()) === 'active') this.#nextInquiryMs = -Infinity
  }

  async #inquire(
    suspects: readonly WatchedNameNode[],
    all: readonly ListedSocket[],
    listedMs: number,
  ): Promise<void> {
    const { spared, list } = this.#options
    this.#nextInquiryMs = Infinity
    const listed = all.filter(socket => suspects.some(each => each.isPeerOf(socket)))
    spared.identifyListeners(listed)
    const answers = await this.#askAll(suspects)
    // Only a successor justifies the further requests. Without one, a thousand new connections each
    // second would overflow the backlog of an active NameNode that merely pauses.
    const successor = this.nameNodes.find(each => answers.get(each)?.state === 'active')
    const mayReset = successor !== undefined && suspects.some(each => !answers.has(each))
    const about = mayReset ? await this.#askSuccessor(successor, answers) : NOT_ASKED
    const candidates = mayReset ? listed : []
    const [silentAddresses, routerCookies] = await Promise.all([
      this.#findSilent(candidates),
      spared.findRouters(candidates),
    ])
    const answer = successor && answers.get(successor)
    const answeredMs = answer?.state === 'active' ? answer.atMs : -Infinity
    const nameNodes = this.nameNodes.map(each => ({
      id: each.id,
      listed: listed.filter(socket => each.isPeerOf(socket)),
      state: answers.get(each)?.state,
      activePeriod: each.activePeriod,
      inactiveMs: each.inactiveMs,
      isOverdue: each.isOverdue,
    }))
    const hasReset = this.#carryOut({
      ...about,
      answeredMs,
      nameNodes,
      silentAddresses,
      routerCookies,
      daemonUids: spared.daemonUids(),
      current: list(),
      watchedSinceMs: this.#span.sinceMs,
      twoActiveMs: this.#span.twoActiveMs,
    })
    // After a reset, the next socket to the silent host is a new client's, which should not wait.
    this.#nextInquiryMs = listedMs + (hasReset ? 0 : REQUEST_INTERVAL_MS)
  }

  /**
   * Asks all NameNodes, and waits for those that are likely to answer. A successor may be busy, so it
   * gets the whole time of a call. A later answer of the others is still added to the result.
   */
  async #askAll(suspects: readonly WatchedNameNode[]): Promise<Answers> {
    const { clock } = this.#options.runtime
    const answers: Answers = new Map()
    const awaited = this.nameNodes.flatMap(each => {
      const isAwaited = !suspects.includes(each) && !each.isOverdue
      const asked = this.#askState(each, answers)
      if (!isAwaited) return []
      return each.activePeriod === undefined ? within(clock, ANSWER_MS, asked) : asked
    })
    await Promise.all(awaited)
    return answers
  }

  async #askState(nameNode: WatchedNameNode, answers: Answers): Promise<void> {
    const askedMs = this.#options.runtime.clock.now()
    const state = await nameNode.askState()
    if (state === undefined) answers.delete(nameNode)
    else answers.set(nameNode, { state, atMs: Math.max(askedMs, this.#readUpToMs) })
  }

  /** If the answers take long, the role may move meanwhile, so the state is asked again after them. */
  async #askSuccessor(successor: WatchedNameNode, answers: Answers): Promise<AboutSuccessor> {
    const [isInSafeMode, isRouter] = await Promise.all([
      successor.askSafeMode(),
      successor.askIsRouter(),
    ])
    const ageMs = this.#options.runtime.clock.now() - (answers.get(successor)?.atMs ?? -Infinity)
    if (isInSafeMode === false && ageMs > ANSWER_MS) await this.#askState(successor, answers)
    return { isInSafeMode, isRouter }
  }

  /** Tries a new connection to the peer of each socket. */
  async #findSilent(sockets: readonly ListedSocket[]): Promise<ReadonlySet<string>> {
    const peers = new Map(sockets.map(({ remote }) => [formatAddress(remote), remote]))
    const silent = new Set<string>()
    const tries = [...peers].map(async ([text, address]) => {
      if (await isHostSilent(this.#options.runtime.network, address)) silent.add(text)
    })
    await Promise.all(tries)
    return silent
  }

  /**
   * Resets the sockets that `decideReset` selects, and returns true if it has reset any. The caller
   * must await nothing between listing `evidence.current` and this call, or a socket could receive
   * data meanwhile and still be reset.
   */
  #carryOut(evidence: Evidence<ListedSocket>): boolean {
    const { runtime, sockets, isDryRun } = this.#options
    const lines = new Map<string, object>()
    let hasReset = false
    for (const nameNode of evidence.nameNodes) {
      for (const socket of nameNode.listed) {
        const verdict = decideReset(socket, nameNode, evidence, runtime.clock.now())
        const peer = `${nameNode.id} of ${this.#id} at ${formatAddress(socket.remote)}`
        if (verdict.kind === 'keep') {
          lines.set(`keeping the connections to ${peer}: ${REASONS_TO_KEEP[verdict.reason]}`, {})
        } else if (isDryRun || sockets.destroy(socket)) {
          hasReset = !isDryRun
          const what = `the connection from ${formatAddress(socket.local)} to ${peer}`
          const silence = verdict.isHostSilent
            ? 'that host is silent'
            : 'that NameNode is silent and was replaced'
          const why = `${silence}, and ${verdict.successor} is active and not in safe mode`
          lines.set(`${isDryRun ? 'would reset' : 'reset'} ${what}: ${why}`, { uid: socket.uid })
        }
      }
    }
    for (const [line, fields] of lines)
      if (!this.#logged.has(line)) runtime.logger.info(fields, line)
    this.#logged = new Set(lines.keys())
    return hasReset
  }
}
