import { expect, test } from 'vitest'
import { editOp } from '../../../../../test/support/edit-ops.ts'
import { StorageWorld } from '../../../test/storage-world.ts'
import { encodeHeader } from '../../core/edit-log/edit-log-ops.ts'
import { lastCommonTxid } from './segment-comparison.ts'

/** Builds a segment from txid 1, with one edit for each byte of `bodies`. */
const segment = bodies =>
  Buffer.concat([encodeHeader(-67), ...bodies.map((body, at) => editOp(at + 1, Buffer.of(body)))])

test.each([
  [[7, 7, 7], [7, 7, 7], 3],
  [[7, 7, 7], [7, 7], 2],
  [[7, 7, 7], [7, 8, 7], undefined],
])('the edits %j and %j agree up to txid %s, in either order', async (one, other, expected) => {
  const world = new StorageWorld()
  world.disk.put('/data/one', segment(one))
  world.disk.put('/data/other', segment(other))
  const paths = ['/data/one', '/data/other']
  for (const pair of [paths, paths.toReversed()]) {
    const range = { firstTxid: 1, lastTxid: 3 }
    expect(await world.run(({ disk }) => lastCommonTxid(disk, pair, range))).toBe(expected)
  }
})
