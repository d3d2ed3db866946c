import { askWord, readSrvr } from '@baton/client'
import { expect, test } from 'vitest'
import { nameserviceEntries } from '../../../../test/simulated/worlds/spare/layout.ts'
import { HOSTS, ThreeHosts } from '../../../../test/simulated/worlds/spare/three-hosts.ts'
import { runOn } from '../../test/simulated-site.ts'

test('the nameservices of a federation share one further session at each server', async () => {
  const cluster = await ThreeHosts.start(1)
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
