import { expect, test } from 'vitest'
import { TimeShare } from './time-share.ts'

/** Returns a share, and a function that gives it jobs of 2 ms each. */
function world() {
  let nowMs = 0
  const afterTurn = []
  const done = []
  const share = new TimeShare({ now: () => nowMs, afterTurn: run => afterTurn.push(run) })
  const give = (names, how = 'run') => {
    for (const name of names) share[how](() => (nowMs += 2) && done.push(name))
  }
  const endTurn = () => afterTurn.splice(0).forEach(run => run())
  return { share, give, endTurn, takeDone: () => done.splice(0).join('') }
}

test('jobs run at once until the time is used up, and the rest in order in later turns', () => {
  const { give, endTurn, takeDone } = world()
  give('abcdefg')
  expect(takeDone()).toBe('abc')
  endTurn()
  give('h')
  expect(takeDone()).toBe('def')
  endTurn()
  expect(takeDone()).toBe('gh')
  endTurn()
  give('ijk')
  expect(takeDone()).toBe('ijk')
})

test('a job never runs inside another job', () => {
  const { share, give, endTurn, takeDone } = world()
  share.run(() => {
    give('a')
    share.catchUp()
  })
  expect(takeDone()).toBe('')
  endTurn()
  expect(takeDone()).toBe('a')
})

test('waiting jobs can be run regardless of the time, or dropped', () => {
  const { share, give, endTurn, takeDone } = world()
  give('abcdefgh')
  share.catchUp()
  give('i')
  share.clear()
  endTurn()
  expect(takeDone()).toBe('abcdefgh')
})

test('short jobs overtake the others, but leave them a part of each turn', () => {
  const { give, endTurn, takeDone } = world()
  give('abcdefg')
  give('1234', 'runShort')
  const turns = [1, 2, 3].map(() => {
    const done = takeDone()
    endTurn()
    return done
  })
  expect(turns).toEqual(['abc1', '23d', '4ef'])
})
