import { expect, test } from 'vitest'
import { Admission } from './admission.ts'

function start() {
  const time = { nowMs: 0, idleMs: 0 }
  const due = []
  const admission = new Admission({
    now: () => time.nowMs,
    idleMs: () => time.idleMs,
    afterTurn: run => due.push(run),
  })
  const endTurn = async () => {
    for (const run of due.splice(0)) await run()
  }
  return { admission, time, due, endTurn }
}

test('requests begin at once until the share is used up, and again after the process was idle', () => {
  const { admission, time, due } = start()
  expect(admission.admits()).toBe(true)
  time.nowMs += 4
  expect(admission.admits()).toBe(true)
  time.nowMs += 2
  expect(admission.admits()).toBe(false)
  time.idleMs += 0.01
  expect(admission.admits()).toBe(true)
  expect(due).toEqual([])
})

test('waiting requests run in order, and the work of their promises counts for the share', async () => {
  const { admission, time, due, endTurn } = start()
  const turns = []
  for (const name of 'abcdef') {
    admission.enqueue(() => {
      turns.at(-1).push(name)
      void Promise.resolve().then(() => (time.nowMs += 3))
    })
  }
  expect(admission.admits()).toBe(false)
  while (due.length > 0) {
    turns.push([])
    await endTurn()
  }
  expect(turns.map(names => names.join(''))).toEqual(['a', 'bc', 'de', 'f'])
})
