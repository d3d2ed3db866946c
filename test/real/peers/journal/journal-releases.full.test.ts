import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { QuorumJournal } from '@baton/journal'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import { editOps, startOp } from '../../../support/edit-ops.ts'
import {
  expectFinalizedAlike,
  JournalNodeProcess,
  journalWriter,
  NAMESPACE,
} from '../../../support/journal-node-process.ts'
import { temporaryDirectory } from '../../../support/paths.ts'

/*
 * Tests JournalNodes of other Hadoop releases. Baton replaces one on its directory, and one whose
 * disk is lost, and must write the layout version of that cluster.
 */
const RELEASES = [
  { release: '2.10.2', layoutVersion: -63 },
  { release: '3.3.6', layoutVersion: -66 },
  { release: '3.5.0', layoutVersion: -67 },
]
const JOURNAL = 'ns1'
/**
 * A JournalNode with an empty disk waits for the longest of these timeouts, so the test shortens
 * them.
 */
const WAITS = ['start-segment', 'prepare-recovery', 'accept-recovery', 'finalize-segment']
const OTHER_WAITS = ['select-input-streams', 'get-journal-state', 'new-epoch', 'write-txns']

describe.each(RELEASES)('Hadoop $release', ({ release, layoutVersion }) => {
  const teardown = new Teardown()
  const nodes: JournalNodeProcess[] = []
  let nextTxid = 1

  beforeAll(async () => {
    const { path, remove } = temporaryDirectory(`hadoop-${release}`)
    teardown.add(remove)
    for (const name of ['jn1', 'jn2', 'jn3']) {
      const directory = join(path, name)
      nodes.push(await JournalNodeProcess.create({ directory, teardown, release }))
    }
    for (const node of nodes) await start(node, 'java')
  })

  afterAll(() => teardown.run())

  async function start(
    node: JournalNodeProcess,
    kind: 'java' | 'baton',
    more: Readonly<Record<string, string>> = {},
  ): Promise<void> {
    const shared = nodes.map(({ rpc }) => `${rpc.host}:${rpc.port}`).join(';')
    const waits = [...WAITS, ...OTHER_WAITS].map(name => [
      `dfs.qjournal.${name}.timeout.ms`,
      '2000',
    ])
    const hdfs = {
      ...Object.fromEntries(waits),
      'dfs.namenode.shared.edits.dir': `qjournal://${shared}/${JOURNAL}`,
      'dfs.journalnode.sync.interval': '500',
      ...more,
    }
    await node.start({ kind, hdfs })
  }

  function open(): QuorumJournal {
    const storageInfo = { ...NAMESPACE.storageInfo, layoutVersion }
    const writer = journalWriter(
      nodes.map(({ rpc }) => rpc),
      JOURNAL,
      { namespace: { ...NAMESPACE, storageInfo } },
    )
    teardown.add(() => writer.close())
    return writer
  }

  /** Writes and finalizes a segment, and runs `during` in the middle of it. */
  async function segment(writer: QuorumJournal, during = async () => {}): Promise<void> {
    const first = nextTxid
    await writer.startLogSegment(first, layoutVersion)
    await writer.journal(first, 1, startOp(first))
    await writer.journal(first + 1, 5, editOps(first + 1, 5))
    await during()
    await writer.journal(first + 6, 5, editOps(first + 6, 5))
    nextTxid += 11
    await writer.finalizeLogSegment(first, first + 10)
  }

  const listJournalFiles = (node: JournalNodeProcess): readonly string[] =>
    readdirSync(join(node.directoryOf(JOURNAL), 'current'))

  async function untilItHas(node: JournalNodeProcess, firstTxid: number): Promise<void> {
    const begin = `edits_${String(firstTxid).padStart(19, '0')}-`
    await until(`it has ${begin}`, () =>
      listJournalFiles(node).some(name => name.startsWith(begin)),
    )
  }

  test("Baton's JournalNode runs on the directory of a Java JournalNode that was restarted in the middle of a segment", async () => {
    const [node] = nodes as [JournalNodeProcess]
    const writer = open()
    await writer.format(false)
    await writer.recoverUnfinalizedSegments()
    await segment(writer)
    const unfinished = 'edits_inprogress_0000000000000000012'
    await segment(writer, async () => {
      // The writer waits only for a majority, so this JournalNode may still be behind.
      const path = join(node.directoryOf(JOURNAL), 'current', unfinished)
      const hasEdits = (): boolean => readFileSync(path).includes(editOps(13, 5))
      await until('it has written the edits', () => existsSync(path) && hasEdits())
      await node.stop()
      await start(node, 'java')
    })
    await segment(writer)
    // Before Hadoop 3.0, a JournalNode does not fetch the segments that it missed.
    if (!release.startsWith('2.')) await untilItHas(node, 12)
    expect(listJournalFiles(node)).toContain(unfinished)
    writer.close()
    await node.stop()
    await start(node, 'baton')
    const next = open()
    await next.recoverUnfinalizedSegments()
    await segment(next)
    await until('it has fetched the segment', () => !listJournalFiles(node).includes(unfinished))
    await untilItHas(node, 12)
    await untilItHas(node, 34)
    expectFinalizedAlike(nodes, JOURNAL)
    next.close()
  })

  test("a Baton JournalNode that lost its disk restores its journal with the cluster's layout version", async () => {
    const [, node] = nodes as [JournalNodeProcess, JournalNodeProcess]
    await node.stop()
    rmSync(node.edits, { recursive: true })
    await start(node, 'baton')
    const { child } = node
    await until('it waits for a segment', () => child.log.includes('has begun a new segment'))
    const next = open()
    await next.recoverUnfinalizedSegments()
    await segment(next)
    next.close()
    const path = join(node.directoryOf(JOURNAL), 'current', 'VERSION')
    await until('it is formatted', () => existsSync(path))
    const version = readFileSync(path, 'latin1')
    expect(version).toContain(`layoutVersion=${layoutVersion}\n`)
    expect(version).toContain('clusterID=c1\n')
    const writer = open()
    await writer.recoverUnfinalizedSegments()
    await segment(writer)
    expectFinalizedAlike(nodes, JOURNAL)
    writer.close()
  })

  test.runIf(release === '3.5.0')(
    'an empty Java JournalNode formats itself with the storage info of a Baton JournalNode',
    async () => {
      const [, , node] = nodes as [JournalNodeProcess, JournalNodeProcess, JournalNodeProcess]
      await node.stop()
      rmSync(node.edits, { recursive: true })
      await start(node, 'java', { 'dfs.journalnode.enable.sync.format': 'true' })
      const path = join(node.directoryOf(JOURNAL), 'current', 'VERSION')
      const hasCluster = (): boolean => readFileSync(path, 'latin1').includes('clusterID=c1\n')
      await until('it is formatted', () => existsSync(path) && hasCluster())
    },
  )

  test("Java's JournalNode starts again on the directories that Baton's JournalNodes have written", async () => {
    for (const node of nodes.slice(0, 2)) {
      await node.stop()
      await start(node, 'java')
    }
    const writer = open()
    await writer.recoverUnfinalizedSegments()
    await segment(writer)
    expectFinalizedAlike(nodes, JOURNAL)
    writer.close()
  })
})
