/*
 * Checks the guarantees of watches. A client gets the event of a change before any answer shows
 * that change, and events arrive in the order of the changes. A watch survives a reconnect: the
 * events that were missed arrive before any other answer.
 */
import { callInWords, hex } from './client-history.ts'
import type { Call, ClientHistory, StatSeen, Told } from './client-history.ts'

export function watchOrderProblems(history: ClientHistory): readonly string[] {
  const clients = new Map<string, ClientWatches>()
  const problems: string[] = []
  for (const entry of history) {
    let watches = clients.get(entry.session)
    if (watches === undefined) clients.set(entry.session, (watches = new ClientWatches()))
    if (entry.kind === 'event') problems.push(...watches.onEvent(entry))
    if (entry.kind === 'call') problems.push(...watches.onAnswer(entry))
  }
  return problems
}

/**
 * The state of a znode when its watch was set. A `zxid` of 0 means that the znode did not exist.
 */
interface Armed {
  readonly zxid: number
  readonly by: Call
}

class ClientWatches {
  readonly #data = new Map<string, Armed>()
  readonly #children = new Map<string, Armed>()
  #newest: Told | undefined

  onEvent(event: Told): readonly string[] {
    if (event.type === 'childrenChanged' || event.type === 'deleted') {
      this.#children.delete(event.path)
    }
    if (event.type !== 'childrenChanged') this.#data.delete(event.path)
    if (event.zxid < 0) return []
    const before = this.#newest
    this.#newest = event
    if (before === undefined || before.zxid <= event.zxid) return []
    const text = `${event.client} was told of ${event.type} ${event.path} (${hex(event.zxid)})`
    return [`${text} after ${before.type} ${before.path} (${hex(before.zxid)})`]
  }

  onAnswer(call: Call): readonly string[] {
    const { request, answer } = call
    if (request.kind === 'getChildren') return this.#onRead(call, this.#children, 'pzxid')
    if (request.kind === 'getData' || request.kind === 'exists') {
      return this.#onRead(call, this.#data, 'mzxid')
    }
    // The answer to the client's own write also shows the client a change. If the client watches
    // that znode, the watch event must have arrived before this answer.
    const isOwn = request.kind === 'set' || request.kind === 'create'
    if (!isOwn || answer.kind !== 'ok' || !answer.stat) return []
    return seenTooEarly(this.#data.get(request.path), call, answer.stat.mzxid)
  }

  #onRead(call: Call, armed: Map<string, Armed>, zxid: keyof StatSeen & string): readonly string[] {
    const { request, answer } = call
    const shown = shownBy(call, zxid)
    if (shown === undefined) return []
    const problems = seenTooEarly(armed.get(request.path), call, shown)
    // A getData of a missing znode sets no watch.
    const leaves = answer.kind === 'ok' && 'watch' in request && request.watch
    if (leaves && !armed.has(request.path)) armed.set(request.path, { zxid: shown, by: call })
    return problems
  }
}

/**
 * Returns the zxid of the znode's last change, according to the answer to a read. Returns 0 if the
 * znode does not exist, and undefined if the answer has no information about the znode.
 */
function shownBy({ answer }: Call, zxid: keyof StatSeen): number | undefined {
  if (answer.kind === 'refused' && answer.why === 'noNode') return 0
  if (answer.kind !== 'ok' || answer.stat === undefined) return undefined
  return answer.stat === null ? 0 : Number(answer.stat[zxid])
}

function seenTooEarly(armed: Armed | undefined, call: Call, shown: number): readonly string[] {
  if (armed === undefined || armed.zxid === shown) return []
  const text = 'a change was shown before the event of the watch on it'
  return [`${text}:\n  ${callInWords(armed.by)}\n  ${callInWords(call)}`]
}
