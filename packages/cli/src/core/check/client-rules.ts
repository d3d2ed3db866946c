/**
 * The rules of `baton check` for client settings that can lose an acknowledged change.
 * deploy/clients.md explains how a repeated call is confirmed too early.
 */
import { durationText } from '@baton/runtime'
import type { Configuration } from '@baton/hadoop'
import { callLimits, safeWriteTimeoutMs, WRITE_TIMEOUT } from '../client-wait.ts'
import type { Rule } from './findings.ts'
import { about } from './name-nodes.ts'

export interface ClientFacts {
  readonly conf: Configuration
  /** The value of `net.ipv4.tcp_retries2` on that host, or Linux's default if it is unknown. */
  readonly tcpRetries: number
}

/** The shortest timeout that a client gets from Hadoop's defaults, which it does without pings. */
const CALL_TIMEOUT_MIN_MS = 60_000

export const CLIENT_RULES: readonly Rule<ClientFacts>[] = [
  {
    name: 'client-timeout-short',
    severity: 'warning',
    find: ({ conf, tcpRetries }) => {
      const { ms, key } = callLimits(conf, tcpRetries).timeout
      if (ms >= CALL_TIMEOUT_MIN_MS) return []
      const why =
        `clients with these settings repeat a call after ${durationText(ms)}. A NameNode that ` +
        'waits for its edit log confirms a repeated call at once, and loses the change if it then ' +
        'exits. Long calls never finish, and calls to an address such as hdfs://host:8020 fail'
      const remedy =
        'set ipc.client.ping=true and ipc.ping.interval=60000, and remove ' +
        'ipc.client.rpc-timeout.ms. If the settings came from an earlier baton client-config, ' +
        'replace all of them with its present output, and restart the applications'
      return [about(conf, key, why, remedy)]
    },
  },
  {
    name: 'client-gives-up-early',
    severity: 'warning',
    find: ({ conf, tcpRetries }) => {
      const { ms } = callLimits(conf, tcpRetries).kernel
      const writeTimeoutMs = conf.read(WRITE_TIMEOUT)
      if (ms >= writeTimeoutMs) return []
      const why =
        `with these pings and net.ipv4.tcp_retries2=${tcpRetries}, a client repeats a call after ` +
        `${durationText(ms)} without a network, but a NameNode waits ${durationText(writeTimeoutMs)} ` +
        'for the JournalNodes. In between it confirms a repeated call that it may then lose'
      const remedy =
        'set ipc.ping.interval=60000. Or read baton client-config --fast, and set ' +
        `${WRITE_TIMEOUT.key}=${safeWriteTimeoutMs(tcpRetries)} on the NameNodes and in this file`
      return [about(conf, 'ipc.ping.interval', why, remedy)]
    },
  },
]
