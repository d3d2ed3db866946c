/**
 * Who watches what. A large server has millions of watches, and ZooKeeper stands still while it
 * lists them; here a list is made piece by piece, and others are served in between. So it is of no
 * single moment.
 */
import type { DataTree } from '../core/tree/data-tree.ts'
import type { ServerCnxn } from './server-cnxn.ts'

/** Looked at in one turn. */
const PIECE_COUNT = 1000

/** Of data watches, as ZooKeeper lists them. Yields where it may go on in a later turn. */
export function* pathsBySession(tree: DataTree): Generator<undefined, Map<bigint, string[]>> {
  return yield* gather(tree, (path, session) => [session, path])
}

export function* sessionsByPath(tree: DataTree): Generator<undefined, Map<string, bigint[]>> {
  return yield* gather(tree, (path, session) => [path, session])
}

function* gather<K, V>(
  tree: DataTree,
  pairOf: (path: string, session: bigint) => readonly [K, V],
): Generator<undefined, Map<K, V[]>> {
  const found = new Map<K, V[]>()
  let count = 0
  for (const [path, watcher] of tree.dataWatches.entries()) {
    const [key, value] = pairOf(path, (watcher as ServerCnxn).sessionId)
    const values = found.get(key)
    if (values === undefined) found.set(key, [value])
    else values.push(value)
    if (++count % PIECE_COUNT === 0) yield
  }
  return found
}

/** Each key on a line, and what belongs to it below. */
export function* listingText<K, V>(
  gathering: Generator<undefined, Map<K, V[]>>,
  keyText: (key: K) => string,
  valueText: (value: V) => string,
): Generator<string> {
  const found = yield* silently(gathering)
  let lines: string[] = []
  for (const [key, values] of found) {
    lines.push(keyText(key))
    for (const value of values) {
      lines.push(`\t${valueText(value)}`)
      if (lines.length < PIECE_COUNT) continue
      yield `${lines.join('\n')}\n`
      lines = []
    }
  }
  yield lines.map(line => `${line}\n`).join('') + '\n'
}

/** Work that only yields, as a part of an answer that comes in pieces. */
export function* silently<T>(work: Generator<undefined, T>): Generator<string, T> {
  for (;;) {
    const step = work.next()
    if (step.done === true) return step.value
    yield ''
  }
}
