/*
 * Checks ZooKeeper's guarantees "sequential consistency" and "single system image". A session's
 * answers arrive in the order of its calls, its writes take effect in that order, and no server
 * shows it an older view than it has already seen.
 *
 * A session's view is the greatest zxid that it has seen. A later read must show every change of
 * its znode up to that zxid that any client has observed.
 */
import { callInWords, callsOf, hex, isWrite, zxidOf } from './client-history.ts'
import type { Call, ClientHistory, StatSeen } from './client-history.ts'

export function sessionOrderProblems(history: ClientHistory): readonly string[] {
  const changes = new KnownChanges(history)
  return [...bySession(history).values()].flatMap(entries => [
    ...answersOutOfOrder(entries),
    ...writesOutOfOrder(entries),
    ...viewsGoingBack(entries, changes),
  ])
}

/** Groups the entries of the history by session. The entries of each session keep their order. */
function bySession(history: ClientHistory): ReadonlyMap<string, ClientHistory> {
  const sessions = new Map<string, ClientHistory[number][]>()
  for (const entry of history) {
    if (entry.session === '') continue
    const found = sessions.get(entry.session)
    if (found === undefined) sessions.set(entry.session, [entry])
    else found.push(entry)
  }
  return sessions
}

function answersOutOfOrder(entries: ClientHistory): readonly string[] {
  const answered = callsOf(entries).filter(
    ({ answer }) => answer.kind === 'ok' || answer.kind === 'refused',
  )
  const problems: string[] = []
  answered.forEach((call, at) => {
    const before = answered[at - 1]
    if (before === undefined || before.called < call.called) return
    const two = `  ${callInWords(before)}\n  ${callInWords(call)}`
    problems.push(`answers came in another order than the calls:\n${two}`)
  })
  return problems
}

function writesOutOfOrder(entries: ClientHistory): readonly string[] {
  const problems: string[] = []
  let last: Call | undefined
  for (const call of callsOf(entries)) {
    const zxid = zxidOf(call)
    if (zxid === undefined) continue
    if (last !== undefined && (zxidOf(last) ?? 0) >= zxid) {
      const two = `  ${callInWords(last)}\n  ${callInWords(call)}`
      problems.push(`writes of one session took effect in another order than called:\n${two}`)
    }
    last = call
  }
  return problems
}

function viewsGoingBack(entries: ClientHistory, changes: KnownChanges): readonly string[] {
  const problems: string[] = []
  let seen = 0
  for (const entry of entries) {
    if (entry.kind === 'event') seen = Math.max(seen, entry.zxid)
    if (entry.kind !== 'call' || entry.answer.kind !== 'ok') continue
    if (!isWrite(entry.request)) {
      const missed = changes.missedBy(entry, seen)
      if (missed !== undefined) {
        const text = `the session had seen ${hex(seen)}, and a later read misses ${missed}`
        problems.push(`${text}:\n  ${callInWords(entry)}`)
      }
    }
    if (entry.answer.stat) seen = Math.max(seen, greatest(entry.answer.stat))
  }
  return problems
}

function greatest({ czxid, mzxid, pzxid }: StatSeen): number {
  return Math.max(czxid, mzxid, pzxid)
}

/**
 * An index of the changes of each znode, built from the zxids that appear in the answers to
 * clients.
 */
class KnownChanges {
  readonly #changes = new Map<string, { mzxids: Set<number>; pzxids: Set<number> }>()
  /** Paths that a client may have deleted, or whose owner's session may have ended. */
  readonly #deletable = new Set<string>()

  constructor(history: ClientHistory) {
    for (const { request, answer } of callsOf(history)) {
      if (request.kind === 'delete') this.#deletable.add(request.path)
      if (request.kind === 'create' && request.ephemeral) this.#deletable.add(request.path)
      if (answer.kind !== 'ok' || !answer.stat) continue
      const found = this.#of(request.path)
      found.mzxids.add(answer.stat.czxid).add(answer.stat.mzxid)
      found.pzxids.add(answer.stat.pzxid)
    }
  }

  #of(path: string): { mzxids: Set<number>; pzxids: Set<number> } {
    let found = this.#changes.get(path)
    if (found === undefined) {
      found = { mzxids: new Set(), pzxids: new Set() }
      this.#changes.set(path, found)
    }
    return found
  }

  /**
   * Checks a read by a session that has already seen the zxid `seen`. Returns a description of a
   * change up to that zxid that the read does not show, or undefined if it shows them all.
   */
  missedBy({ request, answer }: Call, seen: number): string | undefined {
    if (answer.kind !== 'ok' || answer.stat === undefined) return undefined
    const { mzxids, pzxids } = this.#of(request.path)
    const { stat } = answer
    if (stat === null) {
      const created = [...mzxids].find(zxid => zxid <= seen)
      if (created === undefined || this.#deletable.has(request.path)) return undefined
      return `the znode, which was there at ${hex(created)} and never deleted`
    }
    const data = [...mzxids].find(zxid => zxid > stat.mzxid && zxid <= seen)
    if (data !== undefined) return `the change ${hex(data)}`
    // Ignore child changes from before this znode's czxid. They belong to an earlier znode with the
    // same path.
    const child = [...pzxids].find(zxid => zxid > stat.pzxid && zxid <= seen && zxid >= stat.czxid)
    return child === undefined ? undefined : `the change of its children ${hex(child)}`
  }
}
