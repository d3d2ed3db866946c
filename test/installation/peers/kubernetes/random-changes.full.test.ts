/*
 * Plays random sequences of upgrades, rollbacks, interrupted changes and synced manifests beside a
 * writer. No step waits for the rollout of the one before. BATON_KUBERNETES works as in
 * `kubernetes.full.test.ts`. With BATON_FIRST_CHART=1, the test uses release 0.13.0.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { SimRandom } from '@baton/simulation'
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { run, Teardown } from '../../../support/child.ts'
import { Client } from './client.ts'
import { useFirstChart } from './first-chart.ts'
import type { Host } from './host.ts'
import { NAMENODES, NAMESPACE } from './installation.ts'
import type { Installation } from './installation.ts'
import { findObstacle } from './programs.ts'
import { Testbed } from './testbed.ts'

const LIMIT_MS = 3_600_000
const SEEDS = Array.from({ length: 10 }, (_, at) => at + 1)
const STEPS = 3
const GAP_MS_MAX = 40_000
const SWITCHOVER_MS_MAX = 15_000
/** Synced manifests take fields and objects away from Helm. */
const RECLAIM = ['--take-ownership', '--force-conflicts']

const obstacle = findObstacle()
const teardown = new Teardown()
let control: Host
let hdfs: Installation
let client: Client

beforeEach(({ skip }) => skip(obstacle !== undefined, obstacle))
afterAll(() => teardown.run())
beforeAll(async () => {
  if (obstacle !== undefined) return
  const testbed = await Testbed.start(teardown)
  control = testbed.cluster.control
  if (!testbed.cluster.host('node4').isOn) await testbed.cluster.switchOn('node4')
  hdfs = await testbed.prepare()
  if (process.env['BATON_FIRST_CHART']) await useFirstChart(testbed, hdfs)
  await hdfs.install()
  await hdfs.upgrade()
  await hdfs.storeFirstFile()
  await hdfs.settle()
  client = await Client.start(testbed.cluster)
}, LIMIT_MS)

async function isActive(pod: string): Promise<boolean> {
  const url = `${pod}.${NAMESPACE}.svc.cluster.local:9872/health/active`
  return (await run(control.command(['curl', '-fs', '--max-time', '3', url]))).exitCode === 0
}

/** Asks for the active NameNode until `isOver`, and returns the longest time without one. */
async function measureOutage(isOver: () => boolean): Promise<number> {
  let [longestMs, servedMs] = [0, performance.now()]
  while (!isOver()) {
    const askedMs = performance.now()
    const answers = await Promise.all(NAMENODES.map(isActive))
    if (answers.includes(true)) servedMs = performance.now()
    else longestMs = Math.max(longestMs, askedMs - servedMs)
    await sleep(1000)
  }
  return longestMs
}

/** The removal of a DataNode waits until its open files are closed. */
async function rollLogs(isOver: () => boolean): Promise<void> {
  while (!isOver()) {
    await sleep(15_000)
    await client.rollLog()
  }
}

/** The first replica of a block is on the writer's own DataNode. */
async function storeOnlyReplica(file: string): Promise<boolean> {
  const ready =
    '--output=jsonpath={.status.containerStatuses[0].ready}{.metadata.deletionTimestamp}'
  const state = await hdfs.kubectl('get', 'pod/datanode-3', '--ignore-not-found', ready)
  if (state !== 'true') return false
  const put = `hdfs dfs -D dfs.replication=1 -put /etc/hostname ${file}`
  await hdfs.kubectl('exec', 'datanode-3', '--', ...put.split(' '))
  return true
}

async function play(seed: number): Promise<readonly string[]> {
  const random = new SimRandom(String(seed))
  const files: string[] = []
  for (let step = 0; step < STEPS; step++) {
    const role = random.pick(['namenode', 'namenode', 'journalnode', 'server'])
    const values = {
      [role]: { env: { CHANGE: `${seed}-${step}` } },
      datanode: { replicas: random.pick([3, 4]) },
    }
    const gapMs = random.pick([0, 0.25, 0.5, 1]) * GAP_MS_MAX
    const ways = {
      upgrade: () => hdfs.upgrade(values, ...RECLAIM),
      rollback: () => hdfs.rollBack(),
      sync: () => hdfs.sync(values),
      async interrupt() {
        const revision = await hdfs.upgradeAndLoseTerminal(values, gapMs + 5000, ...RECLAIM)
        await hdfs.rollBack(revision - random.pick([0, 1]))
      },
    }
    const way = random.pick(Object.keys(ways))
    process.stdout.write(`seed ${seed}: ${way} ${JSON.stringify(values)}\n`)
    await ways[way]()
    await sleep(gapMs)
    const file = `/only-replica-${seed}-${step}`
    if (await storeOnlyReplica(file)) files.push(file)
  }
  await hdfs.settle()
  return files
}

test.for(SEEDS)(
  'the changes of seed %i lose no file, and keep a NameNode serving',
  { timeout: LIMIT_MS },
  async seed => {
    let isOver = false
    const playing = play(seed).finally(() => (isOver = true))
    const [measuring, rolling] = [measureOutage(() => isOver), rollLogs(() => isOver)]
    const [files, outageMs] = await Promise.all([playing, measuring, rolling])
    process.stdout.write(`seed ${seed}: no NameNode served for ${Math.round(outageMs)} ms\n`)
    expect(outageMs).toBeLessThan(SWITCHOVER_MS_MAX)
    expect(await client.check(), client.log).toMatchObject({ lost: 0 })
    for (const file of files) {
      const script = `hdfs dfs -cat ${file}; hdfs dfs -rm ${file} >&2`
      expect(await hdfs.inNameNode('namenode-0', script)).toBe('datanode-3\n')
    }
  },
)
