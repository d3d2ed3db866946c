import { expect, test } from 'vitest'
import { requireMajority } from '../spare/quorums.ts'
import { wordShortfall } from './shortfall-text.ts'

test.each([{}, { isJoining: true }, { isCutOff: true }, { isRefusing: true }])(
  'only other commands send their reader to baton status about a member with %j',
  state => {
    const members = [{ isHere: true }, {}, { fault: 'is out', ...state }].map((one, at) => ({
      address: `h${at}:1`,
      isVoter: true,
      ...one,
    }))
    for (const part of ['journalnode', 'server'])
      for (const isInChange of [false, true]) {
        const loss = { purpose: 'hostLoss', parts: [part] }
        const [shortfall] = requireMajority({ part, members }, loss, isInChange)
        const { remedy, remedyInStatus = remedy } = wordShortfall(shortfall, loss)
        expect(remedy).toContain('baton status')
        expect(remedyInStatus).not.toContain('baton status')
      }
  },
)
