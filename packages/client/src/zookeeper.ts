import { ErrorCode, FRAME_BYTES_MAX } from '@baton/jute'
import type { ACL, ClientInfo, Stat } from '@baton/jute'
import { ClientCnxn } from './core/client-cnxn.ts'
import { parseConnectString } from './connect-string.ts'
import type { CreateMode, CreateModeName } from './create-mode.ts'
import { deleteRecursive, type DeleteRecursiveOptions } from './delete-recursive.ts'
import type { Cancel, TlsOptions, TlsSource } from '@baton/runtime'
import { eventsOf } from './events.ts'
import type { EventsOptions } from './events.ts'
import type {
  AuthInfo,
  GiveUp,
  SessionCredentials,
  SessionState,
} from './core/inputs-and-effects.ts'
import type {
  CallOptions,
  CreateOptions,
  Data,
  Kind,
  MultiOp,
  MultiOpResult,
  MultiReadOp,
  MultiReadResult,
  OperationOf,
  Reconfiguration,
  Reply,
  Results,
  WatcherTypeName,
  WatchMode,
} from './operation.ts'
import { callProblem, pathOf } from './operation-table.ts'
import { CALL_OPTIONS, checkOptions, optionsProblem } from './options.ts'
import type { OptionNames } from './options.ts'
import { onAbort } from './on-abort.ts'
import { Chroot } from './paths.ts'
import type { BeginSaslLogin } from './sasl.ts'
import { SessionDriver } from './session-driver.ts'
import type { ClientRuntime } from './session-driver.ts'
import type { Watch, WatchedEvent } from './core/watch-manager.ts'
import { withTls } from './with-tls.ts'
import { ZooKeeperError } from './zookeeper-error.ts'

export interface SessionOptions {
  /** Asked for; the server grants what its limits allow (`negotiatedTimeoutMs`). Absent: 10 s. */
  readonly sessionTimeoutMs?: number
  /** To take up a session again; if it is gone the state becomes `expired`. */
  readonly session?: SessionCredentials
  /**
   * After an expiry the client goes on with a new session, and with every watch; ephemeral znodes
   * are gone. Absent: `expired` is final.
   */
  readonly renewSession?: boolean
  /** Where no server has a quorum, one that answers reads alone will do; see `isReadOnly`. */
  readonly readOnly?: boolean
  /** Sent right after every connect, before anything else. */
  readonly auth?: readonly AuthInfo[]
  /** The login by SASL at each connect, before all else; where it fails the state is `authFailed`. */
  readonly sasl?: BeginSaslLogin
  /**
   * For one server: connection and session answer together. Absent: the session time-out divided
   * by the number of servers, within 500 ms and 10 s.
   */
  readonly connectTimeoutMs?: number
  /** How long `close` tries. Absent: a third of the session time-out, at most 5 s. */
  readonly closeTimeoutMs?: number
  /** Operations without an answer, above which further ones fail with `throttledOp`. */
  readonly outstandingMax?: number
  /** The same bound in bytes of their frames. */
  readonly outstandingBytesMax?: number
  /** Above it an operation fails with `marshallingError`; the server's `jute.maxbuffer`. */
  readonly requestBytesMax?: number
  /** A call whose answer is longer fails with `marshallingError`. */
  readonly responseBytesMax?: number
  readonly onState?: (state: SessionState) => void
  /** The servers' ports are such of TLS (`secureClientPort`). */
  readonly tls?: TlsOptions | TlsSource | undefined
}

export interface ZooKeeperOptions extends SessionOptions {
  readonly runtime: ClientRuntime
  /** `h1:p1,h2:p2[/chroot]`; tried in an order shuffled once. */
  readonly connectString: string
}

export interface ReadOptions extends CallOptions {
  readonly watch?: Watch | undefined
}
export interface WriteOptions extends CallOptions {
  /** The znode's present one, else `badVersion`. -1 or absent: any. */
  readonly version?: number | undefined
}

type CreateArgument = CreateMode | CreateModeName | (CreateOptions & CallOptions)

export const SESSION_OPTIONS: OptionNames<SessionOptions> = {
  sessionTimeoutMs: true,
  session: true,
  renewSession: true,
  readOnly: true,
  auth: true,
  sasl: true,
  connectTimeoutMs: true,
  closeTimeoutMs: true,
  outstandingMax: true,
  outstandingBytesMax: true,
  requestBytesMax: true,
  responseBytesMax: true,
  onState: true,
  tls: true,
}
const ZOOKEEPER_OPTIONS: OptionNames<ZooKeeperOptions> = {
  ...SESSION_OPTIONS,
  connectString: true,
  runtime: true,
}

const SESSION_TIMEOUT_MS = 10_000
const OUTSTANDING_MAX = 10_000
const OUTSTANDING_BYTES_MAX = 64 * 1024 * 1024
const RESPONSE_BYTES_MAX = 4 * 1024 * 1024

/**
 * A ZooKeeper session in the words of the native Java API. Connects at once and goes on until
 * `close`, `detach` or a final state. Replies, watch events and state changes are called in wire
 * order; operations fail with `ZooKeeperError`. Throws `RangeError` on a wrong option.
 */
export class ZooKeeper {
  /** Clock, random numbers and logger, which also serve what is built on this client. */
  readonly runtime: ClientRuntime
  readonly #core: ClientCnxn
  readonly #driver: SessionDriver
  readonly #chroot: string
  readonly #listeners = new Set<(state: SessionState) => void>()

  constructor(options: ZooKeeperOptions) {
    checkOptions('ZooKeeper', options, ZOOKEEPER_OPTIONS)
    const { servers, chroot } = parseConnectString(options.connectString)
    const sessionTimeoutMs = positive(
      'sessionTimeoutMs',
      options.sessionTimeoutMs ?? SESSION_TIMEOUT_MS,
    )
    const share = Math.min(10_000, Math.max(500, sessionTimeoutMs / servers.length))
    this.runtime = withTls(options.runtime, options.tls)
    this.#chroot = chroot
    this.#core = new ClientCnxn({
      servers,
      sessionTimeoutMs,
      random: options.runtime.random,
      chroot: new Chroot(chroot),
      session: options.session,
      renewSession: options.renewSession ?? false,
      mayBeReadOnly: options.readOnly ?? false,
      logsIn: options.sasl !== undefined,
      auth: options.auth ?? [],
      connectTimeoutMs: positive('connectTimeoutMs', options.connectTimeoutMs ?? share),
      closeTimeoutMs: options.closeTimeoutMs ?? Math.min(5_000, sessionTimeoutMs / 3),
      outstandingMax: options.outstandingMax ?? OUTSTANDING_MAX,
      outstandingBytesMax: options.outstandingBytesMax ?? OUTSTANDING_BYTES_MAX,
      requestBytesMax: options.requestBytesMax ?? FRAME_BYTES_MAX,
      responseBytesMax: options.responseBytesMax ?? RESPONSE_BYTES_MAX,
    })
    if (options.onState !== undefined) this.#listeners.add(options.onState)
    this.#driver = new SessionDriver({
      runtime: this.runtime,
      core: this.#core,
      beginSaslLogin: options.sasl,
      onState: state => this.#tell(state),
    })
    this.#driver.fromUser({ kind: 'start' })
  }

  #tell(state: SessionState): void {
    // A listener that throws surfaces as an uncaught error; the others are told all the same.
    for (const listener of [...this.#listeners]) {
      try {
        listener(state)
      } catch (error) {
        queueMicrotask(() => {
          throw error
        })
      }
    }
  }

  /** Is told every later change of the state, in wire order, until the returned function is called. */
  onState(listener: (state: SessionState) => void): Cancel {
    const own = (state: SessionState): void => listener(state)
    this.#listeners.add(own)
    return () => void this.#listeners.delete(own)
  }

  /** The client is closing, or in a final state: no call can succeed any more. */
  get isOver(): boolean {
    return this.#core.isOver
  }

  /** The session's state as known now; `onState` tells each change in wire order. */
  get state(): SessionState {
    return this.#core.state
  }

  /** What brought the present state about, for people; '' before the first change. */
  get stateReason(): string {
    return this.#core.stateReason
  }

  /** Connected to a server without a quorum: reads may be old, writes fail with `notReadOnly`. */
  get isReadOnly(): boolean {
    return this.#core.isReadOnly
  }

  /** Once granted, or as given. The password is a secret. */
  get session(): SessionCredentials | undefined {
    return this.#core.session
  }

  /** 0 before the first grant. */
  get negotiatedTimeoutMs(): number {
    return this.#core.negotiatedTimeoutMs
  }

  /** `clock.now()` when the last bytes came for this session; -Infinity before the first. */
  get lastHeardMs(): number {
    return this.#core.lastHeardMs
  }

  /**
   * `clock.now()` when the newest request left that a server has answered; -Infinity before. The
   * server has touched the session since, so it cannot expire before this plus the negotiated
   * time-out; unlike `lastHeardMs` it errs on the safe side when this process was late to read.
   */
  get lastAcknowledgedSendMs(): number {
    return this.#core.conversation.lastAcknowledgedSendMs
  }

  /**
   * While `expired`: the servers have lost what this session had seen, as after a loss of their disks.
   * What is known of their tree may be wrong, not ephemeral znodes alone.
   */
  get hasLostData(): boolean {
    return this.#core.hasLostData
  }

  /** The greatest zxid that any answer showed: no server this session goes to shows less. */
  get lastZxidSeen(): number {
    return this.#core.conversation.lastZxidSeen
  }

  /** host:port of the server connected to; '' where there is none. */
  get server(): string {
    return this.#core.server
  }

  get outstandingCount(): number {
    return this.#core.conversation.outstandingCount
  }

  /** After `close`: whether a server has confirmed that the session is gone. */
  get closeAcknowledged(): boolean {
    return this.#core.closeAcknowledged
  }

  /** The operation as data, the answer as a call; what all the methods below are made of. */
  submit<K extends Kind>(operation: OperationOf<K>, reply: Reply<Results[K]>): void {
    this.#driver.fromUser({ kind: 'submit', operation, reply: reply as Reply<unknown> })
  }

  #ask<K extends Kind>(operation: OperationOf<K>, options?: CallOptions): Promise<Results[K]> {
    const problem = options && callProblem(operation.kind, options)
    if (problem !== undefined) return refused(problem, operation.kind, pathOf(operation))
    return this.#promise(reply => this.submit<K>(operation, reply), options)
  }

  /** A mode alone will do as options: `create('/a', data, 'ephemeral')`. */
  create(path: string, data: Data, options?: CreateArgument): Promise<string> {
    const call = creating(options)
    return this.#ask<'create'>({ kind: 'create', path, data, ...call }, call)
  }

  create2(path: string, data: Data, options?: CreateArgument): Promise<Results['create2']> {
    const call = creating(options)
    return this.#ask<'create2'>({ kind: 'create2', path, data, ...call }, call)
  }

  delete(path: string, options?: number | WriteOptions): Promise<void> {
    const call = writing(options)
    const { version = -1 } = call
    return this.#ask<'delete'>({ kind: 'delete', path, version }, call)
  }

  /** undefined where nothing is there; the watch then waits for its creation. */
  exists(path: string, options?: Watch | ReadOptions): Promise<Stat | undefined> {
    const call = reading(options)
    return this.#ask<'exists'>({ kind: 'exists', path, watch: call.watch }, call)
  }

  getData(path: string, options?: Watch | ReadOptions): Promise<Results['getData']> {
    const call = reading(options)
    return this.#ask<'getData'>({ kind: 'getData', path, watch: call.watch }, call)
  }

  setData(path: string, data: Data, options?: number | WriteOptions): Promise<Stat> {
    const call = writing(options)
    const { version = -1 } = call
    return this.#ask<'setData'>({ kind: 'setData', path, data, version }, call)
  }

  getACL(path: string, options?: CallOptions): Promise<Results['getACL']> {
    return this.#ask<'getACL'>({ kind: 'getACL', path }, options)
  }

  /** `version` is the ACL's own (`Stat.aversion`). */
  setACL(path: string, acl: readonly ACL[], options?: number | WriteOptions): Promise<Stat> {
    const call = writing(options)
    const { version = -1 } = call
    return this.#ask<'setACL'>({ kind: 'setACL', path, acl, version }, call)
  }

  getChildren(path: string, options?: Watch | ReadOptions): Promise<Results['getChildren']> {
    const call = reading(options)
    return this.#ask<'getChildren'>({ kind: 'getChildren', path, watch: call.watch }, call)
  }

  /** After it, reads on this session show every change that was committed before it. */
  sync(path: string, options?: CallOptions): Promise<string> {
    return this.#ask<'sync'>({ kind: 'sync', path }, options)
  }

  /** All or nothing. Rejects with `MultiError`, which has a code for each part. */
  multi(ops: readonly MultiOp[], options?: CallOptions): Promise<readonly MultiOpResult[]> {
    return this.#ask<'multi'>({ kind: 'multi', ops }, options)
  }

  /** Reads in one request; each has a result or an error of its own. */
  multiRead(
    ops: readonly MultiReadOp[],
    options?: CallOptions,
  ): Promise<readonly MultiReadResult[]> {
    return this.#ask<'multiRead'>({ kind: 'multiRead', ops }, options)
  }

  /** The watch fires at every change, until `unwatch` or `removeWatches`. Servers since 3.6 have it. */
  addWatch(path: string, mode: WatchMode, watch: Watch, options?: CallOptions): Promise<void> {
    return this.#ask<'addWatch'>({ kind: 'addWatch', path, mode, watch }, options)
  }

  /** Each watch taken away is told by an event of its own (`dataWatchRemoved`, ...). */
  removeWatches(path: string, type: WatcherTypeName, options?: CallOptions): Promise<void> {
    return this.#ask<'removeWatches'>({ kind: 'removeWatches', path, type }, options)
  }

  /** Takes back one watch, of any kind, and no other; it is not called any more. */
  unwatch(path: string, watch: Watch): void {
    this.#driver.fromUser({ kind: 'unwatch', path, watch })
  }

  /**
   * Every change at a path, as it comes: `for await (const event of zk.events('/app'))`. The first
   * event, and one after each outage, has the type `none`: something may have been missed, so look
   * at it all. Ends with the client, or when the loop is left. Servers since 3.6 have it.
   */
  events(path: string, options: EventsOptions = {}): AsyncGenerator<WatchedEvent, void, undefined> {
    return eventsOf(this, path, options)
  }

  /** This session's own ephemerals whose path begins with `prefix`. */
  getEphemerals(prefix = '/', options?: CallOptions): Promise<readonly string[]> {
    return this.#ask<'getEphemerals'>({ kind: 'getEphemerals', prefix }, options)
  }

  getAllChildrenNumber(path: string, options?: CallOptions): Promise<number> {
    return this.#ask<'getAllChildrenNumber'>({ kind: 'getAllChildrenNumber', path }, options)
  }

  whoAmI(options?: CallOptions): Promise<readonly ClientInfo[]> {
    return this.#ask<'whoAmI'>({ kind: 'whoAmI' }, options)
  }

  /** The ensemble's list of servers, as lines; `String(data)` reads them. */
  getConfig(options?: Watch | ReadOptions): Promise<Results['getConfig']> {
    const call = reading(options)
    return this.#ask<'getConfig'>({ kind: 'getConfig', watch: call.watch }, call)
  }

  /** Changes the ensemble's list of servers, where that is allowed; resolves with the new one. */
  reconfig(change: Reconfiguration, options?: CallOptions): Promise<Results['reconfig']> {
    const problem = optionsProblem(change, RECONFIGURATION)
    if (problem !== undefined) return refused(problem, 'reconfig')
    return this.#ask<'reconfig'>({ kind: 'reconfig', ...change }, options)
  }

  /**
   * Other servers from now on, as in a connect string. The session goes on; the client moves where
   * its server is listed no more, or where new ones should get their share.
   */
  updateServerList(servers: string): void {
    const { servers: list, chroot } = parseConnectString(servers)
    if (chroot !== '' && chroot !== this.#chroot) {
      throw new RangeError(`the chroot stays "${this.#chroot}"; "${servers}" names another`)
    }
    this.#driver.fromUser({ kind: 'servers', servers: list })
  }

  deleteRecursive(path: string, options: DeleteRecursiveOptions = {}): Promise<void> {
    return deleteRecursive(this, path, options)
  }

  /** Resolves when the server has accepted; a refusal ends the session as `authFailed`. */
  addAuth(scheme: string, auth: Uint8Array, options?: CallOptions): Promise<void> {
    const info = { scheme, auth }
    return this.#call(
      'addAuth',
      reply => this.#driver.fromUser({ kind: 'addAuth', auth: info, reply }),
      options,
    )
  }

  /** Resolves with the server's reply to this ping; without a connection it rejects at once. */
  ping(options?: CallOptions): Promise<void> {
    return this.#call('ping', reply => this.#driver.fromUser({ kind: 'ping', reply }), options)
  }

  /**
   * Ends the session and waits for the server's reply, at most `closeTimeoutMs`; never rejects.
   * `closeAcknowledged` then tells whether the session is known to be gone. After `signal` or
   * `timeoutMs`, the client stops trying and the servers let the session expire.
   */
  close(options?: CallOptions): Promise<void> {
    const closed = this.#promise<undefined>(reply =>
      this.#driver.fromUser({ kind: 'close', reply }),
    )
    const { signal, timeoutMs } = options ?? NO_OPTIONS
    if (signal === undefined && timeoutMs === undefined) return closed
    return closed.finally(this.#onGiveUp(signal, timeoutMs, () => void this.detach()))
  }

  /** Leaves the server without ending the session, and gives what takes it up again. */
  detach(): SessionCredentials | undefined {
    this.#driver.fromUser({ kind: 'detach' })
    return this.#core.session
  }

  /** For what is no operation on the tree. */
  #call(
    operation: string,
    run: (reply: Reply<undefined>) => void,
    options?: CallOptions,
  ): Promise<void> {
    const problem = optionsProblem(options, CALL_OPTIONS)
    return problem === undefined ? this.#promise(run, options) : refused(problem, operation)
  }

  #promise<T>(run: (reply: Reply<T>) => void, options?: CallOptions): Promise<T> {
    return new Promise((resolve, reject) => {
      let release: Cancel = () => {}
      const reply: Reply<T> = (error, value) => {
        release()
        if (error === undefined) resolve(value as T)
        else reject(error)
      }
      run(reply)
      const { signal, timeoutMs } = options ?? NO_OPTIONS
      if (signal === undefined && timeoutMs === undefined) return
      release = this.#onGiveUp(signal, timeoutMs, why =>
        this.#driver.fromUser({ kind: 'giveUp', reply: reply as Reply<unknown>, why }),
      )
    })
  }

  #onGiveUp(
    signal: AbortSignal | undefined,
    timeoutMs: number | undefined,
    give: (why: GiveUp) => void,
  ): Cancel {
    const forget =
      signal === undefined
        ? undefined
        : onAbort(signal, () => give({ kind: 'aborted', reason: signal.reason }))
    const cancel =
      timeoutMs === undefined
        ? undefined
        : this.runtime.clock.after(timeoutMs, () => give({ kind: 'timeout', timeoutMs }))
    return () => {
      forget?.()
      cancel?.()
    }
  }
}

const NO_OPTIONS: CallOptions = {}

const RECONFIGURATION: OptionNames<Reconfiguration> = {
  joining: true,
  leaving: true,
  members: true,
  fromConfig: true,
}

function refused(detail: string, operation: string, path?: string): Promise<never> {
  return Promise.reject(new ZooKeeperError(ErrorCode.badArguments, { operation, path, detail }))
}

function creating(options: CreateArgument | undefined): CreateOptions & CallOptions {
  const isMode = typeof options === 'string' || typeof options === 'number'
  return isMode ? { mode: options } : (options ?? NO_OPTIONS)
}

function reading(options: Watch | ReadOptions | undefined): ReadOptions {
  return typeof options === 'function' ? { watch: options } : (options ?? NO_OPTIONS)
}

function writing(options: number | WriteOptions | undefined): WriteOptions {
  return typeof options === 'number' ? { version: options } : (options ?? NO_OPTIONS)
}

function positive(name: string, value: number): number {
  if (Number.isFinite(value) && value > 0) return value
  throw new RangeError(`${name} is ${value}; expected a number of milliseconds above 0`)
}
