/**
 * Deletes a znode and its descendants, children first (ZooKeeper `ZKUtil.deleteRecursive`). This is
 * not atomic: znodes that another client adds meanwhile are deleted in a further pass.
 */
import { ErrorCode } from '@baton/jute'
import { orAbsent } from './expected-errors.ts'
import { isCode, ZooKeeperError } from './core/zookeeper-error.ts'
import type { Clock } from '@baton/runtime'
import type { CallOptions } from './core/operation.ts'
import { CALL_OPTIONS, optionsProblem } from './core/options.ts'
import { sharedDeadline } from './shared-deadline.ts'

/**
 * The options of `deleteRecursive`. `batchMax` limits the number of concurrent requests, and its
 * default is 1000.
 */
export interface DeleteRecursiveOptions extends CallOptions {
  readonly batchMax?: number
}

/** The client methods that `deleteRecursive` uses. */
interface Znodes {
  readonly runtime: { readonly clock: Clock }
  getChildren(path: string, options: CallOptions): ReturnType<Tree['getChildren']>
  delete(path: string, options: CallOptions): Promise<void>
}

interface Tree {
  readonly batchMax: number
  getChildren(path: string): Promise<{ readonly children: readonly string[] }>
  delete(path: string): Promise<void>
}

/** Limits concurrent requests, so that a large tree cannot fill the client's queue. */
const BATCH_MAX = 1000
const PASS_MAX = 10

/**
 * Deletes the znode at `path` and all its descendants. Rejects with `noNode` only if `path` itself
 * did not exist at the start.
 */
export async function deleteRecursive(
  zk: Znodes,
  path: string,
  options: DeleteRecursiveOptions,
): Promise<void> {
  const detail = optionsProblem(options, { ...CALL_OPTIONS, batchMax: true })
  if (detail !== undefined) {
    throw new ZooKeeperError(ErrorCode.badArguments, { operation: 'deleteRecursive', path, detail })
  }
  const { batchMax = BATCH_MAX } = options
  const call = sharedDeadline(zk.runtime.clock, options)
  let hasBegun = false
  const tree: Tree = {
    batchMax,
    getChildren: at => zk.getChildren(at, call()),
    delete(at) {
      hasBegun = true
      return zk.delete(at, call())
    },
  }
  try {
    await deleteTree(tree, path)
  } catch (error) {
    // Other znodes than the one of the failed request may be gone.
    const isCutShort = isCode(error, 'requestTimeout', 'connectionLoss', 'sessionExpired')
    throw isCutShort && hasBegun ? Object.assign(error as Error, { mayHaveHappened: true }) : error
  }
}

async function deleteTree(tree: Tree, path: string): Promise<void> {
  await tree.getChildren(path)
  for (let pass = 1; ; pass++) {
    const found = await listSubtree(tree, path)
    try {
      for (const level of found.reverse()) await deleteAll(tree, level)
      return
    } catch (error) {
      if (!isCode(error, 'notEmpty') || pass === PASS_MAX) throw error
    }
  }
}

/** Lists the paths of a subtree, grouped by depth and starting with the root. */
async function listSubtree(tree: Tree, root: string): Promise<string[][]> {
  const levels: string[][] = []
  for (let level = [root]; level.length > 0;) {
    levels.push(level)
    const next: string[] = []
    for (const batch of batches(level, tree.batchMax)) {
      for (const children of await Promise.all(batch.map(path => listChildren(tree, path)))) {
        for (const child of children) next.push(child)
      }
    }
    level = next
  }
  return levels
}

async function listChildren(tree: Tree, path: string): Promise<readonly string[]> {
  const found = await orAbsent(tree.getChildren(path))
  const prefix = path === '/' ? '/' : `${path}/`
  return (found?.children ?? []).map(name => prefix + name)
}

/** Deletes the paths, ignoring those that another client has already deleted. */
async function deleteAll(tree: Tree, paths: readonly string[]): Promise<void> {
  for (const batch of batches(paths, tree.batchMax)) {
    await Promise.all(batch.map(path => orAbsent(tree.delete(path))))
  }
}

function* batches<T>(items: readonly T[], most: number): Generator<readonly T[]> {
  for (let at = 0; at < items.length; at += most) yield items.slice(at, at + most)
}
