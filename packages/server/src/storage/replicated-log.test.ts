import { OpCode } from '@baton/jute'
import { expect, test } from 'vitest'
import type { FileTxnSnapLog } from './file-txn-snap-log.ts'
import { ReplicatedLog } from './replicated-log.ts'
import type { CommittedLog } from '../core/zab/committed-log.ts'

/** A minimal fake store. Appended txns are synced only when the test says so. */
class FakeStore {
  appendedZxid = 0
  syncedZxid = 0
  lastTxn = Buffer.alloc(0)

  append(header: { zxid: number }): void {
    this.appendedZxid = header.zxid
  }
  keepLastTxn(): void {}
}

function logOf(store: FakeStore, sync: () => Promise<void>) {
  const synced: number[] = []
  const failed: string[] = []
  const log = new ReplicatedLog({
    store: store as unknown as FileTxnSnapLog,
    recent: {} as CommittedLog,
    sync,
    onSynced: zxid => void synced.push(zxid),
    onFailed: error => void failed.push(error.message),
  })
  const append = (zxid: number): void => {
    const header = { clientId: 1n, cxid: 1, zxid, time: 0, type: OpCode.error }
    log.append({ header, txn: { type: OpCode.error, body: { err: -1 } } })
    log.kick()
  }
  return { log, synced, failed, append }
}

test.each(Array.from({ length: 8 }, (_, at) => at))(
  'a txn appended %i microtasks after a sync has ended is synced too',
  async microtasks => {
    const store = new FakeStore()
    const { log, synced, append } = logOf(store, () => {
      store.syncedZxid = store.appendedZxid
      return Promise.resolve()
    })
    append(1)
    for (let at = 0; at < microtasks; at++) await Promise.resolve()
    append(2)
    await log.settle()
    expect(synced.at(-1)).toBe(2)
  },
)

test('after a failed sync, no further sync starts and no caller waits forever', async () => {
  const store = new FakeStore()
  const { log, synced, failed, append } = logOf(store, () => Promise.reject(new Error('full')))
  append(1)
  await log.settle()
  append(2)
  await log.settle()
  expect([synced, failed]).toEqual([[], ['full']])
})

test('a log sync reports as durable exactly the txns that were appended before it began', async () => {
  const store = new FakeStore()
  const ends = []
  const { log, synced, append } = logOf(store, () => {
    const zxid = store.appendedZxid
    return new Promise(resolve => {
      ends.push(() => {
        store.syncedZxid = zxid
        resolve()
      })
    })
  })
  append(1)
  append(2)
  ends[0]()
  await Promise.resolve()
  expect(synced).toEqual([1])
  expect([...log.deliverUpTo(synced[0])].map(({ header }) => header.zxid)).toEqual([1])
  ends[1]()
  await log.settle()
  expect(synced).toEqual([1, 2])
})

test('delivering a txn out of order fails an assertion', () => {
  const { log, append } = logOf(new FakeStore(), () => new Promise(() => {}))
  append(1)
  append(2)
  expect(() => log.deliver(2)).toThrow('order')
})
