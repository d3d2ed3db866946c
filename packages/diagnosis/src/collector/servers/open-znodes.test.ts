import { Configuration } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect, test } from 'vitest'
import { askForOpenZnodes } from './open-znodes.ts'

test('a nameservice whose password file is on other hosts does not end the check', async () => {
  const conf = Configuration.fromEntries([
    ['dfs.nameservices', 'far'],
    ['dfs.ha.namenodes.far', 'a,b'],
    ['ha.zookeeper.quorum', 'zk.invalid:2181'],
    ['ha.zookeeper.auth.far', '@/missing/auth'],
  ])
  expect(await askForOpenZnodes(createNodeRuntime(), conf, 'ticketCache')).toEqual([])
})
