/**
 * A fuzzy snapshot is written while txns continue, and the txn log is replayed over it.
 * `FuzzySnapshots.java` creates such data directories with ZooKeeper's own classes.
 *
 * Baton must restore either the tree that ZooKeeper had, or the tree that ZooKeeper restores. They
 * can differ, because logs from before 3.6 do not record which pzxids a closed session changed.
 * ZooKeeper fails to start on some of these directories, or loses a znode; Baton must not.
 */
import { join } from 'node:path'
import { createNodeRuntime } from '@baton/runtime/node'
import { afterAll, expect, test } from 'vitest'
import { FileTxnSnapLog } from '../../../../packages/server/src/storage/file-txn-snap-log.ts'
import type { DataTree } from '../../../../packages/server/src/core/tree/data-tree.ts'
import { run } from '../../../support/child.ts'
import { javaCommand } from '../../../support/java.ts'
import { ROOT, temporaryDirectory } from '../../../support/paths.ts'

const PROGRAM = join(ROOT, 'test/real/peers/java/FuzzySnapshots.java')
const SEEDS_COUNT = 100

const { path: directory, remove } = temporaryDirectory('peers-fuzzy')
afterAll(() => remove())

test("Baton rebuilds ZooKeeper's exact tree from a snapshot that ZooKeeper took during writes, and from the txn log", async () => {
  const flags = ['-Dzookeeper.extendedTypesEnabled=true', '-Dzookeeper.preAllocSize=64']
  const program = javaCommand('zookeeper', PROGRAM, { flags })
  const { exitCode, stdout, stderr } = await run([...program, directory, '1', `${SEEDS_COUNT}`])
  expect(exitCode, stderr).toBe(0)
  const trees = new Map(
    [...stdout.matchAll(/^(live|restored) (\d+)\n(.*?)\n\n/gms)].map(
      ([, kind, seed, tree]) => [`${kind} ${seed}`, tree] as const,
    ),
  )
  let alike = 0
  for (let seed = 1; seed <= SEEDS_COUNT; seed++) {
    const live = trees.get(`live ${seed}`)
    const restored = trees.get(`restored ${seed}`)
    if (restored === live) alike++
    const ours = await restore(join(directory, `${seed}`))
    if (ours !== restored) expect(ours, `seed ${seed}`).toBe(live)
  }
  expect(alike, 'directories that ZooKeeper restores as well').toBeGreaterThan(SEEDS_COUNT / 2)
})

async function restore(dataDir: string): Promise<string> {
  const { store, tree, sessions } = await FileTxnSnapLog.open(createNodeRuntime(), {
    dataDir,
    dataLogDir: dataDir,
    extendedTypes: true,
  })
  await store.close()
  const ids = [...sessions.keys()].sort()
  const owned = ids.map(id => `session ${id} [${[...tree.ephemerals(id)].sort().join(', ')}]`)
  return [...lines(tree, ''), ...owned].join('\n')
}

/** Formats a subtree in the same way as `FuzzySnapshots.java`. */
function lines(tree: DataTree, path: string): string[] {
  const node = tree.get(path)
  if (node === undefined) return [`${path} is a child and not there`]
  const data = node.data === null ? 'null' : `=${Buffer.from(node.data).toString()}`
  const { czxid, mzxid, pzxid, ctime, mtime, version, cversion, aversion, ephemeralOwner } = node
  const stat = [czxid, mzxid, pzxid, ctime, mtime, version, cversion, aversion, ephemeralOwner]
  const acl = node.acl.list.map(({ perms, id }) => `${perms}${id.scheme}${id.id}`).join('')
  const own = `${path === '' ? '/' : path} ${data} ${stat.join(' ')} ${acl}`
  const names = [...node.childNames()].sort()
  return [own, ...names.flatMap(name => lines(tree, `${path}/${name}`))]
}
