import { expect, test } from 'vitest'
import { generate, SEEDS_PER_CLUSTER } from './generate.ts'
import { ROWS } from './rows.ts'
import { formatSchedule, parseSchedule, SETUPS, shorten } from './schedule.ts'

const SCHEDULES = Array.from({ length: 500 }, (_, seed) => generate(seed))

test('a seed always gives the same schedule, and its text replays that schedule', () => {
  for (const [seed, schedule] of SCHEDULES.entries()) {
    expect(parseSchedule(formatSchedule(generate(seed)))).toEqual(schedule)
  }
})

test('the seeds cover every action and setup, with one to three failures', () => {
  const steps = SCHEDULES.flatMap(schedule => schedule.steps)
  expect([...new Set(steps.map(({ action }) => action))].sort().join(' ')).toBe(
    'block cut drop fill freeze kill lose pause power-off restart slow stop switchover',
  )
  expect(steps.some(({ at }) => at === 'failover')).toBe(true)
  expect(new Set(SCHEDULES.map(schedule => schedule.steps.length))).toEqual(new Set([1, 2, 3]))
  for (const key of ['namenodes', 'servers', 'fencing']) {
    expect(new Set(SCHEDULES.map(({ setup }) => setup[key]))).toEqual(new Set(SETUPS[key]))
  }
})

test('consecutive seeds fit one cluster, and name only the NameNodes that it has', () => {
  for (const [seed, schedule] of SCHEDULES.entries()) {
    const { namenodes, servers } = SCHEDULES[seed - (seed % SEEDS_PER_CLUSTER)].setup
    expect(schedule.setup).toMatchObject({ namenodes, servers })
    if (namenodes === '2') expect(formatSchedule(schedule)).not.toMatch(/(nn|zkfc|sshd|host)3/)
  }
})

test.for([
  ['at 0s for 5s: kill nn1', 'must begin with a setup line'],
  ['setup namenodes=4', '4 is none of 2, 3'],
  ['setup\nsoon: kill nn1', 'a step must read like'],
  ['setup\nlimits within=soon', 'soon is no number'],
  ['setup\nfor 5s: kill nn1\nundo kill nn1', 'no such step comes before'],
  ['setup\nuntil-written 5', 'this step needs a limits line'],
  ['setup\ndeadlock nn1', 'this step needs variant=own-jdk'],
  ['setup\nat 0s for 5s: burn nn1', 'burn is none of kill'],
  ['setup\nat 0s for 5s: cut host1', 'cut takes 2 arguments, as in cut host1 host2'],
  ['setup\nat 0s for 5s: kill nn3', 'this step needs namenodes=3'],
  ['setup\nat 0s for 5s: fill nn1', 'nn1 is none of host1'],
])('the parser refuses %j', ([text, message]) => {
  expect(() => parseSchedule(text)).toThrow(message)
})

test('the text of each row of the table replays that row', () => {
  for (const { schedule } of ROWS) expect(parseSchedule(formatSchedule(schedule))).toEqual(schedule)
})

test('shortening keeps only the steps and the time that the violation needs', async () => {
  const schedule = parseSchedule(`# The choices that are missing get their first value.
    setup fencing=true
    at 0s for 40s: lose all 10%
    at 3s for 48s: stop nn1
    on failover for 9s: kill jn2`)
  const shortest = await shorten(schedule, async ({ steps }) =>
    steps.some(({ action, seconds }) => action === 'stop' && seconds >= 12),
  )
  expect(formatSchedule(shortest)).toBe('setup fencing=true\nat 3s for 12s: stop nn1')
})
