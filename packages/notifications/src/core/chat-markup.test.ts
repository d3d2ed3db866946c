import { expect, test } from 'vitest'
import { withoutChatMarkup } from './chat-markup.ts'
import { NotificationCore } from './notification-core.ts'

test.each([
  ['<!channel> <http://a.test|runbook>', '‹!channel› ‹http://a.test|runbook›'],
  ['<<@U1>> <!here', '‹‹@\u200BU1›> ‹!here'],
  ['[runbook](http://a.test)', '[runbook] (http://a.test)'],
  [
    '@channel _@all x@everyone @**all**',
    '@\u200Bchannel _@\u200Ball x@\u200Beveryone @\u200B**all**',
  ],
])('the mentions and links in %s become text', (text, sent) => {
  expect(withoutChatMarkup(text)).toBe(sent)
})

test('commands, addresses and comparisons stay as they are', () => {
  const text =
    'nn1 -> nn2: 1 < 2, hdfs/nn1@EXAMPLE.COM, ops@here.test, key=@/etc/file 2>&1 [::1]:80'
  expect(withoutChatMarkup(text)).toBe(text)
})

test("a notification's text has no markup", () => {
  const core = new NotificationCore({ ns: ['nn1', 'nn2'] })
  const verdict = { outcome: 'unprotected', text: 'paused: <!channel>' }
  const status = { nameservice: 'ns', atMs: 0, verdict, findings: [], nameNodes: [] }
  core.step({ kind: 'polled', status }, 0)
  const [{ notification }] = core.step({ kind: 'polled', status }, 1)
  expect(notification.text).toBe('ns: paused: ‹!channel›')
})
