import { expect, test } from 'vitest'
import { listText, safeText } from './show-text.ts'

test.each([
  ['two\n\tlines, ä, 漢字 and 🙂', 'two\n\tlines, ä, 漢字 and 🙂'],
  ['\u001b[31mred\u0007\r', '\\x1b[31mred\\x07\\x0d'],
  [[0x0a, 0x03, 0x6e, 0x6e, 0x31, 0xff], '\\x0a\\x03nn1\\xff'],
])('on a terminal, the znode data %j is shown as %j', (data, shown) => {
  expect(safeText(Buffer.from(data as string))).toBe(shown)
})

test.each([
  [undefined, '[one, two, three, four]'],
  [23, '[one, two, three, four]'],
  [22, '[one, two, three,\n four]'],
  [12, '[one, two,\n three,\n four]'],
  [1, '[one,\n two,\n three,\n four]'],
  [3, '[one,\n two,\n three,\n four]'],
])(
  'zkcli wraps a list of znode names at %j columns without splitting any name',
  (columns, expected) => {
    expect(listText(['one', 'two', 'three', 'four'], columns)).toBe(expected)
  },
)
