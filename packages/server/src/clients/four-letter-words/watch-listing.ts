/**
 * Lists the watches for `wchc` and `wchp`. A large server has millions of watches, and ZooKeeper
 * blocks while it lists them. Baton builds the list in small steps and serves clients in between,
 * so the list is not a consistent snapshot.
 */
import type { DataTree } from '../../core/tree/data-tree.ts'

/** A long computation. It yields '' wherever the caller may pause it, and returns its result. */
export type Gathering<T> = Generator<'', T>

/** The number of watches that are processed in one turn of the event loop. */
const PIECE_COUNT = 1000

/** Returns the watched paths of each session. As in ZooKeeper, only data watches are listed. */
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
    const [key, value] = pairOf(path, watcher.sessionId)
    const values = found.get(key)
    if (values === undefined) found.set(key, [value])
    else values.push(value)
    if (++count % PIECE_COUNT === 0) yield ''
  }
  return found
}

/** Yields the listing in pieces: each key on its own line, followed by its indented values. */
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
