import { sleep } from '@baton/runtime'
import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { HostWatch } from './host-watch.ts'

const PEER = { host: 'peer', port: 2888 }

test.each([
  ['stalls while the name server is down', { namesUntilMs: 100, cutAtMs: Infinity }, false],
  ['stalls, and its name has never resolved', { namesUntilMs: 0, cutAtMs: Infinity }, false],
  ['is cut off while the name server is down', { namesUntilMs: 100, cutAtMs: 500 }, true],
])('only a dead host is unreachable: the peer %s', async (_, { namesUntilMs, cutAtMs }, isDead) => {
  const sim = new Simulation({ seed: 1 })
  const [peer, own] = [sim.host('peer'), sim.host('own')]
  peer.spawn('kernel', ({ network }) => void network.listen({ ...PEER, host: '0.0.0.0' }, () => {}))
  if (cutAtMs < Infinity) sim.schedule(cutAtMs, () => sim.network.cut(peer, own))
  sim.network.lookupMs = namesUntilMs > 0 ? 1 : Infinity
  sim.schedule(namesUntilMs, () => (sim.network.lookupMs = Infinity))
  let isUnreachable
  own.spawn('server', async runtime => {
    const { clock, network: plainNetwork } = runtime
    const watch = new HostWatch(
      { runtime, plainNetwork },
      () => PEER,
      () => {},
    )
    watch.setTimeoutMs(2000)
    await sleep(clock, 8000)
    isUnreachable = watch.isUnreachable
  })
  await sim.runUntil(() => isUnreachable !== undefined)
  expect(isUnreachable).toBe(isDead)
})
