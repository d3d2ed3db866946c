import { once } from 'node:events'
import { connect } from 'node:net'
import { expect, test } from 'vitest'
import { NodeNetwork } from '../index.ts'
import { AcceptBatches } from './accept-batches.ts'

test('connections are passed on when 64 have arrived, or after a turn without one', () => {
  const due = []
  const passed = []
  const batches = new AcceptBatches({ afterTurn: run => due.push(run) }, at => passed.push(at))
  const counts = Array.from({ length: 72 }, (_, turn) => {
    if (turn < 70) batches.add(turn, Infinity)
    for (const run of due.splice(0)) run()
    return passed.length
  })
  expect([62, 63, 69, 70].map(turn => counts[turn])).toEqual([0, 64, 64, 70])
  expect(passed).toEqual(Array.from({ length: 70 }, (_, at) => at))
})

test.each([60, 10])(
  'a burst of closed connections leaves room under a limit of %i',
  async limit => {
    let openCount = 0
    let openCountMax = 0
    const onConnection = link => {
      openCountMax = Math.max(openCountMax, ++openCount)
      link.onData = () => {}
      link.onClose = () => openCount--
    }
    const batches = { roomFor: () => limit - openCount }
    const address = { host: '127.0.0.1', port: 0 }
    const listener = await new NodeNetwork().listen(address, onConnection, { batches })
    const sockets = Array.from({ length: 130 }, () =>
      connect(listener.address).end('ruok').resume(),
    )
    await Promise.all(sockets.map(socket => once(socket, 'close')))
    await listener.close()
    expect(openCountMax).toBeLessThan(limit)
  },
)
