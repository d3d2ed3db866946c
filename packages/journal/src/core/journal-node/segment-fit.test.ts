import { expect, test } from 'vitest'
import { parseSegments, showSegments } from '../../../test/segment-notation.ts'
import { areRivals, describeMisfit, fitsFromPeer, judgeStart, overlapping } from './segment-fit.ts'

const one = text => parseSegments(text)[0]

/** A final `!` says that the last segment is being written. The list then does not have its end. */
function logOf(text, committedTxid = 0) {
  const segments = parseSegments(text)
  if (!text.endsWith('!')) return { segments, unused: [], committedTxid }
  const { firstTxid, lastTxid } = segments.at(-1)
  segments.at(-1).lastTxid = firstTxid - 1
  return { segments, unused: [], committedTxid, current: { firstTxid, nextTxid: lastTxid + 1 } }
}

test.each([
  ['4-6 7-9', {}, false],
  ['4-7 7-9', { committedTxid: 99, openTxid: 99 }, true],
  ['4-6 4-9', {}, true],
  ['4-9+ 7-8+', {}, false],
  ['4-6+ 7-9', {}, false],
  ['4-6+ 4-6', { committedTxid: 5 }, true],
  ['4-6+ 4-6', { committedTxid: 6 }, false],
  ['4-6+ 4-6', { newestTxid: 7 }, false],
  ['4-6+ 4-9', { committedTxid: 8 }, true],
  ['4-6+ 4-9', { committedTxid: 9 }, false],
  ['4-7+ 4-6', {}, true],
  ['4+ 4-6', {}, true],
  ['4-7+ 7-9', {}, true],
  ['4-7+ 4-6', { committedTxid: 7 }, true],
  ['4-7+ 4-6', { committedTxid: 8 }, false],
  ['4-7+ 7-9', { openTxid: 10 }, false],
  ['5-6+ 4-9', { committedTxid: 99, openTxid: 99 }, true],
])('of %s with %o, one may hide acknowledged edits of the other: %s', (pair, known, isRival) => {
  const [a, b] = parseSegments(pair)
  const progress = { committedTxid: 0, openTxid: 4, newestTxid: 4, ...known }
  expect([areRivals(a, b, progress), areRivals(b, a, progress)]).toEqual([isRival, isRival])
})

test.each(['', '2-3 4-4 7-9', '1-2 3-9+ 4-4+ 6-7+', '2-8+ 3-3+ 5-6+!', '1-3 4-3+'])(
  'the search for overlaps in "%s" finds what a look at every txid finds',
  text => {
    const ALL = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]
    const txidsOf = ({ firstTxid, lastTxid }) => ALL.slice(firstTxid - 1, lastTxid)
    for (const range of ALL.flatMap(a => ALL.slice(a - 1).map(b => one(`${a}-${b}`)))) {
      const isHit = segment => txidsOf(segment).some(txid => txidsOf(range).includes(txid))
      expect(overlapping(logOf(text), range)).toEqual(parseSegments(text).filter(isHit))
    }
  },
)

test.each([
  ['', '1-1', 'fits'],
  ['', '0-3', 'no valid txids'],
  ['', '4-3', 'no valid txids'],
  ['1-3', '3-6', 'begins at txid 1'],
  ['1-3 4-6+', '4-6', 'begins at txid 4'],
  ['4-6+ 7-9', '4-6', 'fits'],
  ['1-3 4-6+', '4-5', 'begins at txid 4'],
  ['4-6+ 8-9', '4-5', 'begins at txid 4'],
  ['4-6+ 8-9+', '4-5', 'fits'],
  ['4-6+!', '1-3', 'fits'],
  ['4-4+!', '4-4', 'begins at txid 4'],
  ['4-3+!', '4-4', 'before the open segment'],
  ['4-6+!', '8-9', 'before the open segment'],
])('in "%s", the verdict on a copy of %s is "%s"', (log, copy, verdict) => {
  expect(describeMisfit(logOf(log), one(copy)) ?? 'fits').toContain(verdict)
})

test.each([
  ['4-6+!', 1, '4-9', true],
  ['4-6+!', 1, '4-5', false],
  ['4-6+!', 1, '6-9', false],
  ['4-6+!', 2, '4-5', true],
  ['4-6+', 1, '4-5', true],
  ['4-6+ 6-7+!', 1, '4-5', true],
  ['4-6+ 8-9', 2, '4-8', false],
  ['4-6+', 2, '1-4', false],
])("%s of epoch 1, with epoch %i promised, takes a peer's %s: %s", (log, epoch, offered, fits) => {
  const state = { ...logOf(log, 99), writerEpoch: 1, promisedEpoch: epoch }
  expect(fitsFromPeer(state, one(offered))).toBe(fits)
})

test.each([
  // In use, not in use, committed; the result for a new writer, and for one that rolls its log.
  ['1-3 4-6', '', 0, '', ''],
  ['4-9+ 7-7+', '1-3 4-6 2+ 7+', 0, '', ''],
  ['1-3 4-7', '', 99, 'refused: 4-7', 'refused: 4-7'],
  ['4-6', '7-7', 99, 'refused: 7-7', 'refused: 7-7'],
  ['4-6', '4-7', 0, 'refused: 4-7', '4-7'],
  ['4-6 8-9', '12-13', 8, 'refused: 8-9', '8-9 12-13'],
  ['8-9 10-11', '', 0, 'refused: 8-9', '8-9 10-11'],
  ['4-6 8-9', '12-13', 13, '', ''],
  ['1-3+ 4-6', '3-5 8+', 0, '8+ 3-5', '8+ 3-5'],
])('no segment starts at 7 over "%s" or the copies "%s"', (used, unused, committed, ...results) => {
  const log = { ...logOf(used, committed), unused: parseSegments(unused) }
  const judge = isRoll => {
    const { obstacle, strangers } = judgeStart(log, { txid: 7, isRoll })
    return obstacle ? `refused: ${showSegments([obstacle])}` : showSegments(strangers)
  }
  expect([false, true].map(judge)).toEqual(results)
})
