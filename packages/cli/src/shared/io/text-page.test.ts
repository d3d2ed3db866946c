import { expect, test } from 'vitest'
import { detectPage, paint, shownText, wrap } from './text-page.ts'

const TEXT = 'ERROR fencing of nn1: sshfence was refused by nn1.example.com'

test.each([
  [0, 80],
  [1, 20],
  [3, 20],
  [undefined, undefined],
  [132, 132],
])('a terminal that reports %j columns gets a page width of %j', (said, columns) => {
  expect(detectPage({ env: {}, columns: () => said })).toMatchObject({ columns })
})

test.each([0, 1, 3, 7, 20])(
  'wrapping text at a width of %i columns does not loop forever and loses no text',
  columns => {
    const lines = wrap(TEXT, { columns, hasColours: false }, '     ')
    expect(lines.join('').replaceAll(' ', '')).toBe(TEXT.replaceAll(' ', ''))
  },
)

test("output keeps the program's own colours and escapes other control characters", () => {
  const page = { columns: 80, hasColours: true }
  const text = `${paint('NO', 'red', page)} \x1b[2Jnn1 \u202emoved\n`
  expect(shownText(text, true)).toBe('\x1b[1;31mNO\x1b[0m \\x1b[2Jnn1 \\u202emoved\n')
  expect(shownText(paint('NO', 'red', { ...page, hasColours: false }), false)).toBe('NO')
  expect(shownText(paint('NO', 'red', page), false)).toBe('NO')
})

test("no character in a user's text becomes an escape sequence on a terminal", () => {
  const all = Array.from({ length: 0x10000 }, (_, code) => String.fromCharCode(code)).join('')
  expect(shownText(all, true)).not.toContain('\x1b')
  expect(shownText('/a\ufdd0red\ufdd5', true)).toBe('/a\\ufdd0red\\ufdd5')
})
