import { assert } from '@baton/runtime'

/** Moves to `phase`, and asserts that `table` allows this transition. */
export function enterPhase<P extends string>(
  table: Readonly<Record<P, { readonly next: readonly P[] }>>,
  state: { phase: P },
  phase: P,
): void {
  assert(
    table[state.phase].next.includes(phase),
    `the phase ${phase} must not follow the phase ${state.phase}`,
  )
  state.phase = phase
}
