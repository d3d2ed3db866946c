import { expect, test } from 'vitest'
import { observed } from '../../test/observed.ts'
import { hasAnswered, mayBeNeeded, reasonsNotToStop, whyNotReady } from './quorum.ts'

const HERE = { address: 'h1', isHere: true, isVoter: true }
const UP = { address: 'h2', isHere: false, isVoter: true }
const DOWN = { ...UP, fault: 'is down' }
const STANDBY = { id: 'nn1', isHere: true, state: 'standby' }
const SILENT = { id: 'nn1', isHere: true, fault: 'does not answer' }
const ACTIVE = { id: 'nn2', isHere: false, state: 'active' }
const UNSEEN = { id: 'nn2', isHere: false }
const FAILED = { failure: 'the probe has failed' }

const group = (members, nameNodes = [STANDBY, ACTIVE]) => ({
  name: '',
  journalnode: members,
  server: members,
  nameNodes,
})
const view = (...nameservices) => ({ nameservices: nameservices.map(observed), otherJournals: [] })
const quorum = (...members) => view(group(members))
const pair = (...nameNodes) => view(group([], nameNodes))

/** The playbooks decide by the kind, and `--accept` overrides only a refusal with a risk. */
const refusals = (part, seen, isUndo = false) =>
  reasonsNotToStop(part, seen, isUndo).map(({ kind = 'other', risk }) =>
    risk === undefined ? kind : `${kind} unless ${risk}`,
  )

test.each([
  ['the state is unknown', 'server', FAILED, ['unseen']],
  ['the files do not name this host', 'journalnode', quorum(UP, UP, UP), ['unseen']],
  ['it is the only one', 'journalnode', quorum(HERE), ['majority']],
  ['it is the only one', 'server', quorum(HERE), []],
  ['it is one of two', 'server', quorum(HERE, UP), ['majority']],
  ['it is an observer', 'server', quorum({ ...HERE, isVoter: false }, UP, DOWN), []],
  ['the third is an observer', 'server', quorum(HERE, UP, { ...UP, isVoter: false }), ['majority']],
  ['another is down', 'journalnode', quorum(HERE, UP, DOWN), ['majority']],
  [
    'another is joining',
    'journalnode',
    quorum(HERE, UP, { ...DOWN, isJoining: true }),
    ['majority'],
  ],
  [
    'another refuses to report its state',
    'server',
    quorum(HERE, UP, { ...DOWN, isRefusing: true }),
    ['majority unless unverified'],
  ],
  ['its NameNode is active', 'zkfc', pair({ ...STANDBY, state: 'active' }), ['active']],
  ['it does not answer', 'namenode', pair(SILENT, ACTIVE), ['other']],
  ['its NameNode does not answer', 'zkfc', pair(SILENT, ACTIVE), []],
  ['no NameNode is active', 'namenode', pair(STANDBY, UNSEEN), ['other']],
  [
    'only NameNodes of other hosts exist, and none answers',
    'journalnode',
    view(group([HERE, UP, UP], [UNSEEN, UNSEEN])),
    ['other unless unverified'],
  ],
])('if %s, the stop of the %s gets the right refusals', (_, part, seen, expected) => {
  expect(refusals(part, seen)).toEqual(expected)
})

test('during an outage, only controllers and coordination servers may go back to Java', () => {
  const seen = view(group([HERE, UP, UP], [STANDBY, UNSEEN]))
  const parts = ['zkfc', 'server', 'journalnode', 'namenode']
  expect(parts.filter(part => refusals(part, seen, true).length === 0)).toEqual(['zkfc', 'server'])
})

test('a daemon may be needed if any nameservice needs it', () => {
  expect(mayBeNeeded('journalnode', quorum(HERE, UP, UP))).toBe(false)
  expect(mayBeNeeded('journalnode', view(group([HERE, UP, UP]), group([HERE, UP, DOWN])))).toBe(
    true,
  )
  expect(mayBeNeeded('namenode', pair(STANDBY, UNSEEN))).toBe(false)
  expect(mayBeNeeded('namenode', pair({ ...STANDBY, state: 'active' }, UNSEEN))).toBe(true)
})

test('a new daemon does not count while the view fails, omits it, or shows its fault', () => {
  const edits = { first: quorum({ ...HERE, lastTxid: 1 }), segmentCount: 1 }
  const why = seen => whyNotReady('journalnode', seen, edits)
  expect(why(quorum({ ...HERE, lastTxid: 2 }))).toBeUndefined()
  expect(why(quorum({ ...HERE, lastTxid: 2, fault: 'lags' }))).toBe(
    'it does not report its state (lags)',
  )
  expect(why(quorum(UP))).toBe('its files do not name this host')
  expect(why(FAILED)).toBe(FAILED.failure)
})

test('a JournalNode has answered only if it has done so for all its journals', () => {
  const answered = group([{ ...HERE, lastTxid: 1 }])
  expect(hasAnswered(view(answered))).toBe(true)
  expect(hasAnswered(view(answered, group([HERE])))).toBe(false)
  expect(hasAnswered(FAILED)).toBe(false)
})
