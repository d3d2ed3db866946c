import { afterAll, expect, test } from 'vitest'
import { Teardown } from '../../../support/child.ts'
import { Ensemble } from '../../../support/ensemble.ts'
import { temporaryDirectory } from '../../../support/paths.ts'
import { servers } from './kinds.ts'
import { Workload } from './workload.ts'

/*
 * Changes the membership of a mixed ensemble with a rolling restart, as ZooKeeper's manual
 * describes. Clients keep writing, and their history is checked.
 */
const teardown = new Teardown()
afterAll(() => teardown.run())

const OLD = [1, 2, 3]
const NEW = [1, 2, 3, 4, 5]

test('a rolling restart grows an ensemble from three servers to five, and no write is lost', async () => {
  const directory = temporaryDirectory('ensemble-lists')
  teardown.add(directory.remove)
  const ensemble = await Ensemble.create({
    directory: directory.path,
    servers: servers('bjbjb'),
    teardown,
  })
  const [first, second, third, fourth, fifth] = ensemble.servers
  for (const server of [first, second, third]) server.configureList(OLD)
  for (const server of [first, second, third]) server.start()
  await ensemble.serving([first, second, third])
  const workload = await Workload.start({ ensemble, clients: 4, seed: 1, sessionTimeoutMs: 40_000 })

  for (const server of [fourth, fifth]) server.start()
  expect(await ensemble.serving([fourth, fifth])).toEqual(['follower', 'follower'])
  const { sid: leader } = await ensemble.leader()
  const order = [...OLD.filter(sid => sid !== leader), leader]
  for (const sid of order) {
    const server = ensemble.server(sid)
    server.configureList(NEW)
    await server.stop()
    server.start()
    await ensemble.serving([server])
    await workload.progress(30)
  }

  // A majority of the new membership is enough, so two of the old servers may fail.
  await first.kill()
  await second.kill()
  await workload.progress(30)
  for (const server of [first, second]) server.start()
  await ensemble.serving()
  await workload.judge()
})
