/**
 * Estimates how long a connected HDFS client waits when the host of the active NameNode loses its
 * power. The estimate follows `ipc.Client` and `FailoverOnNetworkExceptionRetry` of Hadoop.
 */
import {
  CONTROLLER_KEYS,
  getNameNodeIds,
  promoteKeys,
  QJOURNAL_MAJORITY_KEYS,
  type Configuration,
} from '@baton/hadoop'
import { maxOf } from '@baton/runtime'
import { isSet } from './name-nodes.ts'

/** How long the active NameNode waits for the JournalNodes before it exits. */
export const WRITE_TIMEOUT = QJOURNAL_MAJORITY_KEYS.writeTxnsMs
export const TCP_RETRIES_DEFAULT = 15
/** How long after the session timeout another NameNode is usually active. */
const ACTIVATION_MS = 2_000

/** How long after that activation `baton client-agent` has reset the connections, at the latest. */
const AGENT_MS = 2_000

const RPC_TIMEOUT = 'ipc.client.rpc-timeout.ms'
/** The default of `ipc.client.rpc-timeout.ms` since Hadoop 3.4. Before, it was 0: no timeout. */
const RPC_TIMEOUT_DEFAULT_MS = 120_000

/** Linux doubles the time between two retransmissions, from the first value up to the second. */
const RETRANSMISSION_MIN_MS = 200
const RETRANSMISSION_MAX_MS = 120_000

/** Without pings, only TCP's keepalive notices the dead host: by default after over two hours. */
const KEEPALIVE: Limit = { ms: 7_875_000, key: 'net.ipv4.tcp_keepalive_time' }

export interface ClientWait {
  readonly nameservice: string
  /** The longest wait of a client of Hadoop 3.4 or newer. */
  readonly waitMs: number
  /** The longest wait of an older client. It differs only if the RPC timeout is not set. */
  readonly beforeHadoop34Ms: number
  /** The longest wait of a client of any version, if `baton client-agent` runs on its host. */
  readonly withAgentMs: number
  /** The key or the kernel parameter that makes the client give up the dead host. */
  readonly limitedBy: string
}

interface Limit {
  readonly ms: number
  readonly key: string
}

/** `tcpRetries` is the value of `net.ipv4.tcp_retries2`. Throws `ConfigurationError`. */
export function clientWait(
  conf: Configuration,
  nameservice: string,
  tcpRetries: number,
): ClientWait {
  const current = callLimits(conf, tcpRetries)
  const older = isSet(conf, RPC_TIMEOUT) ? current : callLimits(conf, tcpRetries, 0)
  const resetMs = takeoverMs(conf, nameservice) + AGENT_MS
  const reset = { earliestMs: resetMs, latest: { ms: resetMs } }
  return {
    nameservice,
    waitMs: waitMs(conf, nameservice, current),
    beforeHadoop34Ms: waitMs(conf, nameservice, older),
    withAgentMs: Math.min(waitMs(conf, nameservice, reset), waitMs(conf, nameservice, older)),
    limitedBy: current.latest.key,
  }
}

interface Limits {
  /** The timeout of Hadoop's client. */
  readonly timeout: Limit
  readonly earliestMs: number
  readonly latest: Limit
}

/** Returns how soon and how late a call to a dead host can fail. */
export function callLimits(
  conf: Configuration,
  tcpRetries: number,
  rpcTimeoutMs = conf.getInt(RPC_TIMEOUT, RPC_TIMEOUT_DEFAULT_MS),
): Limits {
  const pingMs = conf.getInt('ipc.ping.interval', 60_000)
  const hasPings = conf.getBoolean('ipc.client.ping', true) && pingMs > 0
  const timeout = timeoutOfCall(rpcTimeoutMs, pingMs, hasPings)
  // The kernel gives up only on data that is not acknowledged. If the host died after it had
  // received the call, that data is the next ping.
  const tcpMs = retransmissionsMs(tcpRetries)
  const kernel = hasPings ? { ms: pingMs + tcpMs, key: 'net.ipv4.tcp_retries2' } : KEEPALIVE
  return {
    timeout,
    earliestMs: Math.min(timeout.ms, tcpMs),
    latest: timeout.ms <= kernel.ms ? timeout : kernel,
  }
}

function timeoutOfCall(rpcTimeoutMs: number, pingMs: number, hasPings: boolean): Limit {
  if (rpcTimeoutMs <= 0) {
    return { ms: hasPings || pingMs <= 0 ? Infinity : pingMs, key: 'ipc.ping.interval' }
  }
  // A client with pings looks at its timeout only when the next ping is due.
  const stepMs = hasPings ? Math.min(pingMs, rpcTimeoutMs) : rpcTimeoutMs
  return { ms: Math.ceil(rpcTimeoutMs / stepMs) * stepMs, key: RPC_TIMEOUT }
}

/** Returns how long Linux sends unacknowledged data again before it ends the connection. */
export function retransmissionsMs(tcpRetries: number): number {
  return sum(Math.min(tcpRetries, 255) + 1, index =>
    Math.min(RETRANSMISSION_MIN_MS * 2 ** index, RETRANSMISSION_MAX_MS),
  )
}

/** Returns the longest write timeout, in whole seconds, that ends before a client's kernel gives up. */
export function safeWriteTimeoutMs(tcpRetries: number): number {
  return Math.max(1, Math.floor(retransmissionsMs(tcpRetries) / 1000)) * 1000
}

/** Returns how long after the loss of a host another NameNode is usually active. */
export function takeoverMs(conf: Configuration, nameservice: string): number {
  const views = getNameNodeIds(conf, nameservice).map(id => promoteKeys(conf, nameservice, id))
  return maxOf(views.map(view => view.read(CONTROLLER_KEYS.sessionTimeoutMs))) + ACTIVATION_MS
}

function waitMs(
  conf: Configuration,
  nameservice: string,
  limits: { readonly earliestMs: number; readonly latest: Pick<Limit, 'ms'> },
): number {
  const count = getNameNodeIds(conf, nameservice).length
  const baseMs = conf.getInt('dfs.client.failover.sleep.base.millis', 500)
  const capMs = conf.getInt('dfs.client.failover.sleep.max.millis', 15_000)
  /** The longest sleep after this many failed attempts. */
  const sleepMs = (failures: number): number =>
    failures === 0 ? 0 : 1.5 * Math.min(baseMs * 2 ** failures, capMs)
  const activeAfterMs = takeoverMs(conf, nameservice)
  const straightMs = limits.latest.ms + sum(count - 1, sleepMs)
  if (limits.earliestMs >= activeAfterMs) return straightMs
  // The client may ask the successor just too early. It then tries every other NameNode once more,
  // including the dead one.
  const retries = conf.getInt('dfs.client.failover.connection.retries.on.timeouts', 0)
  const connectMs = conf.getInt('ipc.client.connect.timeout', 20_000) * (retries + 1)
  const roundMs = connectMs + sum(count, index => sleepMs(count - 1 + index))
  return Math.max(straightMs, activeAfterMs + roundMs)
}

function sum(count: number, term: (index: number) => number): number {
  return Array.from({ length: count }, (_, index) => term(index)).reduce((a, b) => a + b, 0)
}
