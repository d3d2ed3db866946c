/*
 * Measures when a lock is lost in a simulated ensemble with the sample's settings. The lock's holder
 * runs on the host of a server, and pings like a failover controller.
 */
import { CreateMode, ZooKeeper } from '@baton/client'
import { expect, test } from 'vitest'
import { withEnsemble } from '../../../../packages/server/test/support/ensemble-world.ts'

const SERVERS = ['s1', 's2', 's3']
/** After a network outage of 6 s, TCP may take this much longer to retransmit. */
const RETRANSMIT_MS = 3_100

/** Calls `body` when a client on the host of a leader or follower holds a lock. */
async function withLock({ seed, on, via, sessionTimeoutMs = 10_000 }, body) {
  await withEnsemble(
    async world => {
      const leader = await world.leader()
      const [follower, other] = world.sids.filter(sid => sid !== leader)
      const sids = { leader, follower, other }
      const connect = async (sid, first) => {
        const runtime = await new Promise(resolve => {
          world.sim.host(`s${sid}`).spawn('controller', given => new Promise(() => resolve(given)))
        })
        const options = { runtime, sessionTimeoutMs, pingIntervalMs: sessionTimeoutMs / 10 }
        const client = new ZooKeeper({ ...options, connectString: `s${first}` })
        await client.exists('/')
        client.updateServerList(SERVERS.join(','))
        return client
      }
      const holder = await connect(sids[on], sids[via])
      await holder.create('/lock', Buffer.alloc(0), { mode: CreateMode.ephemeral })
      const standby = await connect(other, sids[on])
      await world.sleep(3_000 + seed * 310)
      const hasLock = () => world.running.get(other).status().tree.get('/lock') !== undefined
      await body({ world, host: `s${sids[on]}`, holder, standby, hasLock })
    },
    { seed, config: 'tickTime=2000' },
  )
}

const SEEDS = [1, 2, 3]

test.each([
  { on: 'follower', via: 'follower', sessionTimeoutMs: 10_000, withinMs: 10_500 },
  { on: 'follower', via: 'other', sessionTimeoutMs: 10_000, withinMs: 10_500 },
  { on: 'leader', via: 'leader', sessionTimeoutMs: 10_000, withinMs: 12_500 },
  { on: 'follower', via: 'other', sessionTimeoutMs: 4_000, withinMs: 4_500 },
  { on: 'leader', via: 'other', sessionTimeoutMs: 4_000, withinMs: 6_500 },
])(
  'if the host of the $on dies, its lock (via $via, timeout $sessionTimeoutMs ms) is gone within $withinMs ms, and the standby is connected',
  async ({ withinMs, ...row }) => {
    for (const seed of SEEDS) {
      await withLock({ ...row, seed }, async ({ world, host, standby, hasLock }) => {
        const { session } = standby
        world.sim.host(host).crash()
        await world.sleep(0.9 * row.sessionTimeoutMs)
        expect(hasLock()).toBe(true)
        await world.sleep(withinMs - 0.9 * row.sessionTimeoutMs)
        expect(hasLock()).toBe(false)
        expect([standby.state, standby.session]).toEqual(['connected', session])
      })
    }
  },
)

test.each([
  { on: 'follower', via: 'follower', cut: 'its host' },
  { on: 'follower', via: 'leader', cut: 'its host' },
  { on: 'leader', via: 'leader', cut: 'its host' },
  { on: 'leader', via: 'other', cut: 'its host' },
  { on: 'follower', via: 'other', cut: 'all hosts' },
])(
  'a client on the $on (via $via) keeps its lock if the network of $cut is gone for 6 s',
  async row => {
    for (const seed of SEEDS) {
      await withLock({ ...row, seed }, async ({ world, host, holder, hasLock }) => {
        const { network } = world.sim
        network.sampleRetransmitMs = () => RETRANSMIT_MS
        for (const one of row.cut === 'all hosts' ? SERVERS : [host]) network.isolate(one)
        await world.sleep(6_000)
        network.healAll()
        await world.sleep(4_500)
        expect(holder.state).toBe('connected')
        await world.sleep(10_000)
        expect(hasLock()).toBe(true)
      })
    }
  },
)
