import { ZooKeeper } from '@baton/client'
import { parseAddress } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect, onTestFinished, test } from 'vitest'
import { haveDifferentTrees } from '../../../diagnosis/src/collector/servers/compare-trees.ts'
import { startServer } from '../../test/running-server.ts'

const runtime = createNodeRuntime()

/** Opens a session at `server`, or at a new server. */
async function reach(server?) {
  const { address, stop } = server ?? (await startServer())
  if (server === undefined) onTestFinished(stop)
  const session = new ZooKeeper({ runtime, connectString: address })
  onTestFinished(() => session.close())
  await session.exists('/')
  return { address: parseAddress(address), session, server: { address } }
}

test('trees differ if a znode has other data, although their sizes are equal', async () => {
  const pair = [await reach(), await reach()]
  expect(await haveDifferentTrees(runtime, pair)).toBe(false)
  for (const [at, { session }] of pair.entries()) await session.create('/a', 'x'.repeat(at))
  expect(await haveDifferentTrees(runtime, pair)).toBe(true)
})

test('trees differ if their sizes do, although this caller may read no znode', async () => {
  const pair = [await reach(), await reach()]
  await pair[0].session.create('/a', '')
  await pair[1].session.setData('/', '')
  const acl = [{ perms: 31, id: { scheme: 'ip', id: '192.0.2.1' } }]
  for (const { session } of pair) await session.setACL('/', acl)
  expect(await haveDifferentTrees(runtime, pair)).toBe(true)
})

test('writes during the comparison are no difference', async () => {
  const writer = await reach()
  const pair = [await reach(writer.server), await reach(writer.server)]
  await writer.session.create('/a', '')
  for (let count = 0; count < 30; count++) {
    const write = async () => {
      await writer.session.create(`/a/${count}`, '')
      await writer.session.setData('/a', 'x'.repeat(count))
      if (count % 2 === 0) await writer.session.delete(`/a/${count}`)
    }
    const [differ] = await Promise.all([haveDifferentTrees(runtime, pair), write()])
    expect(differ).toBe(false)
  }
})
