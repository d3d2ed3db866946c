/**
 * Formats connections and sessions for the four-letter words `stat`, `cons` and `dump` (ZooKeeper
 * 3.9 `ServerCnxn`, `ExpiryQueue`).
 */
import { escapedLine, formatAddress, javaDate } from '@baton/runtime'
import { shortNameOf } from '../../core/requests/operations.ts'
import { toHexString } from '../../core/requests/request.ts'
import type { DataTree } from '../../core/tree/data-tree.ts'
import type { Session, SessionTracker } from '../../core/tree/session-tracker.ts'
import type { ServerCnxn } from '../connections/server-cnxn.ts'

/** The sessions of a server and their expiry times. */
export interface SessionTimes {
  readonly all: SessionTracker
  /** The local sessions, or undefined if this server does not use local sessions. */
  readonly local: SessionTracker | undefined
  /** True if this server expires the global sessions itself. False if its leader does that. */
  readonly isExpiring: boolean
  /** The current wall time. It is shown as the expiry time of a connection without a session. */
  readonly wallTimeMs: number
  /** Converts a session's deadline to wall time. */
  readonly wallTimeOf: (deadline: number) => number
}

/** The values of Java's `SelectionKey.OP_READ` and `OP_WRITE`. */
const READS = 1
const WRITES = 4

export function interestOps({ phase, isWaiting, queuedBytes }: ServerCnxn): number {
  const reads = phase === 'new' || isWaiting ? 0 : READS
  return reads | (queuedBytes > 0 ? WRITES : 0)
}

export function cnxnText(cnxn: ServerCnxn, { isBrief = false } = {}): string {
  const { remote, queue, statistics } = cnxn
  const interest = interestOps(cnxn).toString(16)
  const { receivedCount, sentCount } = statistics
  const counts = `queued=${queue?.length ?? 0},recved=${receivedCount},sent=${sentCount}`
  const more = isBrief || cnxn.sessionId === 0n ? '' : sessionText(cnxn)
  return ` /${formatAddress(remote)}[${interest}](${counts}${more})`
}

function sessionText({ sessionId, session, openedWallMs, statistics }: ServerCnxn): string {
  const { lastCxid, lastZxid, lastAnsweredMs, lastLatencyMs, latencies } = statistics
  return [
    `,sid=${toHexString(sessionId)}`,
    `lop=${shortNameOf(statistics.lastType)}`,
    `est=${openedWallMs}`,
    `to=${session?.timeoutMs ?? 0}`,
    ...(lastCxid < 0 ? [] : [`lcxid=0x${lastCxid.toString(16)}`]),
    `lzxid=${toHexString(BigInt(lastZxid))}`,
    `lresp=${Math.floor(lastAnsweredMs)}`,
    `llat=${Math.floor(lastLatencyMs)}`,
    `minlat=${Math.floor(latencies.min)}`,
    `avglat=${Math.floor(latencies.avg)}`,
    `maxlat=${Math.floor(latencies.max)}`,
  ].join(',')
}

export function dumpText(
  sessions: SessionTimes,
  tree: DataTree,
  cnxns: readonly ServerCnxn[],
): string {
  return [
    'SessionTracker dump:',
    ...sessionLines(sessions),
    'ephemeral nodes dump:',
    ...ephemeralLines(tree),
    'Connections dump:',
    ...expiryLines('Connections', cnxnEnds(cnxns, sessions)),
    '',
  ].join('\n')
}

function sessionLines({ all, local, isExpiring, wallTimeOf }: SessionTimes): string[] {
  const listExpiries = (tracker: SessionTracker): End[] =>
    [...tracker.sessions()].map(({ id, deadline }) => ({
      text: toHexString(id),
      wallTimeMs: wallTimeOf(deadline),
    }))
  const own = local === undefined ? [] : expiryLines('Local Session', listExpiries(local))
  if (isExpiring) {
    return [
      ...own,
      ...expiryLines(local === undefined ? 'Session' : 'Global Session', listExpiries(all)),
    ]
  }
  const ids = [...all.sessions()].toSorted((a: Session, b: Session) => (a.id < b.id ? -1 : 1))
  const lines = ids.map(({ id, timeoutMs }) => `${toHexString(id)}\t${timeoutMs}ms`)
  return [...own, `Global Sessions(${all.size}):`, ...lines]
}

function ephemeralLines(tree: DataTree): string[] {
  const owners = [...tree.ephemeralSessions()]
  return [
    `Sessions with Ephemerals (${owners.length}):`,
    ...owners.flatMap(id => [
      `${toHexString(id)}:`,
      ...tree.ephemerals(id).map(path => `\t${escapedLine(path)}`),
    ]),
  ]
}

/** Returns an entry for each connection, with the time at which its session expires. */
function cnxnEnds(cnxns: readonly ServerCnxn[], times: SessionTimes): End[] {
  return cnxns.map(({ remote, session, sessionId }) => ({
    text: `ip: /${formatAddress(remote)} sessionId: ${toHexString(sessionId)}`,
    wallTimeMs: session === undefined ? times.wallTimeMs : times.wallTimeOf(session.deadline),
  }))
}

interface End {
  readonly text: string
  readonly wallTimeMs: number
}

/** Formats sessions or connections for `dump`, grouped by expiry time, the earliest time first. */
function expiryLines(what: string, ends: readonly End[]): string[] {
  const sets = new Map<number, string[]>()
  for (const { text, wallTimeMs } of ends.toSorted((a, b) => a.wallTimeMs - b.wallTimeMs)) {
    const set = sets.get(wallTimeMs)
    if (set === undefined) sets.set(wallTimeMs, [text])
    else set.push(text)
  }
  return [
    `${what} Sets (${sets.size})/(${ends.length}):`,
    ...[...sets].flatMap(([wallTimeMs, texts]) => [
      `${texts.length} expire at ${javaDate(wallTimeMs)}:`,
      ...texts.map(text => `\t${text}`),
    ]),
  ]
}
