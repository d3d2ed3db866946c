/** Tests trees that differ in an ensemble with a Java server. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { ZooKeeper } from '@baton/client'
import { CreateMode, OpCode } from '@baton/jute'
import { createNodeRuntime } from '@baton/runtime/node'
import { afterEach, expect, test } from 'vitest'
import { dataDirectories } from '../../../../packages/server/src/storage/files/data-files.ts'
import { writeSnapshot } from '../../../../packages/server/src/storage/snapshots/file-snap.ts'
import { readHistory } from '../../../../packages/server/src/storage/recovery/history-reader.ts'
import { run, Teardown, until } from '../../../support/child.ts'
import { Ensemble, serversOf } from '../../../support/ensemble.ts'
import { BATON, temporaryDirectory } from '../../../support/paths.ts'

const teardown = new Teardown()
afterEach(() => teardown.run())

const DIFFERS = "is not the leader's"

/** Changes a znode directly in a stopped server's files. */
async function tamper(dataDir: string, path: string): Promise<void> {
  const { disk } = createNodeRuntime()
  const files = dataDirectories({ dataDir, dataLogDir: dataDir })
  const { tree, sessions, lastZxid: zxid } = await readHistory(disk, files)
  const type = OpCode.setData
  const body = { path, data: Buffer.from('odd'), version: 0 }
  tree.processTxn({ clientId: 1n, cxid: 1, zxid, time: 1, type }, { type, body })
  await writeSnapshot(disk, files.snapshots, tree, sessions)
}

test("a follower whose tree differs logs that under a Java leader, and fetches a Baton leader's tree", async () => {
  const { path: directory, remove } = temporaryDirectory('tree-digests')
  teardown.add(remove)
  const ensemble = await Ensemble.create({ directory, servers: serversOf('bbj'), teardown })
  // When two empty servers start, the one with the larger id leads.
  const first = [ensemble.server(3), ensemble.server(1)]
  for (const server of first) server.start()
  await ensemble.serving(first)
  ensemble.server(2).start()
  await ensemble.serving()
  expect((await ensemble.leader()).kind).toBe('apache')
  const options = { connectString: ensemble.connectString, sessionTimeoutMs: 20_000 }
  const client = new ZooKeeper({ runtime: createNodeRuntime(), ...options })
  teardown.add(() => client.detach())
  await client.create('/a', Buffer.from('a'))
  for (let i = 0; i < 20; i++) {
    const path = await client.create('/a/n-', Buffer.alloc(i), CreateMode.persistentSequential)
    if (i % 3 === 0) await client.delete(path)
    else await client.setData(path, Buffer.from(`${i}`))
  }
  const [odd, even] = [ensemble.server(1), ensemble.server(2)]
  await odd.stop()
  await tamper(join(odd.directory, 'data'), '/a')
  odd.start()
  await ensemble.serving([odd])
  let count = 0
  const isLogged = async (): Promise<boolean> => {
    await client.setData('/a/n-0000000001', Buffer.from(`${count++}`))
    return odd.child.log.includes(DIFFERS)
  }
  await until('the odd one tells of it', isLogged, { watch: [odd.child], everyMs: 200 })
  const copiesOf = ({ directory: home }) =>
    readdirSync(join(home, 'data')).filter(name => name.startsWith('kept.'))
  expect(copiesOf(odd)).toEqual([])

  await odd.stop()
  await client.setData('/a/n-0000000001', Buffer.from('server 2 is ahead'))
  const java = ensemble.server(3)
  await java.stop()
  odd.start()
  await ensemble.serving([odd, even])
  // A Java follower cannot confirm the leader's tree.
  java.start('baton')
  const reader = new ZooKeeper({
    runtime: createNodeRuntime(),
    ...options,
    connectString: odd.connectString,
  })
  teardown.add(() => reader.detach())
  await expect.poll(async () => String((await reader.getData('/a')).data)).toBe('a')
  expect([copiesOf(odd).length, copiesOf(even).length]).toEqual([1, 0])
  expect(even.child.log).not.toContain(DIFFERS)
})

test('baton ensemble reports a Java follower whose tree differs', async () => {
  const { path: directory, remove } = temporaryDirectory('tree-digests')
  teardown.add(remove)
  const ensemble = await Ensemble.create({ directory, servers: serversOf('jbb'), teardown })
  const ours = [ensemble.server(3), ensemble.server(2)]
  for (const server of ours) server.start()
  await ensemble.serving(ours)
  await run([...BATON, 'zkcli', '-server', ours[0].connectString, 'create', '/a'])
  const java = ensemble.server(1)
  const show = async () => {
    java.start()
    await ensemble.serving()
    return run([...BATON, 'ensemble', '--server', ensemble.connectString])
  }
  expect(await show()).toMatchObject({ exitCode: 0 })
  await java.stop()
  await tamper(join(java.directory, 'data'), '/a')
  expect(await show()).toMatchObject({
    exitCode: 1,
    stdout: expect.stringMatching(/^1 .*its data differs/m),
  })
})
