import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import { eventsIn } from '../../../support/controller-events.ts'
import { EditWriter } from '../../../support/edit-writer.ts'
import { FrozenDisk } from '../../../support/frozen-disk.ts'
import { HadoopCluster, otherThan } from '../../../support/hadoop-cluster.ts'
import type { NameNodeId } from '../../../support/hadoop-cluster.ts'
import { QUICK_JAVA } from '../../../support/java.ts'
import { ROOT, temporaryDirectory } from '../../../support/paths.ts'

/** The number of writing clients. It exceeds the NameNode's `dfs.namenode.handler.count`. */
const CLIENTS = 12
const LONG_S = 50
/**
 * The time limit of a failover: 12 s to prove the hang, plus the activation of the other NameNode,
 * plus a margin for a busy machine.
 */
const TAKEN_OVER_S = 20
/** A NameNode that somebody else holds gets the health timeout in place of those 12 s. */
const HELD_S = 45

const teardown = new Teardown()
let cluster: HadoopCluster
let writer: EditWriter
/** The file system that holds nn1's name directory, or undefined if mounting is not allowed. */
let disk: FrozenDisk | undefined

beforeAll(async () => {
  const { path, remove } = temporaryDirectory('disk')
  teardown.add(remove)
  disk = await FrozenDisk.create(path)
  teardown.add(() => disk?.close())
  const nn1 = `file://${disk === undefined ? path : disk.path}/name`
  cluster = await HadoopCluster.start({
    teardown,
    javaFlags: [...QUICK_JAVA, '-XX:+StartAttachListener'],
    nameNodeProgram: join(ROOT, 'test/real/peers/java/TroubledNameNode.java'),
    // All other keys have their defaults. Fencing always fails, because a NameNode that its own
    // controller has killed needs no fencing.
    hdfs: {
      'dfs.ha.fencing.methods': 'shell(/bin/false)',
      'dfs.namenode.name.dir.mycluster.nn1': nn1,
    },
  })
  await cluster.startControllers({ nn1: 'baton', nn2: 'baton' })
  writer = new EditWriter(cluster.probe, ['nn1', 'nn2'], 'edits', { threads: CLIENTS })
  teardown.add(() => writer.stop())
})

afterAll(() => teardown.run())

async function edits(count: number): Promise<void> {
  const before = writer.acknowledged.length
  await until(`${count} more edits`, () => writer.acknowledged.length >= before + count)
}

async function trouble(id: NameNodeId, what: string): Promise<void> {
  const file = join(cluster.directory, `trouble-${id}`)
  writeFileSync(file, what)
  await until(`${id} has begun: ${what}`, () => !existsSync(file), { everyMs: 10 })
}

const judgements = (id: NameNodeId): readonly string[] =>
  eventsIn(cluster.controllers.get(id)?.log ?? '').flatMap(event =>
    event.kind === 'silenceJudged' ? [event.verdict] : [],
  )

const attachCount = (id: NameNodeId): number =>
  eventsIn(cluster.controllers.get(id)?.log ?? '').filter(({ isAttach }) => isAttach).length

function expectHealthTimeout(seconds: number): void {
  expect(seconds).toBeGreaterThan(HELD_S)
  expect(seconds).toBeLessThan(TAKEN_OVER_S - 12 + HELD_S)
}

/**
 * Applies `harm` to the active NameNode, and returns the seconds until the other NameNode is
 * active. Checks that the old NameNode was killed, and restarts it.
 */
async function takenOver(harm: (active: NameNodeId) => unknown): Promise<number> {
  const old = await cluster.active()
  await edits(CLIENTS)
  await harm(old)
  const startedAt = performance.now()
  await cluster.untilActive(otherThan(old))
  const seconds = (performance.now() - startedAt) / 1000
  await disk?.thaw()
  expect(await cluster.nameNodes.get(old)?.exited).toBeGreaterThan(0)
  await edits(CLIENTS)
  await cluster.startNameNode(old)
  await cluster.untilStandby(old)
  return seconds
}

test('when the active NameNode is stopped with SIGSTOP, its controller kills it after 45 s, and the standby takes over without fencing', async () => {
  const old = await cluster.active()
  const seconds = await takenOver(id => cluster.nameNodes.get(id)?.signal('SIGSTOP'))
  process.stdout.write(`stopped: ${seconds.toFixed(1)} s\n`)
  expect(judgements(old)).toEqual(['stopped', 'stopped'])
  expectHealthTimeout(seconds)
})

test("when the active NameNode's threads are deadlocked, its controller kills it, and the standby takes over", async () => {
  const old = await cluster.active()
  const seconds = await takenOver(id => trouble(id, 'deadlock 0'))
  process.stdout.write(`deadlocked: ${seconds.toFixed(1)} s\n`)
  expect(judgements(old)).toEqual(['deadlock'])
  expect(attachCount(old)).toBe(2)
  expect(seconds).toBeLessThan(TAKEN_OVER_S)
})

test("the standby takes over when the active NameNode's file system stays frozen for 45 s, although that keeps that NameNode's process from exiting", async context => {
  if (disk === undefined) return context.skip('nothing may be mounted here')
  expect(await cluster.active()).toBe('nn1')
  const seconds = await takenOver(() => disk?.freeze())
  process.stdout.write(`frozen: ${seconds.toFixed(1)} s\n`)
  expect(judgements('nn1').at(-1)).toBe('disk')
  expectHealthTimeout(seconds)
})

test.each(['work', 'collect'])(
  'an active NameNode that is busy with a long operation or with garbage collection stays active (case: %s)',
  async what => {
    const active = await cluster.active()
    await edits(CLIENTS)
    const controllers = ['nn1', 'nn2'] as const
    const moves = (): number =>
      controllers.flatMap(id =>
        eventsIn(cluster.controllers.get(id)?.log ?? '').filter(
          ({ kind }) => kind === 'lockAcquired' || kind === 'electionLeft',
        ),
      ).length
    const before = moves()
    const judged = judgements(active).length
    writer.takeLongestGapMs()
    await trouble(active, `${what} ${LONG_S}`)
    await sleep(LONG_S * 1000)
    await edits(CLIENTS)
    const gap = writer.takeLongestGapMs() / 1000
    process.stdout.write(`${what}: no edit for ${gap.toFixed(1)} s\n`)
    expect(judgements(active).slice(judged)).toEqual(what === 'work' ? ['busy'] : [])
    expect(moves()).toBe(before)
    expect(await cluster.active()).toBe(active)
  },
)

test('no acknowledged edit is lost when hung NameNodes are killed', async () => {
  await writer.stop()
  expect(await writer.missingOn(await cluster.active())).toEqual([])
})
