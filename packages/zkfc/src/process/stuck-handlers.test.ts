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
