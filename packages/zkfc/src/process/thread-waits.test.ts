import { expect, test } from 'vitest'
import { ThreadWaits } from './thread-waits.ts'

/** 400 handlers, the edit log's thread and a listener. `switchesOf` counts a thread's wake-ups. */
function watch(switchesOf) {
  const names = { 400: 'FSEditLogAsync', 401: 'IPC Server list' }
  const readNow = path => {
    const thread = Number(path.split('/')[4])
    const name = names[thread] ?? 'IPC Server hand'
    return `Name:\t${name}\nState:\tS\nvoluntary_ctxt_switches:\t${switchesOf(thread)}\n`
  }
  const listNow = () => Array.from({ length: 402 }, (_, at) => String(at))
  return new ThreadWaits({ readNow, listNow, nextTurn: async () => {} }, 1)
}

test('a wait keeps its start until the thread wakes up', async () => {
  let nowMs = 0
  const threads = watch(thread => (thread % 10 === 0 ? 7 : nowMs))
  let waits = []
  for (; nowMs <= 4000; nowMs += 2000) waits = await threads.read(true, nowMs)
  expect([waits.length, waits.filter(({ sinceMs }) => sinceMs === 0).length]).toEqual([400, 40])
})

test('once one handler is stuck, routine samples read them all', async () => {
  let [nowMs, waits] = [0, []]
  const threads = watch(thread => (thread >= 398 ? 7 : nowMs))
  for (; nowMs <= 170_000; nowMs += 1000) waits = await threads.read(false, nowMs)
  expect([waits.length, waits.filter(({ isStuck }) => isStuck).length]).toEqual([400, 2])
})

test('a routine sample reads 20 handlers from all ports, and repeats the 10 that the last one began', async () => {
  let nowMs = 0
  const threads = watch(() => nowMs)
  const scans = []
  for (let count = 0; count < 42; count++) {
    const waits = await threads.read(false, (nowMs += 4000))
    if (count >= 2) scans.push(waits.map(({ name }) => parseInt(name)))
  }
  const repeated = scans.map(ids => ids.slice(0, 10))
  expect(scans.map(ids => ids.slice(10))).toEqual([...repeated.slice(1), repeated[0]])
  expect(new Set(repeated.flat()).size).toBe(400)
  // Each of four ports has 100 consecutive threads.
  const countPorts = ids => new Set(ids.map(id => Math.floor(id / 100))).size
  expect(repeated.map(countPorts)).toEqual(Array(40).fill(4))
})
