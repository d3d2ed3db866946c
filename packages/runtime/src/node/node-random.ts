import { randomBytes, randomInt } from 'node:crypto'
import type { Random } from '../random.ts'

/**
 * The real source of random values. It uses the system's cryptographic generator, because ZooKeeper
 * session passwords are generated from it.
 */
export const nodeRandom: Random = {
  int: below => (below <= 1 ? 0 : randomInt(below)),
  bytes: count => randomBytes(count),
}
