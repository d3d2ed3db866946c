import { expect, test } from 'vitest'
import { AcceptBatches } from './accept-batches.ts'

test('connections are passed on when 64 have arrived, or after a turn without one', () => {
  const due = []
  const passed = []
  const batches = new AcceptBatches({ afterTurn: run => due.push(run) }, at => passed.push(at))
  const counts = Array.from({ length: 72 }, (_, turn) => {
    if (turn < 70) batches.add(turn)
    for (const run of due.splice(0)) run()
    return passed.length
  })
  expect([62, 63, 69, 70].map(turn => counts[turn])).toEqual([0, 64, 64, 70])
  expect(passed).toEqual(Array.from({ length: 70 }, (_, at) => at))
})
