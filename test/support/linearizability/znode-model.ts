/*
 * The sequential specification of one znode. It is deliberately small, and contains everything that
 * the linearizability checker assumes about ZooKeeper.
 */
import type { Outcome, Znode, ZnodeOp } from './history.ts'

export type ZnodeState = Znode | null

export interface Applied {
  readonly outcome: Outcome
  readonly next: ZnodeState
}

const ANY = -1

/** Returns the outcome of `op` in `state`, and the next state. */
export function apply(state: ZnodeState, op: ZnodeOp): Applied {
  switch (op.kind) {
    case 'create': {
      if (state !== null) return refused(state, 'nodeExists')
      const owner = op.owner === undefined ? {} : { owner: op.owner }
      return changed({ value: op.value, version: 0, ...owner })
    }
    case 'sessionEnd':
      return state?.owner === op.owner ? changed(null) : { outcome: { kind: 'ok' }, next: state }
    case 'read':
      return { outcome: { kind: 'ok', saw: state }, next: state }
    default:
      return applyVersioned(state, op)
  }
}

function applyVersioned(
  state: ZnodeState,
  op: Extract<ZnodeOp, { readonly version: number }>,
): Applied {
  if (state === null) return refused(state, 'noNode')
  if (op.version !== ANY && op.version !== state.version) return refused(state, 'badVersion')
  if (op.kind === 'check') return { outcome: { kind: 'ok', saw: state }, next: state }
  if (op.kind === 'delete') return changed(null)
  return changed({ ...state, value: op.value, version: state.version + 1 })
}

function changed(next: ZnodeState): Applied {
  return { outcome: { kind: 'ok', saw: next }, next }
}

function refused(state: ZnodeState, why: 'noNode' | 'nodeExists' | 'badVersion'): Applied {
  return { outcome: { kind: 'refused', why }, next: state }
}

/**
 * Returns true if the outcome that the client saw is consistent with the outcome that the
 * specification requires.
 */
export function agrees(seen: Outcome, specified: Outcome): boolean {
  if (seen.kind === 'unknown') return true
  if (seen.kind === 'refused') return specified.kind === 'refused' && specified.why === seen.why
  if (specified.kind !== 'ok') return false
  return seen.saw === undefined || sameZnode(seen.saw, specified.saw ?? null)
}

/**
 * Returns whether two znode states are equal. The ephemeral owners are compared only if both states
 * have one, because not every answer contains the owner.
 */
function sameZnode(a: Znode | null, b: Znode | null): boolean {
  if (a === null || b === null) return a === b
  const owners = a.owner === undefined || b.owner === undefined || a.owner === b.owner
  return a.value === b.value && a.version === b.version && owners
}

export function keyOf(state: ZnodeState): string {
  return state === null ? '-' : `${state.version} ${state.owner ?? ''} ${state.value}`
}

/**
 * Returns true if the call cannot have changed the znode. Such a call can be dropped from a correct
 * history without making the history wrong.
 */
export function isObservation({ op, outcome }: { op: ZnodeOp; outcome: Outcome }): boolean {
  return op.kind === 'read' || op.kind === 'check' || outcome.kind === 'refused'
}
