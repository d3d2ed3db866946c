import type { Clock } from '@baton/runtime'
import { QUERY_MS, type Facts, type Wanted } from '../core/survey/facts.ts'

const REUSE_MS = 10_000

/**
 * Returns a function that reads the states of the other NameNodes for `/metrics`. A call that a
 * NameNode cannot answer keeps one of its few handlers, so frequent scrapes share one query.
 */
export function otherStatesReader(
  clock: Pick<Clock, 'now'>,
  survey: (wanted: Wanted) => Promise<Facts>,
): () => Promise<Facts['otherStates']> {
  let last: { readonly askedMs: number; readonly facts: Promise<Facts> } | undefined
  return async () => {
    if (last === undefined || clock.now() - last.askedMs >= REUSE_MS)
      last = { askedMs: clock.now(), facts: survey({ otherStates: QUERY_MS }) }
    return (await last.facts).otherStates
  }
}
