import { OpCode } from '@baton/jute'
import { expect, test } from 'vitest'
import { bytes, dump, TxnMaker } from '../../../test/tree/txn-maker.ts'
import { MemoryDisk } from '../../../test/storage/memory-disk.ts'
import { fill, log, open, RecordingLogger } from '../../../test/storage/store.ts'

/** Writes a txn log. `wrong` is added to the digest of the last txn, to make it invalid. */
async function logged(more: (maker: TxnMaker) => void = () => {}, wrong = 0) {
  const disk = new MemoryDisk()
  const { store } = await open(disk)
  const maker = new TxnMaker()
  maker.createSession(7n)
  maker.createSession(8n)
  fill(maker, 40)
  more(maker)
  maker.closeSession(8n)
  const last = maker.made.pop()
  maker.made.push({ ...last, digest: last.digest + BigInt(wrong) })
  await log(store, maker.made)
  await store.close()
  return { disk, maker }
}

test('txns whose replay is postponed at startup give the same tree and sessions once they are applied', async () => {
  const { disk, maker } = await logged()
  const onReplayed: number[] = []
  const found = await open(disk, {
    mayStayBehind: true,
    onReplayed: zxid => onReplayed.push(zxid),
  })
  const { tree, sessions, replay, store } = found
  expect([replay.isBehind, tree.lastProcessedZxid, sessions.size]).toEqual([true, 0, 0])
  expect([found.lastZxid, found.replayedCount]).toEqual([maker.zxid, maker.made.length])
  expect(onReplayed).toEqual(maker.made.map(({ header }) => header.zxid))
  // The log continues after its last txn, and not after the last applied one.
  expect(store.appendedZxid).toBe(maker.zxid)
  replay.catchUp()
  expect([replay.isBehind, tree.lastProcessedZxid]).toEqual([false, maker.zxid])
  expect(dump(tree)).toBe(dump(maker.tree))
  expect([sessions.has(7n), sessions.has(8n)]).toEqual([true, false])
})

test('the replay at startup never postpones a reconfig or the txns before it', async () => {
  const config = { path: '/zookeeper/config', data: bytes('server.1=a:1:2'), version: -1 }
  const { disk, maker } = await logged(made => {
    made.apply({ type: OpCode.reconfig, body: config })
  })
  const { tree, replay } = await open(disk, { mayStayBehind: true })
  expect([replay.isBehind, tree.lastProcessedZxid]).toEqual([true, maker.zxid - 1])
  expect(Buffer.from(tree.get(config.path)?.data ?? []).toString()).toBe('server.1=a:1:2')
})

test('the replay reports a digest mismatch after all txns are applied', async () => {
  const { disk } = await logged(() => {}, 1)
  const logger = new RecordingLogger()
  const { replay } = await open(disk, { mayStayBehind: true }, logger)
  expect(logger.lines).toEqual([])
  replay.catchUp()
  expect(logger.lines).toEqual([expect.stringContaining('does not match the digest')])
})
