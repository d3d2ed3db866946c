import { readdirSync } from 'node:fs'
import { afterEach, expect, test } from 'vitest'
import { Teardown } from '../../../support/child.ts'
import { clientOf, expectOneTree, startLedBy } from './stage.ts'

const teardown = new Teardown()
afterEach(() => teardown.run())

/** Java reads a snapshot only with the value of `digest.enabled` that it was written with. */
test("with digest.enabled=false, a Java server starts from Baton's snapshots", async () => {
  const extra = ['digest.enabled=false', 'snapCount=10', 'snapshot.trust.empty=false']
  const ensemble = await startLedBy('bjj', 3, teardown, { extra })
  const ours = ensemble.server(1)
  const client = clientOf(teardown, ours)
  await client.create('/tree', null)
  for (let at = 0; at < 50; at++) await client.create(`/tree/${at}`, null)
  client.detach()
  await ensemble.replace(1, 'apache')
  const names = readdirSync(`${ours.dataDirectory}/version-2`)
  expect(names.filter(name => name.startsWith('snapshot.')).length).toBeGreaterThan(1)
  await expectOneTree(teardown, ensemble, '/tree')
})

test('a Baton server backs up its own data before it replaces that data with the history of a Java leader that lost its disk', async () => {
  const ensemble = await startLedBy('jjb', 3, teardown)
  const last = ensemble.server(3)
  const client = clientOf(teardown, last)
  for (let at = 0; at < 20; at++) await client.create(`/old${at}`, null)
  client.detach()
  await ensemble.kill()
  const others = ensemble.others(3)
  for (const server of others) {
    server.wipe()
    server.start()
  }
  await ensemble.serving(others)
  await clientOf(teardown, others[0] ?? last).create('/new', null)
  last.start()
  await ensemble.serving()
  await expectOneTree(teardown, ensemble, '/new')
  expect(readdirSync(last.dataDirectory).filter(name => name.startsWith('kept.'))).toHaveLength(1)
})
