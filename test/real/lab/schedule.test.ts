import { expect, test } from 'vitest'
import { ROWS } from './rows.ts'
import { formatSchedule, parseSchedule, shorten } from './schedule.ts'

test.for([
  ['at 0s for 5s: kill nn1', 'must begin with a setup line'],
  ['# Only a comment', 'the schedule is empty'],
  ['Setup', 'must be in lower case'],
  ['setup-dns=apart', 'must begin with a setup line'],
  ['setup dns = apart', 'a choice must read like key=value'],
  ['setup\nlimits within=2,5', '2,5 is no number'],
  ['setup\nkill nn1\nlimits within=3', 'must precede the steps'],
  ['setup\nat 0s for 5s kill nn1', 'a step must read like'],
  ['setup\nwait 5s', 'as in for 5s: wait'],
  ['setup\nkill', 'kill takes 1 argument, as in kill nn1'],
  ['setup namenodes=4', '4 is none of 2, 3'],
  ['setup\nsoon: kill nn1', 'a step must read like'],
  ['setup\nlimits within=soon', 'soon is no number'],
  ['setup\nfor 5s: kill nn1\nundo kill nn1', 'no such step comes before'],
  ['setup\nuntil-written 5', 'this step needs a limits line'],
  ['setup\nstop dns1', 'this step needs dns=apart'],
  ['setup variant=long-collections\nlock nn1', 'this step needs a duration'],
  ['setup\ndeadlock nn1', 'this step needs variant=own-jdk'],
  ['setup\nat 0s for 5s: burn nn1', 'burn is none of kill'],
  ['setup\nat 0s for 5s: cut host1', 'cut takes 2 arguments, as in cut host1 host2'],
  ['setup\nat 0s for 5s: kill nn3', 'this step needs namenodes=3'],
  ['setup\nat 0s for 5s: fill nn1', 'nn1 is none of host1'],
])('the parser refuses %j', ([text, message]) => {
  expect(() => parseSchedule(text)).toThrow(message)
})

test.for(['\n', '\r\n', '\r'])('a BOM, aligned columns and the line end %j change nothing', end => {
  const lines = [
    '\uFEFF# Mine',
    'setup',
    '',
    'at 0s  for 5s:\tstop nn1',
    'kill  jn1',
    'undo kill jn1',
  ]
  expect(formatSchedule(parseSchedule(lines.join(end)))).toBe(
    'setup\nat 0s for 5s: stop nn1\nkill jn1\nundo kill jn1',
  )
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
