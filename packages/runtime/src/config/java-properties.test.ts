import { expect, test } from 'vitest'
import { parseProperties } from './java-properties.ts'

test('only an odd number of backslashes continues a line', () => {
  expect(parseProperties('a=1\\\n  2\\\\\nb=\\\\\\\n\\\\\nc=3')).toEqual([
    { key: 'a', value: '12\\', line: 1 },
    { key: 'b', value: '\\\\', line: 3 },
    { key: 'c', value: '3', line: 5 },
  ])
})

test('half a million continuation lines are read in linear time', { timeout: 20_000 }, () => {
  const [entry] = parseProperties(`a=${'x\\\n'.repeat(500_000)}`)
  expect(entry.value).toHaveLength(500_000)
})
