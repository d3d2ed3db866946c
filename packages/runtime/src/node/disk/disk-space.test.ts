import { expect, test } from 'vitest'
import { hasNoRoom } from './disk-space.ts'

/** What `statfs` returned for an ext4 of 2 GB that root had filled. */
const FULL = {
  bsize: 4096,
  blocks: 498_138,
  bfree: 4096,
  bavail: 0,
  files: 131_072,
  ffree: 131_060,
}

test.each([
  ['a full ext4 has no room for root, although it counts free blocks', 0, {}, true],
  ["root has room in ext4's reserve for root", 0, { bfree: 20_000 }, false],
  ['another user has no room in that reserve', 1000, { bfree: 20_000 }, true],
  ['root has the room that all users have', 0, { bfree: 1000, bavail: 1000 }, false],
])('%s', (_, uid, space, isFull) => {
  expect(hasNoRoom({ ...FULL, ...space }, uid)).toBe(isFull)
})
