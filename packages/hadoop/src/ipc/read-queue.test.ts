import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { ReadQueue } from './read-queue.ts'

async function start() {
  const sim = new Simulation({ seed: 1 })
  let queue
  sim.host('server').spawn('server', ({ clock }) => void (queue = new ReadQueue(clock)))
  await sim.runFor(1)
  const events = []
  const read = (name, count, answerBytes = 2e6) => {
    const reader = { queuedBytes: 0, writtenBytes: 0, whenDrained: async () => {} }
    reader.reset = () => {
      events.push(`reset ${name}`)
      reader.queuedBytes = 0
    }
    for (let at = 0; at < count; at += 1) {
      void queue.add(reader, async () => {
        await queue.nextStep(answerBytes)
        events.push(name)
        reader.queuedBytes += answerBytes
      })
    }
    return reader
  }
  return { sim, events, read }
}

test('connections take turns, however many reads one of them has sent', async () => {
  const { sim, events, read } = await start()
  read('a', 4)
  read('b', 2)
  await sim.runFor(100)
  expect(events.join('')).toBe('ababaa')
})

test('a connection that takes no answers is reset only when another reader needs the memory', async () => {
  const { sim, events, read } = await start()
  read('a', 1, 20e6)
  await sim.runFor(60_000)
  read('b', 1, 300e6)
  await sim.runFor(100)
  expect(events).toEqual(['a', 'b'])
  read('c', 1)
  await sim.runFor(14_000)
  expect(events).toEqual(['a', 'b', 'reset a'])
  await sim.runFor(1_000)
  expect(events).toEqual(['a', 'b', 'reset a', 'reset b', 'c'])
})

test('a slow reader is not reset, even if another reader needs the memory', async () => {
  const { sim, events, read } = await start()
  const slow = read('slow', 1, 300e6)
  await sim.runFor(100)
  read('waiting', 1)
  for (let step = 0; step < 6; step += 1) {
    await sim.runFor(10_000)
    slow.writtenBytes += 1e6
  }
  expect(events).toEqual(['slow'])
  slow.queuedBytes = 0
  await sim.runFor(100)
  expect(events).toEqual(['slow', 'waiting'])
})

test('a small tail does not wait for the readers that have used up the room', async () => {
  const { sim, events, read } = await start()
  for (const name of 'abcd') read(name, 1, 120e6)
  await sim.runFor(100)
  read('small', 1, 1e6)
  await sim.runFor(100)
  expect(events).toEqual(['a', 'b', 'c', 'small'])
})

test('twenty standbys with large tails do not wait for each other', async () => {
  const { sim, events, read } = await start()
  for (let count = 0; count < 20; count += 1) read('standby', 1, 10e6)
  await sim.runFor(100)
  expect(events).toHaveLength(20)
})
