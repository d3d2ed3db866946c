import fc from 'fast-check'
import { expect, test } from 'vitest'
import { AclCache } from './acl-cache.ts'
import { Slab } from './slabs.ts'
import { dataAt, LENGTH_BYTES, recordBytes, writeRecord } from './znode-record.ts'
import { ZnodeStore } from './znode-store.ts'

const SLAB_BYTES = 64 * 1024

test('compaction keeps the memory of the znode store below twice the size of the existing znodes', () => {
  let most = 0
  fc.assert(
    fc.property(fc.infiniteStream(fc.nat()), choices => {
      const sample = (below: number): number => Number(choices.next().value) % below
      const store = new ZnodeStore(new AclCache(), false)
      const live = new Map<string, number>()
      for (let i = 0; i < 4000; i++) {
        const name = String(sample(500))
        const id = live.get(name)
        const dataBytes = sample(20) === 0 ? 50_000 : sample(3_000)
        if (id === undefined) live.set(name, add(store, name, dataBytes))
        else if (sample(3) > 0) store.resizeData(id, dataBytes)
        else {
          store.remove(id)
          live.delete(name)
        }
        store.tidyUp(({ buffer, view }, at) => {
          const path = buffer.toString('latin1', at + LENGTH_BYTES, dataAt(view, at))
          return live.get(path) ?? 0
        })
      }
      const slabs = new Set([...live.values()].map(id => store.slabOf(id)))
      const [held, used] = [...slabs].reduce(
        ([all, some], slab) => [all + slab.buffer.length, some + slab.liveBytes],
        [0, 0],
      )
      expect(held).toBeLessThan(2 * used + 2 * SLAB_BYTES)
      most = Math.max(most, slabs.size)
    }),
    { numRuns: 10 },
  )
  expect(most).toBeGreaterThan(10)
})

function add(store: ZnodeStore, name: string, dataBytes: number): number {
  const id = store.add(recordBytes(name.length, dataBytes))
  const path = new Slab(name.length)
  path.buffer.write(name)
  const record = { path, pathBytes: name.length, data: Buffer.alloc(dataBytes), acl: -1 }
  writeRecord(store.slabOf(id), store.offsetOf(id), record)
  return id
}
