import { expect, test } from 'vitest'
import { TxnDigests } from './txn-digests.ts'

/** Returns the verdict after txns with these differences, each of which is compared twice. */
function differs(differences, { everyMs = 1_000, commitMs = 1 } = {}) {
  const digests = new TxnDigests()
  const verdicts = differences.map((difference, at) => {
    const [zxid, nowMs] = [at + 1, at * everyMs]
    digests.onProposal({ zxid, time: nowMs }, nowMs)
    digests.onCommit(zxid, nowMs + commitMs)
    digests.onCompared(zxid, difference)
    return digests.onCompared(zxid, difference)
  })
  return verdicts.at(-1)
}

test.each([
  ['one wrong digest', [0n, 7n], {}],
  ['wrong digests with a right one between them', [7n, 0n, 7n], {}],
  ['digests that are wrong in different ways', [7n, 8n, 9n], {}],
  ['an error that a burst of txns inherits', [7n, 7n, 7n, 7n], { everyMs: 10 }],
  ['an error that txns with slow commits inherit', [7n, 7n, 7n, 7n], { commitMs: 990 }],
  ['a difference that has ended', [7n, 7n, 0n], {}],
])('the trees do not count as different after %s', (_, differences, timing) => {
  expect(differs(differences, timing)).toBe(false)
})

test('the trees differ once two txns after a pause show the same difference', () => {
  expect([differs([7n, 7n]), differs([7n, 7n, 8n])]).toEqual([true, true])
})
