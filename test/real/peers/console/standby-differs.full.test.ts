import { tmpdir } from 'node:os'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import { HadoopCluster } from '../../../support/hadoop-cluster.ts'
import { javaCommand, QUICK_JAVA } from '../../../support/java.ts'

/* Compares real NameNodes under Hadoop's controllers. The tests continue one another. */

const teardown = new Teardown()
const PROVIDER = 'hadoop.security.key.provider.path'
/** A drill needs WebHDFS, which fails on Java 17 without this flag of Hadoop's scripts. */
const OPENS = '--add-opens=java.base/java.lang=ALL-UNNAMED'
const javaFlags = [...QUICK_JAVA, OPENS, '-Dhdfs.audit.logger=INFO,RFAAUDIT']
let cluster

beforeAll(async () => {
  const core = { [PROVIDER]: `jceks://file${tmpdir()}/keys.jceks`, 'site.token': 'PLANTED' }
  cluster = await HadoopCluster.start({
    teardown,
    core,
    javaFlags,
    journalNodes: ['baton', 'baton', 'baton'],
  })
  await cluster.startControllers({ nn1: 'java', nn2: 'java' })
})
afterAll(() => teardown.run())

async function readDifferences() {
  const { stdout } = await cluster.baton('status', ['--json'])
  return JSON.parse(stdout).nameservices[0].nameNodes[1].differences
}

function startDataNode(name, nameNodes) {
  const keys = {
    'dfs.ha.namenodes.mycluster': nameNodes,
    'dfs.datanode.data.dir': `${cluster.directory}/${name}`,
    ...Object.fromEntries(
      ['', 'http.', 'ipc.'].map(port => [`dfs.datanode.${port}address`, '127.0.0.1:0']),
    ),
  }
  const main = 'org.apache.hadoop.hdfs.server.datanode.DataNode'
  const java = javaCommand('hadoop', main, { classPath: [cluster.configuration] })
  const options = Object.entries(keys).map(([key, value]) => `-D${key}=${value}`)
  teardown.start({
    name,
    command: [...java, ...options],
    logFile: `${cluster.directory}/${name}.log`,
  })
}

test('two NameNodes with the same files have no differences', async () => {
  await expect.poll(readDifferences).toEqual([])
})

test('a standby without the key provider, the audit log and a DataNode stops a switchover', async () => {
  startDataNode('prepared', 'nn1,nn2')
  startDataNode('forgotten', 'nn1')
  await cluster.nameNodes.get('nn2').stop()
  cluster.configure({ core: { [PROVIDER]: undefined, 'site.token': 'PLANTED too' } })
  javaFlags.push('-Dhdfs.audit.logger=INFO,NullAppender', '-Xmx200m')
  await cluster.startNameNode('nn2')
  const serious = [/encryption of new files/, /the audit log/, /only nn1 hears: \S+:\d+$/m]
  const others = [/other values than nn1 for site\.token$/m, /its heap may grow/]
  for (const [command, expectedCode, patterns] of [
    ['status', 0, serious],
    ['check', 2, [...serious, ...others]],
    ['switchover', 1, [...serious, ...others, /--allow-differences/]],
  ]) {
    await vi.waitFor(
      async () => {
        const { exitCode, text } = await cluster.baton(
          command,
          command === 'switchover' ? ['--force'] : [],
        )
        for (const pattern of patterns) expect(text).toMatch(pattern)
        expect(text).not.toContain('PLANTED')
        expect(exitCode).toBe(expectedCode)
      },
      { timeout: 90_000 },
    )
  }
  expect(await cluster.active()).toBe('nn1')
})

test('--allow-differences moves the role, and the way back needs no flag', async () => {
  for (const args of [['nn2', '--allow-differences'], ['nn1']]) {
    await until(
      `${args[0]} is active`,
      async () => (await cluster.baton('switchover', args)).exitCode === 0,
    )
    expect(await cluster.active()).toBe(args[0])
  }
})

test('a drill names --allow-differences, and runs with it', async () => {
  const drill = (...flags) =>
    cluster.baton('drill', ['switchover', '-ns', 'mycluster', ...flags], 'Y')
  expect((await drill()).text).toContain('add --allow-differences')
  expect(await cluster.active()).toBe('nn1')
  const { exitCode, text } = await drill('--allow-differences')
  expect(exitCode, text).toBe(0)
  expect(await cluster.active()).toBe('nn2')
})
