import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { LIMITS } from './one-active.ts'
import { RISKS } from './risks.ts'

function readSection(page, heading) {
  const text = readFileSync(new URL(`../../../../${page}`, import.meta.url), 'utf8')
  const [marks] = heading.split(' ')
  return text.split(`\n${heading}\n`)[1].split(`\n${marks} `)[0]
}

test('the simulation excuses two active NameNodes only in cases that the manual lists', () => {
  const table = readSection('deploy/manual/failover.md', '### Two active NameNodes')
  expect(LIMITS.filter(({ situation }) => !table.includes(situation))).toEqual([])
})

test('every other exception of a checker is one of the remaining risks', () => {
  const risks =
    readSection('deploy/manual/failover.md', '## Remaining risks') +
    readSection('packages/zkfc/README.md', '## Known limits')
  expect(Object.values(RISKS).filter(sentence => !risks.includes(sentence))).toEqual([])
})
