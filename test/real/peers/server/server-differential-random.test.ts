import { afterAll, beforeAll, test } from 'vitest'
import { QUICK_JAVA } from '../../../support/java.ts'
import { startPair } from './differential/pair.ts'
import type { Pair } from './differential/pair.ts'
import {
  compareRandomly,
  RANDOM_JAVA_FLAGS,
  RANDOM_LINES,
} from './differential/random-comparison.ts'

/**
 * The default number of request streams. Both servers are known to answer these seeds in the same
 * way.
 */
const STREAMS = import.meta.env.MODE === 'peers-all' ? 300 : 25

const seed = Number(process.env['BATON_SEED'] ?? 1)
const seconds = Number(process.env['BATON_SECONDS'] ?? 120)
const streamsMax = 'BATON_SECONDS' in process.env ? Infinity : STREAMS

let pair: Pair

beforeAll(async () => {
  pair = await startPair('random', RANDOM_LINES, { flags: [...QUICK_JAVA, ...RANDOM_JAVA_FLAGS] })
})

afterAll(() => pair.stop())

const more = 'more: BATON_SEED=1000000 BATON_SECONDS=1200'

test(
  `random requests get ZooKeeper's answers for up to ${seconds} s from seed ${seed} (${more})`,
  () => compareRandomly(pair, { seed, forMs: seconds * 1_000, streamsMax }),
  (seconds + 600) * 1_000,
)
