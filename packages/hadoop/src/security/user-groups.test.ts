import { sleep } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import { afterEach, expect, test, vi } from 'vitest'
import { Configuration } from '../conf/index.ts'
import { lookUpUnixGroups } from './unix-groups.ts'
import { UserGroups } from './user-groups.ts'

const MEMBER = { stdout: 'uid=7(ann) gid=1(users) groups=1(users),2(ops)\n' }
const REMOVED = { stdout: 'uid=7(ann) gid=1(users) groups=1(users)\n' }
const UNKNOWN = { exitCode: 1 }
const printed = result => ({ exitCode: 0, stdout: '', stderr: '', timedOut: false, ...result })

afterEach(() => vi.useRealTimers())

/** Returns a daemon's groups, and a user directory whose `result` the test can change. */
function start(entries = {}) {
  vi.useFakeTimers()
  const clock = {
    now: () => Date.now(),
    after(delayMs, run) {
      const timer = setTimeout(run, delayMs)
      return () => clearTimeout(timer)
    },
    every: (intervalMs, run) => setInterval(run, intervalMs),
  }
  const directory = { result: MEMBER, lookups: 0 }
  const run = async (_command, { timeoutMs }) => {
    directory.lookups += 1
    const { tookMs = 0, ...result } = directory.result
    if (tookMs > 0) await sleep(clock, Math.min(tookMs, timeoutMs))
    return printed({ ...result, timedOut: tookMs > timeoutMs })
  }
  const warnings = []
  const logger = { warn: (_fields, text) => warnings.push(text) }
  const conf = Configuration.fromEntries(Object.entries(entries))
  const groups = new UserGroups({ conf, runtime: { clock, exec: { run }, logger }, env: {} })
  const pass = seconds => vi.advanceTimersByTimeAsync(seconds * 1000)
  /** Resolves to 'waits' if the answer takes longer than `seconds`. */
  const ask = async (seconds = 1, options = {}) => {
    const asked = groups.isInAny('ann', ['ops'], options)
    await pass(seconds)
    return Promise.race([asked, 'waits'])
  }
  return { directory, warnings, pass, ask }
}

test.each([
  [{}, 300],
  [{ 'hadoop.security.groups.cache.secs': '5' }, 5],
])('with %j, a removed member loses access after %i s', async (entries, seconds) => {
  const { directory, pass, ask } = start(entries)
  expect(await Promise.all([ask(0), ask(0)])).toEqual([true, true])
  directory.result = REMOVED
  await pass(seconds - 1)
  expect([await ask(0), directory.lookups]).toEqual([true, 1])
  await pass(1)
  expect(await ask()).toBe(false)
})

test.each([
  ['knows no such user', UNKNOWN, false],
  ['knows no group name', { stdout: 'uid=7(ann) gid=1 groups=1,2\n' }, false],
  ['cannot be asked', { exitCode: 127 }, undefined],
  ['hangs', { tookMs: Infinity }, 'waits'],
])('an answer lasts for ten periods while the directory %s', async (_how, result, atLast) => {
  const { directory, warnings, pass, ask } = start()
  await ask()
  directory.result = result
  await pass(400)
  expect([await ask(), await ask()]).toEqual([true, true])
  await pass(2_590)
  expect(await ask()).toBe(true)
  expect(warnings).toEqual([expect.stringContaining('the previous answer is used')])
  await pass(10)
  expect(await ask()).toBe(atLast)
  directory.result = MEMBER
  await pass(61)
  expect(await ask()).toBe(true)
})

test('a caller that was connected for a day is admitted again during an outage', async () => {
  const { directory, pass, ask } = start()
  await ask()
  await pass(86_400)
  directory.result = UNKNOWN
  expect(await ask()).toBe(true)
})

test('an incomplete answer in an outage during which nobody called is not used later', async () => {
  const { directory, pass, ask } = start()
  await ask()
  directory.result = REMOVED
  await pass(310)
  expect(directory.lookups).toBe(2)
  directory.result = MEMBER
  expect(await ask()).toBe(true)
})

test.each([
  ['gave an incomplete answer', REMOVED],
  ['knew no such user', UNKNOWN],
])('a refusal ends with the outage in which the directory %s', async (_how, result) => {
  const { directory, ask } = start()
  const admit = () => ask(0, { rechecksNo: true })
  directory.result = result
  expect(await admit()).toBe(false)
  directory.result = MEMBER
  expect([await admit(), await admit(), directory.lookups]).toEqual([true, true, 2])
})

test('a first lookup may be slow, and a later slow one still takes effect', async () => {
  const { directory, warnings, pass, ask } = start()
  directory.result = { ...MEMBER, tookMs: 6_000 }
  expect(await ask(6)).toBe(true)
  expect(warnings).toEqual([expect.stringContaining('took 6000 ms')])
  directory.result = { ...REMOVED, tookMs: 6_000 }
  await pass(300)
  expect(await ask(1)).toBe(true)
  await pass(5)
  expect(await ask(0)).toBe(false)
})

test.each([
  ['30', false],
  ['0', true],
])('with a negative cache of %s s, a new account works at once: %s', async (secs, works) => {
  const { directory, pass, ask } = start({ 'hadoop.security.groups.negative-cache.secs': secs })
  directory.result = UNKNOWN
  expect(await ask()).toBe(false)
  directory.result = MEMBER
  expect(await ask()).toBe(works)
  await pass(28)
  expect(await ask()).toBe(true)
})

test.each([
  ['JniBasedUnixGroupsMapping', false],
  ['ShellBasedUnixGroupsMapping', true],
])('with %s, a member of "domain ops" is in "ops": %s', async (mapping, expected) => {
  const key = 'hadoop.security.group.mapping'
  const { directory, ask } = start({ [key]: `org.apache.hadoop.security.${mapping}` })
  directory.result = { stdout: 'uid=7(ann) gid=1(domain ops) groups=1(domain ops)\n' }
  expect(await ask()).toBe(expected)
})

test.each([
  ['JniBasedUnixGroupsMappingWithFallback', true],
  ['ShellBasedUnixGroupsMapping', undefined],
])('with %s, a lookup beyond the timeout gives %s', async (mapping, expected) => {
  const { directory, ask } = start({
    'hadoop.security.group.mapping': `org.apache.hadoop.security.${mapping}`,
    'hadoop.security.groups.shell.command.timeout': '5',
  })
  directory.result = { ...MEMBER, tookMs: 20 }
  expect(await ask()).toBe(expected)
})

test('a static mapping that Hadoop refuses is refused', () => {
  const key = 'hadoop.user.group.static.mapping.overrides'
  expect(() => start({ [key]: 'ann=ops,bob=ops' })).toThrow(/overrides.*expected entries/)
})

test.each([
  ['uid=7(ann) gid=9 groups=9,2(ops),8\n', ['ops']],
  ['uid=7(CORP\\ann) gid=1(domain users) groups=1(domain users)\n', ['domain users']],
  ['uid=7(ann) gid=1(ops (east)) groups=3(42),4(büro)\n', ['ops (east)', '42', 'büro']],
  ['uid=7(ann) gid=1(users) groups=1(users),2(o\n[output beyond 64 KiB dropped]\n', undefined],
])('the output %j of id means the groups %j', async (stdout, expected) => {
  const exec = { run: async () => printed({ exitCode: 1, stdout }) }
  const { groups } = await lookUpUnixGroups('ann', { exec, timeoutMs: 1 })
  expect(groups && [...groups]).toEqual(expected)
})

test("this host's id finds root, and takes no user name for an option", async () => {
  const options = { exec: createNodeRuntime().exec, path: undefined, timeoutMs: 20_000 }
  const found = await Promise.all(['root', '-a', 'a\0'].map(one => lookUpUnixGroups(one, options)))
  expect(found.map(({ kind }) => kind)).toEqual(['found', 'none', 'none'])
})

test('a user may have more groups than fit into the usual output of a program', async () => {
  const line = `printf 'uid=7(ann) gid=1(users) groups=1(users)'; seq -f ',2(%0100g)' 1000 | tr -d '\n'; echo`
  const { exec } = createNodeRuntime()
  const run = (_command, options) => exec.run(['sh', '-c', line], options)
  const { groups } = await lookUpUnixGroups('ann', { exec: { run }, timeoutMs: 60_000 })
  expect(groups?.size).toBe(1001)
})
