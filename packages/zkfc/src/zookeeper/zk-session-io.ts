import {
  parseConnectString,
  EventType,
  trackEnsemble,
  ZooKeeper,
  ZooKeeperError,
} from '@baton/client'
import type { SessionCredentials, SessionState, WatchedEvent } from '@baton/client'
import { type Address, parentDirectory } from '@baton/runtime'
import type { Cancel, Runtime } from '@baton/runtime'
import { zooKeeperAccess } from '../config/config.ts'
import type { ZkfcConfig } from '../config/config.ts'
import type { InputBody, NodeRef, ZkOperation, ZkResult } from '../core/inputs-and-effects.ts'
import { OwnerWatch } from './owner-watch.ts'
import { requestFor, submitTo } from './zk-requests.ts'
import { respellData } from './znode-spelling.ts'

const FOLLOW_AFTER_MS = 10_000

export type SessionRuntime = Pick<Runtime, 'clock' | 'random' | 'network' | 'logger'>

/**
 * Sends the elector's requests on one ZooKeeper session at a time, and passes replies and events to
 * the core in the order in which they arrive.
 */
export class ZkSessionIo {
  readonly owner: OwnerWatch
  readonly #runtime: SessionRuntime
  readonly #config: ZkfcConfig
  readonly #nodes: readonly NodeRef[]
  readonly #step: (input: InputBody) => void
  readonly #onConnected: (client: ZooKeeper) => void
  #client: ZooKeeper | undefined
  #handle = 0
  /** The connect string after a reconfiguration of the ensemble. */
  #followed: string | undefined
  #ensembleConfig = ''
  #stopFollowing: Cancel = () => {}
  /** All watches of a session share this function, so that the client reports each event once. */
  #onWatchFired: (event: WatchedEvent) => void = () => {}

  /**
   * `nodes` are all NameNodes of the nameservice, ours first. `onConnected` is called on each new
   * connection before the election learns of it, so its requests precede those of the election.
   */
  constructor(
    runtime: SessionRuntime,
    config: ZkfcConfig,
    nodes: readonly NodeRef[],
    step: (input: InputBody) => void,
    onConnected: (client: ZooKeeper) => void,
  ) {
    this.#onConnected = onConnected
    this.#runtime = runtime
    this.#config = config
    this.#nodes = nodes
    this.#step = step
    const { parentPath, sharedEdits } = config
    const query = { parentPath, ours: { nameNodes: nodes, sharedEdits } }
    this.owner = new OwnerWatch(runtime, query, step)
  }

  /**
   * The time of the last contact with ZooKeeper. It is the time at which the client sent the newest
   * request that the server has answered.
   */
  get heardMs(): number | undefined {
    const heard = this.#client?.lastAcknowledgedSendMs
    return heard === undefined || heard === -Infinity ? undefined : heard
  }

  get client(): ZooKeeper | undefined {
    return this.#client
  }

  get servers(): readonly Address[] {
    return parseConnectString(this.#followed ?? this.#config.quorum).servers
  }

  /** The data of `/zookeeper/config` as it was last read. It is empty until then. */
  get ensembleConfig(): string {
    return this.#ensembleConfig
  }

  get timeoutMs(): number {
    return this.#client?.negotiatedTimeoutMs ?? 0
  }

  open(handle: number, session: SessionCredentials | undefined): void {
    this.#handle = handle
    this.#onWatchFired = ({ type }) => {
      const event = type === EventType.nodeDeleted ? 'nodeDeleted' : 'nodeChanged'
      this.#step({ kind: 'watchFired', handle, event })
    }
    const client: ZooKeeper = new ZooKeeper({
      runtime: this.#runtime,
      ...zooKeeperAccess(this.#config),
      sessionTimeoutMs: this.#config.sessionTimeoutMs,
      // The timeout counts from the last ping. With ZooKeeper's interval, a network outage could
      // begin when a third of the timeout is already used up.
      pingIntervalMs: Math.ceil(this.#config.sessionTimeoutMs / 10),
      ...(session === undefined ? {} : { session }),
      onState: state => this.#onState(handle, client, state),
      onLoginRefused: reason => {
        if (handle === this.#handle) this.#step({ kind: 'loginRefused', handle, reason })
      },
    })
    this.#client = client
    this.#followEnsemble(client)
  }

  /**
   * Starts watching for reconfigurations of the ensemble. This is delayed, so that the election's
   * requests are sent first.
   */
  #followEnsemble(client: ZooKeeper): void {
    const { clock, logger } = this.#runtime
    const { quorum: connectString } = this.#config
    const onServers = (servers: string): void => {
      this.#followed = servers
      const text = `the membership of the coordination service has changed: ${servers}`
      logger.info({ configured: connectString }, text)
    }
    const onConfig = (config: string): void => {
      this.#ensembleConfig = config
    }
    this.#followed = undefined
    this.#stopFollowing()
    this.#stopFollowing = clock.after(FOLLOW_AFTER_MS, () => {
      this.#stopFollowing = trackEnsemble(client, { connectString, onServers, onConfig })
    })
  }

  /**
   * Closes the ZooKeeper session. The controller's state machine gets the event `closed` when the
   * server has replied, or when the request has timed out.
   */
  close(handle: number): void {
    const client = this.#client
    if (client === undefined || handle !== this.#handle) return
    void client.close().then(() => this.#step({ kind: 'session', handle, state: 'closed' }))
  }

  /** Lists the nameservices that have a parent znode. Empty if ZooKeeper refuses the request. */
  async siblings(): Promise<readonly string[]> {
    try {
      const found = await this.#client?.getChildren(parentDirectory(this.#config.parentPath))
      return found?.children ?? []
    } catch (error) {
      if (error instanceof ZooKeeperError) return []
      throw error
    }
  }

  /**
   * Disconnects from ZooKeeper but leaves the session open for a restarted controller. It pings the
   * server first, so that the full session timeout is available for the restart.
   */
  async leaveStanding(): Promise<boolean> {
    const client = this.#client
    if (client === undefined) return false
    const answered = await client.ping().then(
      () => true,
      error => {
        if (error instanceof ZooKeeperError) return false
        throw error
      },
    )
    this.#handle = 0
    client.detach()
    return answered
  }

  /** Closes the session without notifying the core. */
  async closeNow(): Promise<void> {
    this.#handle = 0
    await this.#client?.close()
  }

  /**
   * Drops the connection to ZooKeeper without closing the session, as if this process were killed.
   */
  drop(): void {
    this.#handle = 0
    this.#client?.detach()
  }

  submit(handle: number, id: number, operation: ZkOperation): void {
    const client = this.#client
    if (client === undefined || handle !== this.#handle) return
    const step = (result: ZkResult): void => this.#step({ kind: 'zkReplied', handle, id, result })
    const watch = operation.path === 'crumb' ? this.#onBreadcrumbChanged : this.#onWatchFired
    submitTo(client, requestFor(operation, this.#config, watch), result => {
      // The controller joins the election after this reply, and must know its owner by then.
      if (operation.path === 'parent') return void this.owner.whenRead.then(() => step(result))
      if (!result.ok || result.data === undefined) return step(result)
      const data = respellData(this.#runtime, result.data, this.#nodes)
      if (data instanceof Uint8Array) return step({ ...result, data })
      void data.then(found => step({ ...result, data: found }))
    })
  }

  readonly #onBreadcrumbChanged = (): void => this.#step({ kind: 'breadcrumbChanged' })

  #onState(handle: number, client: ZooKeeper, state: SessionState): void {
    // Timers would keep the process from exiting, and so delay its restart.
    if ((state === 'closed' || state === 'authFailed') && client === this.#client) {
      this.#stopFollowing()
      this.owner.follow(undefined)
    }
    // The elector does not need `connecting`. Only a client that is being closed can end in
    // `authFailed`, and `close()` reports the end itself.
    if (state === 'connecting' || state === 'closed' || state === 'authFailed') return
    if (handle !== this.#handle) return
    const session = client.session
    if (state === 'connected') {
      this.owner.follow(client)
      this.#onConnected(client)
    }
    this.#step({
      kind: 'session',
      handle,
      state,
      ...(session === undefined ? {} : { sessionId: session.id }),
      ...(state === 'connected' ? { timeoutMs: client.negotiatedTimeoutMs } : {}),
      ...(client.hasLostData ? { dataLoss: client.stateReason } : {}),
    })
  }
}
