import type { DrillKind } from '@baton/drill'
import { UsageError } from '@baton/runtime/command-errors'

export const DRILL_KINDS: readonly DrillKind[] = [
  'kill',
  'hang',
  'isolate',
  'power-off',
  'switchover',
]

/** Throws `UsageError` if `word` is missing or names no drill. */
export function parseDrillKind(word: string | undefined): DrillKind {
  const kind = DRILL_KINDS.find(one => one === word)
  if (kind !== undefined) return kind
  const what = word === undefined ? 'name a drill' : `unknown drill "${word}"; choose one of`
  throw new UsageError(`${what}: ${DRILL_KINDS.join(', ')}`)
}
