import { silentLogger } from '@baton/runtime'
import { expect, test } from 'vitest'
import { watchHeap } from './heap-watch.ts'

const MIB = 1024 * 1024
const heap = { heap_size_limit: 4144 * MIB, used_heap_size: 0 }

function watch(heapFlag) {
  const said = []
  const clock = { nowMs: 0, now: () => clock.nowMs, every: (_, run) => (clock.check = run) }
  const logger = {
    ...silentLogger,
    info: (_, text) => said.push(`info: ${text}`),
    warn: (_, text) => said.push(`warn: ${text}`),
  }
  watchHeap({ clock, logger, heapFlag, watchCount: () => 0 }, () => heap)
  return { said, clock }
}

test.each([
  ['-Xmx32g', /^warn: .* 4144 MB.* --max-old-space-size=32768 /],
  ['-XX:MaxHeapSize=8589934592', /^warn: .* --max-old-space-size=8192 /],
  ['-Xmx1000M', /^info: the JVM flag -Xmx1000M does not apply/],
])(
  'the JVM flag %s is reported, as a warning if it asks for more than Node allows',
  (flag, text) => {
    expect(watch(flag).said).toEqual([expect.stringMatching(text)])
  },
)

test('a nearly full heap is logged once a minute', () => {
  const { said, clock } = watch(undefined)
  const countsAt = (nowMs, usedMb) => {
    clock.nowMs = nowMs
    heap.used_heap_size = usedMb * MIB
    clock.check()
    return said.length
  }
  const counts = [countsAt(0, 3000), countsAt(1, 3400), countsAt(2, 3500), countsAt(60_001, 3500)]
  expect(counts).toEqual([0, 1, 1, 2])
  expect(said[0]).toMatch(/^warn: the heap is nearly full/)
})
