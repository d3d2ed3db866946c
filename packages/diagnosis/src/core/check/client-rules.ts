/**
 * The rules of `baton check` for client settings that prevent a failover, lose a change or apply it twice.
 * deploy/manual/clients.md explains how a repeated call is confirmed too early.
 */
import type { Configuration } from '@baton/hadoop'
import { batonCmdOnOne } from '@baton/hadoop/cluster-commands'
import { cmd, durationText } from '@baton/runtime'
import {
  callLimits,
  retransmissionsMs,
  safeWriteTimeoutMs,
  TCP_RETRIES_DEFAULT,
  WRITE_TIMEOUT,
} from './client-wait.ts'
import { findFailoverMistakes } from './client-failover.ts'
import { findClientRefusals, findOtherDefault } from './default-file-system.ts'
import type { Rule } from './findings.ts'
import { findRefusedRpcAddresses } from './name-node-refusals.ts'
import { about, isSet } from './name-nodes.ts'

export interface ClientFacts {
  readonly conf: Configuration
  /** The value of `net.ipv4.tcp_retries2` on that host, or Linux's default if it is unknown. */
  readonly tcpRetries: number
  /** True if the files are known to be those of applications. */
  readonly isClient?: boolean
}

/** The shortest timeout that a client gets from Hadoop's defaults, which it does without pings. */
const CALL_TIMEOUT_MIN_MS = 60_000

/** The keys with which a client's configuration may set a short timeout. */
const SHORT_TIMEOUT_KEYS = [
  'ipc.client.ping',
  'ipc.ping.interval',
  'ipc.client.rpc-timeout.ms',
  'ipc.client.connect.timeout',
  'dfs.client.failover.sleep.max.millis',
  'dfs.client.failover.max.attempts',
  'dfs.client.retry.max.attempts',
  'dfs.datanode.socket.write.timeout',
]

const DANGER =
  'A NameNode that waits for its edit log confirms a repeated call at once, and loses the change ' +
  'if it then exits'

export const CLIENT_RULES: readonly Rule<ClientFacts>[] = [
  { name: 'client-refuses', severity: 'error', find: ({ conf }) => findClientRefusals(conf) },
  {
    name: 'client-refuses-address',
    severity: 'error',
    find: ({ conf, isClient }) => (isClient ? findRefusedRpcAddresses(conf) : []),
  },
  {
    name: 'default-file-system',
    severity: 'warning',
    find: ({ conf, isClient = false }) => findOtherDefault(conf, isClient),
  },
  {
    name: 'client-cannot-fail-over',
    severity: 'warning',
    find: ({ conf, isClient = false }) => findFailoverMistakes(conf, isClient),
  },
  {
    name: 'client-timeout-short',
    severity: 'warning',
    find: ({ conf, tcpRetries }) => {
      const { ms, key } = callLimits(conf, tcpRetries).timeout
      const repeats = `clients with these settings repeat a call after ${durationText(ms)}`
      if (ms < CALL_TIMEOUT_MIN_MS) {
        const why = `${repeats}. ${DANGER}. Long calls never finish, and calls to an address such as hdfs://host:8020 fail`
        const keys = SHORT_TIMEOUT_KEYS.filter(each => isSet(conf, each)).join(', ')
        const remedy =
          `remove ${keys}. Add the present output of ${batonCmdOnOne('client-config')}, which has ` +
          'ipc.client.ping=true and ipc.ping.interval=60000, and restart the applications'
        return [about(conf, key, why, remedy)]
      }
      const writeTimeoutMs = conf.read(WRITE_TIMEOUT)
      if (ms > writeTimeoutMs) return []
      const why = `${repeats}, but a NameNode waits ${durationText(writeTimeoutMs)} for the JournalNodes. ${DANGER}`
      const remedy = `lower it, or set ipc.client.rpc-timeout.ms=${2 * writeTimeoutMs} for the clients`
      return [about(conf, WRITE_TIMEOUT.key, why, remedy)]
    },
  },
  {
    name: 'client-gives-up-early',
    severity: 'warning',
    find: ({ conf, tcpRetries }) => {
      // The ping interval does not count, because any other call on the connection starts this time.
      const ms = retransmissionsMs(tcpRetries)
      const writeTimeoutMs = conf.read(WRITE_TIMEOUT)
      if (ms >= writeTimeoutMs) return []
      const why =
        `with net.ipv4.tcp_retries2=${tcpRetries}, a client on this host repeats a call after ` +
        `${durationText(ms)} without a network, but by this host's files a NameNode waits ` +
        `${durationText(writeTimeoutMs)} for the JournalNodes. ${DANGER}`
      const remedy =
        `run ${cmd`sysctl net.ipv4.tcp_retries2=${TCP_RETRIES_DEFAULT}`}. Or read ${batonCmdOnOne('client-config', '--fast')}, ` +
        `and set ${WRITE_TIMEOUT.key}=${safeWriteTimeoutMs(tcpRetries)} on the NameNodes first, and then on this host`
      return [about(conf, WRITE_TIMEOUT.key, why, remedy)]
    },
  },
  {
    name: 'client-retries-too-long',
    severity: 'warning',
    find: ({ conf }) => {
      const key = 'dfs.client.failover.max.attempts'
      const lastsMs =
        conf.getInt(key, 15) * conf.getInt('dfs.client.failover.sleep.max.millis', 15_000)
      const cacheMs = conf.getInt('dfs.namenode.retrycache.expirytime.millis', 600_000)
      if (!isSet(conf, key) || lastsMs <= cacheMs) return []
      const why =
        `clients with these settings repeat a call for up to ${durationText(lastsMs)}, but the ` +
        `NameNodes remember a call for only ${durationText(cacheMs)}. A late repetition can run twice`
      return [
        about(
          conf,
          key,
          why,
          `replace the retry settings with those of ${batonCmdOnOne('client-config')}`,
        ),
      ]
    },
  },
]
