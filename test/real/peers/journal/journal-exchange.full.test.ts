import { setTimeout as sleep } from 'node:timers/promises'
import { readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import { EditWriter } from '../../../support/edit-writer.ts'
import { HadoopCluster, otherThan } from '../../../support/hadoop-cluster.ts'
import type { JournalNodeKind } from '../../../support/journal-node-process.ts'
import { openLocalSegments, PADDING } from './local-segments.ts'

/*
 * Replaces three restarted Java JournalNodes with Baton's on the same directories, one at a time,
 * and back, while a real NameNode writes. The NameNode must never lose its majority, which would
 * make it exit. After each round, the next active NameNode must have every acknowledged path.
 */
const IDS = ['nn1', 'nn2'] as const
const LOOKS = 60
const INDEXES = [0, 1, 2]

const teardown = new Teardown()
let cluster: HadoopCluster
let writer: EditWriter

beforeAll(async () => {
  cluster = await HadoopCluster.start({
    teardown,
    hdfs: {
      'dfs.ha.log-roll.period': '2',
      'dfs.ha.tail-edits.period': '1',
      'dfs.journalnode.sync.interval': '500',
    },
  })
  await cluster.startControllers({ nn1: 'baton', nn2: 'baton' })
  writer = new EditWriter(cluster.probe, IDS, 'exchange')
  teardown.add(() => writer.stop())
})

afterAll(() => teardown.run())

interface Held {
  readonly finalized: readonly number[]
  readonly inProgress: readonly number[]
}

/** Returns the first txid of each segment that a JournalNode has. */
function heldBy(index: number): Held {
  const names = readdirSync(join(cluster.journalDirectory(index), cluster.nameservice, 'current'))
  const txids = (pattern: RegExp): readonly number[] =>
    names.flatMap(name => Number(pattern.exec(name)?.[1] ?? [])).filter(txid => txid > 0)
  return { finalized: txids(/^edits_(\d+)-\d+$/), inProgress: txids(/^edits_inprogress_(\d+)$/) }
}

/**
 * Restarts a JournalNode as `kind` on the same directory, and waits until it has opened and
 * finalized one segment, and opened the next. Less proves nothing: the JournalNode may have copied a
 * finalized segment from the others, and a delayed call may open one whose edits it does not get.
 */
async function restart(index: number, kind: JournalNodeKind): Promise<void> {
  const before = await cluster.active()
  await cluster.journalNodes.get(index)?.stop()
  const newestOpen = (): number => Math.max(...heldBy(index).inProgress)
  const leftOpen = newestOpen()
  const child = await cluster.startJournalNode(index, kind)
  const watch = [child, ...cluster.nameNodes.values()]
  const opened = new Set<number>()
  const isBack = (): boolean => {
    const { finalized, inProgress } = heldBy(index)
    for (const txid of inProgress) if (txid > leftOpen) opened.add(txid)
    return [...opened].some(
      txid => finalized.includes(txid) && !inProgress.includes(txid) && newestOpen() > txid,
    )
  }
  await until(`JournalNode ${index} (${kind}) takes part again`, isBack, { watch })
  expect(await cluster.active()).toBe(before)
}

/** Kills the active NameNode, and checks that the other one has every acknowledged path. */
async function takeOver(): Promise<void> {
  const before = await cluster.active()
  await cluster.nameNodes.get(before)?.kill()
  const next = otherThan(before)
  const isActive = async () => (await cluster.probe.state(next)) === 'active'
  await until(`${next} is active`, isActive, { watch: [cluster.nameNodes.get(next)] })
  expect(await writer.missingOn(next)).toEqual([])
}

test('after a restart, a Java JournalNode can have both a finalized file and an in-progress file for the same segment', async () => {
  for (const index of INDEXES) {
    const isDouble = (): boolean => {
      const { finalized, inProgress } = heldBy(index)
      return inProgress.some(txid => finalized.includes(txid))
    }
    const hasLeftover = (): boolean => {
      const { finalized, inProgress } = heldBy(index)
      return inProgress.some(txid => txid <= Math.max(...finalized))
    }
    // Not every restart falls into the middle of a segment.
    const isDoubleAfterRestart = async (): Promise<boolean> => {
      await restart(index, 'java')
      for (let look = 0; look < LOOKS && hasLeftover() && !isDouble(); look++) await sleep(500)
      return isDouble()
    }
    await until(`JournalNode ${index} has both`, isDoubleAfterRestart)
  }
})

test('Baton replaces each Java JournalNode, and no edit is lost', async () => {
  for (const index of INDEXES) await restart(index, 'baton')
  const dead = await cluster.active()
  await takeOver()
  // The kill came just as a segment began, so the NameNode's own file may still lack its header. Such a
  // file makes the NameNode exit at its next activation, also with Hadoop's parts: see
  // `segment-without-header.full.test.ts`.
  for (const file of openLocalSegments(cluster, dead)) {
    if (readFileSync(file).every(byte => byte === PADDING)) rmSync(file)
  }
  await cluster.startNameNode(dead)
  await cluster.untilStandby(dead)
})

test("Java JournalNodes replace Baton's again one at a time, and no edit is lost", async () => {
  await restart(0, 'baton')
  for (const index of INDEXES) await restart(index, 'java')
  await takeOver()
})
