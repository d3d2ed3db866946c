import { describe, expect, test } from 'vitest'
import { NodeFencer } from './index.ts'
import type { FenceAttempt } from './index.ts'
import {
  configuration,
  FakeExec,
  fencingRuntime,
  never,
  NN1,
  NN2,
} from '../../test/fencing/fake-exec.ts'
import type { LogLine } from '../../test/fencing/fake-exec.ts'

const make = (methods: string | undefined, exec = new FakeExec(), lines: LogLine[] = []) =>
  NodeFencer.create(
    configuration(methods === undefined ? {} : { 'dfs.ha.fencing.methods': methods }),
    fencingRuntime(exec, lines),
  )

/** Creates a fake command runner in which only commands that contain "good" succeed. */
const goodOrBad = (): FakeExec =>
  new FakeExec(({ command }) => ({ exitCode: command.join(' ').includes('good') ? 0 : 1 }))

test('fencing methods run one at a time in the configured order until one succeeds', async () => {
  let running = 0
  const exec = new FakeExec(async ({ command }) => {
    running += 1
    expect(running).toBe(1)
    await new Promise(resolve => setImmediate(resolve))
    running -= 1
    return { exitCode: command.at(-1) === 'good' ? 0 : 1 }
  })
  const seen: (readonly [FenceAttempt, number])[] = []
  const result = await make('shell(bad)\nshell(good)\nshell(unused)', exec).fence(NN1, {
    signal: never(),
    onAttempt: (attempt, number) => seen.push([attempt, number]),
  })
  expect(result.ok).toBe(true)
  expect(exec.runs.map(run => run.command.at(-1))).toEqual(['bad', 'good'])
  expect(seen.map(([attempt, number]) => [attempt.method, attempt.ok, number])).toEqual([
    ['shell(bad)', false, 1],
    ['shell(good)', true, 2],
  ])
})

test("fencing logs the same lines as Hadoop's NodeFencer", async () => {
  const lines: LogLine[] = []
  await make('shell(good)', goodOrBad(), lines).fence(NN1, { signal: never() })
  expect(lines.map(line => line.message)).toEqual([
    '====== Beginning Service Fencing Process... ======',
    'Trying method 1/1: org.apache.hadoop.ha.ShellCommandFencer(good)',
    `Launched fencing command 'good'`,
    '====== Fencing successful by method org.apache.hadoop.ha.ShellCommandFencer(good) ======',
  ])
})

test('fencing fails if all its methods fail, and the result lists every attempt', async () => {
  const lines: LogLine[] = []
  const fencer = make('shell(bad)\nshell(worse)', goodOrBad(), lines)
  const result = await fencer.fence(NN1, { signal: never() })
  expect(result.ok).toBe(false)
  expect(result.attempts.map(attempt => attempt.exitCode)).toEqual([1, 1])
  const message =
    'Unable to fence service by any configured method. ' +
    'shell(bad): the command ended with exit code 1; shell(worse): the command ended with exit code 1'
  expect(lines.at(-1)).toEqual({ level: 'error', message })
})

test.each(['', '  \n', '# later'])(
  'an empty list of fencing methods (%j) causes a warning at startup, and fencing never succeeds',
  async value => {
    const lines: LogLine[] = []
    const fencer = make(value, new FakeExec(), lines)
    expect(lines).toMatchObject([{ level: 'warn' }])
    expect(fencer.methodCount).toBe(0)
    expect(await fencer.fence(NN1, { signal: never() })).toEqual({ ok: false, attempts: [] })
  },
)

test('the warning about an empty list of fencing methods names the NameNode if it is known', () => {
  const lines: LogLine[] = []
  const conf = configuration({ 'dfs.ha.fencing.methods': '' })
  for (const namenodeId of ['nn1', 'nn2']) {
    NodeFencer.create(conf, fencingRuntime(new FakeExec(), lines), { namenodeId })
  }
  expect(lines.map(line => /: (nn\d) can never be fenced/.exec(line.message)?.[1])).toEqual([
    'nn1',
    'nn2',
  ])
})

test('a missing dfs.ha.fencing.methods is rejected at startup', () => {
  expect(() => make(undefined)).toThrow(/No fencer configured: dfs\.ha\.fencing\.methods/)
})

describe('aborting the fencing', () => {
  test('no fencing method runs if the fencing is aborted before it starts', async () => {
    const exec = new FakeExec()
    const result = await make('shell(good)', exec).fence(NN1, { signal: AbortSignal.abort() })
    expect(result).toEqual({ ok: false, attempts: [] })
    expect(exec.runs).toEqual([])
  })

  test('no further fencing method starts if the fencing is aborted while a method is running', async () => {
    const controller = new AbortController()
    const exec = new FakeExec(() => {
      controller.abort()
      return { exitCode: 137 }
    })
    const fencer = make('shell(bad)\nshell(good)', exec)
    const result = await fencer.fence(NN1, { signal: controller.signal })
    expect(result.ok).toBe(false)
    expect(exec.runs).toHaveLength(1)
    expect(result.attempts[0]?.cause).toContain('called off')
  })

  test('a fencing method that succeeds after the fencing was aborted counts as failed', async () => {
    const controller = new AbortController()
    const exec = new FakeExec(() => {
      controller.abort()
      return { exitCode: 0 }
    })
    const result = await make('shell(good)', exec).fence(NN1, { signal: controller.signal })
    expect(result.ok).toBe(false)
  })
})

describe('a manual failover', () => {
  const nodes = { becomingActive: NN2, becomingStandby: NN1 }

  test('a fencing method that fails for the new active NameNode is not run for the old one', async () => {
    const exec = goodOrBad()
    const fencer = make('shell(bad)\nshell(good)', exec)
    expect((await fencer.fenceBoth(nodes, { signal: never() })).ok).toBe(true)
    const seen = exec.runs.map(run => run.command.at(-1))
    expect(seen).toEqual(['bad', 'good', 'good'])
  })

  test('a manual failover does not run sshfence against the NameNode that is to become active', async () => {
    const exec = new FakeExec(() => ({ stdout: 'baton-fence fenced  7:1\n' }))
    const result = await make('sshfence', exec).fenceBoth(nodes, { signal: never() })
    expect(result.ok).toBe(true)
    expect(exec.runs.map(run => run.command.at(-2))).toEqual(['host1'])
  })
})
