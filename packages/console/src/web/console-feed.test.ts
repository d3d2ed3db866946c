import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { ConsoleFeed } from './console-feed.ts'

/** Runs `body` with a feed whose polls take `lookMs`, and records each poll. */
async function withFeed(lookMs, body, stateIn = _ => 'active', readHistory = undefined) {
  const sim = new Simulation({ seed: 'feed' })
  let isDone = false
  const looks: number[] = []
  sim.host('here').spawn('console', async ({ clock }) => {
    const sleep = ms => new Promise<void>(resolve => clock.after(ms, resolve))
    const poll = async () => {
      const number = looks.push(clock.now())
      await sleep(typeof lookMs === 'function' ? lookMs(number) : lookMs)
      const state = stateIn(number)
      const findings = state === 'active' ? [] : [{ rule: 'no-active', severity: 'critical' }]
      return [{ number, nameNodes: [{ state }], findings }]
    }
    let history = { problems: [], failovers: [] }
    const takeHistory = async () => [history, (history = undefined)][0]
    await body({
      feed: new ConsoleFeed(clock, {
        poll,
        history: readHistory ? () => readHistory(clock, sleep) : takeHistory,
      }),
      looks,
      sleep,
    })
    isDone = true
  })
  await sim.runUntil(() => isDone)
}

function viewer(isBehind = false) {
  const shown: string[] = []
  return { isBehind, shown, show: (message, text) => shown.push(`${message} ${text}`) }
}
const numbersIn = ({ shown }) => shown.flatMap(text => /"number":(\d+)/.exec(text)?.[1] ?? [])

test('the console polls the cluster once a second even for a hundred viewers, and stops when they leave', () =>
  withFeed(10, async ({ feed, looks, sleep }) => {
    await sleep(5_000)
    expect(looks).toHaveLength(0)
    const viewers = Array.from({ length: 100 }, () => viewer())
    const leave = viewers.map(one => feed.join(one))
    await sleep(9_500)
    expect(looks).toHaveLength(10)
    for (const one of viewers) expect(numbersIn(one)).toHaveLength(10)
    for (const cancel of leave) cancel()
    await sleep(60_000)
    expect(looks).toHaveLength(10)
  }))

test('a browser that connects to the console gets the failover history, but no outdated status', () =>
  withFeed(10, async ({ feed, sleep }) => {
    const leave = feed.join(viewer())
    await sleep(100)
    leave()
    await sleep(60_000)
    const late = viewer()
    feed.join(late)()
    expect(late.shown).toEqual(['history {"problems":[],"failovers":[]}'])
    expect(await feed.now()).toBe(
      '{"nameservices":[{"number":2,"nameNodes":[{"state":"active"}],"findings":[]}],' +
        '"history":{"problems":[],"failovers":[]}}',
    )
  }))

test('the console stops polling the cluster while all connected browsers still have unread updates', () =>
  withFeed(10, async ({ feed, looks, sleep }) => {
    const slow = viewer(true)
    feed.join(slow)
    await sleep(10_000)
    expect(looks).toHaveLength(0)
    slow.isBehind = false
    await sleep(1_000)
    expect(looks).toHaveLength(1)
  }))

test('a status poll that hangs neither delays later polls nor overwrites their results', () =>
  withFeed(
    number => (number === 2 ? 2_500 : 10),
    async ({ feed, sleep }) => {
      const one = viewer()
      feed.join(one)
      await sleep(4_500)
      expect(numbersIn(one)).toEqual(['1', '3', '4', '5'])
    },
  ))

test('the console polls the cluster faster during a failover, and once a second afterwards', () =>
  withFeed(
    10,
    async ({ feed, looks, sleep }) => {
      feed.join(viewer())
      await sleep(20_500)
      const gaps = looks.slice(1).map((at, index) => at - looks[index])
      expect(gaps.filter(gap => gap === 250)).toHaveLength(20)
      expect(gaps.filter(gap => gap === 1_000)).toHaveLength(15)
    },
    number => (number <= 10 ? 'active' : 'standby'),
  ))

test('while no poll ends, for example because a name server is slow, viewers hear that the console is waiting', () =>
  withFeed(
    number => (number === 1 ? 10 : 20_000),
    async ({ feed, sleep }) => {
      const one = viewer()
      feed.join(one)
      await sleep(10_000)
      expect(numbersIn(one)).toEqual(['1'])
      expect(one.shown.filter(text => text === 'waiting {}')).toHaveLength(6)
    },
  ))

test.each([
  [
    'every NameNode is standby',
    'standby',
    100,
    ['history 0', 'history 300', 'history 400', 'status'],
  ],
  ['a NameNode does not answer', null, 600, ['status', 'history 0']],
  ['the history hangs', 'standby', 60_000, ['waiting', 'status']],
])(
  'a status waits briefly for a newer history only if it may show a planned switchover: %s',
  (_, state, readMs, expected) => {
    let startMs
    return withFeed(
      number => (number === 1 ? 300 : 60_000),
      async ({ feed, sleep }) => {
        const one = viewer()
        feed.join(one)
        await sleep(readMs > 1_000 ? 2_000 : 900)
        const brief = one.shown.map(text => text.replace(/ {"begunMs":(\d+)}| {.*/, ' $1').trim())
        expect(brief).toEqual(expected)
      },
      () => state,
      async (clock, sleep) => {
        const begunMs = clock.now() - (startMs ??= clock.now())
        await sleep(readMs)
        return { begunMs }
      },
    )
  },
)

test('a lasting problem does not make every status wait for a slow history', () =>
  withFeed(
    10,
    async ({ feed, sleep }) => {
      const one = viewer()
      feed.join(one)
      await sleep(5_100)
      expect(numbersIn(one).at(-1)).toBe('6')
    },
    () => 'standby',
    (_, sleep) => sleep(60_000),
  ))
