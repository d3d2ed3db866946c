import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { LIMITS } from './one-active.ts'

test('the simulation excuses two active NameNodes only in cases that the manual lists', () => {
  const page = readFileSync(new URL('../../../deploy/failover.md', import.meta.url), 'utf8')
  const table = page.split(/^#+ /m).find(section => section.startsWith('Two active NameNodes\n'))
  const situations = LIMITS.map(({ situation }) => situation)
  expect(situations.filter(situation => !table?.includes(situation))).toEqual([])
})
