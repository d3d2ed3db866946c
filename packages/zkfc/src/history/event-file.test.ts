import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { EventFile } from './event-file.ts'
import { readEventFiles } from './read-event-files.ts'

const FILE = '/state/zkfc-ns-nn1.events'
const decision = (number, text = `decision ${number}`) => ({
  at: number,
  nameserviceId: 'ns',
  namenodeId: 'nn1',
  kind: 'decision',
  text,
})

/** Starts a simulated host on which the tests write and read the event file. */
function startHost() {
  const sim = new Simulation({ seed: 1 })
  const host = sim.host('nn1')
  const lines = []
  const log = level => (_fields, text) => void lines.push(`${level}: ${text}`)
  const logger = { info: log('info'), warn: log('warn') }
  /** Writes events through a new writer, which is killed once it is idle. */
  const tell = async (...events) => {
    const writer = host.spawn('writer', async ({ disk }) => {
      await disk.makeDirectory('/state')
      const { listener } = new EventFile({ disk, logger }, '/state/zkfc-ns-nn1')
      for (const event of events) listener(event)
    })
    await sim.runFor(1000)
    writer.kill()
  }
  const read = async () => {
    let found
    host.spawn('reader', async ({ disk }) => {
      found = await readEventFiles(disk, '/state')
    })
    await sim.runFor(1000)
    return found
  }
  return { sim, host, lines, tell, read }
}

test('the event file survives a kill and a restart of the controller, and is read back in order', async () => {
  const { tell, read } = startHost()
  expect(await read()).toEqual([])
  await tell(decision(1), decision(2))
  await tell(decision(3))
  expect(await read()).toEqual([decision(1), decision(2), decision(3)])
})

test('a line of the event file that a power loss left incomplete is skipped, and the next event starts a new line', async () => {
  const { host, tell, read } = startHost()
  await tell(decision(1), decision(2))
  const whole = host.disk.peek(FILE)
  host.disk.put(FILE, whole.subarray(0, whole.length - 9))
  await tell(decision(3))
  expect(await read()).toEqual([decision(1), decision(3)])
})

test('the event file is rotated at its size limit, and only one older file is kept', async () => {
  const { host, tell, read } = startHost()
  const long = 'x'.repeat(5 * 1024 * 1024)
  for (const number of [1, 2, 3]) await tell(decision(number, long))
  expect((await read()).map(({ at }) => at)).toEqual([2, 3])
  expect(host.disk.paths()).toEqual([FILE, `${FILE}.old`])
})

test('events that cannot be written because the disk is full are written later, and the failure is logged once', async () => {
  const { sim, host, lines, read } = startHost()
  let listener
  host.spawn('writer', async ({ disk }) => {
    await disk.makeDirectory('/state')
    const logger = {
      info: (_fields, text) => void lines.push(text),
      warn: (_fields, text) => void lines.push(text),
    }
    listener = new EventFile({ disk, logger }, '/state/zkfc-ns-nn1').listener
  })
  await sim.runFor(100)
  const mend = host.disk.fail({ code: 'ENOSPC', kinds: ['append'] })
  for (let number = 1; number <= 1002; number += 1) {
    listener(decision(number))
    if (number < 4) await sim.runFor(100)
  }
  await sim.runFor(100)
  mend()
  listener(decision(1003))
  await sim.runFor(100)
  const events = await read()
  expect(events.find(({ kind }) => kind === 'eventsDropped')).toMatchObject({ count: 3 })
  expect(events.filter(({ kind }) => kind === 'decision').map(({ at }) => at)).toEqual(
    Array.from({ length: 1000 }, (_, index) => index + 4),
  )
  expect(lines).toEqual([expect.stringContaining('ENOSPC'), `${FILE} is written again`])
})
