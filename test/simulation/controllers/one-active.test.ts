import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { LIMITS } from './one-active.ts'

test('the simulation excuses two active NameNodes only in cases that packages/zkfc/README.md lists', () => {
  const page = readFileSync(new URL('../../../packages/zkfc/README.md', import.meta.url), 'utf8')
  const situations = LIMITS.map(({ situation }) => situation)
  expect(situations.filter(situation => !page.includes(`\n| ${situation}`))).toEqual([])
})
