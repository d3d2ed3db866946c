import { createHash } from 'node:crypto'
import { expect, test } from 'vitest'
import {
  FIRST_SEED_WITH_LATE_CONTROLLERS,
  FIRST_SEED_WITH_NEW_KEYS,
  generate,
  SEEDS_PER_CLUSTER,
} from './generate.ts'
import { formatSchedule, parseSchedule, SETUPS } from './schedule.ts'
import { hadoopSetup, TRAITS } from './traits.ts'

const SCHEDULES = Array.from({ length: 500 }, (_, seed) => generate(seed))

test('a seed always gives the same schedule, and its text replays that schedule', () => {
  for (const [seed, schedule] of SCHEDULES.entries()) {
    expect(parseSchedule(formatSchedule(generate(seed)))).toEqual(schedule)
  }
})

test('the seeds cover every random action and every trait, with one to three failures', () => {
  const steps = SCHEDULES.flatMap(schedule => schedule.steps)
  expect([...new Set(steps.map(({ action }) => action))].sort().join(' ')).toBe(
    'block cut delay drop fill fill-root forget freeze freeze-root kill lock long-gc lose pause ' +
      'power-off restart restart-unready slow step-clock stop switchover',
  )
  expect(steps.some(({ at }) => at === 'failover')).toBe(true)
  expect(new Set(SCHEDULES.map(schedule => schedule.steps.length))).toEqual(new Set([1, 2, 3]))
  for (const key of ['namenodes', 'servers', 'fencing', ...Object.keys(TRAITS)]) {
    expect(new Set(SCHEDULES.map(({ setup }) => setup[key]))).toEqual(new Set(SETUPS[key]))
  }
})

test('the seeds of recorded results keep their schedules', () => {
  const texts = [0, 650_000, 10_105_100, 27_010_100].flatMap(first =>
    Array.from({ length: 150 }, (_, at) => formatSchedule(generate(first + at))),
  )
  expect(createHash('sha256').update(texts.join('\n')).digest('hex')).toMatch(/^700e5a1572686b30/)
})

test('in later seeds, hosts return with new keys, also while the first KDC is silent', () => {
  const later = Array.from({ length: 60 }, (_, at) => generate(FIRST_SEED_WITH_NEW_KEYS + at))
  const texts = later.map(formatSchedule)
  expect(texts.map(parseSchedule)).toEqual(later)
  const rekeyed = texts.filter(text => text.includes('rekey'))
  expect(new Set(rekeyed.map(text => text.includes('stop kdc1')))).toEqual(new Set([true, false]))
})

test('in the latest seeds, a controller is suspended, killed or restarted, and its host is cut off', () => {
  const texts = Array.from({ length: 200 }, (_, at) =>
    formatSchedule(generate(FIRST_SEED_WITH_LATE_CONTROLLERS + at)),
  )
  const faults = texts.flatMap(text => /(\w+) zkfc1\n.*cut host1 all$/.exec(text)?.[1] ?? [])
  expect(new Set(faults)).toEqual(new Set(['stop', 'kill', 'restart']))
})

test('consecutive seeds have the same site', () => {
  for (const [seed, { setup }] of SCHEDULES.entries()) {
    const first = SCHEDULES[seed - (seed % SEEDS_PER_CLUSTER)].setup
    const { fencing, clients, load } = setup
    expect(setup).toEqual({ ...first, fencing, clients, load })
  }
})

test('half of the seeds of each site are busy', () => {
  const site = SCHEDULES.slice(0, SEEDS_PER_CLUSTER)
  expect(site.filter(({ setup }) => setup.load === 'busy')).toHaveLength(SEEDS_PER_CLUSTER / 2)
})

test('at least half of any twenty consecutive seeds have Kerberos', () => {
  for (let from = 0; from + 20 <= SCHEDULES.length; from++) {
    const secured = SCHEDULES.slice(from, from + 20).filter(each => each.setup.kerberos !== 'none')
    expect(secured.length).toBeGreaterThanOrEqual(10)
  }
})

test.for([
  ['setup dns=apart\nstop dns1', 'hadoop apache'],
  ['setup kerberos=apart\nrekey host2', 'hadoop apache'],
  ['setup\nfreeze server2', 'hadoop apache'],
  ['setup kerberos=host1\npower-off host1', 'hadoop apache'],
  ['setup dns=host1\ncut host2 all', 'baton baton'],
  ['setup dns=apart\npower-off host1', 'baton baton'],
  ['setup edits=3000\nkill nn1', 'hadoop apache'],
  ['setup journal=hadoop\nkill nn1', 'hadoop baton'],
])('the run of %j with the controllers of Hadoop has the servers %j', ([text, servers]) => {
  const { journal, zookeeper } = hadoopSetup(parseSchedule(text))
  expect(`${journal} ${zookeeper}`).toBe(servers)
})
