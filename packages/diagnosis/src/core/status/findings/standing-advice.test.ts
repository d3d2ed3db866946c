import { expect, test } from 'vitest'
import { putFaultsFirst } from './standing-advice.ts'

test('a dead JournalNode comes before the standing advice on fencing', () => {
  const rules = ['no-lease', 'fences-nothing', 'journalnode-down']
  const sorted = putFaultsFirst(rules.map(rule => ({ rule, severity: 'warning' })))
  expect(sorted.map(({ rule }) => rule)).toEqual(['journalnode-down', 'no-lease', 'fences-nothing'])
})
