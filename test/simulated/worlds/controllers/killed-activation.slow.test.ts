import { IpcClient, NamenodeProtocol } from '@baton/hadoop'
import { JournalEpochs } from '@baton/journal'
import { afterEach, expect, test } from 'vitest'
import { NAMESERVICE, RPC_PORT } from './cluster-conf.ts'
import { Cluster } from './cluster.ts'

/* nn1 dies. The controller of nn2 is killed during the activation, and returns without a session. */

let cluster
afterEach(() => cluster.dispose())

const KEPT = { states: ['active'], isAlive: true }
const ACTIVATED_AGAIN = { states: ['active', 'standby', 'active'], isAlive: true }

/** Returns the states that nn2 has entered. `onRoll` runs just before the roll is sent. */
async function restart({ delayMs = 0, before, meanwhile, onRoll, runMs = 6000 }) {
  cluster = new Cluster({
    ...{ seed: 1, nodes: ['nn1', 'nn2'], first: 'nn1', lease: true, isQuiet: true },
    fenceMode: () => 'really',
    entries: [['dfs.ha.nn.not-become-active-in-safemode', 'false']],
    onEvent: ({ text }) => text?.includes('to roll the edit log') && onRoll?.(),
  })
  const { sim, nameNodes, controllers } = cluster
  await cluster.start()
  await sim.runUntil(() => cluster.watchesLock('nn2'))
  for (const slot of cluster.slots) slot.supervised = false
  const states = []
  const observe = cluster.observe.bind(cluster)
  cluster.observe = seen => {
    if (seen.kind === 'nameNodeState' && seen.node === 'nn2') states.push(seen.state)
    observe(seen)
  }
  await sim.runFor(2000)
  before?.()
  cluster.killInActivation('nn2', delayMs)
  nameNodes.get('nn1').process.kill()
  await sim.runUntil(() => !controllers.get('nn2').process && !cluster.znodes.lock)
  await meanwhile?.()
  controllers.get('nn2').start()
  await sim.runFor(runMs)
  return { states, isAlive: nameNodes.get('nn2').process?.frozen === false }
}

const stopJournalNode = name => cluster.journalNodes.get(name).process.kill()
const cutMajority = () => ['j1', 'j2'].forEach(name => cluster.sim.network.cut('nn2', name))
const lagging = {
  before: () => stopJournalNode('j3'),
  meanwhile: () => cluster.journalNodes.get('j3').start(),
}

/** Does to the JournalNodes what a short manual activation of nn1 would. */
async function takeEpoch() {
  let isRaised = false
  cluster.sim.host('admin').spawn('writer', async (runtime, self) => {
    const ipc = new IpcClient(runtime, { user: 'hdfs' })
    const address = { host: 'nn2', port: RPC_PORT }
    const { info } = await ipc.call(
      address,
      NamenodeProtocol.versionRequest,
      {},
      { rpcTimeoutMs: 0 },
    )
    const journal = await JournalEpochs.open(cluster.conf('nn1'), NAMESERVICE, runtime.network)
    isRaised = (await journal.raise(ipc, info, { limitMs: 1000, newEpochLimitMs: 1000 })).ok
    self.exit(0)
  })
  await cluster.sim.runUntil(() => isRaised)
}

test.each([
  ['at once', {}],
  ['a little later', { delayMs: 30 }],
  ['while a JournalNode is down, which then lags', lagging],
  ['and no majority answers after its return', { meanwhile: cutMajority }],
  ['and the roll waits for the lock', { onRoll: () => cluster.makeBusy('nn2', 3000, 'lock') }],
])('the NameNode stays active if its controller is killed %s', async (_, given) => {
  expect(await restart(given)).toEqual(KEPT)
  expect(cluster.znodes.lock.names).toBe('nn2')
})

test.each([
  ['is in safe mode', { meanwhile: () => cluster.runningNameNodes.get('nn2').setSafeMode(true) }],
  [
    'does not answer the roll',
    { onRoll: () => cluster.makeBusy('nn2', 60_500, 'lock'), runMs: 66_000 },
  ],
])('a NameNode that %s steps down, and is activated again', async (_, given) => {
  expect(await restart(given)).toEqual(ACTIVATED_AGAIN)
})

test.each([
  ['has lost its epoch', { meanwhile: takeEpoch }],
  [
    'has lost its epoch at all but a lagging JournalNode',
    {
      async meanwhile() {
        const reconnect = cluster.cutOff(['j3'])
        await takeEpoch()
        reconnect()
      },
    },
  ],
  ['loses the majority during the roll', { onRoll: cutMajority }],
])('a NameNode that %s does not stay active', async (_, given) => {
  await restart(given)
  expect(cluster.activeNameNodes()).toEqual([])
})

test('the next attempt does not wait for the roll of one that has lost the lock', async () => {
  let rollCount = 0
  const onRoll = () => {
    if (++rollCount > 1) return
    cluster.makeBusy('nn2', 30_000, 'lock')
    cluster.sim.schedule(cluster.sim.now + 5000, cluster.cutOff(['zk']))
  }
  await restart({ onRoll, runMs: 15_000 })
  expect(rollCount).toBe(2)
})
