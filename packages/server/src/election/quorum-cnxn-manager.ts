/**
 * The election port (ZooKeeper 3.9 `QuorumCnxManager`): one link to every other server of the
 * ensemble, for the few bytes of notifications. What a link is: election-peer.ts.
 *
 * Whoever connects must say within a time who it is, and not be ourselves. Anything else (garbage,
 * half a header, our own id) is closed with a warning that names its address, at most one a minute
 * for each kind and host. Connections that have not said who they are are bounded in number; the
 * oldest makes room.
 *
 * A server that is not in our list may connect: while a list is changed, it looks for the leader here
 * (ZooKeeper 3.9 `receiveConnection`). Such servers too are bounded, and forgotten with their link.
 * Dials go to the addresses of our lists; of what a header says only the port is used, on the host
 * that it came from: an unidentified connection cannot make this server connect anywhere else.
 * That is also how a server is reached whose address `reconfig` changed, while one of us has missed that.
 */
import { assert, formatAddress } from '@baton/runtime'
import type { Address, Cancel, Connection, Listener, Network, Runtime } from '@baton/runtime'
import { JuteError } from '@baton/jute'
import type { Notification } from '../core/election/vote.ts'
import {
  decodeElectionHeader,
  encodeElectionHeader,
  encodeNotification,
  type ElectionHeader,
} from './election-message.ts'
import { configDifference, isSamePlace } from '../core/membership/list-difference.ts'
import { AuthenticatedNetwork } from '../quorum-auth/authenticated-network.ts'
import type { QuorumAuth } from '../quorum-auth/quorum-auth.ts'
import { PeerWarnings } from './peer-warnings.ts'
import { discard, ElectionPeer, type PeerHost } from './election-peer.ts'

export interface QuorumCnxnManagerOptions {
  readonly runtime: Pick<Runtime, 'clock' | 'network' | 'logger'>
  readonly sid: number
  /** Bound; with `quorumListenOnAllIPs` a wildcard. */
  readonly electionAddress: Address
  /** Told to peers, which Java servers dial; `electionAddress` where absent. */
  readonly advertisedAddresses?: readonly Address[]
  /** Election addresses by sid; our own may stand among them. More may come: see `know`. */
  readonly peers: ReadonlyMap<number, Address>
  /** `reconfigEnabled`: a peer that is not where our list has it is no mistake for certain. */
  readonly peersMayMove?: boolean
  /** The file that says which server this one is, for messages. */
  readonly myIdFile?: string
  /** Our list of servers as notifications carry it: peers that send another one are warned of. */
  readonly configText?: string
  /** For a connect, and for the header of who connects (`zookeeper.cnxTimeout`, 5000). */
  readonly connectTimeoutMs?: number
  /** Servers log in to each other, behind the header. */
  readonly auth?: QuorumAuth | undefined
  readonly onMessage: (from: number, message: Notification) => void
  /** There is a link. What is sent inside the call replaces what would be repeated on it. */
  readonly onConnected: (sid: number) => void
  /**
   * The link ended, or a dial did: `refused` when the newest dial was refused, false when the peer
   * is silent, unreachable or about to dial back. May come repeatedly with the same meaning.
   */
  readonly onDown: (sid: number, refused: boolean) => void
}

export interface AbsentPeer {
  readonly sid: number
  readonly address: Address
  /** The system's code of the last failed connect; undefined: it is silent. */
  readonly fault: string | undefined
}

interface Unidentified {
  readonly cancel: Cancel
  bytes: Uint8Array
}

const CONNECT_TIMEOUT_MS = 5_000
const UNIDENTIFIED_MAX = 64
const UNLISTED_MAX = 32

export class QuorumCnxnManager {
  readonly #options: QuorumCnxnManagerOptions
  readonly #peers = new Map<number, ElectionPeer>()
  readonly #host: PeerHost
  /** Servers that are in no list of ours. */
  readonly #unlisted = new Set<number>()
  /** Connections that have not said which server they are from; oldest first. */
  readonly #unidentified = new Map<Connection, Unidentified>()
  readonly #warnings: PeerWarnings
  /** The last text of each peer that was compared with ours. */
  readonly #configs = new Map<number, string>()
  readonly #connectTimeoutMs: number
  readonly #network: Network
  #listener: Listener | undefined
  #stopped = false

  constructor(options: QuorumCnxnManagerOptions) {
    this.#options = options
    this.#warnings = new PeerWarnings(options.runtime, 'election port')
    this.#connectTimeoutMs = options.connectTimeoutMs ?? CONNECT_TIMEOUT_MS
    this.#network = this.#makeNetwork()
    this.#host = this.#peerHost()
    this.setPeers(options.peers)
  }

  /** Election addresses of servers that a list of ours has; those known before stay. */
  setPeers(peers: ReadonlyMap<number, Address>): void {
    for (const [sid, address] of peers) {
      if (sid === this.#options.sid) continue
      const peer = this.#peers.get(sid)
      this.#unlisted.delete(sid)
      if (peer === undefined) this.#add(sid, address)
      else peer.address = address
    }
  }

  #add(sid: number, address: Address): ElectionPeer {
    const weDial = this.#options.sid > sid
    const peer = new ElectionPeer({ host: this.#host, sid, address, weDial })
    this.#peers.set(sid, peer)
    return peer
  }

  get #header(): Uint8Array {
    const { sid, electionAddress, advertisedAddresses = [electionAddress] } = this.#options
    return encodeElectionHeader(sid, ...advertisedAddresses)
  }

  #makeNetwork(): Network {
    const { runtime, auth } = this.#options
    const ownHeader = (): Uint8Array => this.#header
    if (auth === undefined) return runtime.network
    return new AuthenticatedNetwork({
      ...runtime,
      auth,
      timeoutMs: this.#connectTimeoutMs,
      warnings: this.#warnings,
      greeting: {
        get own() {
          return ownHeader()
        },
        lengthIn: bytes => decodeElectionHeader(bytes)?.bytes,
      },
    })
  }

  #peerHost(): PeerHost {
    const { runtime, auth } = this.#options
    const { onMessage, onConnected, onDown } = this.#options
    const ownHeader = (): Uint8Array => this.#header
    return {
      clock: runtime.clock,
      network: this.#network,
      connectTimeoutMs: this.#connectTimeoutMs,
      get header() {
        return auth === undefined ? ownHeader() : undefined
      },
      onMessage: (from, message, remote) => {
        if (this.#stopped) return
        this.#compareConfig(from, message, remote)
        onMessage(from, message)
      },
      onConnected: peer => {
        runtime.logger.debug({ server: peer }, `the election link to server ${peer} is up`)
        if (!this.#stopped) onConnected(peer)
      },
      onDown: (peer, refused) => {
        if (this.#unlisted.has(peer)) this.#forgetUnlisted(peer)
        if (!this.#stopped) onDown(peer, refused)
      },
      onRival: (peer, rival, remote) => this.#warnOfRival(peer, rival, remote),
      warn: (remote, kind, fault) => this.#warnings.warn(remote, kind, fault),
    }
  }

  /** Binds the election address. Rejects with a `NetworkError`. */
  async start(): Promise<void> {
    const { electionAddress } = this.#options
    assert(this.#listener === undefined, 'an election port is opened once')
    const listener = await this.#network.listen(electionAddress, link => this.#onConnection(link))
    this.#listener = listener
    if (this.#stopped) await listener.close()
  }

  /**
   * Sends it, or keeps it in place of the one that waits until there is a link. Dials for it. An
   * unlisted server may be gone by now.
   */
  send(sid: number, message: Notification): void {
    this.#peers.get(sid)?.send(encodeNotification(message))
  }

  /** Peers there is no link to, with what the last dial ended with. */
  absent(): readonly AbsentPeer[] {
    return [...this.#peers.values()]
      .filter(({ isConnected, sid }) => !isConnected && !this.#unlisted.has(sid))
      .map(({ sid, address, fault }) => ({ sid, address, fault }))
  }

  /** Dials every peer there is no link to. */
  connectAll(): void {
    for (const peer of this.#peers.values()) peer.dial()
  }

  /**
   * Dials this peer now, whatever the back-off says. What came of it is told by `onConnected` or
   * `onDown`; nothing where there is a link: its end will be told.
   */
  probe(sid: number): void {
    this.#peers.get(sid)?.probe()
  }

  isConnected(sid: number): boolean {
    return this.#peers.get(sid)?.isConnected ?? false
  }

  async stop(): Promise<void> {
    this.#stopped = true
    for (const peer of this.#peers.values()) peer.stop()
    for (const connection of [...this.#unidentified.keys()]) {
      this.#forget(connection)
      discard(connection, 'this server stops')
    }
    await this.#listener?.close()
  }

  #onConnection(connection: Connection): void {
    const { clock } = this.#options.runtime
    if (this.#stopped) return discard(connection, 'this server stops')
    if (this.#unidentified.size >= UNIDENTIFIED_MAX) {
      const [oldest] = this.#unidentified.keys()
      assert(oldest !== undefined, 'a full table has an oldest entry')
      this.#refuse(oldest, 'tooMany', `did not say who it is; ${UNIDENTIFIED_MAX} others wait`)
    }
    const cancel = clock.after(this.#connectTimeoutMs, () => {
      this.#refuse(
        connection,
        'silent',
        `did not say who it is within ${this.#connectTimeoutMs} ms`,
      )
    })
    this.#unidentified.set(connection, { cancel, bytes: new Uint8Array(0) })
    connection.onClose = () => void this.#forget(connection)
    connection.onData = bytes => this.#onHeaderBytes(connection, bytes)
  }

  #onHeaderBytes(connection: Connection, bytes: Uint8Array): void {
    const waiting = this.#unidentified.get(connection)
    if (waiting === undefined) return
    const all = waiting.bytes.length === 0 ? bytes : Buffer.concat([waiting.bytes, bytes])
    try {
      const header = decodeElectionHeader(all)
      if (header === undefined) waiting.bytes = all
      else this.#onHeader(connection, header, all.subarray(header.bytes))
    } catch (error) {
      if (!(error instanceof JuteError)) throw error
      this.#refuse(connection, 'garbage', `sent no election header: ${error.message}`)
    }
  }

  #onHeader(connection: Connection, { sid, addresses }: ElectionHeader, rest: Uint8Array): void {
    const own = this.#options.sid
    if (sid === own) {
      const fault = `says it is server ${sid}, which is this one: two servers have one id`
      return this.#refuse(connection, 'own id', `${fault}. ${this.#remedyForSameId()}`)
    }
    const peer = this.#peers.get(sid) ?? this.#addUnlisted(connection, sid, addresses)
    this.#forget(connection)
    if (own > sid) {
      const elsewhere = this.#otherPlaceOf(peer, addresses, connection.remote)
      return peer.onKnock(connection, this.#options.peersMayMove === true ? elsewhere : undefined)
    }
    peer.accept(connection)
    if (rest.length > 0) peer.receive(connection, rest)
  }

  #addUnlisted(connection: Connection, sid: number, [told]: readonly Address[]): ElectionPeer {
    const { remote } = connection
    const [oldest] = this.#unlisted
    if (oldest !== undefined && this.#unlisted.size >= UNLISTED_MAX) this.#forgetUnlisted(oldest)
    this.#unlisted.add(sid)
    return this.#add(sid, { host: remote.host, port: told?.port ?? remote.port })
  }

  #forgetUnlisted(sid: number): void {
    this.#unlisted.delete(sid)
    this.#peers.get(sid)?.stop()
    this.#peers.delete(sid)
  }

  /** The peer reaches us, and we do not reach it: one of the two lists has a slip, or is older. */
  #otherPlaceOf(
    peer: ElectionPeer,
    told: readonly Address[],
    remote: Address,
  ): Address | undefined {
    const [here, [first]] = [peer.address, told]
    if (peer.isConnected || peer.fault === undefined || first === undefined) return undefined
    if (told.some(address => isSamePlace(address, here))) return undefined
    const own = told.map(formatAddress).join(' or ')
    const fault =
      `says its election port is ${own}; by our line server.${peer.sid} it is ` +
      `${formatAddress(here)}, where it cannot be reached (check the server.N lines of both)`
    this.#warnings.warnOnce(remote, peer.sid, fault)
    return { host: remote.host, port: first.port }
  }

  /** Another server has our id. Which of the two is the wrong one is not known here. */
  #warnOfRival(peer: number, rival: string, remote: Address): void {
    const where = rival === '' ? '' : ` at ${rival}`
    const fault =
      `(server ${peer}) has a link to another server ${this.#options.sid}${where} in the place ` +
      `of this one's: two servers have one id. ${this.#remedyForSameId()}`
    this.#warnings.warn(remote, 'rival', fault)
  }

  #remedyForSameId(): string {
    const { sid, myIdFile = 'its file myid' } = this.#options
    return (
      `This one is ${sid} because ${myIdFile} says so. Stop the wrong one, write the N of its ` +
      'own server.N line into its myid, and start it again'
    )
  }

  /** A peer with another list is heard all the same: which of the two is wrong is not known here. */
  #compareConfig(from: number, { config }: Notification, remote: Address): void {
    const ours = this.#options.configText
    if (ours === undefined || !config || config === this.#configs.get(from)) return
    this.#configs.set(from, config)
    const difference = configDifference(ours, config)
    if (difference === undefined) return
    const text = `${difference} (check the server.N lines of both)`
    // While a list is changed others say the same, and what to do is told with the leader.
    const isOfMembers = difference.startsWith('lists ')
    this.#warnings.warnOnce(remote, from, text, isOfMembers ? difference : undefined)
  }

  #refuse(connection: Connection, kind: string, fault: string): void {
    this.#warnings.warn(connection.remote, kind, fault)
    this.#forget(connection)
    discard(connection, fault)
  }

  #forget(connection: Connection): void {
    this.#unidentified.get(connection)?.cancel()
    this.#unidentified.delete(connection)
  }
}
