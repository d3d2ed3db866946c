import { RedisEventSink } from '@baton/notifications'
import { SimRandom } from '@baton/simulation'
import { Zkfc } from '@baton/zkfc/daemon'
import { expect, test } from 'vitest'
import { FakeStore } from '../../../packages/notifications/test/fake-store.ts'
import { noLocalProcesses } from '../../../packages/zkfc/test/support/no-local-processes.ts'
import { World } from '../../../packages/zkfc/test/support/world.ts'

/*
 * Recording events must never delay a failover. The active NameNode is killed, the other one takes
 * over, and both controllers stop. Whatever the state of the Redis sink or of the event file's
 * disk, every other process must do the same things at the same simulated times.
 *
 * The second controller has no successor when it stops, so it keeps the role and stores its session.
 * That stop needs the disk, so tests that affect the disk compare only the part before it.
 */
const QUEUE_LENGTH_MAX = 8
const CLOSE_TIMEOUT_MS = 1_000
const OPTIONS = {
  keyPrefix: 'baton:events:',
  queueLengthMax: QUEUE_LENGTH_MAX,
  commandTimeoutMs: 2_000,
  closeTimeoutMs: CLOSE_TIMEOUT_MS,
}

const NO_SINK = () => ({ listener: () => {}, close: () => {} })

/**
 * Runs the failover. `tell` returns a controller's event listener and the function that closes it.
 * `harm` is applied to the disk of each controller's host before the failover. `entries` are
 * additional configuration keys, and `run` replaces every external program.
 */
async function runStory(tell, { harm = _disk => {}, entries = [], run } = {}) {
  const world = new World({ seed: 1, entries })
  const { sim } = world
  if (run !== undefined) for (const id of world.nodes) sim.host(id).onExec(run)
  const turns = []
  const closingMs = []
  sim.beforeTurn = ({ name, label }, kind) => {
    if (name !== 'zkfc') turns.push(`${sim.now.toFixed(6)} ${label} ${kind}`)
  }
  const start = id =>
    sim.host(id).spawn('zkfc', async (runtime, self) => {
      const { listener, close } = tell(runtime)
      const zkfc = new Zkfc({
        runtime,
        conf: world.conf(id),
        identity: { nameserviceId: 'mycluster', namenodeId: id },
        localProcesses: { ...noLocalProcesses, bootId: () => Promise.resolve('boot-1') },
        listeners: [event => void world.events.push(event), listener],
        stateDirectory: '/state',
        user: 'hdfs',
      })
      world.controllers.set(id, { process: self, zkfc })
      await zkfc.start()
      // Like `baton zkfc`, this closes the sink after the controller has stopped.
      const { exitCode } = await zkfc.whenEnded
      const endedMs = sim.now
      await close()
      closingMs.push(sim.now - endedMs)
      // An exit makes the network draw random numbers, so the process exits at a fixed time.
      sim.schedule(endedMs + 3 * CLOSE_TIMEOUT_MS, () => self.exit(exitCode))
    })
  await world.startServer()
  await world.format()
  for (const id of ['nn1', 'nn2']) world.startNameNode(id)
  start('nn1')
  await sim.runUntil(() => world.isActive('nn1'))
  start('nn2')
  await sim.runUntil(() => world.isStandby('nn2'))
  for (const id of ['nn1', 'nn2']) harm(sim.host(id).disk)
  world.nameNodes.get('nn1').process.kill()
  await sim.runUntil(() => world.isActive('nn2'))
  await sim.runFor(5_000)
  const beforeStop = { turns: [...turns], events: [...world.events] }
  for (const id of ['nn1', 'nn2']) void world.zkfc(id).stop('handOver')
  await sim.runFor(10_000)
  return { turns, events: world.events, beforeStop, closingMs }
}

const without = await runStory(NO_SINK)

function expectSame({ turns, events }, expected = without) {
  const at = expected.turns.findIndex((turn, index) => turns[index] !== turn)
  expect(turns.slice(at, at + 3)).toEqual(expected.turns.slice(at, at + 3))
  expect(turns.length).toBe(expected.turns.length)
  expect(events).toEqual(expected.events)
}

test.each([
  ['answers', () => {}],
  [
    'hangs as soon as the NameNode fails',
    ({ kind }, store) => {
      if (kind === 'healthConnectionEnded') store.mood = 'hung'
    },
  ],
  [
    'is killed while requests to it are pending',
    ({ kind }, store) => {
      if (kind === 'healthConnectionEnded') store.mood = 'hung'
      if (kind === 'fencingStarted') store.kill()
    },
  ],
])(
  'the timing of a failover is the same when the store for controller events %s',
  async (name, onEvent) => {
    const store = new FakeStore()
    store.mood = 'up'
    let queuedMax = 0
    const story = await runStory(runtime => {
      // The sink gets its own random numbers, so that it does not change those of the other
      // processes.
      const sink = new RedisEventSink({ ...runtime, random: new SimRandom('sink') }, store, OPTIONS)
      const listener = event => {
        onEvent(event, store)
        sink.listener(event)
        queuedMax = Math.max(queuedMax, sink.queuedCount)
      }
      return { listener, close: () => sink.close() }
    })
    expectSame(story)
    expect(story.closingMs).toHaveLength(2)
    expect(Math.max(...story.closingMs)).toBeLessThanOrEqual(CLOSE_TIMEOUT_MS)
    expect(store.openCount).toBe(0)
    // Either the store has all events, or the queue has reached its limit and not grown further.
    if (name === 'answers') expect(store.entries).toHaveLength(story.events.length)
    else expect(queuedMax).toBe(QUEUE_LENGTH_MAX)
  },
)

test('an event listener that throws does not change the timing of a failover', async () => {
  const listener = () => {
    throw new Error('a listener with a defect')
  }
  expectSame(await runStory(() => ({ listener, close: () => {} })))
})

test.each([
  ['fails', disk => disk.fail({ code: 'EIO', pathPart: '.events' })],
  ['is full', disk => disk.fail({ code: 'ENOSPC', kinds: ['append'], pathPart: '.events' })],
  ['hangs', disk => disk.setLatency({ minMs: 1e6, maxMs: 1e6, syncMinMs: 1e6, syncMaxMs: 1e6 })],
])('an event file whose disk %s does not change the timing of a failover', async (_name, harm) => {
  const story = await runStory(NO_SINK, { harm })
  expectSame(story.beforeStop, without.beforeStop)
})

const ENDED = { exitCode: 0, stdout: '', stderr: '', timedOut: false }

test.each([
  ['answers', () => ENDED],
  ['hangs', () => new Promise(() => {})],
  ['is killed', () => ({ ...ENDED, exitCode: 137 })],
])(
  'a fencing rehearsal that %s does not change the timing of a failover',
  async (name, rehearse) => {
    const runs = []
    const story = await runStory(NO_SINK, {
      entries: [
        ['dfs.ha.fencing.methods', 'shell(/fence)'],
        ['baton.fencing.shell.checks', 'shell(/fence) => /check'],
        ['baton.zkfc.fencing-rehearsal.interval.ms', '500'],
      ],
      run: (_command, { env }, context) => {
        const { caller } = context
        const isRehearsal = env['BATON_FENCING_REHEARSAL'] !== undefined
        const isFence = !isRehearsal && env['target_host'] !== undefined
        const answer = isRehearsal ? rehearse() : ENDED
        // A rehearsal that hangs ends only when it is killed.
        const isOver = () => !(answer instanceof Promise) || context.killed
        const own = runs.filter(run => run.caller === caller)
        if (isFence) expect(own.map(run => run.isOver())).not.toContain(false)
        runs.push({ caller, isRehearsal, isFence, isOver })
        return answer
      },
    })
    // Events contain the text of the fencing method, which names a different program here.
    const events = story.beforeStop.events
      .filter(({ kind }) => kind !== 'fencingRehearsed')
      .map(event => JSON.parse(JSON.stringify(event).replaceAll('shell(/fence)', 'shell(fence)')))
    expectSame({ turns: story.beforeStop.turns, events }, without.beforeStop)
    expect(runs.filter(({ isFence }) => isFence)).toHaveLength(1)
    expect(runs.filter(({ isRehearsal }) => isRehearsal).length).toBeGreaterThan(
      name === 'hangs' ? 1 : 5,
    )
  },
)
