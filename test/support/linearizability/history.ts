/*
 * The input of the linearizability checker: when each operation was called, and when and how it was
 * answered. Only the clients' observations count, not what a server reports about itself.
 *
 * All clients share one clock, and no two times are equal. An operation with an unknown outcome,
 * after a lost connection or a client's crash, may have happened at any time between its call and
 * its `returnedMs`, or never.
 */
export type ZnodeOp =
  | { readonly kind: 'create'; readonly value: string; readonly owner?: string }
  | { readonly kind: 'set'; readonly value: string; readonly version: number }
  | { readonly kind: 'delete'; readonly version: number }
  /** The `check` of a multi, which compares the version on the leader and changes nothing. */
  | { readonly kind: 'check'; readonly version: number }
  /**
   * A read that is known to return the latest state. An ordinary ZooKeeper read may be stale, so it
   * must not be recorded as this kind.
   */
  | { readonly kind: 'read' }
  /**
   * The end of the session that owns the ephemeral znode. The session is closed, or expires at an
   * unknown time.
   */
  | { readonly kind: 'sessionEnd'; readonly owner: string }

/** The state of an existing znode. Every write in a history has a unique value. */
export interface Znode {
  readonly value: string
  readonly version: number
  /** The session that owns an ephemeral znode. A persistent znode has none. */
  readonly owner?: string
}

export type Refusal = 'noNode' | 'nodeExists' | 'badVersion'

export type Outcome =
  /**
   * `saw` is the znode after the operation: null if it does not exist, and undefined if the answer
   * does not say.
   */
  | { readonly kind: 'ok'; readonly saw?: Znode | null }
  | { readonly kind: 'refused'; readonly why: Refusal }
  | { readonly kind: 'unknown' }

/** One operation on one znode. */
export interface ZnodeCall {
  readonly client: string
  readonly op: ZnodeOp
  readonly calledMs: number
  /**
   * The time of the answer. If the outcome is unknown, it is the latest time at which the operation
   * may have happened, or Infinity.
   */
  readonly returnedMs: number
  readonly outcome: Outcome
}

export function inWords(call: ZnodeCall): string {
  const { client, op, outcome, calledMs, returnedMs } = call
  const till = Number.isFinite(returnedMs) ? returnedMs.toFixed(3) : '...'
  return `[${calledMs.toFixed(3)} .. ${till}] ${client}: ${opInWords(op)} -> ${outInWords(outcome)}`
}

function opInWords(op: ZnodeOp): string {
  switch (op.kind) {
    case 'create':
      return `create ${op.value}${op.owner === undefined ? '' : ` for ${op.owner}`}`
    case 'set':
      return `set ${op.value}${op.version === -1 ? '' : ` at version ${op.version}`}`
    case 'delete':
    case 'check':
      return `${op.kind}${op.version === -1 ? '' : ` at version ${op.version}`}`
    case 'sessionEnd':
      return `session ${op.owner} ends`
    default:
      return op.kind
  }
}

function outInWords(outcome: Outcome): string {
  if (outcome.kind === 'unknown') return 'unknown'
  if (outcome.kind === 'refused') return outcome.why
  return outcome.saw === undefined ? 'ok' : `ok, ${znodeInWords(outcome.saw)}`
}

export function znodeInWords(znode: Znode | null): string {
  if (znode === null) return 'absent'
  const owner = znode.owner === undefined ? '' : ` of ${znode.owner}`
  return `${znode.value} (version ${znode.version})${owner}`
}
