import { expect, test } from 'vitest'
import { observeOldNameNode } from './old-name-node.ts'

const statusWith = (state, silence = 'no answer') => ({
  nameNodes: [
    { id: 'nn1', state, silence, refusesConnections: silence === 'it refuses connections' },
  ],
})

test.each([
  ['is a standby', ['standby'], 7, undefined],
  ['answers late, as a standby', [null, null, 'standby'], 7, undefined],
  ['is a standby without a web port', ['standby'], undefined, undefined],
  ['is a standby in a new process', ['standby'], 8, 'it has been restarted'],
])(
  'the sign of fencing if the old NameNode %s',
  async (_, [first, ...later], startedAtMs, sign) => {
    const watch = {
      poll: async () => statusWith(later.shift() ?? null),
      queriesOf: () => ({ askStartTime: async () => startedAtMs }),
    }
    expect(
      await observeOldNameNode(watch, { id: 'nn1', startedAtMs: 7 }, { status: statusWith(first) }),
    ).toEqual({ signOfFencing: sign })
  },
)

test.each([
  ['no answer in 2 s', undefined, undefined, 'silence'],
  ['no answer in 2 s', true, undefined, 'signOfFencing'],
  ['no answer in 2 s', true, 'Unable to fence', 'silence'],
  ['it refuses connections', undefined, undefined, 'signOfFencing'],
  ['it refuses connections', undefined, 'Unable to fence', 'signOfFencing'],
])('"%s" (stalled before: %s, error: %s) counts as %s', async (why, needsFencing, error, field) => {
  const status = statusWith(null, why)
  const watch = { poll: async () => status }
  expect(await observeOldNameNode(watch, { id: 'nn1', needsFencing }, { error, status })).toEqual({
    [field]: `it does not report its state (${why})`,
  })
})
