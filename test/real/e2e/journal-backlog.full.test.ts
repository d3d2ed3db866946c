import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { QuorumJournal } from '@baton/journal'
import { run, Teardown, until } from '../../support/child.ts'
import {
  segmentName,
  TimedWriter,
  writeBacklog,
  writeEpochs,
  writeVersion,
} from '../../support/journal-backlog.ts'
import {
  JournalNodeProcess,
  journalWriter,
  writeSegment,
} from '../../support/journal-node-process.ts'
import { BATON, temporaryDirectory } from '../../support/paths.ts'

/* A JournalNode with the segments of nine months without a checkpoint. */
const COUNT = 200_000
const LAST_TXID = 2 * COUNT
/** The limit is processor time, so that a busy machine does not matter. */
const STRETCH_MS_MAX = 100

const teardown = new Teardown()
let node: JournalNodeProcess
let current: string
let journal: QuorumJournal
let writer: TimedWriter

beforeAll(async () => {
  const { path: directory, remove } = temporaryDirectory('journal-backlog')
  teardown.add(remove)
  node = await JournalNodeProcess.create({ directory, teardown })
  current = join(node.directoryOf('ns'), 'current')
  writeBacklog(current, COUNT)
  writeEpochs(current)
  writeVersion(current)
  const uri = `qjournal://127.0.0.1:${node.rpc.port}/ns`
  const { pid } = await node.start({ hdfs: { 'dfs.namenode.shared.edits.dir': uri } })
  journal = journalWriter([node.rpc], 'ns')
  teardown.add(() => journal.close())
  await journal.recoverUnfinalizedSegments()
  await writeSegment(journal, LAST_TXID + 1, 1)
  writer = new TimedWriter(journal, LAST_TXID + 2, pid)
})

afterAll(() => teardown.run())

test.each([
  ['ls --segments', `${LAST_TXID - 1}`],
  ['tail', 'OP_'],
  ['recover --dry-run', `It would finalize segment ${LAST_TXID + 1}-`],
])('baton journal %s works, and does not hold up the writer', async (words, wanted) => {
  const env = { HADOOP_CONF_DIR: join(node.edits, '../conf') }
  const { longestCpuMs } = await writer.during(async () => {
    const ended = await run([...BATON, 'journal', ...words.split(' ')], { env, limitMs: 500_000 })
    expect(ended.exitCode, ended.stderr).toBe(0)
    expect(ended.stdout.includes(wanted), ended.stdout.slice(-500)).toBe(true)
  })
  expect(longestCpuMs).toBeLessThan(STRETCH_MS_MAX)
})

test('the writer goes on during a purge of almost all segments', async () => {
  const last = join(current, segmentName(LAST_TXID - 3, LAST_TXID - 2))
  const firstTxid = writer.nextTxid
  const { longestCpuMs } = await writer.during(async () => {
    journal.purgeLogsOlderThan(LAST_TXID - 1)
    await until('the files are gone', () => !existsSync(last), { withinMs: 500_000 })
  })
  expect(longestCpuMs).toBeLessThan(STRETCH_MS_MAX)
  expect(writer.nextTxid - firstTxid).toBeGreaterThan(100)
  expect(existsSync(join(current, segmentName(LAST_TXID - 1, LAST_TXID)))).toBe(true)
})
