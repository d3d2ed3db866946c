import { expect, test } from 'vitest'
import { editDistance, nearest } from './nearest.ts'

test.each([
  ['datDir', 'dataDir', 1],
  ['dtaaDir', 'dataDir', 1],
  ['', 'abc', 3],
  ['kitten', 'sitting', 3],
  ['same', 'same', 0],
])('the edit distance between %s and %s is %i', (a, b, distance) => {
  expect(editDistance(a, b)).toBe(distance)
  expect(editDistance(b, a)).toBe(distance)
})

test('nearest() suggests a known word for a misspelled one only if the two are similar', () => {
  const known = ['dataDir', 'dataLogDir', 'tickTime']
  expect(nearest('datDir', known)).toBe('dataDir')
  expect(nearest('TICKTIME', known)).toBe('tickTime')
  expect(nearest('somethingElse', known)).toBeUndefined()
})
