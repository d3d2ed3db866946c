/*
 * Checks whether the calls on one znode are linearizable: each must take effect at one instant
 * between its call and its return. This is the search of Wing and Gong ("Testing and verifying
 * concurrent objects", 1993) with Lowe's memoization ("Testing for linearizability", 2017), so the
 * same set of completed calls with the same state is never explored twice.
 *
 * A call with an unknown outcome may take effect at any time up to its deadline, or never. The
 * search may choose it until a call that started after that deadline has been chosen.
 *
 * The search is exponential in the worst case, so it has a budget of steps and time. When the
 * budget runs out, the verdict is `unknown`, which no test may count as a pass.
 */
import { agrees, apply, isObservation, keyOf } from './znode-model.ts'
import type { ZnodeState } from './znode-model.ts'
import { inWords, znodeInWords } from './history.ts'
import type { ZnodeCall } from './history.ts'

export interface Budget {
  readonly stepsMax: number
  readonly timeMsMax: number
}

export const BUDGET: Budget = { stepsMax: 5_000_000, timeMsMax: 20_000 }

export type Verdict =
  | { readonly kind: 'ok'; readonly stepCount: number }
  /**
   * The calls are not linearizable. `calls` is a small subset that shows the violation, and `text`
   * describes that subset.
   */
  | {
      readonly kind: 'violation'
      readonly initial: ZnodeState
      readonly calls: readonly ZnodeCall[]
      readonly text: string
    }
  | { readonly kind: 'unknown'; readonly why: string }

/** Checks the calls on one znode, whose state was `initial` before the first call. */
export function checkZnode(
  calls: readonly ZnodeCall[],
  initial: ZnodeState = null,
  budget: Budget = BUDGET,
): Verdict {
  const spent = { stepCount: 0, startedMs: performance.now() }
  const found = search(calls, initial, budget, spent)
  if (found === 'yes') return { kind: 'ok', stepCount: spent.stepCount }
  if (found === 'spent') {
    const why = `${calls.length} calls were not judged within ${budget.stepsMax} steps
 and ${budget.timeMsMax} ms`.replace('\n', '')
    return { kind: 'unknown', why }
  }
  const least = minimal(calls, initial, budget)
  const lines = least.map(call => `  ${inWords(call)}`)
  const before = `not linearizable; before it: ${znodeInWords(initial)}`
  return { kind: 'violation', initial, calls: least, text: [before, ...lines].join('\n') }
}

type Answer = 'yes' | 'no' | 'spent'

interface Spent {
  stepCount: number
  readonly startedMs: number
}

/**
 * Sorts the calls by their start time. Reads and version checks with an unknown outcome are
 * dropped, because they changed nothing and returned nothing.
 */
function relevant(calls: readonly ZnodeCall[]): readonly ZnodeCall[] {
  const silent = (call: ZnodeCall): boolean =>
    call.outcome.kind === 'unknown' && (call.op.kind === 'read' || call.op.kind === 'check')
  return calls.filter(call => !silent(call)).sort((a, b) => a.calledMs - b.calledMs)
}

/**
 * One step of the search for a valid order: the index of the call that was placed next, and the
 * znode's state before that call.
 */
interface Choice {
  readonly at: number
  readonly before: ZnodeState
}

const TIME_EVERY_STEPS = 4096

function search(
  calls: readonly ZnodeCall[],
  initial: ZnodeState,
  budget: Budget,
  spent: Spent,
): Answer {
  const sorted = relevant(calls)
  const done = new DoneSet(sorted)
  const tried = new Set<string>()
  const way: Choice[] = []
  let state = initial
  let from = 0
  while (done.leftCount > 0) {
    spent.stepCount += 1
    if (spent.stepCount > budget.stepsMax) return 'spent'
    if (spent.stepCount % TIME_EVERY_STEPS === 0) {
      if (performance.now() - spent.startedMs > budget.timeMsMax) return 'spent'
    }
    const next = nextChoice(sorted, done, state, from, tried)
    if (next !== undefined) {
      way.push({ at: next.at, before: state })
      state = next.state
      from = 0
      continue
    }
    const last = way.pop()
    if (last === undefined) return 'no'
    done.undo(last.at)
    state = last.before
    from = last.at + 1
  }
  return 'yes'
}

/**
 * Finds the first call, from index `from` on, that can be placed next in the linear order, and
 * marks it as done. That call must have started before any unplaced call returned. It must also
 * agree with the specification, and lead to a state that the search has not explored.
 */
function nextChoice(
  sorted: readonly ZnodeCall[],
  done: DoneSet,
  state: ZnodeState,
  from: number,
  tried: Set<string>,
): { readonly at: number; readonly state: ZnodeState } | undefined {
  const deadlineMs = done.earliestReturnMs()
  const reachedMs = done.latestCallMs()
  for (let at = Math.max(from, done.first); at < sorted.length; at += 1) {
    const call = sorted[at]
    if (call === undefined || call.calledMs > deadlineMs) return undefined
    if (done.has(at) || call.returnedMs < reachedMs) continue
    const { outcome, next } = apply(state, call.op)
    if (!agrees(call.outcome, outcome)) continue
    // Skip a call with an unknown outcome that would change nothing. Placing it in the order would
    // only enlarge the search.
    if (call.outcome.kind === 'unknown' && keyOf(next) === keyOf(state)) continue
    done.add(at)
    const key = `${done.key()} ${keyOf(next)}`
    if (!tried.has(key)) {
      tried.add(key)
      return { at, state: next }
    }
    done.undo(at)
  }
  return undefined
}

/**
 * The set of calls that the search has already placed in the linear order. Its key for memoization
 * consists of the index `first`, before which all calls are placed, and one bit for each later
 * call.
 */
class DoneSet {
  readonly #calls: readonly ZnodeCall[]
  readonly #done: Uint8Array
  /** The number of calls with a known outcome that are not placed in the linear order yet. */
  leftCount: number
  first = 0
  /** The highest index of a call that is placed in the linear order, or -1 if no call is placed. */
  #last = -1

  constructor(calls: readonly ZnodeCall[]) {
    this.#calls = calls
    this.#done = new Uint8Array(calls.length)
    this.leftCount = calls.filter(isKnown).length
  }

  has(at: number): boolean {
    return this.#done[at] === 1
  }

  add(at: number): void {
    this.#done[at] = 1
    this.#last = Math.max(this.#last, at)
    const call = this.#calls[at]
    if (call !== undefined && isKnown(call)) this.leftCount -= 1
    while (this.#done[this.first] === 1) this.first += 1
  }

  undo(at: number): void {
    this.#done[at] = 0
    const call = this.#calls[at]
    if (call !== undefined && isKnown(call)) this.leftCount += 1
    this.first = Math.min(this.first, at)
    while (this.#last >= 0 && this.#done[this.#last] === 0) this.#last -= 1
  }

  /**
   * Returns the earliest return time of the calls that are not placed in the linear order yet. A
   * call that started after that time cannot be placed next.
   */
  earliestReturnMs(): number {
    let earliest = Infinity
    for (let at = this.first; at < this.#calls.length; at += 1) {
      const call = this.#calls[at]
      if (call === undefined || call.calledMs > earliest) break
      if (this.#done[at] === 0 && isKnown(call)) earliest = Math.min(earliest, call.returnedMs)
    }
    return earliest
  }

  /**
   * Returns the latest start time of the calls that are already placed in the linear order. Every
   * call that is placed later takes effect after that time.
   */
  latestCallMs(): number {
    return this.#calls[this.#last]?.calledMs ?? -Infinity
  }

  key(): string {
    let bits = ''
    for (let at = this.first; at <= this.#last; at += 1) bits += this.#done[at] === 1 ? '1' : '0'
    return `${this.first}:${bits}`
  }
}

function isKnown(call: ZnodeCall): boolean {
  return call.outcome.kind !== 'unknown'
}

/**
 * Shrinks a history that is not linearizable, so that the report is short. It uses two reductions,
 * neither of which can turn a correct history into a wrong one. The first drops calls that change
 * nothing. The second cuts the history off at some time, and gives the calls that were then in
 * progress an unknown outcome.
 */
function minimal(
  calls: readonly ZnodeCall[],
  initial: ZnodeState,
  budget: Budget,
): readonly ZnodeCall[] {
  const fails = (some: readonly ZnodeCall[]): boolean =>
    search(some, initial, budget, { stepCount: 0, startedMs: performance.now() }) === 'no'
  const ends = [...new Set(calls.filter(isKnown).map(call => call.returnedMs))]
  ends.sort((a, b) => a - b)
  let low = 0
  let high = ends.length - 1
  while (low < high) {
    const middle = (low + high) >> 1
    if (fails(prefix(calls, ends[middle] ?? 0))) high = middle
    else low = middle + 1
  }
  let least = prefix(calls, ends[low] ?? Infinity)
  for (const call of [...least].reverse()) {
    if (!isObservation(call)) continue
    const without = least.filter(other => other !== call)
    if (fails(without)) least = without
  }
  return least
}

/** Returns the history as it was known at `endMs`. */
function prefix(calls: readonly ZnodeCall[], endMs: number): readonly ZnodeCall[] {
  return relevant(
    calls
      .filter(call => call.calledMs <= endMs)
      .map(call =>
        call.returnedMs <= endMs
          ? call
          : { ...call, returnedMs: Infinity, outcome: { kind: 'unknown' } },
      ),
  )
}
