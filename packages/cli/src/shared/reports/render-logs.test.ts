import { expect, test } from 'vitest'
import { renderLogs } from './render-logs.ts'
import { asPiped } from '../../../../runtime/test/as-piped.ts'

test('one line stands for all logs of a finding that this user may not read', () => {
  const logs = ['baton-zkfc', 'baton-server'].map(daemon => {
    const unread = [{ place: `journalctl -u ${daemon}`, why: 'no right', isForbidden: true }]
    return { daemon, quotes: [], read: [], unread }
  })
  expect(asPiped(renderLogs({ logs }, {}))).toEqual([
    expect.stringContaining('run baton status as root'),
  ])
})

test('an entry that repeats the exception of the last error comes after the entry with the cause', () => {
  const quotes = [
    ['error', 'corrupt'],
    ['warning', 'see above'],
    ['error', 'see above'],
  ].map(([level, exception]) => ({ place: '/log', level, exception, rootCause: null }))
  const lines = renderLogs({ logs: [{ daemon: 'nn2', quotes, read: [], unread: [] }] }, {})
  expect(lines.join()).toMatch(/see above.*corrupt.*see above/)
})
