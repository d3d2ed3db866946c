import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import { eventsIn } from '../../../support/controller-events.ts'
import { HadoopCluster } from '../../../support/hadoop-cluster.ts'
import type { NameNodeId } from '../../../support/hadoop-cluster.ts'
import { ROOT } from '../../../support/paths.ts'

/*
 * Tests real NameNodes that take long to step down or to catch up. Each test continues where the
 * previous one ended.
 */

const teardown = new Teardown()
let cluster: HadoopCluster

beforeAll(async () => {
  cluster = await HadoopCluster.start({
    teardown,
    nameNodeProgram: join(ROOT, 'test/real/peers/java/SlowNameNode.java'),
    journalNodes: ['baton', 'baton', 'baton'],
    hdfs: {
      'dfs.ha.tail-edits.period': '3600s',
      'dfs.ha.tail-edits.in-progress': 'false',
      // This scan would queue for the write lock behind a save, and so block every other request.
      'dfs.namenode.path.based.cache.refresh.interval.ms': '3600000',
    },
  })
  await cluster.startControllers({ nn1: 'baton', nn2: 'baton' })
})

afterAll(() => teardown.run())

const fileOf = (name: string): string => join(cluster.directory, name)

const kindsOf = (id: NameNodeId): readonly string[] =>
  eventsIn(cluster.controllers.get(id)?.log ?? '').map(({ kind }) => kind)

function dfsadmin(...args: readonly string[]): Promise<unknown> {
  const { host, rpc } = cluster.ports.nn1
  return cluster.java('dfsadmin', 'nn1', ['-fs', `hdfs://${host}:${rpc}`, ...args])
}

/** Runs `act` while nn1 is held at that point of a `saveNamespace`. The save must then succeed. */
async function whileSaving(point: string, act: () => Promise<void>): Promise<void> {
  writeFileSync(fileOf(point), '')
  const saved = dfsadmin('-saveNamespace')
  await until('the save has begun', () => existsSync(fileOf(`${point}.reached`)))
  await act().finally(() => rmSync(fileOf(point)))
  await saved
}

/** Returns the text of `baton status` once it reports a transition that has run for `runningMs`. */
async function statusAfter(id: NameNodeId, runningMs: number): Promise<string> {
  const hasRun = async (): Promise<boolean> => {
    const { stdout } = await cluster.baton('status', ['--json'])
    return Number(/"runningMs": ?(\d+)/.exec(stdout)?.[1]) > runningMs
  }
  await until(`the transition of ${id} has run for ${runningMs} ms`, hasRun, {
    everyMs: 2000,
    withinMs: runningMs + 60_000,
  })
  return (await cluster.baton('status', [])).stdout.replaceAll(/\s+/g, ' ')
}

test('baton switchover is refused while the active NameNode runs saveNamespace', async () => {
  await dfsadmin('-safemode', 'enter')
  await whileSaving('hold-during-save', async () => {
    const { exitCode, stdout } = await cluster.baton('switchover', [])
    expect(stdout).toMatch(/NO {3}step-down of nn1 +not during saveNamespace/)
    expect(exitCode).toBe(1)
  })
  expect(kindsOf('nn1')).not.toContain('standbyStarted')
})

test('if the checks of baton switchover miss a saveNamespace that is just starting, the switchover waits for it instead of fencing', async () => {
  let switchover: ReturnType<typeof cluster.baton> | undefined
  await whileSaving('hold-before-save', async () => {
    // Only nn1 is in safe mode, so the switchover ends that protection and has to be forced.
    switchover = cluster.baton('switchover', ['--json', '--force'])
    expect(await statusAfter('nn1', 15_000)).toContain('nn1 is stepping down')
  })
  const ended = await switchover
  expect(ended?.exitCode).toBe(0)
  expect(JSON.parse(ended?.stdout ?? '').withoutActiveMs).toBeGreaterThan(15_000)
  expect(await cluster.probe.state('nn1')).toBe('standby')
  expect(kindsOf('nn2')).not.toContain('gracefulFenceStarted')
  await dfsadmin('-safemode', 'leave')
})

test("a controller does not interrupt its NameNode's transition to active, even if reading the missing edits takes more than 60 s", async () => {
  for (let count = 0; count < 400; count++) {
    expect(await cluster.probe.makeDirectory('nn2', `/directory-${count}`)).toBe(true)
  }
  const before = kindsOf('nn1').length
  writeFileSync(fileOf('slow-edits'), '')
  await cluster.nameNodes.get('nn2')?.kill()
  const status = await statusAfter('nn1', 65_000)
  expect(status).toMatch(/nn1 is catching up.* up to txid \d+ of \d+, has \d+ files/)
  rmSync(fileOf('slow-edits'))
  await cluster.untilActive('nn1')
  await until('the failover is logged', () =>
    kindsOf('nn1').slice(before).includes('failoverEnded'),
  )
  const transitions = kindsOf('nn1')
    .slice(before)
    .filter(kind => kind === 'activationStarted' || kind === 'standbyStarted')
  expect(transitions).toEqual(['activationStarted'])
  expect(await cluster.probe.exists('nn1', '/directory-399')).toBe(true)
}, 180_000)

test('stopping the only running controller leaves its NameNode active', async () => {
  const controller = cluster.controllers.get('nn1')
  controller?.signal('SIGUSR2')
  expect(await controller?.exited).toBe(0)
  expect(await cluster.probe.makeDirectory('nn1', '/after-the-stop')).toBe(true)
})
