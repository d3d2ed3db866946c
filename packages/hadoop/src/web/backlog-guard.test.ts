import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { IpcError } from '../ipc/index.ts'
import { BacklogGuard } from './backlog-guard.ts'
import { readBean } from './jmx.ts'

const ADDRESS = { host: 'nn1', port: 9870 }
const ANSWER = Buffer.from('HTTP/1.1 200 OK\r\nContent-Length: 14\r\n\r\n{"beans":[{}]}')

/** Starts a web port that answers each request after `port.delayOf(request)` ms, and a guarded reader. */
async function open(delayOf) {
  const sim = new Simulation({ seed: 1, failOnCrash: true })
  const port = { delayOf, requestCount: 0 }
  let runtime
  sim.host('nn1').spawn('both', async own => {
    await own.network.listen(ADDRESS, link => {
      link.onData = bytes => {
        port.requestCount += 1
        const delayMs = port.delayOf(Buffer.from(bytes).toString())
        if (delayMs < Infinity) own.clock.after(delayMs, () => link.send(ANSWER))
      }
    })
    runtime = own
  })
  await sim.runUntil(() => runtime !== undefined)
  const url = 'http://nn1:9870'
  const guard = new BacklogGuard({ access: runtime, url })
  const access = { ...runtime, guards: new Map([[url, guard]]) }
  const read = async (withinMs = 2000, name = 'any') => {
    let answer
    void readBean({ access, url }, { name }, withinMs).then(one => (answer = one))
    await sim.runUntil(() => answer !== undefined)
    return answer.failure?.kind ?? 'answered'
  }
  return { sim, port, guard, read }
}

test('ten minutes of polling leave five requests at a silent port', async () => {
  const { sim, port, read } = await open(() => Infinity)
  while (sim.now < 600_000) expect(await read()).toBe('silent')
  expect(port.requestCount).toBe(5)
})

test('a long probe holds calls back for only a minute, because the host may have rebooted', async () => {
  const { sim, guard, read } = await open(() => Infinity)
  await read()
  await sim.runFor(400_000)
  guard.onCallFailed(new IpcError('timeout', ADDRESS, ''))
  await sim.runFor(59_000)
  expect(guard.hasUnansweredCall).toBe(true)
  await sim.runFor(2000)
  expect(guard.hasUnansweredCall).toBe(false)
})

test.each([
  [30_000, 'answered'],
  [60_000, 'silent'],
])('a request that waits when a silence of %d ms ends counts as %s', async (endMs, expected) => {
  const { sim, read } = await open(() => Math.max(0, endMs - sim.now))
  await read()
  expect([await read(100_000), await read()]).toEqual([expected, 'answered'])
})

test('a slow port still answers the requests whose limit is long enough', async () => {
  const { read } = await open(() => 1800)
  expect([await read(500), await read(2000)]).toEqual(['silent', 'answered'])
})

test('a probe that a full backlog has dropped holds no request back', async () => {
  const { sim, read } = await open(() => 0)
  const [listener] = sim.network.listening
  listener.backlogCount = Infinity
  while (sim.now < 50_000) expect(await read()).toBe('silent')
  listener.backlogCount = 0
  expect(await read(500)).toBe('answered')
})

test('a bean that waits for a lock holds no other back', async () => {
  const { read } = await open(request => (request.includes('locked') ? Infinity : 0))
  expect([await read(500, 'locked'), await read(500)]).toEqual(['silent', 'answered'])
})

test.each([
  ['the RPC port answers', ({ guard }) => guard.onAnswered()],
  ['the RPC port refuses', ({ guard }) => guard.onCallFailed(new IpcError('refused', ADDRESS, ''))],
  ['the probe is replaced', ({ sim }) => sim.runFor(15_000)],
])('after a lost probe, requests and calls go on once %s', async (_, happen) => {
  const world = await open(() => Infinity)
  const { port, guard, read } = world
  await read()
  await read()
  port.delayOf = () => 0
  guard.onCallFailed(new IpcError('timeout', ADDRESS, ''))
  expect([await read(), guard.hasUnansweredCall]).toEqual(['silent', true])
  await happen(world)
  expect([await read(), guard.hasUnansweredCall]).toEqual(['answered', false])
})
