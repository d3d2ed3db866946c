/*
 * Builds a readable list of the steps that lead to a state. The search stores only the index of
 * each step. That index refers to the canonical form of a state, in which the server ids may be
 * permuted. In a trace, however, each server must keep its id. So for each stored step, this file
 * looks for the step with the original ids that leads to the same canonical form.
 */
import type { Model, Row, Steps, Words } from './model.ts'

export interface Trace {
  readonly lines: readonly string[]
  /**
   * A description of the invariant that is violated at the end of the trace. It uses the same
   * server ids as the trace's steps.
   */
  readonly why: string | undefined
}

/**
 * Replays a path of the search, and describes its steps. `numbers` has the index of the initial
 * state, followed by the index of each step.
 */
export function traceOf(model: Model, numbers: readonly number[]): Trace {
  const [first = 0, ...rest] = numbers
  const start = [...model.initial][first]
  if (start === undefined) throw new Error('the model lost an initial state')
  const describe = (row: Row): readonly string[] => {
    const text = model.describe?.(row)
    return text === undefined ? [] : [`     ${text}`]
  }
  const row = start.slice()
  const lines = [`0. start${first === 0 ? '' : ` ${first}`}`, ...describe(row)]
  let count = 0
  const told = (words: string, now: Row): void => {
    count += 1
    lines.push(`${count}. ${words}`, ...describe(now))
  }
  model.hurry?.(row, words => told(words, row))
  let standing = standingFor(model, row)
  for (const number of rest) {
    standing = stepOf(model, standing, number)
    const found = stepTo(model, row, standing)
    row.set(found.row)
    told(found.words, row)
    model.hurry?.(row, words => told(words, row))
  }
  return { lines, why: brokenIn(model, row) }
}

function brokenIn(model: Model, row: Row): string | undefined {
  const broken = model.check(row)
  if (broken !== undefined) return broken
  const listed = listedOf(model, row, true)
  if (listed.broken !== undefined) return listed.broken
  const why = model.checkAtRest?.(row)
  return why === undefined ? undefined : `at rest: ${why}`
}

/** Returns a copy of the state `row` in the canonical form in which the search stores it. */
function standingFor(model: Model, row: Row): Row {
  const copy = row.slice()
  model.hurry?.(copy)
  model.canonical?.(copy)
  return copy
}

interface Step {
  readonly words: string
  readonly row: Row
}

/** Collects all steps that are possible in one state of the model. */
class Listed implements Steps {
  readonly found: Step[] = []
  #next: Row = new Int32Array(0)
  words = ''
  /**
   * If a step has violated an invariant, this is the step's description. No further steps are
   * collected after that.
   */
  broken: string | undefined

  begin(row: Row, _isFault: boolean, words: Words, a = 0, b = 0): Row {
    this.words = words(a, b, row)
    this.#next = row.slice()
    return this.#next
  }

  end(): void {
    this.found.push({ words: this.words, row: this.#next })
  }
}

function listedOf(model: Model, row: Row, isWhole: boolean): Listed {
  const listed = new Listed()
  try {
    model.expand(row, listed, isWhole)
  } catch (error) {
    listed.broken = `${listed.words}: ${(error as Error).message}`
  }
  return listed
}

function stepOf(model: Model, row: Row, number: number): Row {
  const step = listedOf(model, row, false).found[number]
  if (step === undefined) throw new Error('the model lost a step: it is not deterministic')
  return standingFor(model, step.row)
}

function stepTo(model: Model, row: Row, standing: Row): Step {
  const wanted = standing.join()
  const step = listedOf(model, row, true).found.find(
    ({ row: next }) => standingFor(model, next).join() === wanted,
  )
  if (step === undefined) throw new Error('the model lost a step: rows that are alike differ')
  return step
}
