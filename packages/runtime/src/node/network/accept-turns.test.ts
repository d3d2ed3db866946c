import { once } from 'node:events'
import { connect } from 'node:net'
import { expect, test, vi } from 'vitest'
import { TimeShare } from '../../time/time-share.ts'
import { AcceptTurns } from './accept-turns.ts'
import { NodeNetwork } from '../index.ts'
import { nodeClock } from '../node-clock.ts'

/** An event loop that accepts one connection in each turn, and has endless jobs. Each takes 1 ms. */
function busyLoop() {
  let nowMs = 0
  const due = []
  let done = ''
  const clock = { now: () => nowMs, afterTurn: run => due.push(run) }
  const turns = new AcceptTurns(clock)
  const share = new TimeShare({ ...clock, afterAccepts: run => turns.after(run) })
  const job = () => {
    nowMs++
    done += 'j'
    share.run(job)
  }
  share.run(job)
  return (turnCount, connectionCount) => {
    done = ''
    for (let turn = 0; turn < turnCount; turn++) {
      if (turn < connectionCount) {
        nowMs++
        done += 'A'
        turns.onAccepted()
      }
      for (const run of due.splice(0)) run()
    }
    return done
  }
}

test('waiting connections are accepted in a row, and the jobs go on in the next turn', () => {
  expect(busyLoop()(6, 4)).toBe(`AAAA${'j'.repeat(10)}`)
})

test('a flood of connections and endless jobs take turns', () => {
  expect(busyLoop()(3 * 46, Infinity)).toBe(`${'A'.repeat(46)}jjjjj`.repeat(3))
})

test('a busy process empties the backlog of a real port before its next job', async () => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(0)
  let acceptedCount = 0
  const listener = await new NodeNetwork().listen({ host: '127.0.0.1', port: 0 }, link => {
    acceptedCount++
    link.close()
  })
  // The kernel completes these connections before the event loop has its next turn.
  const sockets = Array.from({ length: 50 }, () => connect(listener.address).resume())
  const closed = Promise.all(sockets.map(socket => once(socket, 'close')))
  const share = new TimeShare({ ...nodeClock, shareMs: 0 })
  const countsAtJobs = new Set()
  await new Promise<void>(resolve => {
    const job = () => {
      countsAtJobs.add(acceptedCount)
      if (acceptedCount < sockets.length) share.run(job)
      else resolve()
    }
    share.run(job)
  })
  now.mockRestore()
  await Promise.all([closed, listener.close()])
  expect([...countsAtJobs].filter(count => count > 0)).toEqual([50])
})
