import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { IpcClient, QJournalProtocol } from '@baton/hadoop'
import type { QuorumJournal } from '@baton/journal'
import { createNodeRuntime } from '@baton/runtime/node'
import { mustRun, Teardown, until } from '../support/child.ts'
import {
  linkBacklog,
  segmentName,
  TimedWriter,
  writeBacklog,
  writeVersion,
} from '../support/journal-backlog.ts'
import type { JournalNodeKind } from '../support/journal-node-process.ts'
import { BATON, temporaryDirectory } from '../support/paths.ts'
import { beginSegment, JOURNAL_ID, openJournal } from './journal-edits.ts'
import { JournalRig } from './journal-rig.ts'

/** A NameNode keeps this many segments (`dfs.namenode.max.extra.edits.segments.retained`). */
const KEPT_COUNT = 10_000
const MISSED_COUNT = 20
const LONG = { everyMs: 50, withinMs: 3_600_000 }

/** The segments are written once for all runs, and each JournalNode gets links to them. */
let backlog: string | undefined

const currentOf = (rig: JournalRig): string => join(rig.directory, 'edits', JOURNAL_ID, 'current')
const fileOf = (rig: JournalRig, index: number): string =>
  join(currentOf(rig), segmentName(2 * index + 1, 2 * index + 2))

function quorumOf(rigs: readonly JournalRig[]): Record<string, string> {
  const hosts = rigs.map(({ address }) => `${address.host}:${address.port}`).join(';')
  return { 'dfs.namenode.shared.edits.dir': `qjournal://${hosts}/${JOURNAL_ID}` }
}

/** Returns a stopped JournalNode with an empty disk. */
async function stopped(kind: JournalNodeKind, teardown: Teardown): Promise<JournalRig> {
  const rig = await JournalRig.create(kind)
  teardown.add(() => rig.stop())
  return rig
}

/** Returns a stopped JournalNode with `count` segments. */
async function stoppedWith(kind: JournalNodeKind, count: number, teardown: Teardown) {
  const rig = await stopped(kind, teardown)
  if (backlog === undefined) {
    const { path, remove } = temporaryDirectory('bench-journal-backlog')
    process.once('exit', remove)
    writeBacklog((backlog = path), count, count)
  }
  linkBacklog(backlog, currentOf(rig))
  writeVersion(currentOf(rig))
  return rig
}

async function timed(work: () => Promise<unknown>): Promise<number> {
  const begunMs = performance.now()
  await work()
  return performance.now() - begunMs
}

/** Takes over as a new active NameNode does: recovers the last segment and begins the next one. */
async function takeOver(
  rigs: readonly JournalRig[],
  txid: number,
  teardown: Teardown,
): Promise<QuorumJournal> {
  const journal = openJournal(rigs.map(({ address }) => address))
  teardown.add(() => journal.close())
  await journal.recoverUnfinalizedSegments()
  await beginSegment(journal, txid)
  return journal
}

/** Measures one JournalNode with `count` segments. Returns the rows of `backlog` in their order. */
export async function measureBacklog(
  kind: JournalNodeKind,
  count: number,
): Promise<readonly number[]> {
  const teardown = new Teardown()
  const client = new IpcClient(createNodeRuntime(), { user: 'hdfs' })
  teardown.add(() => client.close())
  try {
    const rig = await stoppedWith(kind, count, teardown)
    const peer = await stoppedWith(kind, count, teardown)
    const open = ({ address }: JournalRig) =>
      client.call(
        address,
        QJournalProtocol.getJournalState,
        { jid: { identifier: JOURNAL_ID } },
        { rpcTimeoutMs: LONG.withinMs },
      )
    const startMs = await timed(() => rig.restart().then(() => open(rig)))
    await takeOver([rig], 2 * count + 1, teardown)
    let journal: QuorumJournal
    const recoveryMs = await timed(
      async () => (journal = await takeOver([rig], 2 * count + 2, teardown)),
    )
    const jmxMs = await timed(() => fetch(`${rig.httpUrl}/jmx`).then(answer => answer.text()))
    let writer = new TimedWriter(journal, 2 * count + 3, rig.pid)
    rig.configure(quorumOf([rig]))
    const ls = ['env', `HADOOP_CONF_DIR=${rig.configuration}`, ...BATON, 'journal', 'ls']
    const listing = await writer.during(() => mustRun(ls))
    const { memoryMB } = rig

    await rig.kill()
    for (let at = 0; at < MISSED_COUNT; at += 1) rmSync(fileOf(rig, count - 2 - at))
    await peer.restart().then(() => open(peer))
    rig.configure({ ...quorumOf([rig, peer]), 'dfs.journalnode.sync.interval': '3000' })
    await rig.restart()
    journal = await takeOver([rig], writer.nextTxid, teardown)
    writer = new TimedWriter(journal, writer.nextTxid + 1, rig.pid)
    const isSynced = (): boolean => existsSync(fileOf(rig, count - 2))
    const sync = await writer.during(() => until('the missed segments', isSynced, LONG))
    await peer.kill()

    const purgedCount = count - Math.min(KEPT_COUNT, count >> 1)
    const purge = await writer.during(async () => {
      journal.purgeLogsOlderThan(2 * purgedCount + 1)
      // Hadoop removes the files in any order, but answers the next edit only afterwards.
      await until('the purge', () => !existsSync(fileOf(rig, purgedCount - 1)), LONG)
    })
    const all = [listing, sync, purge]
    const cpuMs = kind === 'java' ? Number.NaN : Math.max(...all.map(one => one.longestCpuMs))
    const waits = [listing.tookMs, listing.longestMs, sync.tookMs, sync.longestMs]
    const purgeMs = Math.max(purge.tookMs, purge.longestMs)
    return [startMs, recoveryMs, jmxMs, ...waits, purgeMs, purge.longestMs, cpuMs, memoryMB]
  } finally {
    await teardown.run()
  }
}

/**
 * Restores an empty JournalNode from two others with `count` segments, while a writer uses those.
 * Returns the rows of `restore`. Hadoop 3.4 cannot restore a JournalNode.
 */
export async function measureRestore(
  kind: JournalNodeKind,
  count: number,
): Promise<readonly number[]> {
  if (kind === 'java') return []
  const teardown = new Teardown()
  try {
    const peers = [
      await stoppedWith(kind, count, teardown),
      await stoppedWith(kind, count, teardown),
    ]
    const blank = await stopped(kind, teardown)
    const calls =
      'start-segment write-txns select-input-streams prepare-recovery accept-recovery finalize-segment get-journal-state new-epoch'
    const noWait = calls.split(' ').map(call => [`dfs.qjournal.${call}.timeout.ms`, '1'])
    blank.configure({ ...quorumOf([...peers, blank]), ...Object.fromEntries(noWait) })
    for (const rig of peers) await rig.restart()
    await takeOver(peers, 2 * count + 1, teardown)
    await blank.restart()
    await until(
      'the wait for a new segment',
      () => blank.log.includes('has begun a new segment'),
      LONG,
    )
    const journal = await takeOver(peers, 2 * count + 2, teardown)
    const writer = new TimedWriter(journal, 2 * count + 3, peers[0].pid)
    const isRestored = (): boolean => blank.log.includes('restored a lost journal')
    const { tookMs, longestMs, longestCpuMs } = await writer.during(() =>
      until('the restore', isRestored, LONG),
    )
    return [tookMs, (blank.cpuSeconds * 1_000) / count, blank.memoryMB, longestMs, longestCpuMs]
  } finally {
    await teardown.run()
  }
}
