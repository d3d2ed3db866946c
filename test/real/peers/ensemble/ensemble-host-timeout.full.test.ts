import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, expect, test } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import { Ensemble, serversOf } from '../../../support/ensemble.ts'
import { NamespaceFabric } from '../../../support/namespace-fabric.ts'
import { temporaryDirectory } from '../../../support/paths.ts'

const teardown = new Teardown()
afterAll(() => teardown.run())

const usesHostTimeout = async server => /^Host timeout: 2000 ms$/m.test(await server.word('srvr'))

test('the host timeout applies once the last ZooKeeper voter is replaced, and then to a leader that is cut off but not to one that is stopped', async () => {
  const { path: directory, remove } = temporaryDirectory('ensemble-host-timeout')
  teardown.add(remove)
  const fabric = await NamespaceFabric.create(3)
  teardown.add(() => fabric.close())
  // With this syncLimit, only the host timeout can cause an election during the test.
  const options = { directory, servers: serversOf('jbb'), extra: ['syncLimit=500'] }
  const ensemble = await Ensemble.create({ ...options, teardown, fabric })
  for (const server of ensemble.others(1)) server.start()
  await ensemble.serving(ensemble.others(1))
  ensemble.server(1).start()
  await ensemble.serving()
  const leader = await ensemble.leader()
  await sleep(1_000)
  expect(await usesHostTimeout(leader)).toBe(false)

  await ensemble.replace(1, 'baton')
  for (const server of ensemble.servers)
    await until('a host timeout', () => usesHostTimeout(server))

  const followers = ensemble.others(leader.sid)
  leader.signal('SIGSTOP')
  await sleep(5_000)
  leader.signal('SIGCONT')
  expect(await leader.mode()).toBe('leader')
  for (const { child } of followers) expect(child.log).not.toContain('the role ended')

  const begunMs = performance.now()
  fabric.isolate(leader.sid)
  const modes = () => Promise.all(followers.map(server => server.mode()))
  await until('a new leader', async () => (await modes()).includes('leader'))
  process.stdout.write(`a new leader after ${Math.round(performance.now() - begunMs)} ms\n`)
  await until('the old leader steps down', async () => (await leader.mode()) === undefined)
  for (const { child } of followers) expect(child.log).toContain('unreachable for 2000 ms')
})
