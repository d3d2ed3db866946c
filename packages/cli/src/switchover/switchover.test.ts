import { afterAll, beforeAll, expect, test } from 'vitest'
import { ScriptedCluster } from '../../test/haadmin/scripted-cluster.ts'
import { run } from '../../test/test-io.ts'

let cluster
beforeAll(async () => {
  cluster = await ScriptedCluster.start()
})
afterAll(() => cluster.stop())

const switchover = (args, more) => run([...cluster.argv(false, more), 'switchover', ...args])

test('the argument of baton switchover names the target, like --to', async () => {
  const found = await switchover(['nn9'])
  expect(found.stderr).toContain('unknown NameNode nn9; the NameNodes are nn1, nn2')
  expect(found).toEqual(await switchover(['--to', 'nn9']))
})

test('baton switchover refuses two different targets', async () => {
  const { rc, stderr } = await switchover(['nn1', '--to', 'nn2'])
  expect([rc, stderr]).toEqual([2, expect.stringContaining('not both nn1 and --to nn2')])
})

test('baton switchover needs no -ns if dfs.internal.nameservices names one nameservice', async () => {
  const keys = { 'dfs.nameservices': 'remote,mycluster', 'dfs.internal.nameservices': 'mycluster' }
  expect((await switchover(['nn9'], keys)).stderr).toContain('the NameNodes are nn1, nn2')
})
