import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { NodeExec } from '@baton/runtime/node'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { NodeFencer, requiresOperator } from './index.ts'
import type { FenceResult } from './index.ts'
import { abbreviate } from './shell-command-fencer.ts'
import {
  configuration,
  FakeExec,
  fencingRuntime,
  never,
  NN1,
  NN2,
} from '../../test/fencing/fake-exec.ts'
import type { LogLine } from '../../test/fencing/fake-exec.ts'

const fencer = (
  command: string,
  exec: ConstructorParameters<typeof FakeExec>[0] | NodeExec,
  entries: Record<string, string> = {},
  lines: LogLine[] = [],
): { fence: () => Promise<FenceResult>; exec: FakeExec } => {
  const fake = exec instanceof NodeExec ? exec : new FakeExec(exec)
  const conf = configuration({ 'dfs.ha.fencing.methods': `shell(${command})`, ...entries })
  const surroundings = { environment: process.env }
  const made = NodeFencer.create(conf, fencingRuntime(fake, lines), surroundings)
  const fence = (): Promise<FenceResult> => made.fence(NN1, { signal: never() })
  return { fence, exec: fake as FakeExec }
}

test('a shell fencing command runs in bash -e with a time limit of 300 s', async () => {
  const { fence, exec } = fencer('/bin/true', () => ({}))
  expect((await fence()).ok).toBe(true)
  expect(exec.runs[0]?.command).toEqual(['bash', '-e', '-c', '/bin/true'])
  expect(exec.runs[0]?.options.timeoutMs).toBe(300_000)
  expect(exec.runs[0]?.options.stdin).toBeUndefined()
})

const DECLARED = 'BATON_FENCING_LIMIT_SECONDS=90'

test.each([
  ['30 s', '', '', {}, 30_000],
  ['the limit in its file, and a margin', `${DECLARED}\n`, '', {}, 95_000],
  ['the limit that it prints, and a margin', '', DECLARED, {}, 95_000],
  ["the operator's limit", '', DECLARED, { 'baton.fencing.shell.timeout.ms': '300000' }, 300_000],
])(
  'once the lease has fenced, a script gets %s',
  async (_, stdout, printed, entries, expectedMs) => {
    const exec = new FakeExec(({ options }) => {
      options.onLine?.(printed, 'stdout')
      return options.onLine ? {} : { stdout }
    })
    const conf = configuration({ 'dfs.ha.fencing.methods': 'shell(/opt/off)', ...entries })
    const [method] = NodeFencer.create(conf, fencingRuntime(exec)).methods
    let limitMs = method.limitAfterLeaseMs
    await method.tryFence({
      target: NN1,
      role: 'zkfc',
      signal: never(),
      onLimit: ms => (limitMs = ms),
    })
    await expect.poll(() => limitMs).toBe(expectedMs)
  },
)

test.each([
  [{ exitCode: 1 }, /exit code 1/],
  [{ exitCode: 127 }, /not found/],
  [{ exitCode: 126 }, /may not be executed/],
  [{ exitCode: 126, whyNotStarted: 'no memory' }, /could not be started: no memory$/],
  [{ exitCode: 137 }, /exit code 137, which usually means signal 9/],
  [{ exitCode: 255 }, /exit code 255$/],
  [{ exitCode: 0, timedOut: true }, /killed after 300000 ms.*unknown whether/],
])(
  'shell fencing fails and reports the cause if its command ends with %o',
  async (ended, cause) => {
    const result = await fencer('fence', () => ended).fence()
    expect(result.ok).toBe(false)
    expect(result.attempts[0]?.cause).toMatch(cause)
  },
)

test('the environment of a fencing script holds the configuration and the target address, but no secrets', async () => {
  const { fence, exec } = fencer('fence', () => ({}), {
    'dfs.namenode.rpc-address': '${not.expanded}:8020',
    'ha.zookeeper.auth': 'digest:hdfs:hidden',
    'ssl.server.keystore.password': 'hidden',
    'baton.events.redis.url': 'redis://:hidden@host',
    'dfs.namenode.keytab.file': '/etc/nn.keytab',
  })
  await fence()
  const env = exec.runs[0]?.options.env ?? {}
  expect(env['dfs_namenode_rpc-address']).toBe('${not.expanded}:8020')
  expect(env['dfs_namenode_rpc_address']).toBe('${not.expanded}:8020')
  expect(env['dfs_namenode_keytab_file']).toBe('/etc/nn.keytab')
  // This is a Hadoop default that Baton itself never reads.
  expect(env['dfs_datanode_data_dir']).toBe('file://${hadoop.tmp.dir}/dfs/data')
  expect(Object.values(env).join('\n')).not.toContain('hidden')
  expect(env['PATH']).toBe(process.env['PATH'])
  expect(env).toMatchObject({
    target_host: 'host1',
    target_port: '8020',
    target_address: 'host1/192.0.2.1:8020',
    target_nameserviceid: 'mycluster',
    target_namenodeid: 'nn1',
  })
  expect(env).not.toHaveProperty('source_host')
})

test('with baton.fencing.shell.pass-secrets, a fencing script gets all configuration keys including passwords, as in Hadoop', async () => {
  const keys = { 'ha.zookeeper.auth': 'digest:u:p', 'baton.fencing.shell.pass-secrets': 'true' }
  const { fence, exec } = fencer('fence', () => ({}), keys)
  await fence()
  expect(exec.runs[0]?.options.env['ha_zookeeper_auth']).toBe('digest:u:p')
})

test('given two comma-separated fencing commands, a controller runs the second, with both source_* and target_* variables', async () => {
  const { fence, exec } = fencer('first.sh, second.sh', () => ({}))
  await fence()
  expect(exec.runs[0]?.command.at(-1)).toBe('second.sh')
  expect(exec.runs[0]?.options.env).toMatchObject({ target_host: 'host1', source_host: 'host1' })
})

test('given two fencing commands, a manual failover runs the first for the new active NameNode, then the second for the old one', async () => {
  const exec = new FakeExec()
  const conf = configuration({ 'dfs.ha.fencing.methods': 'shell(first.sh, second.sh)' })
  const made = NodeFencer.create(conf, fencingRuntime(exec))
  const nodes = { becomingActive: NN2, becomingStandby: NN1 }
  expect((await made.fenceBoth(nodes, { signal: never() })).ok).toBe(true)
  const seen = exec.runs.map(({ command, options: { env } }) => [
    command.at(-1),
    env['target_host'],
    env['source_host'],
  ])
  expect(seen).toEqual([
    ['first.sh', 'host2', undefined],
    ['second.sh', undefined, 'host1'],
  ])
})

test.each([['shell( )'], ['shell']])('%s without a command is refused at start', value => {
  const conf = configuration({ 'dfs.ha.fencing.methods': value })
  expect(() => NodeFencer.create(conf, fencingRuntime(new FakeExec()))).toThrow(
    /No argument passed/,
  )
})

test.each(['0', '-1', '1s', '99999999999'])('a time limit of %s is refused at start', text => {
  const create = (): unknown => fencer('x', () => ({}), { 'baton.fencing.shell.timeout.ms': text })
  expect(create).toThrow(`baton.fencing.shell.timeout.ms is "${text}"`)
})

test('an invalid boolean in the shell fencing settings is rejected at startup', () => {
  const keys = { 'baton.fencing.shell.pass-secrets': 'yes' }
  expect(() => fencer('x', () => ({}), keys)).toThrow(
    /pass-secrets is "yes": expected true or false/,
  )
})

test('the command name that prefixes logged output lines is abbreviated as in Hadoop', () => {
  expect(abbreviate('env -0 > $WORK/fence.env; echo out; echo err >&2')).toBe(
    'env -0 >...o err >&2',
  )
  expect(abbreviate('/bin/true')).toBe('/bin/true')
})

describe('with a real bash', () => {
  let directory = ''
  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'baton-fence-'))
  })
  afterAll(() => rm(directory, { recursive: true }))

  test('the output of a fencing command is logged line by line and recorded in the result', async () => {
    const lines: LogLine[] = []
    const { fence } = fencer('echo out; echo err >&2; exit 3', new NodeExec(), {}, lines)
    const result = await fence()
    expect(result.ok).toBe(false)
    expect(result.attempts[0]?.exitCode).toBe(3)
    expect(result.attempts[0]?.output).toBe('out\nerr')
    expect(lines).toContainEqual({ level: 'info', message: 'echo …: out' })
    expect(lines).toContainEqual({ level: 'warn', message: 'echo …: err' })
  })

  test('a fencing command stops at its first failing statement, because bash runs with -e', async () => {
    expect((await fencer('false; true', new NodeExec()).fence()).ok).toBe(false)
  })

  test('environment variables with "-" in their names reach the fencing program', async () => {
    const file = join(directory, 'env')
    const { fence } = fencer(`env > ${file}`, new NodeExec(), { 'dfs.namenode.rpc-address': 'h:1' })
    expect((await fence()).ok).toBe(true)
    expect(await readFile(file, 'utf8')).toMatch(/^dfs_namenode_rpc-address=h:1$/m)
  })

  test('at the time limit, the whole process group of a fencing command is killed and the attempt fails', async () => {
    const file = join(directory, 'late')
    const { fence } = fencer(
      `trap '' TERM; (sleep 0.6; touch ${file}) & wait; exit 0`,
      new NodeExec(),
      { 'baton.fencing.shell.timeout.ms': '200' },
    )
    const result = await fence()
    expect(result.ok).toBe(false)
    expect(result.attempts[0]?.timedOut).toBe(true)
    const survivor = await fencer(`sleep 0.7; test ! -e ${file}`, new NodeExec()).fence()
    expect(survivor.ok).toBe(true)
  })

  test('a warning is logged if a fencing command runs for a long time', async () => {
    const lines: LogLine[] = []
    const keys = { 'baton.fencing.shell.warn-after.ms': '20' }
    const file = join(directory, 'warned')
    const fenced = fencer(
      `until test -e ${file}; do sleep 0.01; done`,
      new NodeExec(),
      keys,
      lines,
    ).fence()
    await expect.poll(() => lines.some(line => /still running after/.test(line.message))).toBe(true)
    await fencer(`touch ${file}`, new NodeExec()).fence()
    await fenced
  })
})

test.each([
  '/opt/always-fail.sh',
  '/bin/true,/opt/always-fail.sh',
  'sudo always-fail.sh',
  '"/opt/always-fail.sh"',
  '/opt/always-fail.sh;',
])('shell(%s) leaves the failover to a person, even if a lease has expired', command => {
  const conf = configuration({ 'dfs.ha.fencing.methods': `shell(${command})` })
  const [method] = NodeFencer.create(conf, fencingRuntime(new FakeExec(() => ({})))).methods
  expect(method.leasePolicy).toBe('requiresOperator')
  expect(requiresOperator(method.text)).toBe(true)
})
