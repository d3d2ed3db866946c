import { describe, expect, test } from 'vitest'
import { World } from '../test/world.ts'

/** Slightly longer than a NameNode waits for the JournalNodes when it shuts down. */
const STOPPED_MS = 6_000

/** Creates a cluster in which nn2 is becoming active, but two of three JournalNodes are paused. */
async function waiting(seed: number): Promise<World> {
  const world = await World.create(seed)
  await world.start('nn2', {}, true)
  for (const name of ['j1', 'j2']) world.journalNodes.get(name)?.pause()
  world.transition('nn2', 'Active').catch(() => {}) // the NameNode stops before it responds
  await world.sim.runFor(1_000)
  return world
}

async function stop(world: World): Promise<void> {
  const node = world.nodes.get('nn2')
  void node?.stop()
  await world.sim.runFor(STOPPED_MS)
  expect(await node?.whenEnded).toMatchObject({ exitCode: 0 })
}

/** Resumes the JournalNodes, and checks that nn2 stays idle and that nn1 can write. */
async function expectNothingLeft(world: World): Promise<void> {
  for (const name of ['j1', 'j2']) world.journalNodes.get(name)?.resume()
  await world.sim.runFor(5_000)
  const node = world.nodes.get('nn2')
  expect(node?.writerEpoch).toBeUndefined()
  expect(node?.state).toBe('standby')
  const turns = world.processes.get('nn2')?.turnCount
  await world.sim.runFor(300_000)
  expect(world.processes.get('nn2')?.turnCount).toBe(turns)
  await world.start('nn1')
  await world.settle(world.transition('nn1', 'Active'))
  await world.settle(world.mkdir('nn1', '/a'))
}

describe('a NameNode that is shut down while it is becoming active', () => {
  test('a NameNode that was stopped while waiting for JournalNodes writes nothing when they return, and leaks no timer or connection', async () => {
    const world = await waiting(31)
    await stop(world)
    await expectNothingLeft(world)
  })

  test('a NameNode that is stopped while becoming active does not carry out the state transitions that were queued', async () => {
    const world = await waiting(32)
    for (const target of ['Standby', 'Active'] as const) {
      world.transition('nn2', target).catch(() => {}) // the NameNode stops before it responds
    }
    await world.sim.runFor(1_000)
    await stop(world)
    await expectNothingLeft(world)
  })

  test.each([0, 1, 2, 3, 5, 8, 13, 21])(
    'the NameNode writes nothing after being stopped %i ms after the JournalNodes return',
    async ms => {
      const world = await waiting(33)
      for (const name of ['j1', 'j2']) world.journalNodes.get(name)?.resume()
      await world.sim.runFor(ms)
      await stop(world)
      await expectNothingLeft(world)
    },
  )
})

/**
 * Pauses JournalNodes as they write a segment's first op. The result tells whether all are paused.
 */
function stopAtFirstOp(world: World, names: readonly string[]): () => boolean {
  for (const name of names) {
    let writes = 0
    world.sim.host(name).disk.onOperation = ({ kind, path }) => {
      if (kind === 'write' && path.includes('inprogress')) writes += 1
      // The first write is the file header.
      if (writes === 2) world.journalNodes.get(name)?.pause()
      return undefined
    }
  }
  return () => names.every(name => world.journalNodes.get(name)?.paused === true)
}

test('if a JournalNode comes back while a new active NameNode is starting a segment, it takes part in the next segment', async () => {
  const world = await World.create(34)
  await world.start('nn1')
  world.journalNodes.get('j3')?.kill()
  const areStopped = stopAtFirstOp(world, ['j1', 'j2'])
  const active = world.transition('nn1', 'Active')
  await world.sim.runUntil(areStopped)
  await world.startJournalNode('j3')
  await world.sim.runFor(3_000)
  for (const name of ['j1', 'j2']) {
    world.sim.host(name).disk.onOperation = undefined
    world.journalNodes.get(name)?.resume()
  }
  await world.settle(active)
  await world.sim.runFor(2_000)
  world.journalNodes.get('j1')?.kill()
  await world.settle(world.mkdir('nn1', '/without-j1'))
})
