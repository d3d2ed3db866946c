/*
 * The recorded history of a service's clients: their calls and answers, their watch events, and the
 * changes of their sessions, in the order in which each client learned of them. Sessions are
 * identified by their ids in hexadecimal, znodes by their paths, and changes by their zxids.
 */
export interface StatSeen {
  readonly czxid: number
  readonly mzxid: number
  readonly pzxid: number
  readonly version: number
  readonly cversion: number
  /** The session that owns an ephemeral znode, or '' for a persistent one. */
  readonly owner: string
}

export type Request =
  | {
      readonly kind: 'create'
      readonly path: string
      readonly value: string
      readonly ephemeral: boolean
    }
  | {
      readonly kind: 'set'
      readonly path: string
      readonly value: string
      readonly version: number
    }
  | { readonly kind: 'delete' | 'check'; readonly path: string; readonly version: number }
  /** A read request. If `watch` is true and the read succeeds, it sets a one-shot watch. */
  | { readonly kind: ReadKind; readonly path: string; readonly watch: boolean }
  | { readonly kind: 'sync'; readonly path: string }
  | { readonly kind: 'close'; readonly path: '' }

export type ReadKind = 'getData' | 'exists' | 'getChildren'

export type Answer =
  /** `stat` is undefined if the operation returns none, and null if `exists` found no znode. */
  | {
      readonly kind: 'ok'
      readonly stat?: StatSeen | null
      readonly value?: string
      readonly children?: readonly string[]
    }
  /** The server refused the request. `why` is the name of the error code. */
  | { readonly kind: 'refused'; readonly why: string }
  /**
   * The client got no answer. The operation may have taken effect, may do so later, or may never do
   * so.
   */
  | { readonly kind: 'unknown' }
  /** The request never left the client. */
  | { readonly kind: 'notSent' }

export interface Call {
  readonly kind: 'call'
  readonly client: string
  /** The session that sent the call, or '' if it was never sent. */
  readonly session: string
  readonly request: Request
  readonly called: number
  /** The time of the answer, or Infinity if there was none. */
  readonly returned: number
  readonly answer: Answer
  /** The greatest zxid that the client had seen when the call returned, if it was recorded. */
  readonly seenZxid?: number
}

export interface Told {
  readonly kind: 'event'
  readonly client: string
  readonly session: string
  readonly at: number
  readonly type: 'created' | 'deleted' | 'dataChanged' | 'childrenChanged'
  readonly path: string
  /** The zxid of the change, or -1 if the server did not send it. */
  readonly zxid: number
}

export interface SessionChange {
  readonly kind: 'session'
  readonly client: string
  readonly session: string
  readonly at: number
  /**
   * The new state of the session. `lost` means that the client's process has died, so the history
   * does not show what happened to the session afterwards.
   */
  readonly state: 'connected' | 'disconnected' | 'expired' | 'closed' | 'lost'
}

/**
 * All calls, watch events and session changes, in the order in which the clients learned of them.
 */
export type ClientHistory = readonly (Call | Told | SessionChange)[]

/** The znodes that one server has at the end of a run, after all writes have stopped. */
export interface FinalTree {
  readonly server: string
  readonly at: number
  readonly znodes: ReadonlyMap<string, { readonly value: string; readonly stat: StatSeen }>
}

export function callsOf(history: ClientHistory): readonly Call[] {
  return history.filter(entry => entry.kind === 'call')
}

export function isWrite(request: Request): boolean {
  return request.kind === 'create' || request.kind === 'set' || request.kind === 'delete'
}

/** Returns the zxid of an acknowledged write, or undefined if its answer does not contain one. */
export function zxidOf({ request, answer }: Call): number | undefined {
  if (answer.kind !== 'ok' || answer.stat === undefined || answer.stat === null) return undefined
  if (request.kind === 'create') return answer.stat.czxid
  return request.kind === 'set' ? answer.stat.mzxid : undefined
}

export function callInWords({ client, session, request, answer, called, returned }: Call): string {
  const { kind, path } = request
  const value = 'value' in request ? ` ${request.value}` : ''
  const version = 'version' in request && request.version !== -1 ? ` at ${request.version}` : ''
  const till = Number.isFinite(returned) ? returned.toFixed(3) : '...'
  const who = `[${called.toFixed(3)} .. ${till}] ${client} (session ${session})`
  return `${who}: ${kind} ${path}${value}${version} -> ${answerInWords(answer)}`
}

function answerInWords(answer: Answer): string {
  if (answer.kind === 'refused') return answer.why
  if (answer.kind !== 'ok') return answer.kind
  const { stat, value } = answer
  if (stat === undefined) return 'ok'
  if (stat === null) return 'absent'
  const owner = stat.owner === '' ? '' : `, of ${stat.owner}`
  const { version, czxid, mzxid, pzxid } = stat
  const zxids = `c ${hex(czxid)} m ${hex(mzxid)} p ${hex(pzxid)}`
  return `${value ?? 'ok'} (version ${version}, ${zxids}${owner})`
}

export function hex(zxid: number): string {
  return `0x${zxid.toString(16)}`
}
