import fc from 'fast-check'
import { expect, test } from 'vitest'
import { ensemble } from '../../../test/zab/packets.ts'
import { jointly } from '../membership/quorum-verifier.ts'
import { loggedByQuorum } from './outstanding-proposals.ts'

/**
 * A naive reference: it tries every zxid, and counts the voters of each configuration that have it.
 */
function committedByCounting(zxids: readonly number[], sizes: readonly number[]): number {
  const isCommitted = (zxid: number): boolean =>
    sizes.every(size => zxids.slice(0, size).filter(own => own >= zxid).length > size / 2)
  return Math.max(0, ...zxids.filter(isCommitted))
}

test('a txn is committed exactly when a majority of each configuration has logged it', () => {
  const logs = fc.array(fc.nat(5), { maxLength: 8 })
  const lists = fc.array(fc.integer({ min: 1, max: 7 }), { minLength: 1, maxLength: 2 })
  fc.assert(
    fc.property(logs, lists, (zxids, sizes) => {
      const [own, ...others] = sizes.map(size => ensemble(size))
      const logged = zxids.map((zxid, at) => ({ sid: at + 1, zxid }))
      expect(loggedByQuorum(logged, jointly(own, others))).toBe(committedByCounting(zxids, sizes))
    }),
  )
})
