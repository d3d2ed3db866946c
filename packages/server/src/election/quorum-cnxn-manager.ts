/**
 * The election port (ZooKeeper 3.9 `QuorumCnxManager`). It keeps one connection to every other
 * server for notifications; `election-peer.ts` manages each of them.
 *
 * An incoming connection must send its server id in time, and that id must not be ours. Otherwise
 * the connection is closed with a warning that names its address, at most once a minute for each
 * kind of fault and each host. The number of unidentified connections is limited, and the oldest is
 * closed first.
 *
 * A server outside our configuration may connect, because a joining server looks for the leader
 * here (ZooKeeper 3.9 `receiveConnection`). The number of such servers is limited too, and they are
 * forgotten when they disconnect.
 *
 * We dial the addresses in our configurations. From a header we use only the port, with the host
 * that the connection came from, so a stranger cannot make this server connect to a third host. The
 * same call back reaches a server whose address was changed by a `reconfig` that one of us missed.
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
import { configDifference, isSameAddress } from '../core/membership/list-difference.ts'
import { AuthenticatedNetwork } from '../quorum-auth/authenticated-network.ts'
import type { QuorumAuth } from '../quorum-auth/quorum-auth.ts'
import { PeerWarnings } from '../network/peer-warnings.ts'
import { discard, ElectionPeer, type PeerHost } from './election-peer.ts'

export interface QuorumCnxnManagerOptions {
  readonly runtime: Pick<Runtime, 'clock' | 'network' | 'logger'>
  readonly sid: number
  /** The address to bind. It is a wildcard with `quorumListenOnAllIPs`. */
  readonly electionAddress: Address
  /**
   * The election addresses that this server announces when it opens a connection. Java servers
   * connect back to them. The default is `electionAddress`.
   */
  readonly advertisedAddresses?: readonly Address[]
  /** The election addresses by server id, with or without our own. `setPeers` adds more. */
  readonly peers: ReadonlyMap<number, Address>
  /**
   * True if `reconfigEnabled` is set. A peer may then legitimately connect from an address that is
   * not in this server's configuration, because a `reconfig` may have moved it.
   */
  readonly peersMayMove?: boolean
  /** The path of the file `myid`, for messages. */
  readonly myIdFile?: string
  /** Our quorum configuration as text. A peer that sends a different one causes a warning. */
  readonly configText?: string
  /**
   * The timeout for connecting, and for receiving a header (`zookeeper.cnxTimeout`, default 5000).
   */
  readonly connectTimeoutMs?: number
  /** If set, servers authenticate each other after the header. */
  readonly auth?: QuorumAuth | undefined
  readonly onMessage: (from: number, message: Notification) => void
  /**
   * Is called when a connection to server `sid` is established. If the callback sends a message,
   * that message replaces the one that was queued for the server.
   */
  readonly onConnected: (sid: number) => void
  /**
   * Is called when a connection to server `sid` ends or a connection attempt fails, possibly
   * several times in a row. `fault` is the error code of the failed attempt. It is undefined if a
   * connection has ended, or if the peer is expected to connect back.
   */
  readonly onDown: (sid: number, fault?: string) => void
}

export interface AbsentPeer {
  readonly sid: number
  readonly address: Address
  /** The error code of the last failed connection attempt, or undefined if the peer is silent. */
  readonly fault: string | undefined
  /** Why the TLS handshake of that attempt has failed, if it has. */
  readonly tlsFault?: string | undefined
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
  /** Connected servers that are in none of our configurations. */
  readonly #unlisted = new Set<number>()
  /** Connections that have not sent their header yet, oldest first. */
  readonly #unidentified = new Map<Connection, Unidentified>()
  readonly #warnings: PeerWarnings
  /** The configuration of each peer that was last compared with ours. */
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

  /** Adds peers or updates their election addresses. Peers that are not named are kept. */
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
    // oxlint-disable-next-line baton/no-spread-arguments -- the addresses of one server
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
      onDown: (peer, fault) => {
        if (this.#unlisted.has(peer)) this.#forgetUnlisted(peer)
        if (!this.#stopped) onDown(peer, fault)
      },
      onRival: (peer, rival, remote) => this.#warnOfRival(peer, rival, remote),
      warn: (remote, kind, fault) => this.#warnings.warn(remote, kind, fault),
    }
  }

  /** Binds the election address. Rejects with a `NetworkError`. */
  async start(): Promise<void> {
    const { electionAddress } = this.#options
    assert(this.#listener === undefined, 'the election port must be opened only once')
    const listener = await this.#network.listen(electionAddress, link => this.#onConnection(link))
    this.#listener = listener
    if (this.#stopped) await listener.close()
  }

  /**
   * Sends a notification to server `sid`. If there is no connection, the notification is queued in
   * place of any earlier one, and a connection attempt starts. Nothing is sent to a server that has
   * disconnected and is not in this server's configuration.
   */
  send(sid: number, message: Notification): void {
    this.#peers.get(sid)?.send(encodeNotification(message))
  }

  /** Replaces the connection to server `sid`, unless that server soon sends a notification. */
  awaitAnswer(sid: number): void {
    this.#peers.get(sid)?.awaitAnswer()
  }

  /** Forgets which peers have answered, and dials every peer that has no connection. */
  onElectionBegins(): void {
    for (const peer of this.#peers.values()) peer.hasAnswered = false
    this.connectAll()
  }

  /** Drops the notifications that are queued, or would be repeated on a new connection. */
  withdrawNotifications(): void {
    for (const peer of this.#peers.values()) peer.withdraw()
  }

  onElectionEnds(): void {
    for (const peer of this.#peers.values()) peer.endAnswerWait()
  }

  /** Returns the peers that have not answered in this election, or have disconnected since. */
  absent(): readonly AbsentPeer[] {
    return [...this.#peers.values()]
      .filter(({ hasAnswered, sid }) => !hasAnswered && !this.#unlisted.has(sid))
      .map(({ sid, address, failure }) => ({
        sid,
        address,
        fault: failure?.code,
        tlsFault: failure?.fault,
      }))
  }

  /** Dials every peer that has no connection. */
  connectAll(): void {
    for (const peer of this.#peers.values()) peer.dial()
  }

  /**
   * Dials this peer at once, ignoring the backoff, and reports the result through `onConnected` or
   * `onDown`. It does nothing if the peer is connected.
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
      assert(oldest !== undefined, 'a full table must have an oldest entry')
      this.#refuse(
        oldest,
        'tooMany',
        `did not send its server id, and ${UNIDENTIFIED_MAX} other connections are waiting`,
      )
    }
    const cancel = clock.after(this.#connectTimeoutMs, () => {
      this.#refuse(
        connection,
        'silent',
        `did not send its server id within ${this.#connectTimeoutMs} ms`,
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
      this.#refuse(connection, 'garbage', `sent an invalid election header: ${error.message}`)
    }
  }

  #onHeader(connection: Connection, { sid, addresses }: ElectionHeader, rest: Uint8Array): void {
    const own = this.#options.sid
    if (sid === own) {
      const fault = `claims to be server ${sid}, which is this server's id: two servers have one id`
      return this.#refuse(connection, 'own id', `${fault}. ${this.#remedyForSameId()}`)
    }
    const peer = this.#peers.get(sid) ?? this.#addUnlisted(connection, sid, addresses)
    this.#forget(connection)
    if (own > sid) {
      const elsewhere = this.#findOtherAddress(peer, addresses, connection.remote)
      return peer.onDialBackRequest(
        connection,
        this.#options.peersMayMove === true ? elsewhere : undefined,
      )
    }
    peer.accept(connection)
    if (rest.length > 0) peer.receive(connection, rest)
  }

  #addUnlisted(connection: Connection, sid: number, [reported]: readonly Address[]): ElectionPeer {
    const { remote } = connection
    const [oldest] = this.#unlisted
    if (oldest !== undefined && this.#unlisted.size >= UNLISTED_MAX) this.#forgetUnlisted(oldest)
    this.#unlisted.add(sid)
    return this.#add(sid, { host: remote.host, port: reported?.port ?? remote.port })
  }

  #forgetUnlisted(sid: number): void {
    this.#unlisted.delete(sid)
    this.#peers.get(sid)?.stop()
    this.#peers.delete(sid)
  }

  /**
   * Returns an alternative address for a peer that this server cannot reach at its configured
   * address, if the peer has connected from another address. In that case the configuration of one
   * of the two servers is wrong or outdated.
   */
  #findOtherAddress(
    peer: ElectionPeer,
    reported: readonly Address[],
    remote: Address,
  ): Address | undefined {
    const [here, [first]] = [peer.address, reported]
    if (peer.isConnected || peer.failure === undefined || first === undefined) return undefined
    if (reported.some(address => isSameAddress(address, here))) return undefined
    const own = reported.map(formatAddress).join(' or ')
    const fault =
      `says its election port is ${own}, but the line server.${peer.sid} here has ` +
      `${formatAddress(here)}, where it cannot be reached (check the server.N lines of both)`
    this.#warnings.warnOnce(remote, peer.sid, fault)
    return { host: remote.host, port: first.port }
  }

  /**
   * Warns that another server uses the same id as this server. This server cannot tell which of the
   * two has the wrong `myid`.
   */
  #warnOfRival(peer: number, rival: string, remote: Address): void {
    const where = rival === '' ? '' : ` at ${rival}`
    const fault =
      `(server ${peer}) is connected to another server ${this.#options.sid}${where} instead of ` +
      `this one: two servers have one id. ${this.#remedyForSameId()}`
    this.#warnings.warn(remote, 'rival', fault)
  }

  #remedyForSameId(): string {
    const { sid, myIdFile = 'its file myid' } = this.#options
    return (
      `This server has the id ${sid} from ${myIdFile}. Stop the wrong server, write the N of ` +
      'its own server.N line into its myid, and start it again'
    )
  }

  /**
   * Warns if a peer's quorum configuration differs from this server's. The peer's votes still
   * count, because this server's configuration may be the wrong one.
   */
  #compareConfig(from: number, { config }: Notification, remote: Address): void {
    const ours = this.#options.configText
    if (ours === undefined || !config || config === this.#configs.get(from)) return
    this.#configs.set(from, config)
    const difference = configDifference(ours, config)
    if (difference === undefined) return
    const text = `${difference} (check the server.N lines of both)`
    // During a membership change many peers differ in the same way, so warn once per difference.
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
