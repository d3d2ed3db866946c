/**
 * Who watches what. A large server has millions of watches, and ZooKeeper stands still while it
 * lists them; here a list is made piece by piece, and others are served in between. So it is of no
 * single moment.
 */
import type { DataTree } from '../core/tree/data-tree.ts'
import type { ServerCnxn } from './server-cnxn.ts'

/** Yields an empty piece of text where it may go on in a later turn, and returns what it found. */
export type Gathering<T> = Generator<'', T>

/** Looked at in one turn. */
const PIECE_COUNT = 1000

/** Of data watches, as ZooKeeper lists them. */
export function pathsBySession(tree: DataTree): Gathering<Map<bigint, string[]>> {
  return gather(tree, (path, session) => [session, path])
}

export function sessionsByPath(tree: DataTree): Gathering<Map<string, bigint[]>> {
  return gather(tree, (path, session) => [path, session])
}

function* gather<K, V>(
  tree: DataTree,
  pairOf: (path: string, session: bigint) => readonly [K, V],
): Gathering<Map<K, V[]>> {
  const found = new Map<K, V[]>()
  let count = 0
  for (const [path, watcher] of tree.dataWatches.entries()) {
    const [key, value] = pairOf(path, (watcher as ServerCnxn).sessionId)
    const values = found.get(key)
    if (values === undefined) found.set(key, [value])
    else values.push(value)
    if (++count % PIECE_COUNT === 0) yield ''
  }
  return found
}

/** Each key on a line, and what belongs to it below. */
export function* listingText<K, V>(
  gathering: Gathering<Map<K, V[]>>,
  keyText: (key: K) => string,
  valueText: (value: V) => string,
): Generator<string> {
  const found = yield* gathering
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
