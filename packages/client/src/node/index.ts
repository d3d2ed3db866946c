/** The client for Node programs. This file defines the exports of `baton-ha/client`. */
import { readFile, silentLogger } from '@baton/runtime'
import type { Logger, TlsSource } from '@baton/runtime'
import { nodeClock as clock, NodeDisk, NodeNetwork, nodeRandom } from '@baton/runtime/node'
import { TlsStores } from '@baton/security'
import type { TlsSettings } from '@baton/security'
import { checkOptions } from '../core/options.ts'
import { watchFirstConnection } from '../first-connection.ts'
import { SESSION_OPTIONS, ZooKeeper as Session } from '../zookeeper.ts'
import type { SessionOptions } from '../zookeeper.ts'

export {
  CREATOR_ALL_ACL,
  ErrorCode,
  EventType,
  OpCode,
  OPEN_ACL_UNSAFE,
  Perms,
  READ_ACL_UNSAFE,
} from '@baton/jute'
export type { ACL, ClientInfo, ErrorName, Stat } from '@baton/jute'
export type { Logger, TlsOptions, TlsSource } from '@baton/runtime'
export type { StoreSettings, TlsSettings } from '@baton/security'
export { CreateMode } from '../core/create-mode.ts'
export type { CreateModeName } from '../core/create-mode.ts'
export { digestId } from '../digest.ts'
export type { AuthInfo, SessionCredentials, SessionState } from '../core/inputs-and-effects.ts'
export type * from '../core/operation.ts'
export type { Watch, WatchedEvent } from '../core/watch-manager.ts'
export { digestMd5Login, kerberosLogin } from '../sasl.ts'
export type { BeginSaslLogin, KerberosLoginOptions } from '../sasl.ts'
export { AbortError, MultiError, ZooKeeperError } from '../core/zookeeper-error.ts'
/** The type of client that the recipes, such as locks and leader election, accept. */
export type { ZooKeeper as ZooKeeperSession } from '../zookeeper.ts'
export type { Transaction, TransactionResult } from '../transaction.ts'
export type { CreateCallOptions, ReadOptions, SessionOptions, WriteOptions } from '../zookeeper.ts'

/** The options that follow the connect string in the constructor. */
export interface ConnectOptions extends SessionOptions {
  /**
   * If set, the client reports lost and refused connections to this logger. By default, only errors
   * are reported, as warnings of the process. A pino logger can be passed.
   */
  readonly logger?: Logger
}

export interface ZooKeeperOptions extends ConnectOptions {
  /**
   * The servers and an optional chroot, as `host1:port1,host2:port2[/chroot]`. The client tries the
   * servers in random order.
   */
  readonly connectString: string
}

/**
 * A ZooKeeper client with the method names of the Java API. It starts connecting at once. It runs
 * until `close` or `detach` is called or until its session ends. Operations fail with a
 * `ZooKeeperError`.
 *
 * A client that is created as `new ZooKeeper('zk1:2181,zk2:2181/app')` opens a new session when its
 * session expires. A client that is created as `new ZooKeeper({ connectString })` stays in the
 * state `expired`, unless the option `renewSession` is set.
 */
export class ZooKeeper extends Session {
  constructor(connect: string | ZooKeeperOptions, more?: ConnectOptions) {
    // The Java constructor takes the session timeout as its second argument. If a caller passes
    // such a number here, throw an error instead of silently ignoring it.
    checkOptions('ZooKeeper', more, { ...SESSION_OPTIONS, logger: true })
    if (Array.isArray(connect)) {
      const remedy = "pass one text with commas, such as 'zk1:2181,zk2:2181'"
      throw new RangeError(`ZooKeeper: the servers are given as a list; ${remedy}`)
    }
    const { logger, ...options } =
      typeof connect === 'string'
        ? { renewSession: true, connectString: connect, ...more }
        : { ...connect, ...more }
    const log = { logger: logger ?? WARNINGS }
    const runtime = { ...log, clock, random: nodeRandom, network: new NodeNetwork(log) }
    super({ ...options, runtime, tracesCallers: true })
    watchFirstConnection(this, options)
  }
}

const STORE_BYTES_MAX = 16 * 1024 * 1024

/**
 * Loads JKS, PKCS#12 or PEM key stores for the option `tls`, and reloads them when they change.
 * Rejects with a `KeyStoreError` that names the file.
 */
export async function openKeyStores(
  settings: TlsSettings,
  logger: Logger = WARNINGS,
): Promise<TlsSource> {
  const disk = new NodeDisk()
  const read = (path: string) => readFile(disk, path, STORE_BYTES_MAX)
  return (await TlsStores.open(settings, { read, clock, logger })).current
}

/**
 * The default logger. It reports errors with `process.emitWarning` and drops all other messages.
 */
const WARNINGS: Logger = {
  ...silentLogger,
  error: (_fields, message) => process.emitWarning(message, 'BatonWarning'),
  child: () => WARNINGS,
}
