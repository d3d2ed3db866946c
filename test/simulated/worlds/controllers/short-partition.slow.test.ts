import { afterEach, expect, test } from 'vitest'
import { Cluster } from './cluster.ts'
import { JOURNAL_HOSTS } from './journal-quorum.ts'

/* The host of nn1 loses ZooKeeper and nn2, but not the JournalNodes, and returns during a takeover. */

let cluster
afterEach(() => cluster.dispose())

/** Ends the partition `afterMs` after `event`, and waits until the fence has ended. */
async function partitionUntil(event, afterMs = 0) {
  const seen = []
  cluster = new Cluster({
    ...{ seed: 'partition', nodes: ['nn1', 'nn2'], first: 'nn1', lease: true, isQuiet: true },
    methods: ['sshfence'],
    entries: [['baton.zkfc.graceful-fence.connect-timeout.ms', '500']],
    fenceMode: () => 'hangs',
    count: what => seen.push(what),
  })
  await cluster.start()
  await cluster.sim.runFor(2900)
  // The request to step down must need a new connection.
  cluster.sim.network.reset('nn1', 'nn2')
  await cluster.sim.runFor(100)
  const { process } = cluster.nameNodes.get('nn1')
  seen.length = 0
  cluster.cutOff(['nn1'], JOURNAL_HOSTS)
  await cluster.sim.runUntil(() => seen.includes(event))
  await cluster.sim.runFor(afterMs)
  // Only the link to nn2 returns, so that nn2 alone decides what happens to nn1.
  cluster.sim.network.heal('nn1', 'nn2')
  await cluster.sim.runUntil(() => seen.includes('event fencingEnded'))
  return { seen, process }
}

test('the epoch is not raised if the old host is back before the fence has begun', async () => {
  // The request to step down gives up after 500 ms, and its SYN would be repeated only after 1 s.
  const { seen, process } = await partitionUntil('event gracefulFenceStarted', 200)
  expect([seen.includes('epochPromised'), process.alive]).toEqual([false, true])
})

test('a takeover is completed if the old host is back only after the epoch was raised', async () => {
  const { process } = await partitionUntil('epochPromised')
  await cluster.sim.runFor(500)
  expect([cluster.activeNameNodes(), process.alive]).toEqual([['nn2'], false])
})
