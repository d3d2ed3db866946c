import { expect, test } from 'vitest'
import { outageText } from './expected-outage.ts'

const once = ms => ({ ms, leastMs: ms, mostMs: ms, count: 1 })

test.each([
  ['nothing was measured', undefined, undefined, /^an unknown time/],
  ['only an activation was measured', undefined, 6100, /^about 6\.1 s .* last activation/],
  ['the namespace has grown since the last switchover', once(300), 6100, /^about 6\.1 s/],
  ['a switchover includes the last activation', once(9300), 6100, /^9\.3 s .* like last time/],
])('the expected outage if %s', (_, expected, activationMs, text) => {
  expect(outageText(expected, activationMs)).toMatch(text)
})
