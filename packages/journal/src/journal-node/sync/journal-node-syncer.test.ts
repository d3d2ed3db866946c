import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { IpcClient, QJournalProtocol } from '@baton/hadoop'
import { silentLogger } from '@baton/runtime'
import type { Address } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { httpFetch, QuorumJournal, type JournalNode } from '../../index.ts'
import { JournalNodeSyncer } from './journal-node-syncer.ts'
import { NAMESPACE, startOp } from '../../../test/journal-world.ts'
import { loopbackConfig, startTestJournalNode } from '../../../test/test-journal-node.ts'

/*
 * These tests write to two JournalNodes separately, so that one lacks segments that the other has.
 */
const JOURNAL = 'ns1'
const runtime = createNodeRuntime()
const client = new IpcClient(runtime, { user: 'hdfs' })
let root: string
let whole: JournalNode
let behind: JournalNode

async function start(name: string): Promise<JournalNode> {
  const config = loopbackConfig(join(root, name))
  return startTestJournalNode({ runtime, config })
}

async function writerTo(address: Address): Promise<QuorumJournal> {
  const writer = new QuorumJournal({
    runtime,
    journalNodes: [address],
    journalId: JOURNAL,
    namespace: NAMESPACE,
    user: 'hdfs',
    transfer: httpFetch(runtime),
  })
  await writer.format(false)
  await writer.recoverUnfinalizedSegments()
  return writer
}

/** Writes a segment with one edit. */
async function write(writer: QuorumJournal, txid: number): Promise<void> {
  await writer.startLogSegment(txid, -67)
  await writer.journal(txid, 1, startOp(txid))
  await writer.finalizeLogSegment(txid, txid)
}

const fileOf = (txid: number): string => {
  const digits = String(txid).padStart(19, '0')
  return `edits_${digits}-${digits}`
}

function segmentsOf(name: string): readonly string[] {
  const files = readdirSync(join(root, name, JOURNAL, 'current'))
  return files.filter(file => file.startsWith('edits_')).sort()
}

const contentOf = (node: string, name: string): Buffer => {
  return readFileSync(join(root, node, JOURNAL, 'current', name))
}

beforeAll(async () => {
  root = mkdtempSync(join(tmpdir(), 'baton-journal-syncer-'))
  whole = await start('whole')
  behind = await start('behind')
})

afterAll(async () => {
  await client.close()
  await Promise.all([whole.stop(), behind.stop()])
  rmSync(root, { recursive: true, force: true })
})

test('the syncer copies missed segments unchanged, up to the committed txid that is known locally', async () => {
  const writer = await writerTo(whole.rpcAddress)
  for (const txid of [1, 2, 3]) await write(writer, txid)
  writer.close()
  const other = await writerTo(behind.rpcAddress)
  await write(other, 1)
  other.close()
  const journal = await behind.journal(JOURNAL, undefined)
  const fetched: string[] = []
  const syncUntil = async (committedTxId: number): Promise<void> => {
    const journalId = { identifier: JOURNAL }
    const reqInfo = { journalId, epoch: 1, ipcSerialNumber: 100 + committedTxId, committedTxId }
    const { heartbeat } = QJournalProtocol
    await client.call(behind.rpcAddress, heartbeat, { reqInfo }, { rpcTimeoutMs: 60_000 })
    const syncer = new JournalNodeSyncer({
      clock: runtime.clock,
      logger: silentLogger,
      journal,
      client,
      intervalMs: 100,
      config: { isRestored: true, majorityWaitMsMax: 0 },
      peers: { journalId: JOURNAL, nameServiceId: undefined, all: [] },
      others: [whole.rpcAddress],
      fetch: (url, limits, onBytes) => {
        fetched.push(new URL(url).searchParams.get('segmentTxId') ?? '')
        return httpFetch(runtime)(url, limits, onBytes)
      },
    })
    syncer.start()
    const synced = (): number => journal.metrics.editLogsSynced
    await expect.poll(synced, { timeout: 60_000 }).toBe(committedTxId - 1)
    await syncer.stop()
  }
  await syncUntil(2)
  expect(fetched).toEqual(['2'])
  expect(segmentsOf('behind')).toEqual([1, 2].map(fileOf))
  await syncUntil(3)
  expect(fetched).toEqual(['2', '3'])
  for (const name of [1, 2, 3].map(fileOf)) {
    const [one, two] = ['whole', 'behind'].map(node => contentOf(node, name))
    expect(two?.equals(one ?? Buffer.alloc(0)), name).toBe(true)
  }
})

test('a segment that was deleted on the other JournalNode does not block later segments', async () => {
  const [source, target] = [await start('source'), await start('target')]
  onTestFinished(async () => void (await Promise.all([source.stop(), target.stop()])))
  for (const [node, txids] of [
    [source, [1, 2, 3]],
    [target, [4]],
  ]) {
    const writer = await writerTo(node.rpcAddress)
    for (const txid of txids) await write(writer, txid)
    writer.close()
  }
  const reqInfo = {
    journalId: { identifier: JOURNAL },
    epoch: 1,
    ipcSerialNumber: 100,
    committedTxId: 4,
  }
  const { heartbeat } = QJournalProtocol
  await client.call(target.rpcAddress, heartbeat, { reqInfo }, { rpcTimeoutMs: 60_000 })
  rmSync(join(root, 'source', JOURNAL, 'current', fileOf(1)))
  const syncer = new JournalNodeSyncer({
    clock: runtime.clock,
    logger: silentLogger,
    journal: await target.journal(JOURNAL, undefined),
    client,
    intervalMs: 10,
    config: { isRestored: true, majorityWaitMsMax: 0 },
    peers: { journalId: JOURNAL, nameServiceId: undefined, all: [] },
    others: [source.rpcAddress],
    fetch: httpFetch(runtime),
  })
  syncer.start()
  onTestFinished(() => syncer.stop())
  await expect.poll(() => segmentsOf('target'), { timeout: 20_000 }).toEqual([2, 3, 4].map(fileOf))
})
