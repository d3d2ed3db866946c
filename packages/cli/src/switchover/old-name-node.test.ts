import { expect, test } from 'vitest'
import { findSignOfFencing } from './old-name-node.ts'

const statusWith = (state, silence = 'no answer') => ({
  nameNodes: [{ id: 'nn1', state, silence }],
})

test.each([
  ['is a standby', ['standby'], 7, undefined],
  ['answers late, as a standby', [null, null, 'standby'], 7, undefined],
  ['is a standby without a web port', ['standby'], undefined, undefined],
  ['stays silent', [null], undefined, 'it does not report its state (no answer)'],
  ['is a standby in a new process', ['standby'], 8, 'it has been restarted'],
])(
  'the sign of fencing if the old NameNode %s',
  async (_, [first, ...later], startedAtMs, sign) => {
    const watch = {
      poll: async () => statusWith(later.shift() ?? null),
      askStartTime: async () => startedAtMs,
    }
    expect(
      await findSignOfFencing(watch, { id: 'nn1', startedAtMs: 7 }, { status: statusWith(first) }),
    ).toBe(sign)
  },
)

test.each([
  ['no answer in 2 s', undefined],
  ['it refuses connections', 'it does not report its state (it refuses connections)'],
])('after a failed switchover, only a closed port is a sign of fencing: %s', async (why, sign) => {
  const status = statusWith(null, why)
  const watch = { poll: async () => status }
  const failed = { error: 'Unable to fence', status }
  expect(await findSignOfFencing(watch, { id: 'nn1' }, failed)).toBe(sign)
})
