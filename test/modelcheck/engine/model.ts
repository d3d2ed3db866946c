/* The interface between a model and the search. */

/**
 * A state of the model, encoded as a row of numbers. The last number packs the counts of faults and
 * txns so far (see `spentOf`).
 */
export type Row = Int32Array

/** Receives the successors of a state from the model. */
export interface Steps {
  /**
   * Starts a step. Returns a copy of the state `row` for the model to modify, which is valid until
   * the next call. An error that is thrown before `end` counts as a violation. `isFault` marks a
   * step that may never happen. A state that has only such steps is "at rest".
   */
  begin(row: Row, isFault: boolean, words: Words, a?: number, b?: number): Row
  end(): void
}

/** Describes a step. It is called only when a trace is printed. */
export type Words = (a: number, b: number, row: Row) => string

export interface Model {
  readonly initial: Iterable<Row>
  /**
   * Generates the enabled steps. The model may omit steps that cannot hide a violation, unless
   * `isWhole` is true.
   */
  expand(row: Row, steps: Steps, isWhole?: boolean): void
  /** Returns a description of the violated invariant, if there is one. */
  check(row: Row): string | undefined
  /**
   * Returns a description of the violated invariant, if there is one. It is called only for states
   * in which nothing but a fault can happen.
   */
  checkAtRest?(row: Row): string | undefined
  /**
   * Applies to `row`, in place, the steps that have no alternative worth exploring. The search does
   * not store the states in between.
   */
  hurry?(row: Row, onStep?: (words: string) => void): void
  /**
   * Replaces `row` with the one state that represents all states that differ from it only in server
   * ids. The counts of faults and txns stay the same.
   */
  canonical?(row: Row): void
  /** Describes a state briefly, for the trace. */
  describe?(row: Row): string
}

/** The kinds of faults. Each has a counter of four bits, as do txns and reconfigs. */
export const FAULT_KINDS = ['crashes', 'restarts', 'lost', 'timeouts'] as const
export type FaultKind = (typeof FAULT_KINDS)[number]

export interface FaultBounds extends Readonly<Record<FaultKind, number>> {
  /** The limit for all kinds of faults together. */
  readonly faults: number
}

/**
 * The largest value of a four-bit counter of faults or txns. The top bit must stay free, because
 * `isNoMore` uses it to compare all counters in one subtraction.
 */
export const COUNT_MAX = 7
const SHIFT = { crashes: 0, restarts: 4, lost: 8, timeouts: 12, txns: 16, changes: 20 } as const
const HIGH_BITS = 0x888888

/** The name of a counter. `changes` counts reconfigs. */
export type Counted = keyof typeof SHIFT

export function spentOf(row: Row): number {
  return row[row.length - 1] ?? 0
}

export function countIn(spent: number, kind: Counted): number {
  return (spent >>> SHIFT[kind]) & COUNT_MAX
}

export function faultsIn(spent: number): number {
  let sum = 0
  for (const kind of FAULT_KINDS) sum += countIn(spent, kind)
  return sum
}

/** Returns the sum of faults, txns and reconfigs, by which the search orders states. */
export function costOf(spent: number): number {
  return faultsIn(spent) + countIn(spent, 'txns') + countIn(spent, 'changes')
}

/** True if one more fault of this kind is within the bounds. */
export function hasLeft(row: Row, bounds: FaultBounds, kind: FaultKind): boolean {
  const spent = spentOf(row)
  return countIn(spent, kind) < bounds[kind] && faultsIn(spent) < bounds.faults
}

export function spend(row: Row, kind: Counted): void {
  row[row.length - 1] = spentOf(row) + (1 << SHIFT[kind])
}

/** True if no counter in `spent` exceeds the same counter in `than`. */
export function isNoMore(spent: number, than: number): boolean {
  return (((than | HIGH_BITS) - spent) & HIGH_BITS) === HIGH_BITS
}
