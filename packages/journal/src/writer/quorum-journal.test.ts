import { describe, expect, test } from 'vitest'
import { QuorumError } from '../index.ts'
import { ops, segmentOps, startOp } from '../../test/journal-world.ts'
import { QuorumCluster } from '../../test/quorum-cluster.ts'

const NAMES = ['jn1', 'jn2', 'jn3']

async function caught(promise: Promise<unknown>): Promise<QuorumError> {
  const error = await promise.catch((thrown: unknown) => thrown)
  if (!(error instanceof QuorumError)) throw new Error(`no QuorumError: ${String(error)}`)
  return error
}

describe('a writer of a journal on three JournalNodes', () => {
  test('all three JournalNodes have identical files after a writer has written and finalized a segment', async () => {
    const cluster = new QuorumCluster({ seed: 1 })
    const writer = await cluster.writer()
    expect(await writer.run(journal => journal.hasSomeData())).toBe(false)
    await writer.run(journal => journal.format(false))
    expect(await writer.run(journal => journal.hasSomeData())).toBe(true)
    await writer.run(journal => journal.recoverUnfinalizedSegments())
    await writer.segment(1)
    await writer.run(journal =>
      Promise.all([
        journal.journal(2, 1, ops(2, 1)),
        journal.journal(3, 1, ops(3, 1)),
        journal.journal(4, 3, ops(4, 3)),
      ]),
    )
    await writer.run(journal => journal.finalizeLogSegment(1, 6))
    await cluster.sim.runFor(1_000)
    const name = 'edits_0000000000000000001-0000000000000000006'
    for (const node of NAMES) {
      expect(cluster.segments(node)).toEqual([name])
      expect(Buffer.from(cluster.content(node, name)).subarray(8)).toEqual(segmentOps(1, 6))
    }
    expect(writer.journal.committedTxid).toBe(6)
  })

  test('a writer can write after a firewall has forgotten its idle connections', async () => {
    const cluster = new QuorumCluster({ seed: 1 })
    const writer = await cluster.activeWriter()
    await writer.segment(1)
    await cluster.sim.runFor(11_000)
    for (const name of NAMES) cluster.sim.network.forget('nn1', name)
    await writer.write(2)
    expect(writer.journal.committedTxid).toBe(2)
  })

  test('no acknowledged edit is lost when a writer dies and another writer takes over', async () => {
    const cluster = new QuorumCluster({ seed: 2 })
    const first = await cluster.activeWriter()
    await first.segment(1, 2)
    cluster.kill('jn3')
    await first.write(3, 4)
    first.process.kill()
    cluster.startNode('jn3')
    cluster.kill('jn1')
    const second = await cluster.writer()
    await second.run(journal => journal.recoverUnfinalizedSegments())
    expect(second.journal.epoch).toBe(2)
    const { lastTxid } = await second.read(1)
    expect(lastTxid).toBe(4)
    await second.segment(5)
    const recovered = 'edits_0000000000000000001-0000000000000000004'
    const [one, other] = ['jn2', 'jn3'].map(node => Buffer.from(cluster.content(node, recovered)))
    expect(other?.equals(one ?? new Uint8Array(0))).toBe(true)
  })

  test('a writer stops with a fencing error after another writer takes over', async () => {
    const cluster = new QuorumCluster({ seed: 3 })
    const old = await cluster.activeWriter()
    await old.segment(1)
    const young = await cluster.writer()
    await young.run(journal => journal.recoverUnfinalizedSegments())
    const error = await caught(old.write(2))
    expect(error.kind).toBe('fenced')
    expect(error.message).toContain('a newer writer was promised epoch 2')
    expect(await old.run(journal => journal.whenEnded)).toBe(error)
    expect((await young.read(1)).lastTxid).toBe(1)
  })

  test('a writer continues without one JournalNode, which rejoins with the next segment', async () => {
    const cluster = new QuorumCluster({ seed: 4 })
    const wanted: string[] = []
    const onRollWanted = (node: string): void => void wanted.push(node)
    const writer = await cluster.activeWriter({ onRollWanted })
    await writer.segment(1)
    await cluster.restart('jn2')
    await writer.write(2)
    await cluster.sim.runFor(3_000)
    expect(wanted).toEqual(['jn2:8485'])
    await writer.run(journal => journal.finalizeLogSegment(1, 2))
    await writer.segment(3)
    await cluster.sim.runFor(1_000)
    const inProgress = 'edits_inprogress_0000000000000000003'
    expect(cluster.segments('jn2')).toContain(inProgress)
    const bytes = cluster.content('jn2', inProgress)
    expect(Buffer.from(bytes).subarray(8, 8 + startOp(3).length)).toEqual(Buffer.from(startOp(3)))
  })

  test('a writer disconnects from a JournalNode that hangs and continues with the others', async () => {
    const cluster = new QuorumCluster({ seed: 5 })
    const writer = await cluster.activeWriter()
    await writer.segment(1)
    cluster.nodes.get('jn3')?.process.pause()
    for (let txid = 2; txid <= 5; txid += 1) await writer.write(txid)
    await cluster.sim.runFor(30_000)
    expect(writer.journal.progress[2]?.isOutOfSync).toBe(true)
    cluster.nodes.get('jn3')?.process.resume()
    await writer.run(journal => journal.finalizeLogSegment(1, 5))
    await writer.segment(6)
    await cluster.sim.runFor(10_000)
    expect(writer.journal.progress[2]).toMatchObject({ isOutOfSync: false, ackedTxid: 6 })
  })

  test('a writer is refused by JournalNodes of another namespace', async () => {
    const cluster = new QuorumCluster({ seed: 6 })
    await cluster.activeWriter()
    const storageInfo = { layoutVersion: -67, namespceID: 8, clusterID: 'c1', cTime: 0 }
    const namespace = {
      buildVersion: 'b',
      unused: 0,
      blockPoolID: 'BP-2',
      softwareVersion: '3.4.3',
      storageInfo,
    }
    const other = await cluster.writer({ namespace })
    const error = await caught(other.run(journal => journal.recoverUnfinalizedSegments()))
    expect(error.message).toContain('Incompatible namespaceID')
  })

  test('a writer leaves no timer or connection behind when it is closed', async () => {
    const cluster = new QuorumCluster({ seed: 7 })
    const writer = await cluster.activeWriter()
    await writer.segment(1)
    cluster.nodes.get('jn3')?.process.pause()
    const outcome = writer.begin(journal => journal.journal(2, 1, ops(2, 1)))
    writer.journal.close()
    await cluster.sim.runFor(100)
    expect(outcome.error).toBeInstanceOf(QuorumError)
    expect((await writer.run(journal => journal.whenEnded)).kind).toBe('ended')
    const turns = writer.process.turnCount
    await cluster.sim.runFor(60_000)
    expect(writer.process.turnCount).toBe(turns)
  })
})
