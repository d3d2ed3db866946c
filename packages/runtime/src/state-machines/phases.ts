import { assert } from '../values/assert.ts'

/** The phases of a state machine, each with the phases that may follow it. */
export type PhaseTable<P extends string> = Readonly<Record<P, { readonly next: readonly P[] }>>

/** Moves to `phase`, and asserts that `table` allows this transition. */
export function enterPhase<P extends string>(
  table: PhaseTable<P>,
  state: { phase: P },
  phase: P,
): void {
  assert(
    table[state.phase].next.includes(phase),
    `the phase ${phase} must not follow the phase ${state.phase}`,
  )
  state.phase = phase
}
