/**
 * Backs up a running Apache ZooKeeper ensemble and restores one server. The other servers must
 * follow it.
 */
import { join } from 'node:path'
import { ZooKeeper } from '@baton/client'
import { createNodeRuntime } from '@baton/runtime/node'
import { afterEach, expect, test } from 'vitest'
import { run, Teardown } from '../../../support/child.ts'
import { Ensemble, serversOf } from '../../../support/ensemble.ts'
import type { EnsembleServer } from '../../../support/ensemble-server.ts'
import { BATON, temporaryDirectory } from '../../../support/paths.ts'

const teardown = new Teardown()
afterEach(() => teardown.run())

function clientOf({ connectString }: { readonly connectString: string }): ZooKeeper {
  const options = { connectString, sessionTimeoutMs: 20_000 }
  const client = new ZooKeeper({ runtime: createNodeRuntime(), ...options })
  teardown.add(() => client.detach())
  return client
}

async function baton(...args: string[]): Promise<string> {
  const { exitCode, stdout, text } = await run([...BATON, 'server', ...args])
  expect(exitCode, text).toBe(0)
  return stdout
}

async function namesOf(server: EnsembleServer): Promise<readonly string[]> {
  const client = clientOf(server)
  await client.sync('/')
  return [...(await client.getChildren('/')).children].sort()
}

test("after a backup is restored on one server of a stopped ZooKeeper ensemble, all three servers have the backup's data", async () => {
  const { path: directory, remove } = temporaryDirectory('restore')
  teardown.add(remove)
  const ensemble = await Ensemble.start({ directory, servers: serversOf('jjj'), teardown })
  const before = clientOf(ensemble)
  await before.create('/before', Buffer.from('b'))
  await before.create('/gone', Buffer.from('g'), 'ephemeral')
  const source = (await ensemble.leader()).configurationFile
  const [file = ''] = (await baton('backup', source, join(directory, 'backup'))).split('\n')
  await before.create('/after', Buffer.from('a'))
  before.detach()
  for (const server of ensemble.servers) await server.stop()
  const [first, second, third] = ensemble.servers as [
    EnsembleServer,
    EnsembleServer,
    EnsembleServer,
  ]
  await baton('restore', first.configurationFile, file, '--replace')
  first.start()
  second.start()
  await ensemble.serving([first, second])
  third.start()
  await ensemble.serving()
  for (const server of ensemble.servers) {
    expect(await namesOf(server), `server ${server.sid}`).toEqual(['before', 'zookeeper'])
  }
  await clientOf(ensemble).create('/new', Buffer.from('n'))
})
