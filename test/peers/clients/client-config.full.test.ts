/**
 * Hadoop's own client with the settings of `baton client-config`. The tests share one cluster and
 * depend on their order. The last one takes over six minutes.
 */
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Application } from '../../harness/application.ts'
import { run, Teardown, until } from '../../harness/child.ts'
import { HdfsCluster } from '../../harness/hdfs-cluster.ts'
import { classesOf, javaCommand } from '../../harness/java.ts'

const BUSY_S = 50
/** Longer than a client of the fast variant waits, and shorter than Hadoop's write timeout. */
const OUTAGE_MS = 15_000
/** Longer than the 12 s for which `close()` waits by default. */
const UNREPORTED_MS = 20_000
/** A client with Hadoop's defaults gives up after about three minutes. */
const LONG_FAILOVER_MS = 360_000

const teardown = new Teardown()
let cluster: HdfsCluster
let settings: Readonly<Record<string, string>>
let application: Application
/** An application that addresses nn1 as `hdfs://host:port`, and so never repeats a call. */
let direct: Application

beforeAll(async () => {
  cluster = await HdfsCluster.start(teardown, 'baton', {
    nameNodeProgram: 'TroubledNameNode',
    classPath: [classesOf('TroubledNameNode')],
    hdfs: {
      // With tiny blocks, the application's log soon needs a NameNode too, in the middle of a flush.
      'dfs.namenode.fs-limits.min-block-size': '0',
      'dfs.blocksize': '8192',
      // A count sleeps for half a second after each directory.
      'dfs.content-summary.limit': '1',
      'dfs.content-summary.sleep-microsec': '500000',
      'dfs.qjournal.write-txns.timeout.ms': '12000',
    },
  })
  settings = await cluster.clientConfig()
  application = await cluster.startApplication('a', settings)
  const { host, rpc } = cluster.hadoop.ports.nn1
  direct = await cluster.startApplication('b', {
    ...settings,
    'fs.defaultFS': `hdfs://${host}:${rpc}`,
  })
  await cluster.hosts.untilReady('nn1')
})

afterAll(() => teardown.run())

async function baton(line: string): Promise<string> {
  const [command = '', ...args] = line.split(' ')
  const { exitCode, stdout, text } = await cluster.hadoop.baton(command, args)
  expect(exitCode, text).toBe(0)
  return stdout
}

/** Runs one of Hadoop's tools with the settings, and expects it to succeed. */
async function hadoopTool(main: string, args: readonly string[]): Promise<string> {
  const java = javaCommand('hadoop', `org.apache.hadoop.${main}`, {
    classPath: [cluster.hadoop.configuration],
  })
  const keys = Object.entries(settings).flatMap(pair => ['-D', pair.join('=')])
  const { exitCode, stdout, text } = await run(
    cluster.hosts.command(cluster.applicationHost, [...java, ...keys, ...args]),
  )
  expect(exitCode, text).toBe(0)
  return stdout
}

/** Expects that an application had to wait for at least `leastMs`, and noticed nothing else. */
async function expectOnlyAPause(
  since: number,
  leastMs: number,
  which = application,
): Promise<void> {
  const { failed, lost, longestPause } = await which.report(since)
  expect({ failed, lost }).toEqual({ failed: [], lost: [] })
  expect(longestPause.durationMs).toBeGreaterThan(leastMs)
}

test('neither a client nor the balancer fails while the NameNode is busy for 50 s', async () => {
  const since = Date.now()
  const trouble = join(cluster.hadoop.directory, 'trouble-nn1')
  writeFileSync(trouble, `work ${BUSY_S}`)
  await until('nn1 is busy', () => !existsSync(trouble))
  expect(await hadoopTool('hdfs.server.balancer.Balancer', [])).toContain('The cluster is balanced')
  for (const each of [application, direct]) await expectOnlyAPause(since, (BUSY_S - 5) * 1000, each)
  expect(await cluster.hadoop.probe.state('nn1')).toBe('active')
})

test('a count that takes half a minute finishes', async () => {
  const paths = Array.from({ length: 100 }, (_, at) => `/counted/${at}`)
  await hadoopTool('fs.FsShell', ['-mkdir', '-p', ...paths])
  const since = Date.now()
  expect(await hadoopTool('fs.FsShell', ['-count', '/counted'])).toMatch(/^ *101 /)
  expect(Date.now() - since).toBeGreaterThan(25_000)
})

test('a client does not fail while its own host has no network for 15 s', async () => {
  const since = Date.now()
  const { fabric } = cluster.hosts
  fabric.isolate(cluster.applicationHost)
  await sleep(OUTAGE_MS)
  fabric.heal()
  for (const each of [application, direct]) await expectOnlyAPause(since, OUTAGE_MS - 5_000, each)
  await direct.child.kill()
})

test('a client closes its file although the DataNodes report the last block late', async () => {
  const since = Date.now()
  await cluster.blockDataNodes('nn1')
  await sleep(UNREPORTED_MS)
  cluster.hosts.fabric.heal()
  await expectOnlyAPause(since, UNREPORTED_MS - 5_000)
})

test('with --fast, no change is lost if a NameNode that keeps running loses the JournalNodes and the client for 15 s', async () => {
  const { hosts, hadoop, applicationHost } = cluster
  const fast = await cluster.startApplication('c', await cluster.fastClientConfig())
  application.rest()
  const since = Date.now()
  // The coordination service stays within reach, so the lease does not freeze the NameNode.
  const loseJournalNodes = (): void => {
    for (const host of [2, 3]) hosts.fabric.cut(1, host, hadoop.journalNodes.get(host - 1).rpc.port)
  }
  loseJournalNodes()
  // Each kind of work begins a call in this time.
  await sleep(1_500)
  hosts.fabric.cut(applicationHost, 1)
  await sleep(OUTAGE_MS)
  hosts.fabric.heal()
  loseJournalNodes()
  await hadoop.untilActive('nn2')
  hosts.fabric.heal()
  await expectOnlyAPause(since, 10_000, fast)
  await fast.child.kill()
  await hosts.startNameNode('nn1')
  await cluster.untilHasDataNodes('nn1')
  await application.resume()
})

test(
  'a client does not give up during a failover of six minutes',
  { timeout: 2 * LONG_FAILOVER_MS },
  async () => {
    await baton('pause --reason test')
    const since = Date.now()
    // A host that refuses connections uses up the client's attempts faster than a silent one.
    await cluster.hadoop.nameNodes.get('nn2')?.kill()
    await sleep(LONG_FAILOVER_MS)
    await baton('resume')
    await cluster.hadoop.untilActive('nn1')
    await expectOnlyAPause(since, LONG_FAILOVER_MS - 5_000)
  },
)
