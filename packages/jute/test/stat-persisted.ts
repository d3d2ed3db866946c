import { int, long, long64, record, type TypeOf } from '../src/types.ts'

/**
 * The 60-byte stat in a snapshot. It omits `dataLength` and `numChildren`, because they can be
 * computed from the znode's data and children.
 */
export const StatPersisted = record('StatPersisted', {
  czxid: long,
  mzxid: long,
  ctime: long,
  mtime: long,
  version: int,
  cversion: int,
  aversion: int,
  ephemeralOwner: long64,
  pzxid: long,
})
export type StatPersisted = TypeOf<typeof StatPersisted>
