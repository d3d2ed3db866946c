import { Configuration } from '@baton/hadoop'
import { batonCmdOnOne } from '@baton/hadoop/cluster-commands'
import { NamespaceProtocol } from '@baton/reference-namenode'
import { beforeAll, expect, test } from 'vitest'
import { ThreeHosts } from '../../../../test/simulated/worlds/spare/three-hosts.ts'
import { asPiped } from '../../../runtime/test/as-piped.ts'
import { runOn } from '../../test/simulated-site.ts'
import { describeWait } from './ok-to-stop.ts'

let cluster: ThreeHosts
beforeAll(async () => {
  cluster = await ThreeHosts.start(1)
})

test('a waiting ok-to-stop gives a complete command for the active role, and no other remedy', () => {
  const conf = Configuration.fromEntries([['dfs.nameservices', 'a,b']])
  const active = {
    text: 'nn1 is active.',
    remedy: `First run ${batonCmdOnOne('switchover')}`,
    nameservice: 'b',
  }
  expect(asPiped(describeWait(conf, { ...active, kind: 'active' }))).toMatch(
    /^Waiting for b: nn1 is active\. First run baton .*switchover.* b\n$/,
  )
  const behind = { text: 'A JournalNode lags behind.', remedy: 'Wait.' }
  expect(describeWait(conf, behind)).toBe('Waiting: A JournalNode lags behind.\n')
})

test('ok-to-stop exits with 0 beside a standby, and with 1 beside the active NameNode', async () => {
  expect(await runOn(cluster, 'h2', 'ok-to-stop')).toMatchObject({
    rc: 0,
    stdout: expect.stringMatching(/^It is OK to stop[^]*h1 stays active.*2 of 3 JournalNodes/),
  })
  const { rc, stdout } = await runOn(cluster, 'h1', 'ok-to-stop --json')
  expect([rc, JSON.parse(stdout)]).toMatchObject([
    1,
    { isOk: false, obstacles: [{ kind: 'active' }] },
  ])
})

test('naming parts permits only those, and --wait permits nothing before the obstacle has gone', async () => {
  const ask = async (words: string) => (await runOn(cluster, 'h3', `ok-to-stop ${words}`)).rc
  cluster.start('h2', 'journalnode')
  expect([await ask('server'), await ask('journalnode --wait 1')]).toEqual([0, 1])
  await cluster.call('h1', NamespaceProtocol.rollEdits)
  expect(await ask('journalnode --wait 30')).toBe(0)
})
