/**
 * Manages all client connections (ZooKeeper 3.9 `ServerCnxnFactory`). It accepts connections up to
 * the configured limits, and closes those that send no connect request in time. At the end of each
 * turn of the event loop, it sends each connection's output in a single write.
 */
import { formatAddress, TimeShare } from '@baton/runtime'
import type {
  Address,
  Cancel,
  Clock,
  Connection,
  Listener,
  Logger,
  Network,
  RepeatedWarnings,
} from '@baton/runtime'
import type { ServerConfig } from '../../config/config.ts'
import { secureClientAddress } from '../../config/tls-config.ts'
import type { ClientBinding } from '../../core/membership/client-binding.ts'
import { listenAtName } from '../../network/listen-at-name.ts'
import { listenOnMoreHosts } from '../../network/listen-on-more-hosts.ts'
import { MovableListener } from '../../network/movable-listener.ts'
import type { ServerNetworks } from '../../network/networks.ts'
import { addIds, certificateIds } from './authentication.ts'
import type { Session } from '../../core/tree/session-tracker.ts'
import { ServerCnxn, type CnxnHost } from './server-cnxn.ts'
import { UnreadOutput } from './unread-output.ts'

export interface FactoryOptions {
  readonly config: ServerConfig
  readonly clock: Clock
  readonly networks: ServerNetworks
  readonly logger: Logger
  readonly warnings: RepeatedWarnings
  /** Is called when requests that wait because of unread output may be able to begin. */
  readonly onOutputMeasured: () => void
  /** The callbacks for connections, except those that the factory implements itself. */
  readonly host: Omit<CnxnHost, 'onRejected' | 'onOutput' | 'onSent' | 'onWaiting'>
}

/** If more connections than this have output, as when many watches fire, they share the time. */
const FLUSHED_AT_ONCE_MAX = 64
/** All clients of a lost server return at once, so the backlog is as long as the kernel allows. */
const DEFAULT_BACKLOG = 65_535
const REFUSED = 'a connection was refused'
const ENDED = 'a connection was closed'

export class ServerCnxnFactory {
  /** The address of the client port, with the port number that was actually bound. */
  address: Address
  /** The port numbers that were actually bound, or -1 for a port that is not open. */
  readonly ports = { plain: -1, secure: -1 }
  readonly unread: UnreadOutput
  readonly #options: FactoryOptions
  /**
   * Each open connection, with a function that cancels its handshake timer. That timer closes the
   * connection if the client does not establish a session in time.
   */
  readonly #cnxns = new Map<ServerCnxn, Cancel>()
  readonly #countByHost = new Map<string, number>()
  readonly #host: CnxnHost
  readonly #waiting = new Set<ServerCnxn>()
  readonly #sending: TimeShare
  #dirty: ServerCnxn[] = []
  #holding = false
  /** The listener of the main client port, which `reconfig` can move. */
  readonly #listener = new MovableListener<ClientBinding>(binding => this.#listenForAll(binding))
  /** The listeners of the separate TLS port. */
  #secureListeners: readonly Listener[] = []

  constructor(options: FactoryOptions) {
    this.#options = options
    this.address = options.config.clientAddress
    this.#sending = new TimeShare(options.clock, options.host.onTurnEnd)
    this.unread = new UnreadOutput({
      clock: options.clock,
      cnxnBytesMax: options.config.outputQueueBytesMax,
      onCaughtUp: cnxn => this.#host.onWaiting(cnxn),
      onMeasured: options.onOutputMeasured,
    })
    this.#host = {
      ...options.host,
      onRejected: (cnxn, reason, fields) => this.#onRejected(cnxn, reason, fields),
      onOutput: cnxn => void this.#dirty.push(cnxn),
      onSent: (cnxn, output) => this.unread.onSent(cnxn, output),
      onWaiting: cnxn => {
        // A connection that was served goes to the end of the line.
        this.#waiting.delete(cnxn)
        this.#waiting.add(cnxn)
      },
      onClosed: cnxn => this.#onClosed(cnxn),
    }
  }

  async listen(binding: ClientBinding): Promise<void> {
    const { networks, config } = this.#options
    const { defaultHosts, tls } = config
    const { secureClients } = networks
    await this.move(binding)
    if (secureClients === undefined || tls.isSecureOnly) return
    const moreHosts = tls.secureClientHost === undefined ? defaultHosts.slice(1) : []
    const address = secureClientAddress(config)
    const listeners = await this.#listenAt(address, moreHosts, secureClients, true)
    this.#secureListeners = listeners
    const [{ address: secure }] = listeners
    this.ports.secure = secure.port
    this.#options.logger.info({ address: formatAddress(secure) }, 'serving clients by TLS')
  }

  /** Moves the client port to another address. Existing connections stay open. */
  async move(binding: ClientBinding): Promise<void> {
    await this.#listener.move(binding)
  }

  async #listenForAll(binding: ClientBinding): Promise<readonly Listener[]> {
    const { networks, config } = this.#options
    const { isSecureOnly } = config.tls
    const network = isSecureOnly ? (networks.secureClients ?? networks.clients) : networks.clients
    const moreHosts = binding.clientsOnLoopback ? ['localhost'] : []
    const listeners = await this.#listenAt(binding.clientAddress, moreHosts, network, isSecureOnly)
    const [{ address }] = listeners
    this.address = address
    this.ports[isSecureOnly ? 'secure' : 'plain'] = address.port
    return listeners
  }

  async #listenAt(
    address: Address,
    hosts: readonly string[],
    network: Network,
    isSecure: boolean,
  ): Promise<readonly [Listener, ...Listener[]]> {
    const onConnection = (link: Connection): void => this.#onConnection(link, isSecure)
    const { clientTcpKeepAlive: keepAlive, clientPortListenBacklog: backlog } = this.#options.config
    const socket = {
      keepAlive,
      backlog: backlog > 0 ? backlog : DEFAULT_BACKLOG,
      batches: { roomFor: (host: string) => this.#roomFor(host) },
    }
    const listen = (at: Address): Promise<Listener> =>
      listenAtName(this.#options, at, () => network.listen(at, onConnection, socket))
    const first = await listen(address)
    const runtime = { network, logger: this.#options.logger }
    return [first, ...(await listenOnMoreHosts(runtime, { bound: first.address, hosts, listen }))]
  }

  #onConnection(link: Connection, isSecure: boolean): void {
    const { host } = link.remote
    const refusal = this.#refusal(host)
    if (refusal !== undefined) {
      this.#host.metrics.connectionRejectedCount++
      this.#options.warnings.warn(link.remote, `${REFUSED}: ${refusal}`)
      link.onData = () => {}
      link.onClose = () => {}
      link.close(refusal)
      return
    }
    this.#countByHost.set(host, (this.#countByHost.get(host) ?? 0) + 1)
    const { clock, config } = this.#options
    const cnxn = new ServerCnxn(link, this.#host, clock.wallTime())
    cnxn.isSecure = isSecure
    if (this.#holding) cnxn.hold()
    const { peerCertificate: shown } = link
    if (shown !== undefined) addIds(cnxn, certificateIds(shown, config.tls.x509SuperUser))
    const cancel = clock.after(config.sessionlessTimeoutMs, () => this.#onSessionless(cnxn))
    this.#cnxns.set(cnxn, cancel)
  }

  #onRejected({ remote, phase }: ServerCnxn, reason: string, fields?: object): void {
    const what = phase === 'established' ? ENDED : REFUSED
    this.#options.warnings.warn(remote, `${what}: ${reason}`, fields)
  }

  #roomFor(host: string): number {
    const { maxCnxns, maxClientCnxns } = this.#options.config
    return Math.min(
      maxCnxns > 0 ? maxCnxns - this.#cnxns.size : Infinity,
      maxClientCnxns > 0 ? maxClientCnxns - (this.#countByHost.get(host) ?? 0) : Infinity,
    )
  }

  #refusal(host: string): string | undefined {
    const { maxCnxns, maxClientCnxns } = this.#options.config
    if (maxCnxns > 0 && this.#cnxns.size >= maxCnxns) {
      return `too many connections in total: maxCnxns is ${maxCnxns}`
    }
    if (maxClientCnxns > 0 && (this.#countByHost.get(host) ?? 0) >= maxClientCnxns) {
      return `too many connections from this address: maxClientCnxns is ${maxClientCnxns}. The four-letter word cons lists them`
    }
    return undefined
  }

  #onSessionless(cnxn: ServerCnxn): void {
    if (cnxn.session !== undefined) return
    this.#host.metrics.sessionlessExpiredCount++
    cnxn.reject('the client sent no connect request in time')
  }

  #onClosed(cnxn: ServerCnxn): void {
    const cancel = this.#cnxns.get(cnxn)
    if (cancel === undefined) return
    cancel()
    this.#cnxns.delete(cnxn)
    this.#waiting.delete(cnxn)
    this.unread.onClosed(cnxn)
    const { host } = cnxn.remote
    const left = (this.#countByHost.get(host) ?? 1) - 1
    if (left === 0) this.#countByHost.delete(host)
    else this.#countByHost.set(host, left)
    this.#options.host.onClosed(cnxn)
  }

  /** Sends the output that the connections have buffered since the last call. */
  flush(): void {
    const dirty = this.#dirty
    if (dirty.length === 0) return
    this.#dirty = []
    if (dirty.length > FLUSHED_AT_ONCE_MAX) {
      for (const cnxn of dirty) this.#sending.run(() => cnxn.flush(true))
      return
    }
    // Writes to several sockets wait for the next tick, so that the next sync of the log starts first.
    for (const cnxn of dirty) cnxn.flush(dirty.length === 1)
  }

  /**
   * Yields the sessions whose connections the server has stopped reading because much of their
   * input waits. Their pings may be unread, so these sessions must not expire.
   */
  *stalledSessions(): Generator<Session> {
    for (const { isStalled, session } of this.#waiting) {
      if (isStalled && session !== undefined) yield session
    }
  }

  /**
   * Resumes each connection that no longer has to wait. A connection that waits for its own client
   * leaves the list until the client has caught up, so that it costs the other clients nothing.
   */
  resumeWaiting(): void {
    if (this.#waiting.size === 0) return
    for (const cnxn of [...this.#waiting]) {
      cnxn.resume()
      if (!cnxn.isWaiting || cnxn.isFull || this.unread.holds(cnxn)) this.#waiting.delete(cnxn)
    }
  }

  get connections(): Iterable<ServerCnxn> {
    return this.#cnxns.keys()
  }

  /**
   * Pauses all current and future client connections during an election. Each connection stays
   * paused until its `release` method is called.
   */
  holdAll(): void {
    this.#holding = true
    for (const cnxn of this.#cnxns.keys()) cnxn.hold()
  }

  /**
   * Stops pausing new connections, which `holdAll` started. Connections that are already paused
   * stay paused.
   */
  stopHolding(): void {
    this.#holding = false
  }

  /** Closes the connections that have a session or have requested one. */
  closeSessions(reason: string): void {
    for (const cnxn of [...this.#cnxns.keys()]) {
      if (cnxn.phase === 'connecting' || cnxn.phase === 'established') cnxn.close(reason)
    }
  }

  closeAll(reason: string): void {
    for (const cnxn of [...this.#cnxns.keys()]) cnxn.close(reason)
  }

  async stop(reason: string): Promise<void> {
    await this.#listener.stop()
    await Promise.all(this.#secureListeners.map(listener => listener.close()))
    this.closeAll(reason)
  }
}
