import { expect, test } from 'vitest'
import { QuorumWorld, unreachable, willing } from '../../test/quorum-world.ts'
import type { Script } from '../../test/quorum-world.ts'

const thirdIsSilent: Script = (node, call) => (node === 2 ? undefined : willing(node, call))
const isThirdOutOfSync = (world: QuorumWorld) => world.writer.progress[2]?.isOutOfSync

test('the writer sends a batch larger than the queue limit if the queue is empty', async () => {
  const world = await new QuorumWorld(willing, { queuedEditsBytesMax: 100 }).begun()
  world.script = thirdIsSilent
  await world.journal(2, 20)
  expect(world.written(2)).toEqual(['1-1', '2-21'])
  expect(isThirdOutOfSync(world)).toBe(false)
  await world.journal(22)
  expect(isThirdOutOfSync(world)).toBe(true)
})

test('when a JournalNode goes out of sync, its queued edits are dropped but the next segment is kept', async () => {
  const world = await new QuorumWorld().open()
  world.script = thirdIsSilent
  await world.journal(1)
  await world.journal(2)
  await world.roll(2)
  await world.answer(2, unreachable)
  await world.settle(willing)
  expect(world.methodsTo(2).slice(3)).toEqual(['journal', 'startLogSegment', 'journal'])
  expect(world.written(2)).toEqual(['1-1', '3-3'])
  expect(isThirdOutOfSync(world)).toBe(false)
})

test('a JournalNode that goes out of sync while its startLogSegment call is pending stays out of sync for that segment', async () => {
  const world = new QuorumWorld(willing, { queuedEditsBytesMax: 100 })
  await world.recover()
  world.script = thirdIsSilent
  await world.start(1)
  await world.journal(1)
  await world.journal(2, 20)
  await world.settle(willing)
  expect(world.written(2)).toEqual([])
  expect(isThirdOutOfSync(world)).toBe(true)
})

test('the writer queues at most 100 calls for a silent JournalNode', async () => {
  const world = await new QuorumWorld().begun()
  world.script = thirdIsSilent
  for (let count = 0; count < 110; count += 1) await world.purge(1)
  await world.settle(willing)
  expect(world.methodsTo(2).filter(method => method === 'purgeLogs')).toHaveLength(100)
})

test('the timeout of a call to a JournalNode starts again after a pause of the writer process, and expires only once', async () => {
  const world = await new QuorumWorld().open()
  world.script = thirdIsSilent
  await world.journal(1)
  await world.pass(60_000)
  await world.passSteadily(19_999)
  expect(world.abandoned).toEqual([])
  await world.passSteadily(60_000)
  expect(world.abandoned).toEqual([2])
})
