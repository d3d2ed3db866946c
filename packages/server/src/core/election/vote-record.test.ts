import { expect, test } from 'vitest'
import { VoteRecord } from './vote-record.ts'

const own = { leader: 1, peerEpoch: 2, zxid: 5 }
const ballot = more => ({ ...own, leader: 2, state: 'looking', electionEpoch: 7, ...more })
const close = (record, proposal) => record.close({ proposal, own, round: 7, mayLead: true }, 100)

test.each([
  [{ peerEpoch: 3, zxid: 4 }, 'has a later currentEpoch than server 1'],
  [{ zxid: 6 }, 'has a later zxid than server 1'],
  [{}, 'has the same currentEpoch and zxid as server 1, and the higher id'],
  [{ zxid: 4 }, 'has a quorum, and server 1 was late, is gone or may not lead'],
  [{ state: 'leading' }, 'was already the leader'],
])('the log says that a winner with %j %s', (more, reason) => {
  const record = new VoteRecord()
  record.add(2, ballot(more), 100)
  expect(close(record, ballot(more)).reason).toBe(`server 2 ${reason}`)
})

test('the log has the last vote of each server, without old votes and abstentions', () => {
  const record = new VoteRecord()
  record.add(2, ballot({ zxid: 4 }), 100)
  for (const voter of [2, 1]) record.add(voter, ballot(own), 101)
  record.add(3, ballot({ leader: 3 }), 99)
  record.add(4, ballot({ leader: 4, electionEpoch: 6 }), 100)
  record.add(5, ballot({ leader: 5, zxid: -1 }), 100)
  expect(close(record, own)).toMatchObject({
    votes: '1 for 1, 2 for 1',
    candidates: '1 (currentEpoch 2, zxid 0x5), 2 (currentEpoch 2, zxid 0x4)',
  })
})
