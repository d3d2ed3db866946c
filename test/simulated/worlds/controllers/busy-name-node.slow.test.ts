import { afterEach, expect, test } from 'vitest'
import { simHttp } from '../journal/sim-http.ts'
import { ZKFC_PORT } from './cluster-conf.ts'
import { FAILURES, TakeoverCluster } from './takeover-cluster.ts'

/* NameNodes that are slow to answer, with the health timeout of production. */

let cluster
afterEach(() => cluster.dispose())

async function start(options = {}) {
  const entries = [['ha.health-monitor.rpc-timeout.ms', '45000'], ...(options.entries ?? [])]
  const nodes = ['nn1', 'nn2']
  cluster = new TakeoverCluster({ seed: 1, nodes, first: 'nn1', ...options, entries })
  await cluster.start()
  await cluster.untilCalm()
  cluster.writer.process.pause()
  return cluster.sim
}

/** Opens the web port of a NameNode. Every bean has the attributes that `read` returns. */
function serveBeans(id, read) {
  const answer = async () => {
    const beans = [{ Safemode: '', ...read() }]
    return { status: 200, headers: {}, body: new TextEncoder().encode(JSON.stringify({ beans })) }
  }
  return cluster.sim
    .host(id)
    .spawn('web', ({ network }) => simHttp(network)({ host: '0.0.0.0', port: 9870 }, answer))
}

const slowCalls = () => 10_000
const longLock = elapsedMs => Math.max(0, 30_000 - elapsedMs)
const stop = () => cluster.stopController('nn1', 'keep')
const crash = () => cluster.controllers.get('nn1').process.kill()

test.each([
  ['restarts while calls take 10 s', [stop], slowCalls],
  ['restarts twice during a lock of 30 s', [stop, stop], longLock],
  ['crashes during a lock of 30 s', [crash], longLock],
])('a controller that %s keeps the role', async (_, ends, delayAfter) => {
  const sim = await start()
  const { process } = cluster.nameNodes.get('nn1')
  const slot = cluster.controllers.get('nn1')
  const sinceMs = sim.now
  slot.supervised = false
  cluster.answerDelayMs = () => delayAfter(sim.now - sinceMs)
  for (const end of ends) {
    end()
    await sim.runUntil(() => slot.process === undefined)
    slot.start()
    await sim.runFor(8000)
  }
  await sim.runFor(27_000)
  expect([cluster.activeNameNodes(), process.alive, process.paused]).toEqual([['nn1'], true, false])
  expect(cluster.runningControllers.get('nn1').status().role).toBe('active')
})

test('a standby whose calls wait can take over if its web port shows that it runs outside safe mode', async () => {
  await start()
  const beans = { State: 'standby', Safemode: '' }
  const web = serveBeans('nn2', () => beans)
  cluster.answerDelayMs = slowCalls
  expect(await cluster.askTakeover('nn2')).toMatchObject({ isPossible: true, isBusy: true })
  beans.Safemode = 'Safe mode is ON. It was turned on manually.'
  expect((await cluster.askTakeover('nn2')).obstacles).toMatchObject([{ kind: 'safeMode' }])
  web.pause()
  expect((await cluster.askTakeover('nn2')).obstacles).toMatchObject([
    { text: 'nn2 does not answer' },
  ])
})

test.each([
  ['is killed in time if its successor needs 10 s for each call', 10_000, false],
  ['is not killed for a successor that answers only on its web port', 600_000, true],
])('a NameNode that hangs %s', async (_, delayMs, isAlive) => {
  const sim = await start({ entries: [['baton.zkfc.hung-namenode.limit.ms', '12000']] })
  const { process } = cluster.nameNodes.get('nn1')
  serveBeans('nn2', () => ({ State: 'standby' }))
  FAILURES.hangs(cluster, 'nn1')
  Object.assign(cluster, { answerDelayMs: () => delayMs, remoteDelayMs: delayMs })
  await sim.runFor(isAlive ? 40_000 : 12_000 + delayMs)
  expect(process.alive).toBe(isAlive)
})

test('a requested failover succeeds although the NameNode is busy right after its activation', async () => {
  await start({
    onEvent: ({ kind, namenodeId }) => {
      if (kind === 'failoverEnded' && namenodeId === 'nn2') cluster.answerDelayMs = slowCalls
    },
  })
  const answer = await cluster.asOperator(control =>
    control.gracefulFailover({ host: 'nn2', port: ZKFC_PORT }),
  )
  expect([answer.kind, cluster.activeNameNodes()]).toEqual(['answered', ['nn2']])
})

test('a standby that cannot load edits reports that obstacle, and is still tried after a failure', async () => {
  const sim = await start()
  serveBeans('nn1', () => ({ LastWrittenTransactionId: 90, TransactionsSinceLastLogRoll: 10 }))
  serveBeans('nn2', () => ({
    JournalTransactionInfo: '{"LastAppliedOrWrittenTxId":"7"}',
    FilesTotal: 1,
    MillisSinceLastLoadedEdits: sim.now,
    EditLogTailIntervalNumOps: Math.floor(sim.now / 5000),
    EditLogTailTimeNumOps: Math.floor(sim.now / 5000),
  }))
  await sim.runFor(52_000)
  expect(await cluster.askTakeover('nn2')).toMatchObject({
    isPossible: false,
    obstacles: [{ kind: 'edits' }],
  })
  FAILURES.killed(cluster, 'nn1')
  await sim.runFor(900)
  expect(cluster.activeNameNodes()).toEqual(['nn2'])
})
