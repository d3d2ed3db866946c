/** Switches a running mixed ensemble from plain connections between servers to TLS. */
import { afterAll, expect, test } from 'vitest'
import { storeLines, writeStores } from '../../../support/certificates.ts'
import { Teardown } from '../../../support/child.ts'
import { temporaryDirectory } from '../../../support/paths.ts'
import { clientOf, expectOneTree, startLedBy } from './stage.ts'

const teardown = new Teardown()
afterAll(() => teardown.run())

/**
 * The steps of ZooKeeper's manual: accept both kinds of connection, then connect with TLS, then
 * accept only TLS.
 */
const STEPS = [
  ['portUnification=true', 'sslQuorum=false'],
  ['portUnification=true', 'sslQuorum=true'],
  ['portUnification=false', 'sslQuorum=true'],
]

test('no write is lost when TLS between the servers is turned on by rolling restarts', async () => {
  const { path, remove } = temporaryDirectory('ensemble-tls')
  teardown.add(remove)
  const stores = storeLines('ssl.quorum', writeStores(path))
  const ensemble = await startLedBy('jbb', 3, teardown)
  const client = clientOf(teardown, ensemble)
  await client.create('/a', null)
  for (const [step, lines] of STEPS.entries()) {
    for (const server of ensemble.servers) {
      await server.stop()
      server.configure([...stores, ...lines])
      server.start()
      await ensemble.serving()
    }
    await client.create(`/a/step-${step}`, null)
  }
  const [java, ...ours] = ensemble.servers
  expect(java.child.log).toMatch(/Accepted TLS connection from|SSL handshake complete with/)
  // Restarting Baton's servers forces an election that uses only TLS.
  for (const server of ours) await server.stop()
  for (const server of ours) server.start()
  await ensemble.serving()
  await client.create('/a/last', null)
  await expectOneTree(teardown, ensemble, '/a')
})
