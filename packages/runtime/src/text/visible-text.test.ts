import { expect, test } from 'vitest'
import { visibleLine, visibleText } from '../index.ts'

test.each([
  ['two\n\tlines\r\n, ä, 漢字, שלום and 🙂', 'two\n\tlines\r\n, ä, 漢字, שלום and 🙂'],
  ['\x1b[31mred\x07\r', '\\x1b[31mred\\x07\\x0d'],
  ['\x9b2J\x7f', '\\u009b2J\\u007f'],
  ['moved by \u202enn1\u2066', 'moved by \\u202enn1\\u2066'],
])('visibleText shows %j as %j', (text, shown) => {
  expect(visibleText(text)).toBe(shown)
})

test('JSON text parses to the same value after its control characters are escaped', () => {
  const value = { reason: 'a\u202eb\x9b\x1b\n"\\' }
  const text = visibleText(JSON.stringify(value, undefined, 2))
  expect(text).not.toMatch(/[\u202e\x9b\x1b]/)
  expect(JSON.parse(text)).toEqual(value)
})

test('visibleLine joins the text into one line', () => {
  expect(visibleLine('refused \n by nn1\x1b')).toBe('refused by nn1\\x1b')
})
