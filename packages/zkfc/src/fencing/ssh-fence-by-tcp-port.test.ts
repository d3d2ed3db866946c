import { expect, test } from 'vitest'
import { NetworkError, type ExecResult } from '@baton/runtime'
import { NodeNetwork } from '@baton/runtime/node'
import { NodeFencer } from './index.ts'
import type { FenceAttempt, FenceTarget } from './index.ts'
import {
  closed,
  configuration,
  FakeExec,
  fencingRuntime,
  never,
  NN1,
} from '../../test/fencing/fake-exec.ts'

interface Fenced {
  readonly attempt: FenceAttempt
  readonly exec: FakeExec
}

async function fence(
  method: string,
  ended: Partial<ExecResult>,
  entries: Record<string, string> = {},
  target: FenceTarget = NN1,
): Promise<Fenced> {
  const exec = new FakeExec(({ options }) => (options.stdin ? ended : { exitCode: 126 }))
  const conf = configuration({ 'dfs.ha.fencing.methods': method, ...entries })
  const environment = { PATH: '/bin', HOME: '/home/hdfs', SSH_AUTH_SOCK: '/agent', DISPLAY: ':0' }
  const fencer = NodeFencer.create(conf, fencingRuntime(exec), { environment })
  const { attempts } = await fencer.fence(target, { signal: never() })
  const [attempt] = attempts
  if (attempt === undefined) throw new Error('no attempt was made')
  return { attempt, exec }
}

const FENCED = { stdout: '8020/tcp: 7\nbaton-fence fenced  7:99\n' }

test('sshfence runs ssh with the connect timeout, and without prompts or an agent', async () => {
  const { attempt, exec } = await fence('sshfence', FENCED)
  expect(attempt.ok).toBe(true)
  const { command, options } = exec.runs[0] ?? {}
  const line = command?.join(' ') ?? ''
  for (const option of [
    'BatchMode=yes',
    'ConnectTimeout=30',
    'IdentityAgent=none',
    'StrictHostKeyChecking=no',
    // Old hosts support only RSA with SHA-1.
    'HostKeyAlgorithms=+ssh-rsa',
  ]) {
    expect(line).toContain(`-o ${option}`)
  }
  expect(line).not.toMatch(/ -[lpi] |IdentitiesOnly/)
  const own = { LC_ALL: 'C', SHELL: '/bin/sh' }
  expect(options?.env).toEqual({ PATH: '/bin', HOME: '/home/hdfs', ...own })
  expect(options?.timeoutMs).toBe(60_000)
})

test.each([
  ['hostname host1\nport 22', '-o HostName=192.0.2.1 -o HostKeyAlias=host1'],
  ['hostname host1\nport 2222', '-o HostName=192.0.2.1 -o HostKeyAlias=[host1]:2222'],
  ['hostname host1\nport 22\nhostkeyalias own', '-o HostName=192.0.2.1 -o HostKeyAlias=own'],
  ['hostname host1-management\nport 22', '-l hdfs'],
])(
  'while a lookup is slow, ssh gets the known address and keeps its configuration %j',
  async (stdout, options) => {
    const exec = new FakeExec(({ command }) => (command.includes('-G') ? { stdout } : FENCED))
    const network = {
      ...closed,
      slowLookups: () => [{ name: 'host1', tookMs: 5000, hasFailed: false }],
    }
    const conf = configuration({ 'dfs.ha.fencing.methods': 'sshfence(hdfs)' })
    await NodeFencer.create(conf, fencingRuntime(exec, [], network)).fence(NN1, { signal: never() })
    expect(exec.runs[1].command.join(' ')).toContain(`${options} -- host1`)
  },
)

test.each([
  ['any', true],
  ['inet6', false],
])(
  'with AddressFamily %s, ssh gets the IPv4 address of a host with both: %s',
  async (family, isIpv4) => {
    const stdout = `hostname host1\nport 22\naddressfamily ${family}`
    const exec = new FakeExec(({ command }) => (command.includes('-G') ? { stdout } : FENCED))
    const network = { ...closed, resolve: async () => ['2001:db8::1', '192.0.2.1'] }
    const conf = configuration({ 'dfs.ha.fencing.methods': 'sshfence(hdfs)' })
    await NodeFencer.create(conf, fencingRuntime(exec, [], network)).fence(NN1, { signal: never() })
    expect(exec.runs[1].command.includes('HostName=192.0.2.1')).toBe(isIpv4)
  },
)

test.each([
  ['sshfence(hdfs)', '-l hdfs'],
  ['sshfence(hdfs:2222)', '-p 2222 -l hdfs'],
  ['sshfence(:2222)', '-p 2222'],
])('the fencing method %s passes the arguments %s to ssh', async (method, expected) => {
  const { exec } = await fence(method, FENCED)
  expect(exec.runs[0]?.command.join(' ')).toContain(` ${expected} -- host1 `)
})

test('sshfence offers every configured key file to the host, and no other key', async () => {
  const keys = { 'dfs.ha.fencing.ssh.private-key-files': ' /k/one , /k/two,' }
  const { exec } = await fence('sshfence', FENCED, keys)
  expect(exec.runs[0]?.command.join(' ')).toContain('-o IdentitiesOnly=yes -i /k/one -i /k/two --')
})

test.each([
  ['strict', 'StrictHostKeyChecking=yes'],
  ['accept-new', 'StrictHostKeyChecking=accept-new'],
  ['off', 'StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null'],
])('the known-hosts policy %s is passed to ssh as %s', async (policy, option) => {
  const { exec } = await fence('sshfence', FENCED, { 'baton.fencing.ssh.known-hosts': policy })
  expect(exec.runs[0]?.command.join(' ')).toContain(`-o ${option}`)
})

test('a configured known_hosts file turns host key checking on', async () => {
  const { exec } = await fence('sshfence', FENCED, { 'baton.fencing.ssh.known-hosts-file': '/k' })
  expect(exec.runs[0]?.command.join(' ')).toMatch(/=accept-new .*-o UserKnownHostsFile="\/k"/)
})

test.each([
  ['sshfence(a:b)', {}, /Unable to parse user and SSH port: a:b/],
  ['sshfence(hdfs:70000)', {}, /from 1 to 65535/],
  ['sshfence', { 'baton.fencing.ssh.known-hosts': 'maybe' }, /strict, accept-new or off/],
  ['sshfence', { 'dfs.ha.fencing.ssh.connect-timeout': 'x' }, /ssh\.connect-timeout is "x"/],
  ['sshfence', { 'baton.fencing.ssh.command-timeout.ms': '5000' }, /from 10000/],
])('%s with %o is refused at start', (method, entries, message) => {
  const conf = configuration({ 'dfs.ha.fencing.methods': method, ...entries })
  expect(() => NodeFencer.create(conf, fencingRuntime(new FakeExec()))).toThrow(message)
})

const failures: readonly (readonly [string, Partial<ExecResult>, RegExp])[] = [
  ['a time-out', { ...FENCED, timedOut: true, exitCode: 137 }, /within 60000 ms/],
  [
    'exit code 0 without a verdict from the remote script',
    { exitCode: 0, stdout: 'Welcome\n' },
    /did not run the fencing commands: is the account or its key restricted to another command\?$/,
  ],
  [
    'a verdict of success with a non-zero exit code',
    { ...FENCED, exitCode: 1 },
    /killed and have exited/,
  ],
  ['an unknown verdict', { stdout: 'baton-fence toString\n' }, /did not run/],
  ['a missing ssh program', { exitCode: 127 }, /ssh is not installed/],
  ['a remote script that was killed', { exitCode: 137 }, /did not end in time/],
  [
    'a port that is still open after the kill',
    { exitCode: 1, stdout: 'baton-fence listening\n' },
    /still listens/,
  ],
  [
    'a process that survives the kill',
    { exitCode: 1, stdout: 'baton-fence survived 7' },
    /not exited.*\(7\)/,
  ],
  [
    'a listening process that the ssh user cannot see',
    { exitCode: 1, stdout: 'baton-fence unseen\n' },
    /cannot see which/,
  ],
  [
    'a changed host key',
    { exitCode: 255, stderr: 'WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED!\nHost key…' },
    /host key has changed.*known-hosts/,
  ],
  ['an unknown host key', { exitCode: 255, stderr: 'Host key verification failed.' }, /not known/],
  [
    'a refused login',
    { exitCode: 255, stderr: 'h: Permission denied (publickey).' },
    /user and key/,
  ],
  [
    'a closed ssh port',
    { exitCode: 255, stderr: 'connect: Connection refused' },
    /nothing listens/,
  ],
  [
    'an unusable key together with a closed ssh port',
    {
      exitCode: 255,
      stderr: 'Warning: Identity file /k not accessible: No such file.\nConnection refused',
    },
    /^no ssh session with host1: nothing listens on its ssh port .*; in addition, a key of /,
  ],
  [
    'an unusable key together with a refused login',
    { exitCode: 255, stderr: 'Load key "/k": invalid format\nh: Permission denied (publickey).' },
    /^no ssh session with host1: a key of \S+ cannot be used \(ssh says: h: Permission denied/,
  ],
  [
    'a connection attempt that times out',
    { exitCode: 255, stderr: 'connect: Connection timed out' },
    /may be down/,
  ],
  ['a lost connection', { exitCode: 255, stderr: '' }, /failed or was lost/],
  [
    'a verdict of success with the ssh error code 255',
    { ...FENCED, exitCode: 255 },
    /failed or was lost/,
  ],
]

test.each(failures)('%s makes sshfence fail with a readable cause', async (_what, ended, cause) => {
  const { attempt } = await fence('sshfence', ended)
  expect(attempt.ok).toBe(false)
  expect(attempt.cause).toMatch(cause)
})

test('sshfence succeeds if the login works and no process holds the NameNode port', async () => {
  const { attempt } = await fence('sshfence', { stdout: 'baton-fence idle \n' })
  expect(attempt.ok).toBe(true)
  expect(attempt.cause).toBe('host1 port 8020: logged in, and no process holds the port')
})

test.each([
  ['idle', /no process holds the port; but the port still accepts/],
  ['fenced 7:99', /have exited \(7:99\); but the port still accepts .* forwarded, to a container/],
])(
  'sshfence fails despite the verdict "%s" if the port still accepts connections',
  async (verdict, cause) => {
    const network = new NodeNetwork()
    const listener = await network.listen({ host: '127.0.0.1', port: 0 }, link => link.destroy())
    const target = { ...NN1, ...listener.address }
    const runtime = fencingRuntime(
      new FakeExec(() => ({ stdout: `baton-fence ${verdict}\n` })),
      [],
      network,
    )
    const fencer = NodeFencer.create(
      configuration({ 'dfs.ha.fencing.methods': 'sshfence' }),
      runtime,
    )
    const forwarded = await fencer.fence(target, { signal: never() })
    await listener.close()
    expect(forwarded).toMatchObject({
      ok: false,
      attempts: [{ cause: expect.stringMatching(cause) }],
    })
    expect(await fencer.fence(target, { signal: never() })).toMatchObject({ ok: true })
  },
)

test.each([
  [0, true],
  [1, false],
])(
  "with a restricted account and a filtered RPC port, fuser's exit code %i decides",
  async (exitCode, ok) => {
    const exec = new FakeExec(({ options }) => ({ exitCode: options.stdin ? 126 : exitCode }))
    const connect = address => Promise.reject(new NetworkError('ETIMEDOUT', address, 'silent'))
    const runtime = fencingRuntime(exec, [], { ...closed, connect })
    const conf = configuration({ 'dfs.ha.fencing.methods': 'sshfence' })
    const { attempts } = await NodeFencer.create(conf, runtime).fence(NN1, { signal: never() })
    expect(attempts).toMatchObject([{ ok }])
  },
)
