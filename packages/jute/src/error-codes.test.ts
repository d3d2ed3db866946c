import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { errorRows, OpCode } from './index.ts'

const readme = readFileSync(new URL('../README.md', import.meta.url), 'utf8').replaceAll(/ +/g, ' ')

test.each(errorRows)('the README lists the error %s with its code', (name, code, mayRetry) => {
  expect(readme).toContain(`| ${code} | \`${name}\` | ${mayRetry ? 'yes ' : ''}|`)
})

test.each(Object.entries(OpCode))(
  'the README lists the request type %s with its code',
  (name, code) => {
    expect(readme).toContain(`| ${code} | \`${name}\` |`)
  },
)
