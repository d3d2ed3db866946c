import { expect, test } from 'vitest'
import { findSignOfFencing } from './old-name-node.ts'

const statusWith = state => ({ nameNodes: [{ id: 'nn1', state, silence: 'no answer' }] })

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
    expect(await findSignOfFencing(watch, { id: 'nn1', startedAtMs: 7 }, statusWith(first))).toBe(
      sign,
    )
  },
)
