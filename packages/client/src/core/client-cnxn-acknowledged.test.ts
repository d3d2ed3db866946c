import { StatResponse } from '@baton/jute'
import { expect, test } from 'vitest'
import { CoreBench } from '../../test/core-bench.ts'
import { reply, STAT } from '../../test/wire.ts'

test('lastAcknowledgedSendMs is the send time of the request, not the time of the reply', () => {
  const bench = new CoreBench({})
  bench.goLive()
  bench.now = 100
  bench.submit({ kind: 'setData', path: '/a', data: null })
  bench.now = 2000
  bench.data(reply(1, { body: [StatResponse, { stat: STAT }] }))
  expect(bench.core.conversation.lastAcknowledgedSendMs).toBe(100)
  expect(bench.core.lastHeardMs).toBe(2000)
})
