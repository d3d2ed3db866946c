import { writeFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import { HAServiceProtocol, IpcClient } from '@baton/hadoop'
import { NamespaceProtocol } from '@baton/reference-namenode'
import { createNodeRuntime } from '@baton/runtime/node'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { canConnect, freePort, run, Teardown, until } from '../../support/child.ts'
import type { Ended } from '../../support/child.ts'
import { JournalNodeProcess } from '../../support/journal-node-process.ts'
import { BATON, temporaryDirectory } from '../../support/paths.ts'
import { siteXml } from '../../support/site.ts'

const CALL = { rpcTimeoutMs: 60_000 }
const teardown = new Teardown()
let directory = ''
let journalNode: JournalNodeProcess

beforeAll(async () => {
  const { path, remove } = temporaryDirectory('reference-namenode')
  teardown.add(remove)
  directory = path
  journalNode = await JournalNodeProcess.create({ directory: join(path, 'jn'), teardown })
  await journalNode.start()
})
afterAll(() => teardown.run())

const commandOf = (args: readonly string[]): string[] => [...BATON, 'reference-namenode', ...args]
const nameNode = (...args: string[]): Promise<Ended> => run(commandOf(args))

function writeConf(rpcPort: number, sharedEdits: string): void {
  const properties = {
    'dfs.nameservices': 'mycluster',
    'dfs.ha.namenodes.mycluster': 'nn1',
    'dfs.namenode.rpc-address.mycluster.nn1': `127.0.0.1:${rpcPort}`,
    'dfs.ha.automatic-failover.enabled': 'true',
    'dfs.namenode.shared.edits.dir': sharedEdits,
  }
  writeFileSync(join(directory, 'hdfs-site.xml'), siteXml(properties))
}

test('the reference NameNode exits with 2 for wrong options, and with 1 for a missing configuration', async () => {
  const options = await nameNode('--id', 'nn1')
  expect(options).toMatchObject({ exitCode: 2 })
  expect(options.stderr).toContain("required option '--conf <directory>' not specified")
  const force = await nameNode('--id=nn1', '--conf=/none', '--force')
  expect(force).toMatchObject({ exitCode: 2 })
  expect(force.stderr).toContain('--force can be used only with --format')
  const configuration = await nameNode('--id=nn1', '--conf=/none')
  expect(configuration).toMatchObject({ exitCode: 1 })
  expect(configuration.stderr).toContain('/none')
})

test('the reference NameNode names the configuration key in its error if the shared edits are not on JournalNodes', async () => {
  writeConf(await freePort(), 'file:///edits')
  const ended = await nameNode('--conf', directory, '--id', 'nn1')
  expect(ended.exitCode).toBe(1)
  expect(ended.stderr).toMatch(/dfs\.namenode\.shared\.edits\.dir.*expected qjournal:\/\//)
})

test('the reference NameNode refuses to be formatted twice, serves requests, and exits with code 0 on SIGTERM', async () => {
  const address = { host: '127.0.0.1', port: await freePort() }
  writeConf(address.port, `qjournal://127.0.0.1:${journalNode.rpc.port}/mycluster`)
  const args = ['--conf', directory, '--id', 'nn1']
  const early = await nameNode(...args)
  expect(early.exitCode).toBe(1)
  expect(early.stderr).toContain('JournalNotFormattedException')
  expect(await nameNode(...args, '--format')).toMatchObject({ exitCode: 0 })
  const refused = await nameNode(...args, '--format')
  expect(refused.exitCode).toBe(1)
  expect(refused.stderr).toContain('nothing was formatted')

  const logFile = join(directory, 'nn1.log')
  const child = teardown.start({ name: 'nn1', command: commandOf(args), logFile })
  await until('it listens', () => canConnect(address.host, address.port), { watch: [child] })
  const client = new IpcClient(createNodeRuntime(), { user: userInfo().username })
  teardown.add(() => client.close())
  const transition = HAServiceProtocol.transitionToActive
  await client.call(address, transition, { source: 'zkfc' }, CALL)
  const made = await client.call(address, NamespaceProtocol.mkdir, { path: '/a' }, CALL)
  expect(made).toEqual({ txid: 2 })
  expect(await child.stop()).toBe(0)
  const [last] = [...journalNode.files('mycluster').keys()].filter(name => /edits_/.test(name))
  expect(last).toBe('current/edits_0000000000000000001-0000000000000000003')
})
