import { describe, expect, test } from 'vitest'
import { lastTxidOf } from './answers-before-loss.ts'
import type { PeerJournal } from './journal-peers.ts'
import { wantedSegments } from './wanted-segments.ts'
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

const choose = (told: readonly PeerJournal[]) => wantedSegments({ afterTurn: setImmediate }, told)

async function chosen(...told: readonly PeerJournal[]): Promise<readonly string[]> {
  const wanted = await choose(told)
  if (!wanted.ok) throw new Error(wanted.reason)
  return wanted.value.map(({ sources, firstTxid, lastTxid, isInProgress }) => {
    const state = isInProgress ? ' open' : ''
    const hosts = sources.map(({ address }) => address.host)
    return `${firstTxid}-${lastTxid}${state} of ${hosts.join(' or ')}`
  })
}

describe('choosing the segments to restore', () => {
  test('the restorer takes every finalized segment that any peer has', async () => {
    const found = await chosen(peer('a', 1, [1, 4], [5, 9]), peer('b', 1, [5, 9], [10, 12]))
    expect(found).toEqual(['1-4 of a', '5-9 of a or b', '10-12 of b'])
  })

  test('the restorer prefers a finalized copy to an in-progress copy, which it takes only if that has all the edits', async () => {
    expect(await chosen(peer('a', 2, [1, 9, 'open']), peer('b', 1, [1, 4]))).toEqual([
      '1-4 of b or a',
    ])
    expect(await chosen(peer('a', 2, [1, 3, 'open']), peer('b', 1, [1, 4]))).toEqual(['1-4 of b'])
  })

  test('the restorer prefers the in-progress copy of the newest writer, then the longest', async () => {
    const [old, newer, longest] = [
      peer('a', 1, [1, 99, 'open']),
      peer('b', 2, [1, 4, 'open']),
      peer('c', 2, [1, 5, 'open']),
    ]
    expect(await chosen(old, newer, longest)).toEqual(['1-5 open of c or b'])
    expect(await chosen(longest, old)).toEqual(['1-5 open of c'])
  })

  test('the restorer skips an in-progress segment whose txids are all in finalized segments', async () => {
    const found = await chosen(peer('a', 3, [1, 4], [5, 8]), peer('b', 1, [3, 6, 'open']))
    expect(found).toEqual(['1-4 of a', '5-8 of a'])
  })

  test('the restorer skips an empty in-progress segment', async () => {
    const found = await chosen(peer('a', 3, [1, 4], [5, 4, 'open']), peer('b', 3, [1, 4]))
    expect(found).toEqual(['1-4 of a or b'])
  })
})

test('the event loop keeps turning while the restorer chooses among 200,000 segments', async () => {
  const logs = Array.from({ length: 200_000 }, (_, at) => ({ startTxId: at + 1, endTxId: at + 1 }))
  const peers = ['a', 'b'].map(host => ({ ...peer(host, 1), logs }))
  let turnCount = 0
  const afterTurn = (run: () => void): void => void setImmediate(run, (turnCount += 1))
  expect((await wantedSegments({ afterTurn }, peers)).value).toHaveLength(200_000)
  expect(turnCount).toBeGreaterThan(100)
  expect(lastTxidOf(peers)).toBe(200_000)
})

describe('nothing is restored', () => {
  test('nothing is restored if the finalized copies of a segment conflict', async () => {
    expect((await choose([peer('a', 1, [1, 4]), peer('b', 1, [1, 5])])).reason).toBe(
      'a:8485 has finalized 1-4, b:8485 has finalized 1-5: the journal is not restored' +
        ' because these copies conflict',
    )
  })

  test('nothing is restored if a peer belongs to another namespace', async () => {
    const foreign = peer('b', 1, [1, 4])
    const info = { ...foreign.info, clusterID: 'c2' }
    expect((await choose([peer('a', 1, [1, 4]), { ...foreign, info }])).reason).toBe(
      'b:8485 belongs to another namespace',
    )
  })
})
