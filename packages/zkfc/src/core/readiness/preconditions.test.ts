import { expect, test } from 'vitest'
import { addPreconditions } from './preconditions.ts'

const READY = { isPossible: true, isConfirmed: true, obstacles: [] }
const judge = facts => addPreconditions('nn2', READY, { unreached: [], ...facts })

/** A directory can be written (+) or not (-). If it is required, it is R or X. */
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
])('with the directories "%s" and a minimum of %i, isPossible is %s', (states, countMin, isOk) => {
  const inUse = [...states].map((state, at) => ({
    path: `/name${at}`,
    isRequired: 'RX'.includes(state),
    fault: '-X'.includes(state) ? 'read-only file system' : undefined,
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

test('unknown facts and members that are not reached are no obstacle', () => {
  const unreached = [{ part: 'server', address: 'zk3:2181' }]
  expect(judge({ unreached })).toEqual({ ...READY, unreached })
})
