import { ZooKeeper } from '@baton/client'
import { createNodeRuntime } from '@baton/runtime/node'
import { afterAll, expect, test } from 'vitest'
import { Teardown, until } from '../../support/child.ts'
import { Ensemble, serversOf } from '../../support/ensemble.ts'
import { temporaryDirectory } from '../../support/paths.ts'

const teardown = new Teardown()
afterAll(() => teardown.run())

function clientOf(connectString: string): ZooKeeper {
  const options = { connectString, sessionTimeoutMs: 20_000 }
  const client = new ZooKeeper({ runtime: createNodeRuntime(), ...options })
  teardown.add(() => client.detach())
  return client
}

test('sessions and writes survive when the leader is killed, and the killed server catches up after its restart', async () => {
  const { path: directory, remove } = temporaryDirectory('ensemble')
  teardown.add(remove)
  const ensemble = await Ensemble.start({ directory, servers: serversOf('bbb'), teardown })
  const client = clientOf(ensemble.connectString)
  await client.create('/a', Buffer.from('before'))
  const session = client.session?.id
  const leader = await ensemble.leader()
  await leader.kill()
  // A write can fail if it was sent to the dead leader.
  const isWritten = (): Promise<boolean> =>
    client.setData('/a', Buffer.from('after')).then(
      () => true,
      () => false,
    )
  await until('a write after the kill', isWritten)
  expect(client.session?.id).toBe(session)
  leader.start()
  expect(await ensemble.serving([leader])).toEqual(['follower'])
  const back = clientOf(leader.connectString)
  await back.sync('/a')
  expect(Buffer.from((await back.getData('/a')).data ?? []).toString()).toBe('after')
})
