import { askWord, readSrvr } from '@baton/client'
import { expect, test } from 'vitest'
import { nameserviceEntries } from '../../../../test/simulated/worlds/spare/layout.ts'
import { HOSTS, ThreeHosts } from '../../../../test/simulated/worlds/spare/three-hosts.ts'
import { runOn } from '../../test/simulated-site.ts'

test('the nameservices of a federation share one further session at each server', async () => {
  const cluster = await ThreeHosts.start(1)
  // A controller writes every 30 s, and a busy machine lets the command take that long in the simulation.
  for (const host of cluster.files.nameNodes) cluster.kill(host, 'zkfc')
  await cluster.sim.runFor(30_000)
  const names = [...'abcdef']
  const entries = [
    ...names.flatMap(name => nameserviceEntries(name, cluster.files)),
    ['dfs.nameservices', names.join()],
  ]
  const countWrites = () =>
    cluster.run('client', async runtime => {
      const { text } = await askWord(runtime, { host: 'h1', port: 2181 }, 'srvr')
      return Number(readSrvr(text).zxid)
    })
  const before = await countWrites()
  await runOn(cluster, 'h3', `${entries.map(entry => `-D ${entry.join('=')}`).join(' ')} status`)
  // Opening a session is a write, and so is closing it.
  expect(((await countWrites()) - before) / 2).toBe(names.length + HOSTS.length)
}, 60_000)
