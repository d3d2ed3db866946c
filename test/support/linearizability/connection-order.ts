/*
 * Checks the order of requests when a session moves to a new connection. A request that was sent on
 * an older connection must take effect before any request that is answered on a newer connection,
 * or not at all. So a write whose outcome is unknown cannot take effect after the first answer on
 * the next connection.
 *
 * The history does not name connections. The checker finds the connection of a call from its
 * position between the session's state changes. That works because pending calls fail when their
 * connection ends, and no call is sent twice.
 */
import { callInWords, callsOf, hex, isWrite, zxidOf } from './client-history.ts'
import type { Call, ClientHistory, FinalTree } from './client-history.ts'

/**
 * A write with an unknown outcome must take effect before the first answer on the session's next
 * connection, or never. This type selects which answers count for that rule.
 *
 * `ordered` counts only requests that the leader orders: writes, `check` and `sync`. Apache
 * ZooKeeper guarantees no more, because a session may read on its new server before its old write
 * arrives. `all` also counts reads: every answer must then reflect the old write, if that write
 * happened at all.
 */
export type OrderedAnswers = 'ordered' | 'all'

/**
 * A pair of calls from one session. `write` is a write whose outcome the client never learned, and
 * `by` is the first call that was answered on a newer connection.
 */
export interface Overtaken {
  readonly write: Call
  readonly by: Call
}

const ANSWERS: ReadonlySet<string> = new Set(['noNode', 'nodeExists', 'badVersion'])

/**
 * Finds the writes whose outcome the client never learned, and whose session later got an answer on
 * a newer connection. Each write is returned with the first such answered call, because the write
 * must take effect before that call or never. `closers` selects which kinds of answer count.
 */
export function overtaken(history: ClientHistory, closers: OrderedAnswers): readonly Overtaken[] {
  const sessions = new Map<string, OpenWrites>()
  const found: Overtaken[] = []
  for (const entry of history) {
    let open = sessions.get(entry.session)
    if (open === undefined) sessions.set(entry.session, (open = new OpenWrites()))
    if (entry.kind === 'session' && entry.state === 'connected') open.onConnected()
    if (entry.kind === 'call') found.push(...open.onCall(entry, closers))
  }
  return found
}

class OpenWrites {
  /** The writes of unknown outcome on the current connection. */
  #present: Call[] = []
  #older: Call[] = []

  onConnected(): void {
    this.#older.push(...this.#present)
    this.#present = []
  }

  onCall(call: Call, closers: OrderedAnswers): readonly Overtaken[] {
    if (call.answer.kind === 'unknown') {
      if (isWrite(call.request)) this.#present.push(call)
      return []
    }
    if (!isAnswered(call) || (closers === 'ordered' && !isOrdered(call))) return []
    const older = this.#older
    this.#older = []
    return older.map(write => ({ write, by: call }))
  }
}

/**
 * Returns true if a server answered the call. An error that the client library generated itself
 * does not count as an answer.
 */
function isAnswered({ answer }: Call): boolean {
  return answer.kind === 'ok' || (answer.kind === 'refused' && ANSWERS.has(answer.why))
}

function isOrdered({ request }: Call): boolean {
  return isWrite(request) || request.kind === 'check' || request.kind === 'sync'
}

/**
 * Finds writes of unknown outcome that took effect after a later request of their session. Every
 * write has a unique value, so any read of that value reveals the write's zxid.
 */
export function connectionOrderProblems(
  history: ClientHistory,
  finals: readonly FinalTree[] = [],
  closers: OrderedAnswers = 'ordered',
): readonly string[] {
  const happened = zxidsOfValues(history, finals)
  const problems: string[] = []
  for (const { write, by } of overtaken(history, closers)) {
    const zxid = 'value' in write.request ? happened.get(keyOf(write.request)) : undefined
    if (zxid === undefined) continue
    const { session } = write
    const other = precedes(by, zxid, closers)
      ? by
      : callsOf(history.slice(history.indexOf(by))).find(
          call => call.session === session && (zxidOf(call) ?? zxid) < zxid,
        )
    if (other === undefined) continue
    const two = `  ${callInWords(write)}\n  ${callInWords(other)}`
    const text = `a write over a connection that was given up took effect as ${hex(zxid)}, `
    problems.push(`${text}after what its session did over the next one:\n${two}`)
  }
  return problems
}

/** Returns true if the server answered `call` before it had applied the txn with this `zxid`. */
function precedes(call: Call, zxid: number, closers: OrderedAnswers): boolean {
  // Do not use the zxid of a `close` call. A client can learn that its session is closed without
  // any answer from the server, so that zxid says nothing about the server's state.
  const isView = closers === 'all' && call.request.kind !== 'close'
  const seenZxid = isView ? call.seenZxid : undefined
  return (seenZxid ?? zxid) < zxid
}

function zxidsOfValues(
  history: ClientHistory,
  finals: readonly FinalTree[],
): ReadonlyMap<string, number> {
  const zxids = new Map<string, number>()
  for (const { request, answer } of callsOf(history)) {
    if (request.kind !== 'getData' || answer.kind !== 'ok' || !answer.stat) continue
    const { value, stat } = answer
    if (value !== undefined) zxids.set(keyOf({ path: request.path, value }), stat.mzxid)
  }
  for (const { znodes } of finals) {
    for (const [path, { value, stat }] of znodes) zxids.set(keyOf({ path, value }), stat.mzxid)
  }
  return zxids
}

function keyOf({ path, value }: { readonly path: string; readonly value: string }): string {
  return `${path} ${value}`
}
