/* The interface between a model and the search. */

/**
 * A state of the model, encoded as a row of numbers. The last number packs the counts of faults and
 * txns so far (see `spentOf`).
 */
export type Row = Int32Array

/** Receives the successors of a state from the model. */
export interface Steps {
  /**
   * Starts one step from the state `row`. Returns a copy of `row`, which the model changes into the
   * successor state before it calls `end`. The copy is valid until the next call of `begin`. An
   * error that is thrown before `end` counts as a violated invariant.
   *
   * `isFault` is true if the step is a fault, and so may never happen. A state in which only faults
   * are possible is called "at rest".
   */
  begin(row: Row, isFault: boolean, words: Words, a?: number, b?: number): Row
  end(): void
}

/**
 * A function that describes a step of the model as text. It is called only when a trace is printed.
 */
export type Words = (a: number, b: number, row: Row) => string

export interface Model {
  readonly initial: Iterable<Row>
  /**
   * Passes each step that is possible in the state `row` to `steps`. To shrink the search, the
   * model may skip steps if it can prove that no violation is missed. If `isWhole` is true, it must
   * not skip any.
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
   * Takes all steps from the state `row` for which the search need not try an alternative, and
   * updates `row` in place. This saves memory, because the search does not store the states in
   * between.
   */
  hurry?(row: Row, onStep?: (words: string) => void): void
  /**
   * Replaces the state `row` with its canonical form. States that differ only by a permutation of
   * the server ids have the same canonical form, so the search explores only one of them. The
   * counts of faults and txns stay the same.
   */
  canonical?(row: Row): void
  /** Describes a state briefly, for the trace. */
  describe?(row: Row): string
}

/**
 * The kinds of faults. A state has a four-bit counter for each kind, and also for txns and
 * reconfigs.
 */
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

/**
 * Returns the total number of faults, txns and reconfigs in the packed counters `spent`. The search
 * explores the states with the lowest total first.
 */
export function costOf(spent: number): number {
  return faultsIn(spent) + countIn(spent, 'txns') + countIn(spent, 'changes')
}

/** True if the limits in `bounds` allow one more fault of this kind in the state `row`. */
export function hasLeft(row: Row, bounds: FaultBounds, kind: FaultKind): boolean {
  const spent = spentOf(row)
  return countIn(spent, kind) < bounds[kind] && faultsIn(spent) < bounds.faults
}

export function spend(row: Row, kind: Counted): void {
  row[row.length - 1] = spentOf(row) + (1 << SHIFT[kind])
}

/**
 * True if every counter in `spent` is at most the same counter in `than`. Both numbers pack the
 * four-bit counters of faults, txns and reconfigs.
 */
export function isNoMore(spent: number, than: number): boolean {
  return (((than | HIGH_BITS) - spent) & HIGH_BITS) === HIGH_BITS
}
