import { CreateMode, ZooKeeper } from '@baton/client'
import { Configuration } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { startServer } from '../../cli/test/running-server.ts'
import { DrillLock } from './only-drill.ts'

const PATH = '/hadoop-ha/ns/BatonDrill'
const runtime = createNodeRuntime()
let server
let other
let said

beforeAll(async () => {
  server = await startServer()
  const zookeeper = new ZooKeeper({ runtime, connectString: server.address })
  await zookeeper.create('/hadoop-ha', null)
  await zookeeper.create('/hadoop-ha/ns', null)
  await zookeeper.close()
})
beforeEach(async () => {
  said = []
  other = new ZooKeeper({ runtime, connectString: server.address })
  await other.create(PATH, Buffer.from('ann at nn1'), { mode: CreateMode.ephemeral })
})
afterAll(() => server.stop())

function begin(more) {
  const conf = new Configuration(new Map()).with([['ha.zookeeper.quorum', server.address]])
  const tools = { conf, runtime, nameservice: 'ns' }
  const drill = { namenodeId: 'nn1', who: 'joe at nn2', say: text => said.push(text), ...more }
  return DrillLock.begin(tools, drill)
}

test('if a killed run of baton drill has left its lock znode behind, the next run waits until that znode expires', async () => {
  const begun = begin({ say: () => void other.close() })
  const drill = await begun
  expect(drill).toBeInstanceOf(DrillLock)
  await drill.end()
})

test('a second drill is refused while one is running, and the error names the user of the running drill', async () => {
  await expect(begin({ freeWithinMs: 1 })).rejects.toThrow(
    /^another drill is under way on this cluster: ann at nn1, since 20\d\d-.* UTC$/,
  )
  expect(said).toEqual([expect.stringContaining('ann at nn1')])
  await other.close()
})
