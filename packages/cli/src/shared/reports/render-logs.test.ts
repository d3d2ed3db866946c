import { expect, test } from 'vitest'
import { FORBIDDEN } from '@baton/host/logs/log-reader'
import { renderLogs } from './render-logs.ts'
import { asPiped } from '../../../../runtime/test/as-piped.ts'

test('one line stands for all logs of a finding that this user may not read', () => {
  const logs = ['baton-zkfc', 'baton-server'].map(daemon => {
    const unread = [{ place: `journalctl -u ${daemon}`, why: FORBIDDEN }]
    return { daemon, quotes: [], read: [], unread }
  })
  expect(asPiped(renderLogs({ logs }, {}))).toEqual([
    expect.stringContaining('run baton status as root'),
  ])
})
