import { expect, test } from 'vitest'
import { tableLines } from './table.ts'

const WHY = 'the standby does not answer, because its host is down'
const HEAD = ['TIME', 'WHO', 'WHY']
const PATH = '/long'.repeat(8)

test.each([
  ['a pipe wraps nothing', undefined, ['nn1', WHY], ['TIME   WHO  WHY', `03:00  nn1  ${WHY}`]],
  [
    'the last cell continues under its heading',
    50,
    ['nn1', WHY],
    [
      'TIME   WHO  WHY',
      '03:00  nn1  the standby does not answer, because',
      '            its host is down',
    ],
  ],
  [
    'a column without room moves below, with its heading',
    40,
    ['nn1', WHY],
    [
      'TIME   WHO',
      '03:00  nn1',
      '    WHY: the standby does not answer,',
      '      because its host is down',
    ],
  ],
  [
    'a word that is wider than its column moves below',
    50,
    ['nn1', PATH],
    ['TIME   WHO  WHY', '03:00  nn1', `    WHY: ${PATH}`],
  ],
  ['a short row widens no column', 60, [WHY], ['TIME   WHO  WHY', `03:00  ${WHY}`]],
])('%s', (_, columns, cells, lines) => {
  expect(tableLines([HEAD, ['03:00', ...cells]], { columns })).toEqual(lines)
})

test('a table lines up Chinese text, emoji and combining accents', () => {
  const rows = ['WHO', '运维人员', 'a👍b', 'Zoe\u0308'].map(who => [who, 'x'])
  expect(tableLines(rows)).toEqual([
    'WHO       x',
    '运维人员  x',
    'a👍b      x',
    'Zoe\u0308       x',
  ])
})
