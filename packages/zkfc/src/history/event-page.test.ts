import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { readEventPage } from './event-page.ts'

const PATH = '/state/zkfc-ns-nn1.events'
const SECOND_MS = 1000

/**
 * Builds lines of an event file. Each has a few hundred bytes, so that a thousand lines fill
 * several pages.
 */
const lines = (from, to) => {
  const text = 'x'.repeat(300)
  const all = Array.from({ length: to - from }, (_, index) => ({
    at: (from + index) * SECOND_MS,
    nameserviceId: 'ns',
    namenodeId: 'nn1',
    kind: 'decision',
    text,
  }))
  return new TextEncoder().encode(all.map(event => `${JSON.stringify(event)}\n`).join(''))
}

function startHost() {
  const sim = new Simulation({ seed: 1 })
  const host = sim.host('nn1')
  const read = async request => {
    let page
    host.spawn('reader', async ({ disk }) => {
      page = await readEventPage(disk, PATH, request)
    })
    await sim.runUntil(() => page !== undefined)
    return page
  }
  const readAll = async first => {
    let page = await read(first)
    const seconds = page.events.map(({ at }) => at / SECOND_MS)
    while (page.hasMore) {
      page = await read({ ...first, after: page.next })
      seconds.push(...page.events.map(({ at }) => at / SECOND_MS))
    }
    return { seconds, next: page.next }
  }
  return { disk: host.disk, read, readAll }
}

const numbers = (from, to) => Array.from({ length: to - from }, (_, index) => from + index)

test('a client can read all events since a given time, even across a rotation of the event file, and then fetch only new events', async () => {
  const { disk, read, readAll } = startHost()
  disk.put(`${PATH}.old`, lines(1, 1000))
  disk.put(PATH, lines(1000, 2000))
  expect((await readAll({ sinceMs: 0 })).seconds).toEqual(numbers(1, 2000))
  const { seconds, next } = await readAll({ sinceMs: 700 * SECOND_MS })
  expect(seconds).toEqual(numbers(700, 2000))
  expect(await read({ after: next })).toEqual({ events: [], next, hasMore: false, hasGap: false })
  // The file is rotated between two requests.
  disk.put(`${PATH}.old`, lines(1000, 2003))
  disk.put(PATH, lines(2003, 2005))
  expect((await readAll({ after: next })).seconds).toEqual(numbers(2000, 2005))
})

test('a request for events gets the newest page by default, and is told of a gap if its position was deleted by a rotation', async () => {
  const { disk, read } = startHost()
  expect(await read({})).toEqual({ events: [], next: '', hasMore: false, hasGap: false })
  disk.put(PATH, lines(1, 2000))
  const { events, next, hasMore } = await read({})
  expect(events.at(-1).at).toBe(1999 * SECOND_MS)
  expect(events.length).toBeLessThan(500)
  expect(hasMore).toBe(false)
  disk.put(PATH, lines(3000, 3002))
  expect(await read({ after: next })).toMatchObject({ hasGap: true, events: [{}, {}] })
})
