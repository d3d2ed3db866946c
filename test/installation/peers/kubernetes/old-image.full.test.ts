/*
 * Kubernetes stops a NameNode even if its switchover is refused. This test checks that the pause for
 * safe mode then keeps the blocks that are newer than an old image, and that the chart's restore does
 * too. BATON_KUBERNETES works as in `kubernetes.full.test.ts`.
 */
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import { NAMENODES, PATIENCE } from './installation.ts'
import type { Installation, Values } from './installation.ts'
import { findObstacle } from './programs.ts'
import { Testbed } from './testbed.ts'

const LIMIT_MS = 1_800_000
const DATANODES = [0, 1, 2].map(number => `datanode-${number}`)
/** The pods that store the namespace, and its folder in their volumes. */
const METADATA = [
  ...NAMENODES.map(pod => [pod, 'name'] as const),
  ...[0, 1, 2].map(number => [`baton-journalnode-${number}`, 'journal'] as const),
]
const OLD_REPLICAS = 3
const NEWER_REPLICAS = 6
const SLOWLY = { interval: 3000, timeout: 300_000 }
/** Step 4 of "Start from an old image". The short extension only saves time. */
const SETTINGS = {
  'dfs.namenode.safemode.min.datanodes': 3,
  'dfs.namenode.safemode.extension': 10_000,
}

const obstacle = findObstacle()
const teardown = new Teardown()
let testbed: Testbed
let hdfs: Installation

beforeEach(({ skip }) => skip(obstacle !== undefined, obstacle))
afterAll(() => teardown.run())
beforeAll(async () => {
  if (obstacle !== undefined) return
  testbed = await Testbed.start(teardown)
}, LIMIT_MS)

async function install(values: Values): Promise<void> {
  hdfs = await testbed.prepare()
  hdfs.set(values)
  await hdfs.install()
  await hdfs.storeFirstFile()
}

async function countReplicas(): Promise<number> {
  const count = `find data -path '*/finalized/*' -name 'blk_*' ! -name '*.meta' | wc -l`
  const counts = await Promise.all(DATANODES.map(pod => hdfs.inVolume(pod, count)))
  return counts.reduce((sum, text) => sum + Number(text), 0)
}

/** A DataNode deletes an unknown block only after a full block report, which is hours away. */
async function reportAndCountReplicas(): Promise<number> {
  const report = 'hdfs dfsadmin -triggerBlockReport localhost:9867'.split(' ')
  await Promise.all(DATANODES.map(pod => hdfs.kubectl('exec', pod, '--', ...report)))
  return countReplicas()
}

async function readBean(pod: string, name: string): Promise<Record<string, unknown> | undefined> {
  const url = `localhost:9870/jmx?qry=Hadoop:service=NameNode,name=${name}`
  const { exitCode, stdout } = await hdfs.exec(pod, 'curl', '-fs', url)
  return exitCode === 0 ? JSON.parse(stdout).beans[0] : undefined
}

const status = async () => (await hdfs.exec('namenode-0', 'baton', 'status')).text

const scale = (name: string, replicas: number) =>
  hdfs.kubectl('scale', `statefulset/${name}`, `--replicas=${replicas}`)

async function stop(...names: string[]): Promise<void> {
  for (const name of names) await scale(name, 0)
  const selector = `--selector=app in (${names.join()})`
  await until(
    'the pods are gone',
    async () => (await hdfs.kubectl('get', 'pods', selector)) === '',
    {
      everyMs: 1000,
    },
  )
}

/** Safe mode keeps the edit log from rolling during the copy. */
async function backUpMetadata(): Promise<void> {
  await hdfs.inNameNode('namenode-0', 'hdfs dfsadmin -safemode enter')
  for (const [pod, folder] of METADATA) await hdfs.inVolume(pod, `cp -a ${folder} backup`)
  await hdfs.inNameNode('namenode-0', 'hdfs dfsadmin -safemode leave')
}

/** Ends a pause, and gives up the missing edits, which a controller notices only after the pause. */
async function resume(): Promise<void> {
  const run = async () => {
    await hdfs.exec('namenode-0', 'baton', 'resume', '--force')
    return status()
  }
  await expect.poll(run, SLOWLY).toMatch(/namenode-\d is active/)
}

/**
 * Follows "Start from an old image" in the manual, but starts both NameNodes, as the manifests do.
 * Returns the pod of the NameNode that protects the newer blocks.
 */
async function startFromBackup(): Promise<string> {
  await stop('datanode', 'namenode')
  await stop('baton-journalnode')
  for (const [pod, folder] of METADATA) {
    await hdfs.inVolume(pod, `rm -r ${folder}; cp -a backup ${folder}`)
  }
  await scale('baton-journalnode', 3)
  await scale('namenode', 2)
  await resume()
  const { active } = await hdfs.roles()
  await scale('datanode', 3)
  await expect.poll(status, SLOWLY).toContain(`newer than the namespace of ${active}`)
  await hdfs.kubectl('rollout', 'status', 'statefulset', '--timeout=15m')
  return active
}

/**
 * Checks that no NameNode becomes active after `operation` has replaced the pod `protector`. No
 * NameNode's pod is ready in that state, so a rollout does not finish.
 */
async function expectBlocksKept(
  protector: string,
  operation: () => Promise<unknown>,
): Promise<void> {
  const readUid = () =>
    hdfs.kubectl('get', 'pod', protector, '--ignore-not-found', '--output=jsonpath={.metadata.uid}')
  const oldUid = await readUid()
  await operation()
  await until(`${protector} is replaced`, async () => (await readUid()) !== oldUid, PATIENCE)
  // With these reports, either NameNode would delete the newer blocks if it became active.
  for (const pod of NAMENODES) {
    await expect.poll(() => readBean(pod, 'NameNodeInfo'), SLOWLY).toMatchObject({ Safemode: '' })
    await expect
      .poll(() => readBean(pod, 'FSNamesystem'), SLOWLY)
      .toMatchObject({ 'tag.HAState': 'standby', PendingDataNodeMessageCount: NEWER_REPLICAS })
  }
  const text = await status()
  expect(text).toContain(`NO NameNode is active: ${protector} is paused`)
  expect(text).toContain('baton resume --force')
  expect(await countReplicas()).toBe(OLD_REPLICAS + NEWER_REPLICAS)
}

test(
  'after a start from an old image, the newer blocks survive the deletion of a pod and a rollout, until baton resume --force',
  { timeout: LIMIT_MS },
  async () => {
    await install({ namenode: { hdfsSite: SETTINGS } })
    await backUpMetadata()
    await hdfs.inNameNode('namenode-0', 'hdfs dfs -put /etc/passwd /etc/group /')
    await expect.poll(countReplicas, SLOWLY).toBe(OLD_REPLICAS + NEWER_REPLICAS)

    const deleted = await startFromBackup()
    await expectBlocksKept(deleted, () => hdfs.kubectl('delete', 'pod', deleted))

    const restarted = await startFromBackup()
    await expectBlocksKept(restarted, () =>
      hdfs.kubectl('rollout', 'restart', 'statefulset/namenode'),
    )

    await resume()
    await hdfs.settle()
    await expect.poll(reportAndCountReplicas, SLOWLY).toBe(OLD_REPLICAS)
    await hdfs.inNameNode('namenode-0', 'hdfs dfs -cp /first-file /second-file')
  },
)

/** Runs the CronJob once, and returns the name of the backup. */
async function backUp(job: string): Promise<string> {
  await hdfs.kubectl('create', 'job', job, '--from=cronjob/baton-backup')
  await hdfs.kubectl('wait', `job/${job}`, '--for=condition=Complete', '--timeout=5m')
  const log = await hdfs.kubectl('logs', `job/${job}`)
  expect(log).toMatch(/ends at txid [1-9]\d*, and was [\d.]+ s old/)
  return /saved the backup (\w+)/.exec(log)?.[1] ?? ''
}

/** Follows "Backups" on the chart's page, up to the start of the NameNodes. */
async function loseVolumesAndRestore(apps: string, restore: string): Promise<void> {
  await hdfs.upgrade({ stop: ['datanode', 'namenode'], backup: { restore: '' } })
  await hdfs.untilGone('datanode', 'namenode')
  await hdfs.kubectl('delete', 'pvc,pod', `--selector=app in (${apps})`)
  await hdfs.kubectl('rollout', 'status', 'statefulset/baton-journalnode', '--timeout=5m')

  const backup = { restore }
  await expect(hdfs.upgrade({ backup, stop: [] })).rejects.toThrow('Keep stop=[datanode]')
  await hdfs.upgrade({ backup, stop: ['datanode'] })
}

describe('backups', { timeout: LIMIT_MS }, () => {
  let name: string

  beforeAll(async () => {
    if (obstacle !== undefined) return
    await install({})
    await testbed.cluster.apply({
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name: 'data-backups', namespace: hdfs.namespace },
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
    })
  }, LIMIT_MS)

  test('are made on schedule and by hand, and only the newest are kept', async () => {
    await hdfs.upgrade({ backup: { claim: 'data-backups', keep: 1, schedule: '* * * * *' } })
    const listBackups = () => hdfs.inVolume('backups', 'ls -d *Z')
    await expect.poll(listBackups, SLOWLY).toMatch(/^\d+T\d+Z\n$/)
    await hdfs.upgrade({ backup: { schedule: '0 0 29 2 *' } })
    const checkpoint = ['-safemode enter', '-saveNamespace', '-safemode leave']
    for (const step of checkpoint) await hdfs.inNameNode('namenode-0', `hdfs dfsadmin ${step}`)
    name = await backUp('by-hand')
    expect(await listBackups()).toBe(`${name}\n`)
  })

  test("a restore after the loss of the NameNodes' volumes replays the JournalNodes' edits", async () => {
    await hdfs.inNameNode('namenode-0', 'hdfs dfs -put /etc/passwd /etc/group /')
    await expect.poll(countReplicas, SLOWLY).toBe(OLD_REPLICAS + NEWER_REPLICAS)
    await loseVolumesAndRestore('namenode', name)
    await hdfs.roles()
    await hdfs.upgrade({ stop: [] })
    await hdfs.settle()
    expect(await hdfs.inNameNode('namenode-0', 'hdfs dfs -cat /passwd')).toContain('root:')
  })

  test("a restore after the loss of the JournalNodes' volumes too keeps the newer blocks", async () => {
    await loseVolumesAndRestore('namenode,baton-journalnode', name)
    await resume()
    const { active } = await hdfs.roles()
    await hdfs.upgrade({ stop: [] })
    await expect.poll(status, SLOWLY).toContain(`newer than the namespace of ${active}`)
    await hdfs.kubectl('rollout', 'status', 'statefulset/datanode', '--timeout=5m')
    expect(await reportAndCountReplicas()).toBe(OLD_REPLICAS + NEWER_REPLICAS)

    await hdfs.inNameNode(active, `hdfs dfsadmin -fs hdfs://${active}:8020 -safemode forceExit`)
    await expect.poll(reportAndCountReplicas, SLOWLY).toBe(OLD_REPLICAS)
    await hdfs.upgrade({ backup: { restore: '' } })
    await hdfs.settle()
    await hdfs.inNameNode('namenode-0', 'hdfs dfs -cp /first-file /second-file')
    expect(await hdfs.inNameNode('namenode-0', 'hdfs dfs -cat /second-file')).toBe('namenode-0\n')
  })

  test('rendered manifests restore a backup in a first installation, and only once', async () => {
    await hdfs.uninstall()
    await hdfs.kubectl(
      'delete',
      'pvc',
      '--selector=app in (namenode,baton-journalnode,baton-server)',
    )
    await hdfs.sync({ backup: { restore: name }, stop: ['datanode'] })
    await hdfs.roles()
    // The volume is no longer empty, so a second restore would fail this step.
    await hdfs.sync({ stop: [] })
    await hdfs.kubectl('rollout', 'status', 'statefulset/datanode', '--timeout=10m')
    expect(await hdfs.inNameNode('namenode-0', 'hdfs dfs -cat /first-file')).toBe('namenode-0\n')
  })
})
