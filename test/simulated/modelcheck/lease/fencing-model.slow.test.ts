import { expect, test } from 'vitest'
import { runMany } from '../../worlds/run-many.ts'

// `models.full.test.ts` has all starts, and `known-bugs.txt` the mistakes that the model must find.
test.each([
  ['with every list of methods', [0, 1, 2, 3, 4, 5, 6, 7, 8], {}],
  ['after a host is cut off, and any one change', [0, 2], { lost: 1 }],
  ['after only the link between the NameNodes is cut, and any one change', [7], { lost: 1 }],
])('the fencing sequence keeps its rules %s', async (_, starts, bounds) => {
  const [found] = await runMany([{ model: 'successor', starts, bounds }])
  expect([found.failure, found.outcome]).toEqual([undefined, 'complete'])
})
