/**
 * Hadoop's own client with the settings of `baton client-config`. The tests share one cluster and
 * depend on their order. The last one takes over six minutes.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Application } from '../../../support/application.ts'
import { run, Teardown } from '../../../support/child.ts'
import { APPLICATIONS } from '../../lab/clients.ts'
import { succeeded } from '../../lab/cluster.ts'
import { java } from '../../lab/daemons.ts'
import { CLIENT_HOST } from '../../lab/hosts.ts'
import { Lab } from '../../lab/lab.ts'
import { PORTS } from '../../lab/schedule.ts'

const BUSY_S = 50
/** Longer than a client of the fast variant waits, and shorter than Hadoop's write timeout. */
const OUTAGE_MS = 15_000
/** Longer than the 12 s for which `close()` waits by default. */
const UNREPORTED_MS = 20_000
/** A client with Hadoop's defaults gives up after about three minutes. */
const LONG_FAILOVER_MS = 360_000

const teardown = new Teardown()
let lab: Lab
let settings: Readonly<Record<string, string>>
let application: Application
/** An application that addresses nn1 as `hdfs://host:port`, and so never repeats a call. */
let direct: Application

beforeAll(async () => {
  lab = await Lab.start(teardown, 'servers=shared', () => ({
    nameNodeClass: 'TroubledNameNode',
    hdfs: {
      // With tiny blocks, the application's log soon needs a NameNode too, in the middle of a flush.
      'dfs.namenode.fs-limits.min-block-size': '0',
      'dfs.blocksize': '8192',
      // A count sleeps for half a second after each directory.
      'dfs.content-summary.limit': '1',
      'dfs.content-summary.sleep-microsec': '500000',
      'dfs.qjournal.write-txns.timeout.ms': '12000',
    },
  }))
  const advised = await APPLICATIONS.advised(lab.cluster)
  settings = advised.settings
  application = await Application.start(lab.cluster, { name: 'a', ...advised })
  const nn1 = { ...settings, 'fs.defaultFS': `hdfs://${lab.cluster.address(1)}:${PORTS.rpc}` }
  direct = await Application.start(lab.cluster, { name: 'b', ...advised, settings: nn1 })
  await lab.step('until-ready')
})

afterAll(() => teardown.run())

/** Runs one of Hadoop's tools with the settings, and expects it to succeed. */
async function hadoopTool(main: string, args: readonly string[]): Promise<string> {
  const { hosts } = lab.cluster
  const keys = Object.entries(settings).flatMap(pair => ['-D', pair.join('=')])
  const command = [...java(hosts, CLIENT_HOST, `org.apache.hadoop.${main}`), ...keys, ...args]
  return succeeded(await run(hosts.asUser(CLIENT_HOST, command))).stdout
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
  await lab.step(`busy nn1 ${BUSY_S}`)
  expect(await hadoopTool('hdfs.server.balancer.Balancer', [])).toContain('The cluster is balanced')
  for (const each of [application, direct]) await expectOnlyAPause(since, (BUSY_S - 5) * 1000, each)
  expect(await lab.cluster.probe.state('nn1')).toBe('active')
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
  await lab.step('cut clients all')
  await sleep(OUTAGE_MS)
  await lab.undo()
  for (const each of [application, direct]) await expectOnlyAPause(since, OUTAGE_MS - 5_000, each)
  await direct.child.kill()
})

test('a client closes its file although the DataNodes report the last block late', async () => {
  const since = Date.now()
  await lab.step('cut datanodes host1')
  await sleep(UNREPORTED_MS)
  await lab.undo()
  await expectOnlyAPause(since, UNREPORTED_MS - 5_000)
})

test('with --fast, no change is lost if a NameNode that keeps running loses the JournalNodes and the client for 15 s', async () => {
  const fast = await Application.start(lab.cluster, {
    name: 'c',
    ...(await APPLICATIONS.fast(lab.cluster)),
  })
  application.rest()
  const since = Date.now()
  // The coordination service stays within reach, so the lease does not freeze the NameNode.
  await lab.step('block host1 servers journal')
  // Each kind of work begins a call in this time.
  await sleep(1_500)
  await lab.step('drop clients host1')
  await sleep(OUTAGE_MS)
  await lab.undo('drop clients host1')
  await lab.untilActive('nn2')
  await lab.undo()
  await expectOnlyAPause(since, 10_000, fast)
  await fast.child.kill()
  await lab.child('nn1').exited
  await lab.startNameNode('nn1')
  await lab.untilHasDataNodes('nn1')
  await application.resume()
})

test(
  'a client does not give up during a failover of six minutes',
  { timeout: 2 * LONG_FAILOVER_MS },
  async () => {
    succeeded(await lab.baton('pause --reason test'))
    const since = Date.now()
    // A host that refuses connections uses up the client's attempts faster than a silent one.
    await lab.child('nn2').kill()
    await sleep(LONG_FAILOVER_MS)
    succeeded(await lab.baton('resume'))
    await lab.untilActive('nn1')
    await expectOnlyAPause(since, LONG_FAILOVER_MS - 5_000)
  },
)
