import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { proveQueueEmpty, QUEUE_PROOF_MS } from './safe-mode.ts'

const HEALTHY = { NumLiveDataNodes: 3, NumDeadDataNodes: 0, NumDecomDeadDataNodes: 0 }

test.each([
  ['the cache is renewed, and all DataNodes are alive', 10_000, 0, {}, true],
  ['the cache is not renewed', 300_000, 0, {}, false],
  ['the renewed count is above 0', 10_000, 10, {}, false],
  ['no DataNode is alive', 10_000, 0, { NumLiveDataNodes: 0 }, false],
  ['a DataNode is dead', 10_000, 0, { NumDeadDataNodes: 1 }, false],
  [
    'a retired DataNode is dead',
    10_000,
    0,
    { NumDeadDataNodes: 1, NumDecomDeadDataNodes: 1 },
    true,
  ],
])('the proof of an empty queue if %s', async (_, periodMs, count, dataNodes, isProven) => {
  const sim = new Simulation({ seed: 1, failOnCrash: true })
  let result
  sim.host('nn2').spawn('both', async runtime => {
    const startMs = runtime.clock.now()
    const answer = () => {
      const renewals = Math.floor((runtime.clock.now() - startMs) / periodMs)
      const cached = {
        MillisSinceLastLoadedEdits: renewals * periodMs,
        PendingDataNodeMessageCount: renewals === 0 ? 0 : count,
      }
      const body = JSON.stringify({ beans: [{ ...cached, ...HEALTHY, ...dataNodes }] })
      return Buffer.from(`HTTP/1.1 200 OK\r\nContent-Length: ${body.length}\r\n\r\n${body}`)
    }
    await runtime.network.listen({ host: 'nn2', port: 9870 }, link => {
      link.onData = () => link.send(answer())
    })
    result = await proveQueueEmpty({ access: runtime, url: 'http://nn2:9870' }, QUEUE_PROOF_MS)
  })
  await sim.runUntil(() => result !== undefined)
  expect(result).toBe(isProven)
})
