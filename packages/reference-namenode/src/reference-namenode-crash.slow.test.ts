import { describe, expect, test } from 'vitest'
import { World } from '../test/world.ts'

/** Starts two reference NameNodes as standbys in a simulated cluster. */
async function begun(seed: number): Promise<World> {
  const world = await World.create(seed)
  await world.start('nn1')
  await world.start('nn2')
  return world
}

/** Makes a NameNode active and appends entries. Each acknowledged entry is added to `kept`. */
async function writeAt(world: World, name: string, kept: string[]): Promise<void> {
  await world.transition(name, 'Active')
  await world.mkdir(name, '/d')
  for (let count = 0; count < 4; count += 1) {
    const entry = `${name}-${count}`
    await world.append(name, '/d/f', entry)
    kept.push(entry)
  }
}

/** Counts the event loop turns that a NameNode needs to become active and write its entries. */
async function turnsOfOneWriter(seed: number): Promise<number> {
  const world = await begun(seed)
  const process = world.processes.get('nn1')
  const before = process?.turnCount ?? 0
  await world.settle(writeAt(world, 'nn1', []))
  return (process?.turnCount ?? 0) - before
}

async function checkAll(world: World, kept: readonly string[]): Promise<void> {
  await world.start('nn3')
  await world.settle(world.transition('nn3', 'Active'))
  const found = await world.settle(world.entries('nn3', '/d/f'))
  expect(new Set(found).size).toBe(found.length)
  expect(found.filter(entry => kept.includes(entry))).toEqual(kept)
}

/** `npm test` injects the fault at every 17th turn, and `npm run test:full` at every turn. */
const STEP = import.meta.env.MODE === 'full' ? 1 : 17

function sampled(turns: number): readonly number[] {
  expect(turns).toBeGreaterThan(30)
  return Array.from({ length: Math.floor(turns / STEP) }, (_, at) => (at + 1) * STEP - 1)
}

const swallow = (): void => {} // the tests do not depend on how the interrupted call ends

describe("faults injected at each pass of an active NameNode's event loop", () => {
  test('a paused NameNode loses no acknowledged edit, and cannot write after another has taken over', async () => {
    const turns = await turnsOfOneWriter(11)
    for (const turn of sampled(turns)) {
      const world = await begun(11)
      const process = world.processes.get('nn1')
      const from = process?.turnCount ?? 0
      world.sim.beforeTurn = (at, _kind, index) => {
        if (at === process && index === from + turn) at.pause()
      }
      const early: string[] = []
      writeAt(world, 'nn1', early).catch(swallow)
      await world.sim.runUntil(() => process?.paused === true)
      const late: string[] = []
      await world.settle(writeAt(world, 'nn2', late))
      const hadClaimed = world.nodes.get('nn2')?.writerEpoch === 2
      process?.resume()
      await world.sim.runFor(25_000)
      if (hadClaimed) {
        await expect(world.settle(world.append('nn1', '/d/f', 'never'))).rejects.toThrow()
        expect(world.nodes.get('nn2')?.state).toBe('active')
      }
      await checkAll(world, inOrder(early, late, hadClaimed))
    }
  })

  test('a NameNode that loses power loses no acknowledged edit', async () => {
    const turns = await turnsOfOneWriter(12)
    for (const turn of sampled(turns)) {
      const world = await begun(12 + turn)
      const process = world.processes.get('nn1')
      const from = process?.turnCount ?? 0
      world.sim.beforeTurn = (at, _kind, index) => {
        if (at === process && index === from + turn) world.sim.host('nn1').crash()
      }
      const early: string[] = []
      writeAt(world, 'nn1', early).catch(swallow)
      await world.sim.runUntil(() => process?.alive === false)
      const late: string[] = []
      await world.settle(writeAt(world, 'nn2', late))
      world.sim.host('nn1').restart()
      await world.start('nn1')
      await checkAll(world, [...early, ...late])
    }
  })

  test('a NameNode that is killed loses no acknowledged edit', async () => {
    const turns = await turnsOfOneWriter(13)
    for (const turn of sampled(turns)) {
      const world = await begun(200 + turn)
      const process = world.processes.get('nn1')
      const from = process?.turnCount ?? 0
      world.sim.beforeTurn = (at, _kind, index) => {
        if (at === process && index === from + turn) at.kill()
      }
      const early: string[] = []
      writeAt(world, 'nn1', early).catch(swallow)
      await world.sim.runUntil(() => process?.alive === false)
      const late: string[] = []
      await world.settle(writeAt(world, 'nn2', late))
      await checkAll(world, [...early, ...late])
    }
  })
})

/** Orders the entries of two writers. The writer with the lower epoch wrote first. */
function inOrder(early: string[], late: string[], earlyClaimedFirst: boolean): string[] {
  return earlyClaimedFirst ? [...early, ...late] : [...late, ...early]
}
