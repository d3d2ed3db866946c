import { expect, test } from 'vitest'
import { renderPreflight } from './render-preflight.ts'

test('the brief form sums up the passed checks in one line, and keeps the failed and unknown ones', () => {
  const checks = [
    { name: 'pause', value: 'none', isOk: true },
    { name: 'JournalNodes', value: '3 of 3', isOk: true },
    { name: 'it cannot see', value: 'plug-ins', isOk: null, isStanding: true },
    { name: 'fencing of nn1', value: 'not tried', isOk: null },
    { name: 'safe mode of nn2', value: 'on', isOk: false },
  ]
  const plan = { from: { id: 'nn1' }, to: { id: 'nn2' }, checks, findings: [] }
  const page = { columns: 80, hasColours: false }
  expect(renderPreflight('c', plan, page, true)).toEqual([
    'c: from nn1 to nn2',
    '  ok   2 checks have passed  (--verbose lists all checks)',
    '  ?    fencing of nn1        not tried',
    '  NO   safe mode of nn2      on',
  ])
  expect(renderPreflight('c', plan, page, false)).toHaveLength(1 + checks.length)
})
