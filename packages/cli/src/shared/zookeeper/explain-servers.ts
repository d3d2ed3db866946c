/**
 * When zkcli cannot open a session, this module finds out for each server what went wrong. It sends
 * the four-letter command `srvr`, which ZooKeeper servers answer by default even when they are not
 * serving clients.
 */
import { askWord, readSrvr, type WordAnswer } from '@baton/client'
import { formatAddress, unreachable, type Address, type Runtime } from '@baton/runtime'

const UNREACHED: Readonly<Record<string, string>> = {
  ECONNREFUSED:
    'refuses connections: nothing listens there; check that the server runs and that this is its clientPort',
  ETIMEDOUT: 'does not answer: check that the host is up and that no firewall blocks the port',
  ENOTFOUND: 'the host name does not resolve',
  EHOSTUNREACH: 'there is no route to this host',
  ENETUNREACH: 'there is no route to this network',
  EACCES: 'this user may not connect to it',
}

const NO_MAJORITY = 'a majority of its ensemble must have data, run, and reach one another'
const LOG = 'its log says why'

const SHOWN_CHARS_MAX = 60

/**
 * The explanation to print if a server in read-only mode has refused a session although the client
 * accepts read-only mode. ZooKeeper 3.9 refuses such sessions unless local sessions are enabled.
 */
const READS_FOR_LOCAL_SESSIONS =
  'is read-only, and grants sessions only if its zoo.cfg has localSessionsEnabled=true'

/**
 * Returns one line per server that says why the server granted no session. `readOnly` is true if
 * the client accepts a read-only server.
 */
export function explainServers(
  runtime: Pick<Runtime, 'network' | 'clock'>,
  servers: readonly Address[],
  readOnly = false,
): Promise<readonly string[]> {
  return Promise.all(
    servers.map(async server => {
      const answer = await askWord(runtime, server, 'srvr')
      return `${formatAddress(server)}  ${explain(answer, readOnly)}`
    }),
  )
}

function explain(answer: WordAnswer, readOnly: boolean): string {
  switch (answer.kind) {
    case 'unreached':
      if (answer.fault !== undefined) return `the TLS handshake failed: ${answer.fault}`
      return UNREACHED[answer.code] ?? `cannot be reached (${answer.code})`
    case 'silent':
      return 'accepts connections but does not answer: it hangs, requires TLS, or is not a ZooKeeper server'
    case 'closed':
      return (
        `closed the connection without answering: if it is a ZooKeeper server, ${LOG}` +
        ' (check maxClientCnxns and, with TLS, the client certificate)'
      )
    case 'text':
      return explainText(answer.text, readOnly)
    default:
      return unreachable(answer)
  }
}

function explainText(text: string, readOnly: boolean): string {
  const { mode, isNotServing, isForbidden, isReceivingSnapshot, leadsWithoutClients } =
    readSrvr(text)
  if (leadsWithoutClients) return 'leads with leaderServes=no: connect to another server'
  if (isReceivingSnapshot) return "receives the leader's snapshot, and then serves clients"
  if (isNotServing) {
    return `runs, but has no leader: ${NO_MAJORITY}; its log names the missing servers`
  }
  if (mode === 'read-only') {
    if (readOnly) return READS_FOR_LOCAL_SESSIONS
    return `is read-only, and accepts only clients that allow that (-r): ${NO_MAJORITY}`
  }
  if (mode !== undefined) {
    return `is serving, but granted no session in time: ${LOG} (maxClientCnxns? load?)`
  }
  if (isForbidden) return `granted no session in time: ${LOG}`
  return `is not a ZooKeeper server: it answers "${firstLine(text)}"`
}

/**
 * Returns the start of the first line that a peer sent, for quoting in an error message. The peer
 * may be any program, so characters other than printable ASCII are replaced with `?`.
 */
function firstLine(text: string): string {
  const [line = ''] = text.trim().split(/[\r\n]/)
  return line.slice(0, SHOWN_CHARS_MAX).replaceAll(/[^ -~]/g, '?')
}
