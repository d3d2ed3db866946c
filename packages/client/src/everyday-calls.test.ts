import { afterAll, beforeAll, expect, test } from 'vitest'
import { startServer } from '../../cli/test/running-server.ts'
import { OpCode, OPEN_ACL_UNSAFE, Perms, ZooKeeper } from './node/index.ts'

const defaultAcl = [{ perms: Perms.all, id: { scheme: 'ip', id: '127.0.0.1' } }]
let server, zk
beforeAll(async () => {
  server = await startServer()
  zk = new ZooKeeper(server.address, { defaultAcl })
})
afterAll(async () => {
  await zk.close()
  await server.stop()
})

test('concurrent calls create their common parents, and write and read text', async () => {
  const options = { parents: true, mode: 'ephemeral', acl: OPEN_ACL_UNSAFE }
  await Promise.all([zk.create('/p/q/a', 'ä', options), zk.create2('/p/q/b', null, options)])
  expect([await zk.getText('/p/q/a'), await zk.getText('/p/q/b')]).toEqual(['ä', ''])
  expect(await zk.getACL('/p')).toMatchObject({ acl: defaultAcl, stat: { ephemeralOwner: 0n } })
  expect((await zk.getACL('/p/q/a')).acl).toEqual(OPEN_ACL_UNSAFE)
  await expect(zk.create('/p/q/a', '', options)).rejects.toMatchObject({ codeName: 'nodeExists' })
})

test('a transaction and a multi have the defaults of the single calls', async () => {
  const all = zk.transaction().create('/t', 'one', 'container').setData('/t', 'two').check('/t')
  const results = await all.create('/t/n-', null, { mode: 'ephemeralSequential' }).commit()
  expect(results).toMatchObject([
    { path: '/t' },
    { stat: { version: 1 } },
    { path: '/t' },
    { path: '/t/n-0000000000' },
  ])
  await zk.multi([
    { type: OpCode.setData, body: { path: '/t', data: 'three' } },
    { type: OpCode.create, body: { path: '/t/m', data: null } },
  ])
  const stale = zk.transaction().delete('/t/m').check('/t', { version: 0 }).commit()
  await expect(stale).rejects.toMatchObject({ codeName: 'badVersion', failedIndex: 1 })
  expect((await zk.getACL('/t/m')).acl).toEqual(defaultAcl)
  expect(() => all.create('/x', null, { parents: true })).toThrow('there is no option "parents"')
})

test('the stack of an error shows the function that awaited the call', async () => {
  async function loadSettings() {
    await zk.getData('/missing')
  }
  const { stack } = await loadSettings().catch(error => error)
  expect(stack).toMatch(/^ZooKeeperError: getData \/missing.*\n(.*\n)?.*loadSettings/)
})
