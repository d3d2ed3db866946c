import { describe, expect, test } from 'vitest'
import type { PeerJournal } from './journal-peers.ts'
import { wantedSegments } from './journal-restorer.ts'
import { NAMESPACE } from '../../../test/journal-world.ts'

type Log = readonly [firstTxid: number, lastTxid: number, state?: 'open']

function peer(host: string, writerEpoch: number, ...logs: readonly Log[]): PeerJournal {
  return {
    address: { host, port: 8485 },
    info: NAMESPACE.storageInfo,
    web: { httpPort: 8480 },
    promisedEpoch: writerEpoch,
    writerEpoch,
    committedTxid: 1,
    logs: logs.map(([startTxId, endTxId, state]) => {
      return { startTxId, endTxId, isInProgress: state === 'open' }
    }),
  }
}

function chosen(...told: readonly PeerJournal[]): readonly string[] {
  const wanted = wantedSegments(told)
  if (!wanted.ok) throw new Error(wanted.reason)
  return wanted.value.map(({ from, orFrom, firstTxid, lastTxid, isInProgress }) => {
    const state = isInProgress ? ' open' : ''
    const hosts = [from, ...orFrom].map(({ address }) => address.host)
    return `${firstTxid}-${lastTxid}${state} of ${hosts.join(' or ')}`
  })
}

describe('choosing the segments to restore', () => {
  test('the restorer takes every finalized segment that any peer has', () => {
    const found = chosen(peer('a', 1, [1, 4], [5, 9]), peer('b', 1, [5, 9], [10, 12]))
    expect(found).toEqual(['1-4 of a', '5-9 of a or b', '10-12 of b'])
  })

  test('the restorer prefers a finalized copy to an in-progress copy of any length', () => {
    expect(chosen(peer('a', 2, [1, 9, 'open']), peer('b', 1, [1, 4]))).toEqual(['1-4 of b'])
  })

  test('the restorer prefers the in-progress copy of the newest writer, then the longest', () => {
    const [old, newer, longest] = [
      peer('a', 1, [1, 99, 'open']),
      peer('b', 2, [1, 4, 'open']),
      peer('c', 2, [1, 5, 'open']),
    ]
    expect(chosen(old, newer, longest)).toEqual(['1-5 open of c'])
    expect(chosen(longest, old)).toEqual(['1-5 open of c'])
  })

  test('the restorer skips an in-progress segment whose txids are all in finalized segments', () => {
    const found = chosen(peer('a', 3, [1, 4], [5, 8]), peer('b', 1, [3, 6, 'open']))
    expect(found).toEqual(['1-4 of a', '5-8 of a'])
  })

  test('the restorer skips an empty in-progress segment', () => {
    const found = chosen(peer('a', 3, [1, 4], [5, 4, 'open']), peer('b', 3, [1, 4]))
    expect(found).toEqual(['1-4 of a or b'])
  })
})

describe('nothing is restored', () => {
  test('nothing is restored if the finalized copies of a segment conflict', () => {
    expect(wantedSegments([peer('a', 1, [1, 4]), peer('b', 1, [1, 5])]).reason).toBe(
      'a:8485 has finalized 1-4, b:8485 has finalized 1-5: the journal is not restored' +
        ' because these copies conflict',
    )
  })

  test('nothing is restored if a peer belongs to another namespace', () => {
    const foreign = peer('b', 1, [1, 4])
    const info = { ...foreign.info, clusterID: 'c2' }
    expect(wantedSegments([peer('a', 1, [1, 4]), { ...foreign, info }]).reason).toBe(
      'b:8485 belongs to another namespace',
    )
  })
})
