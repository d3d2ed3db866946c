/**
 * Apache ZooKeeper closes a connection without an error if a request is too large, or if the client
 * has seen a newer zxid.
 */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { ZooKeeper } from '@baton/client'
import { PersistentNode } from '@baton/recipes'
import { createNodeRuntime } from '@baton/runtime/node'
import { afterAll, expect, test } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import { temporaryDirectory } from '../../../support/paths.ts'
import { startCoordination } from '../../../support/zookeeper.ts'

const teardown = new Teardown()
afterAll(() => teardown.run())

test('a PersistentNode fails with a clear error if its data exceeds jute.maxbuffer, and recreates its znode after the server has lost its data', async () => {
  const { path: directory, remove } = temporaryDirectory('loss')
  teardown.add(remove)
  const server = await startCoordination('apache', { directory, teardown })
  const states = []
  const zk = new ZooKeeper({
    runtime: createNodeRuntime(),
    connectString: server.connectString,
    sessionTimeoutMs: 4_000,
    renewSession: true,
    requestBytesMax: 8 * 1024 * 1024,
    onState: state => states.push(state),
  })
  teardown.add(() => zk.close())
  const large = new PersistentNode(zk, '/large', Buffer.alloc(2 * 1024 * 1024))
  await expect(large.start()).rejects.toThrow('its limit, jute.maxbuffer, is too low')

  const node = new PersistentNode(zk, '/services/one', Buffer.from('here'))
  await node.start()
  for (let n = 0; n < 20; n += 1) await zk.setData('/services/one', Buffer.from('here'))
  await server.stop()
  rmSync(join(server.dataDirectory, 'version-2'), { recursive: true })
  states.length = 0
  server.start()
  await until('the znode is there again', async () => {
    return (await zk.exists('/services/one').catch(() => undefined)) !== undefined
  })
  expect(states).toContain('expired')
  await node.close()
})
