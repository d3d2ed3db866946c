import { expect, test } from 'vitest'
import { HandlerScan } from './stuck-handlers.ts'

test.each([
  ['idle handlers', () => false, '7 0 1', 0],
  ['every tenth handler', thread => thread % 10 === 0, '7 0 1', 30],
  ['the last two handlers', thread => thread >= 298, '7 0 1', 2],
  ['a kernel without statistics', () => true, '0 0 0', 0],
])('the scan counts the stuck ones among 300: %s', async (_, sleeps, runs, count) => {
  let [nowMs, found] = [0, []]
  const readNow = path => {
    const thread = Number(path.split('/')[4])
    if (path.endsWith('comm')) return thread < 300 ? 'IPC Server hand\n' : 'IPC Server list\n'
    return thread >= 300 || sleeps(thread) ? runs : `${nowMs + 1} 0 1`
  }
  const listNow = () => Array.from({ length: 302 }, (_, at) => String(at))
  const scan = new HandlerScan({ readNow, listNow, nextTurn: async () => {} }, 1)
  for (; nowMs <= 40_000; nowMs += 4000) found = await scan.scan(nowMs)
  expect(found).toHaveLength(count)
})

test('a routine scan reads 80 handlers from all ports, and repeats the 40 that the last scan began', async () => {
  const scans = []
  const readNow = path => {
    if (path.endsWith('comm')) return 'IPC Server hand\n'
    scans.at(-1).push(Number(path.split('/')[4]))
    return `${scans.length} 0 1`
  }
  const listNow = () => Array.from({ length: 400 }, (_, at) => String(at))
  const scan = new HandlerScan({ readNow, listNow, nextTurn: async () => {} }, 1)
  while (scans.length < 10) await scan.scan(4000 * scans.push([]))
  const repeated = scans.map(threads => threads.slice(0, 40))
  expect(scans.map(threads => threads.slice(40))).toEqual([...repeated.slice(1), repeated[0]])
  expect(new Set(repeated.flat()).size).toBe(400)
  // Each of four ports has 100 consecutive threads.
  const countPorts = threads => new Set(threads.map(id => Math.floor(id / 100))).size
  expect(repeated.map(countPorts)).toEqual(Array(10).fill(4))
})
