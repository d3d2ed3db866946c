/*
 * Visits every reachable state of a model once, breadth first. States that need no fault and no txn
 * come first, then those that need one, and so on. So the first violation that is found needs the
 * fewest faults and txns.
 *
 * The search is complete when the frontier is empty. If it hits its own limit on states or time,
 * the outcome is `incomplete`, which a test must not treat as a pass. Limits such as the number of
 * crashes belong to the model, and the search is complete within them.
 */
import { Frontier } from './frontier.ts'
import { hash128 } from './hash128.ts'
import { costOf, spentOf } from './model.ts'
import type { Model, Row, Steps, Words } from './model.ts'
import { StateSet } from './state-set.ts'
import { traceOf } from './trace.ts'
import type { Trace } from './trace.ts'

export interface Bounds {
  readonly statesMax: number
  readonly timeMsMax: number
  /**
   * A callback for each state "at rest", which is a state in which the only possible steps are
   * faults.
   */
  readonly onRest?: (row: Row) => void
}

export interface Exploration {
  readonly outcome: 'complete' | 'violation' | 'incomplete'
  readonly stateCount: number
  readonly transitionCount: number
  readonly depth: number
  /**
   * The number of faults and txns on the path to the last explored state. If a violation was found,
   * no violation can be reached with fewer.
   */
  readonly cost: number
  /** The number of states that were found but not explored. */
  readonly frontierCount: number
  readonly timeMs: number
  /**
   * Why the search stopped early: the invariant that was violated, or the limit that was reached.
   */
  readonly why: string | undefined
  /** The steps that lead to the violation. */
  readonly trace: readonly string[]
  /** The number of states in which only faults could happen. */
  readonly restCount: number
}

export function explore(model: Model, bounds: Bounds): Exploration {
  return new Search(model, bounds).run()
}

const NONE = 0xffffffff
const TIME_EVERY_STATES = 256

class Search implements Steps {
  readonly #model: Model
  readonly #bounds: Bounds
  readonly #seen = new StateSet()
  readonly #hash = new Uint32Array(4)
  readonly #startedMs = performance.now()
  /**
   * The queues of states that are not explored yet. Queue n has the states that are reached with n
   * faults and txns in total.
   */
  readonly #waiting: Frontier[] = []
  readonly #width: number
  readonly #next: Row
  /** The id of the state whose successors are being generated. */
  #parent = NONE
  #number = 0
  #words: Words | undefined
  #a = 0
  #b = 0
  #isAtRest = true
  #depth = 0
  #cost = 0
  #transitionCount = 0
  #restCount = 0
  #expandedCount = 0
  #broken: { readonly id: number; readonly why: string } | undefined

  constructor(model: Model, bounds: Bounds) {
    this.#model = model
    this.#bounds = bounds
    const [first] = model.initial
    if (first === undefined) throw new Error('a model has a state to begin with')
    this.#width = first.length
    this.#next = new Int32Array(this.#width)
  }

  run(): Exploration {
    for (const row of this.#model.initial) {
      this.#next.set(row)
      this.#visit()
      this.#number += 1
    }
    for (let cost = 0; cost < this.#waiting.length; cost += 1) {
      for (let depth = 0; (this.#waiting[cost]?.size ?? 0) > 0; depth += 1) {
        const bound = this.#exploreDepth(cost, depth)
        if (this.#broken !== undefined) return this.#result('violation', this.#broken.why)
        if (bound !== undefined) return this.#result('incomplete', bound)
      }
    }
    return this.#result('complete', undefined)
  }

  #exploreDepth(cost: number, depth: number): string | undefined {
    const frontier = this.#waiting[cost] ?? new Frontier(this.#width)
    this.#waiting[cost] = new Frontier(this.#width)
    this.#depth = Math.max(this.#depth, depth)
    this.#cost = cost
    for (const { id, row } of frontier.drain()) {
      this.#expand(id, row)
      const bound = this.#boundHit()
      if (this.#broken !== undefined || bound !== undefined) return bound
    }
    return undefined
  }

  #boundHit(): string | undefined {
    const { statesMax, timeMsMax } = this.#bounds
    if (this.#seen.size > statesMax) return `more than ${statesMax} states`
    if (this.#expandedCount % TIME_EVERY_STATES !== 0) return undefined
    const spentMs = performance.now() - this.#startedMs
    return spentMs > timeMsMax ? `more than ${timeMsMax} ms` : undefined
  }

  #expand(id: number, row: Row): void {
    this.#expandedCount += 1
    this.#parent = id
    this.#number = 0
    this.#isAtRest = true
    const broken = this.#model.check(row)
    if (broken !== undefined) {
      this.#broken = { id, why: broken }
      return
    }
    try {
      this.#model.expand(row, this)
    } catch (error) {
      if (this.#words === undefined) throw error
      const words = this.#words(this.#a, this.#b, row)
      this.#broken ??= { id, why: `${words}: ${(error as Error).message}` }
    }
    if (!this.#isAtRest) return
    this.#restCount += 1
    this.#bounds.onRest?.(row)
    const why = this.#model.checkAtRest?.(row)
    if (why !== undefined) this.#broken ??= { id, why: `at rest: ${why}` }
  }

  begin(row: Row, isFault: boolean, words: Words, a = 0, b = 0): Row {
    if (!isFault) this.#isAtRest = false
    this.#words = words
    this.#a = a
    this.#b = b
    this.#next.set(row)
    return this.#next
  }

  end(): void {
    this.#words = undefined
    this.#transitionCount += 1
    this.#visit()
    this.#number += 1
  }

  #visit(): void {
    const row = this.#next
    this.#model.hurry?.(row)
    this.#model.canonical?.(row)
    hash128(row, this.#width - 1, this.#hash)
    const spent = spentOf(row)
    const id = this.#seen.add(this.#hash, this.#parent, this.#number, spent)
    if (id === -1) return
    const cost = costOf(spent)
    while (this.#waiting.length <= cost) this.#waiting.push(new Frontier(this.#width))
    this.#waiting[cost]?.push(id, row)
  }

  #result(outcome: Exploration['outcome'], why: string | undefined): Exploration {
    const trace = outcome === 'violation' ? this.#trace() : undefined
    return {
      outcome,
      stateCount: this.#seen.size,
      transitionCount: this.#transitionCount,
      depth: this.#depth,
      cost: this.#cost,
      frontierCount: this.#seen.size - this.#expandedCount,
      timeMs: performance.now() - this.#startedMs,
      why: trace?.why ?? why,
      trace: trace?.lines ?? [],
      restCount: this.#restCount,
    }
  }

  #trace(): Trace {
    const numbers: number[] = []
    let id = this.#broken?.id ?? 0
    for (; id !== NONE; id = this.#seen.parentOf(id)) numbers.push(this.#seen.stepOf(id))
    return traceOf(this.#model, numbers.reverse())
  }
}

export function explorationInWords(found: Exploration): string {
  const { outcome, why, stateCount, transitionCount, depth, cost, frontierCount, timeMs } = found
  const counts = `${stateCount} states, ${transitionCount} transitions, depth ${depth}`
  const costs = `${cost} faults and txns`
  const rests = `${found.restCount} at rest, frontier ${frontierCount}`
  const head = `${outcome}: ${counts}, ${costs}, ${rests}, ${(timeMs / 1000).toFixed(1)} s`
  return [head, ...(why === undefined ? [] : [why]), ...found.trace].join('\n')
}
