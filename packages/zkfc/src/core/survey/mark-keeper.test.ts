import { expect, test, vi } from 'vitest'
import { MarkKeeper } from './mark-keeper.ts'

function createKeeper() {
  const emit = vi.fn()
  return { keeper: new MarkKeeper({ emit }, { ask: vi.fn() }), emit }
}

test.each([
  [false, 1],
  [true, 0],
])('if isRollingUpgrade is %s, the mark is written %i times', (isRollingUpgrade, count) => {
  const { keeper, emit } = createKeeper()
  keeper.onSurveyed({ committed: { txid: 50, segmentTxid: 1 }, mark: 'none' }, true)
  keeper.onSurveyed({ history: { namespace: 'CID/1/0', isRollingUpgrade } }, true)
  expect(emit).toHaveBeenCalledTimes(count)
})

test('a mark is removed only if an active NameNode is below it after it was read', () => {
  const { keeper, emit } = createKeeper()
  const survey = (state, lastTxid, txid) => {
    const nameNodes = { own: {}, others: [{ status: { state }, lastTxid }] }
    keeper.onReadiness({ nameNodes, mark: { txid, namespace: 'CID/1/0' } })
  }
  survey('active', 30, 40)
  survey('active', 45, 50)
  survey('standby', 10, 50)
  expect(emit).not.toHaveBeenCalled()
  survey('active', 10, 50)
  expect(emit).toHaveBeenCalledWith({ kind: 'storeMark', mark: 'none' })
})
