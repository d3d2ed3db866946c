import { expect, test } from 'vitest'
import { formatCallerContext, reasonIn, warnOfLongReason } from './reason.ts'

test.each([
  ['x'.repeat(500), 'x'.repeat(500), 0],
  ['x'.repeat(501), `${'x'.repeat(499)}…`, 1],
  [`${'x'.repeat(495)}👩‍👩‍👧 and more`, `${'x'.repeat(495)}…`, 1],
])('a reason is kept whole, or shortened visibly and with a warning (%#)', (given, kept, count) => {
  expect(reasonIn(formatCallerContext(given))).toEqual({ reason: kept })
  expect(warnOfLongReason(given)).toHaveLength(count)
})

test('a reason keeps its line breaks, although the caller context is one line', () => {
  const context = formatCallerContext('new disks\r\nin rack 4\n')
  expect(context).not.toMatch(/[\r\n]/)
  expect(reasonIn(context)).toEqual({ reason: 'new disks\nin rack 4' })
})
