import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { ZooKeeper } from '@baton/client/node'
import { TreeCache } from '@baton/recipes'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { startServer } from '../test/running-server.ts'
import { run } from '../test/test-io.ts'

/** A function that calls itself for each level overflows Node's stack at this depth. */
const DEPTH = 6_000
const DEEPEST = '/a'.repeat(DEPTH)

let server, zk, backup
beforeAll(async () => {
  server = await startServer()
  backup = await mkdtemp(`${tmpdir()}/baton-deep-`)
  zk = new ZooKeeper(server.address, { sessionTimeoutMs: 40_000 })
  const paths = Array.from({ length: DEPTH }, (_, n) => '/a'.repeat(n + 1))
  await zk.budget.each(paths, path => zk.create(path, null))
}, 300_000)
afterAll(async () => {
  await zk.close()
  await server.stop()
  await rm(backup, { recursive: true })
})

async function baton(...words) {
  const { rc, stdout, stderr } = await run(words)
  expect([rc, stderr]).toEqual([0, ''])
  return stdout
}
const zkcli = (...words) => baton('zkcli', '-server', server.address, ...words)

test('the tools read a deep tree', { timeout: 300_000 }, async () => {
  await baton('server', 'backup', server.directory, backup)
  expect(await baton('snapshot', 'summary', backup)).toContain(`/a  ${DEPTH} znodes`)
  const shown = await baton('snapshot', 'show', backup, '--path', '/a', '--json')
  expect(shown.trim().split('\n')).toHaveLength(DEPTH)
  expect(await baton('snapshot', 'compare', backup, server.directory)).toContain('0 differences')
  expect((await zkcli('ls', '-R', '/a')).trim().split('\n')).toHaveLength(DEPTH)
  expect(JSON.parse(await zkcli('ls', '-R', '--json', '/a'))).toHaveLength(DEPTH)
  expect(await zkcli('getAllChildrenNumber', '/a')).toBe(`${DEPTH - 1}\n`)
})

test('a cache drops a deep tree at once, children first', { timeout: 300_000 }, async () => {
  const cache = new TreeCache(zk, '/a')
  await cache.start()
  expect(cache.entries().size).toBe(DEPTH)
  const deleted = []
  cache.onChange(({ type, node }) => type === 'deleted' && deleted.push(node.path.length / 2))
  // The cache leaves out a znode that it may not read any more, with all its descendants.
  const acl = [{ perms: 0b11110, id: { scheme: 'world', id: 'anyone' } }]
  await Promise.all([zk.setData('/a/a', 'new'), zk.setACL('/a/a', acl)])
  await cache.settled()
  cache.close()
  expect(deleted).toEqual(Array.from({ length: DEPTH - 1 }, (_, n) => DEPTH - n))
  await zk.setACL('/a/a', [{ ...acl[0], perms: 0b11111 }])
})

test('a deep tree is deleted and restored', { timeout: 300_000 }, async () => {
  await zkcli('deleteall', '/a')
  expect(await zk.exists('/a')).toBeUndefined()
  await baton('server', 'restore', server.address, backup)
  expect(await zk.exists(DEEPEST)).toBeDefined()
})
