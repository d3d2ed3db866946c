import { expect, test } from 'vitest'
import { addPreconditions } from './preconditions.ts'

const READY = { isPossible: true, isConfirmed: true, obstacles: [] }
const judge = facts => addPreconditions('nn2', READY, { unreached: [], ...facts })

/** A directory can be written (+) or not (-). If it is required, it is R or X. H lacks a header. */
test.each([
  ['', 1, true],
  ['+', 1, true],
  ['-', 1, false],
  ['-+', 1, true],
  ['--', 1, false],
  ['-+', 2, false],
  ['+', 2, true],
  ['X+', 1, false],
  ['R-', 1, false],
  ['R-+', 1, true],
  ['H', 1, false],
  ['H+', 1, true],
  ['H-', 1, false],
])('with the directories "%s" and a minimum of %i, isPossible is %s', (states, countMin, isOk) => {
  const inUse = [...states].map((state, at) => ({
    path: `/name${at}`,
    isRequired: 'RX'.includes(state),
    fault: '-X'.includes(state) ? 'read-only file system' : undefined,
    headerless: state === 'H' ? ['edits_inprogress_1'] : [],
  }))
  expect(judge({ editDirectories: { inUse, countMin } }).isPossible).toBe(isOk)
})

test.each([
  [5, ['upgrade']],
  [7, []],
  [9, []],
])('a standby with the cTime %i beside one of 7 has the obstacles %j', (ownCTime, kinds) => {
  const { obstacles } = judge({ versions: { ownCTime, activeCTime: 7, activeId: 'nn1' } })
  expect(obstacles.map(({ kind }) => kind)).toEqual(kinds)
})

test('a missing header is an obstacle only for a standby, because a writer may be about to add it', () => {
  const inUse = [{ path: '/name', isRequired: false, headerless: ['edits_inprogress_1'] }]
  const facts = { unreached: [], editDirectories: { inUse, countMin: 1 } }
  expect(judge(facts).obstacles).toEqual([
    { kind: 'localSegment', text: 'nn2 has no valid header in /name/current/edits_inprogress_1' },
  ])
  const obstacles = [{ kind: 'election', text: 'nn2 is not a standby' }]
  expect(addPreconditions('nn2', { ...READY, obstacles }, facts).obstacles).toEqual(obstacles)
})

test.each([
  [0, 0, true],
  [1, 3, true],
  [2, 3, false],
  [2, 4, true],
  [3, 5, false],
])('with %i of %i web ports closed, isPossible is %s', (count, journalNodeCount, isPossible) => {
  const closed = Array.from({ length: count }, (_, at) => `jn${at}:8480`)
  expect(judge({ journalWebPorts: { closed, journalNodeCount } }).isPossible).toBe(isPossible)
})

test('unknown facts and members that are not reached are no obstacle', () => {
  const unreached = [{ part: 'server', address: 'zk3:2181' }]
  expect(judge({ unreached })).toEqual({ ...READY, unreached })
})

const webPorts = untestedCount => ({ closed: ['jn1:8480'], untestedCount, journalNodeCount: 3 })
test.each([
  [{ editDirectories: 'unanswered' }, ['the edit directories']],
  [{ editDirectories: { inUse: [{ isUnexamined: true }], countMin: 1 } }, ['the edit directories']],
  [{ journalWebPorts: webPorts(1) }, ["the JournalNodes' web ports"]],
  [{ journalWebPorts: webPorts(0) }, undefined],
  [{ versions: 'unanswered' }, ['the storage version']],
  [{ closedZnode: 'unanswered' }, ['the ACLs of the election']],
])('the facts %j are no obstacle, and leave unchecked: %j', (facts, unchecked) => {
  expect(judge(facts)).toEqual({ ...READY, unreached: [], unchecked })
})
