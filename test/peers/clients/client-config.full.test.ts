/**
 * Hadoop's own client with the settings of `baton client-config`, and without any change to the
 * kernel's parameters. The tests share one cluster, and the last one takes over ten minutes.
 */
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Application } from '../../harness/application.ts'
import { Teardown, until } from '../../harness/child.ts'
import { HdfsCluster } from '../../harness/hdfs-cluster.ts'
import { classesOf } from '../../harness/java.ts'

const BUSY_S = 50
/** Longer than the recommended timeout, and than the 12 s for which `close()` waits by default. */
const UNREPORTED_MS = 20_000
const LONG_FAILOVER_MS = 600_000

const teardown = new Teardown()
let cluster: HdfsCluster
let application: Application

beforeAll(async () => {
  cluster = await HdfsCluster.start(teardown, 'baton', {
    nameNodeProgram: 'TroubledNameNode',
    classPath: [classesOf('TroubledNameNode')],
    // With tiny blocks, the application's log soon needs a NameNode too, in the middle of a flush.
    hdfs: { 'dfs.namenode.fs-limits.min-block-size': '0', 'dfs.blocksize': '8192' },
  })
  application = await cluster.startApplication('a', JSON.parse(await baton('client-config --json')))
  await cluster.hosts.untilReady('nn1')
})

afterAll(() => teardown.run())

async function baton(line: string): Promise<string> {
  const [command = '', ...args] = line.split(' ')
  const { exitCode, stdout, text } = await cluster.hadoop.baton(command, args)
  expect(exitCode, text).toBe(0)
  return stdout
}

/** Expects that the application had to wait for at least `leastMs`, and noticed nothing else. */
async function expectOnlyAPause(since: number, leastMs: number): Promise<void> {
  const { failed, lost, longestPause } = await application.report(since)
  expect({ failed, lost }).toEqual({ failed: [], lost: [] })
  expect(longestPause.durationMs).toBeGreaterThan(leastMs)
}

test('a client does not fail while the NameNode is busy for 50 s', async () => {
  const since = Date.now()
  const trouble = join(cluster.hadoop.directory, 'trouble-nn1')
  writeFileSync(trouble, `work ${BUSY_S}`)
  await until('nn1 is busy', () => !existsSync(trouble))
  await expectOnlyAPause(since, (BUSY_S - 5) * 1000)
  expect(await cluster.hadoop.probe.state('nn1')).toBe('active')
})

test('a client closes its file although the DataNodes report the last block late', async () => {
  const since = Date.now()
  await cluster.blockDataNodes('nn1')
  await sleep(UNREPORTED_MS)
  cluster.hosts.fabric.heal()
  await expectOnlyAPause(since, UNREPORTED_MS - 5_000)
})

test(
  'a client does not give up during a failover of ten minutes',
  { timeout: 2 * LONG_FAILOVER_MS },
  async () => {
    await baton('pause --reason test')
    const since = Date.now()
    // A host that refuses connections uses up the client's attempts faster than a silent one.
    await cluster.hadoop.nameNodes.get('nn1')?.kill()
    await sleep(LONG_FAILOVER_MS)
    await baton('resume')
    await cluster.hadoop.untilActive('nn2')
    await expectOnlyAPause(since, LONG_FAILOVER_MS - 5_000)
  },
)
