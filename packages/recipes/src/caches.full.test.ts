import { test } from 'vitest'
import { cacheThrough, OUTAGES } from '../test/busy-tree.ts'

test.each(Object.keys(OUTAGES))(
  'after %s, a cache of any depth matches the znodes on the server',
  async outage => {
    for (let seed = 1; seed <= 30; seed += 1) {
      await cacheThrough(outage, { depthMax: [0, 1, Infinity][seed % 3], seed })
    }
  },
)
