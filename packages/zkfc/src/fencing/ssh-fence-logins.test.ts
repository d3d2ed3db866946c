/** Tests what `sshfence` does after a first login or the remote script has failed, in virtual time. */
import { NetworkError } from '@baton/runtime'
import { expect, test } from 'vitest'
import {
  closed,
  configuration,
  FakeExec,
  NN1,
  recordingLogger,
} from '../../test/fencing/fake-exec.ts'
import { NodeFencer } from './index.ts'

const KEYS = 'dfs.ha.fencing.ssh.private-key-files'
const REHEARSAL = 'baton.fencing.ssh.rehearsal'
const KILL = 'PATH=$PATH:/sbin:/usr/sbin fuser -v -k -n tcp 8020'
const says = (verdict, exitCode = 1) => ({ stdout: `baton-fence ${verdict}\n`, exitCode })
const refused = stderr => ({ exitCode: 255, stderr })

/**
 * Each program takes `runMs`, and ends with the next of `results`. Each connection to the NameNode's
 * port ends with the next of `port`. The last entry of both lists repeats.
 */
function setUp(results, { port = ['ECONNREFUSED'], entries = {}, runMs = 1000, slow = [] } = {}) {
  const world = { nowMs: 0, lines: [], stop: new AbortController() }
  const next = list => (list.length > 1 ? list.shift() : list[0])
  const [left, codes] = [[...results], [...port]]
  const exec = new FakeExec(() => {
    world.nowMs += runMs
    const result = next(left)
    if (result.aborts) world.stop.abort()
    return result
  })
  const after = (ms, run) => {
    const timer = setImmediate(() => {
      world.nowMs += ms
      run()
    })
    return () => clearImmediate(timer)
  }
  const connect = async address => {
    const code = next(codes)
    if (code === 'open') return { destroy: () => {} }
    throw code instanceof Error ? code : new NetworkError(code, address, code)
  }
  const runtime = {
    ...{ exec, clock: { now: () => world.nowMs, after }, logger: recordingLogger(world.lines) },
    network: { ...closed, connect, slowLookups: () => slow },
  }
  const conf = configuration({ 'dfs.ha.fencing.methods': 'sshfence', ...entries })
  const [method] = NodeFencer.create(conf, runtime).methods
  const { signal } = world.stop
  const fence = () => method.tryFence({ target: NN1, signal })
  return { world, method, runs: exec.runs, fence, rehearse: () => method.rehearse(NN1, signal) }
}

const [OK, NONE] = [{ exitCode: 0 }, { exitCode: 1 }]
const RESTRICTED = { exitCode: 127 }

test.each([
  ['it may not see the process, but fuser kills it', true, 2, [says('unseen'), OK]],
  ['it may not kill the process, but fuser does', true, 2, [says('denied'), OK]],
  ['it has seen a process that fuser does not find', false, 2, [says('denied'), NONE]],
  [
    'the script has no /proc, and neither fuser nor nc finds a process',
    true,
    3,
    [says('unverifiable'), NONE],
  ],
  [
    'the script is forbidden, fuser finds nothing, and nc is missing',
    true,
    3,
    [RESTRICTED, NONE, RESTRICTED],
  ],
  ['fuser finds nothing, but nc connects', false, 3, [RESTRICTED, NONE, OK]],
  ['fuser fails', false, 2, [RESTRICTED, { exitCode: 2 }, NONE]],
  ['the process has survived the kill', false, 1, [says('survived'), OK]],
  ['the script was killed', false, 1, [{ exitCode: 137 }, OK]],
  ['the fencing was canceled', false, 1, [{ ...RESTRICTED, aborts: true }, OK]],
])("if %s, Hadoop's commands give the result %s after %i logins", async (_, ok, count, results) => {
  const { fence, runs } = setUp(results)
  expect([(await fence()).ok, runs.length]).toEqual([ok, count])
})

test("Hadoop's commands replace the script on the same host, and share its time limit", async () => {
  const { fence, runs, method, world } = setUp([RESTRICTED, NONE])
  await fence()
  expect(runs.map(({ command }) => command.slice(-3, -1).join(' '))).toEqual(
    Array(3).fill('-- host1'),
  )
  const [script, ...commands] = runs.map(({ command }) => command.at(-1))
  expect([script, commands]).toEqual([
    expect.stringContaining('KILL 27 '),
    [KILL, 'nc -z host1 8020'],
  ])
  expect(runs.map(({ options }) => options.timeoutMs)).toEqual([method.timeoutMs, 59_000, 58_000])
  expect(runs.map(({ options }) => options.signal)).toEqual(Array(3).fill(world.stop.signal))
})

test.each([
  ['closes a moment later', ['open', 'ECONNRESET', 'ECONNREFUSED'], OK, true, 400],
  ['stays open, as behind a forced command', ['open'], OK, false, 5000],
  ['is open when the fencing is canceled', ['open'], { ...OK, aborts: true }, false, 0],
])("after Hadoop's command, a port that %s decides", async (_, port, kill, ok, waitedMs) => {
  const { fence, world } = setUp([RESTRICTED, kill], { port, runMs: 0 })
  expect([(await fence()).ok, world.nowMs]).toEqual([ok, waitedMs])
})

test('a process that is ending counts as fenced, although the kernel keeps its port open', async () => {
  expect(await setUp([says('ending', 0)], { port: ['open'] }).fence()).toMatchObject({ ok: true })
})

test('a mistake of ours in the last connection is not taken for a silent port', async () => {
  const { fence } = setUp([says('fenced', 0)], { port: [new TypeError('a bug')] })
  await expect(fence()).rejects.toThrow('a bug')
})

test('a canceled ssh counts only if it had finished its work', async () => {
  const fence = result => setUp([{ ...result, aborts: true }]).fence()
  expect(await fence({ exitCode: 143 })).toMatchObject({ ok: false, cause: 'ssh was canceled' })
  expect(await fence(says('fenced', 0))).toMatchObject({ ok: true })
})

const DENIED = refused('hdfs@host1: Permission denied (publickey).\n')
const OPEN_KEY = refused('WARNING: UNPROTECTED PRIVATE KEY FILE!')

test.each([
  ['a refused login is repeated without the configuration', [DENIED, says('fenced', 0)], 1000, 2],
  ['a remote command that has begun is not repeated', [{ ...DENIED, stdout: 'x' }], 1000, 1],
  ["a remote command's own failure is not repeated", [{ ...DENIED, exitCode: 137 }], 1000, 1],
  ['no login follows the time limit', [DENIED], 60_000, 1],
  ['no login follows a cancellation', [{ ...DENIED, aborts: true }], 1000, 1],
])('%s', async (_, results, runMs, count) => {
  const { fence, runs, world } = setUp(results, { runMs })
  expect([(await fence()).ok, runs.length]).toEqual([count > 1, count])
  expect(runs.map(({ options }) => options.timeoutMs)).toEqual([60_000, 59_000].slice(0, count))
  expect(world.lines.filter(({ message }) => message.includes('tries again with -F'))).toHaveLength(
    count - 1,
  )
})

/** These are the errors of OpenSSH 7.4. */
const UNKNOWN = refused(
  'No ECDSA host key is known for host1 and you have requested strict checking.',
)
const CHANGED = refused('WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED!')
const TOO_OLD = refused('command-line line 0: unsupported option "accept-new".')
const NO_TYPE = refused('no matching host key type found. Their offer: ssh-dss')

test.each([
  ['strict', 'a known key of a less preferred type', [CHANGED], true, 'yes+ yes'],
  ['strict', 'an unknown key', [UNKNOWN], false, 'yes+'],
  ['strict', 'a changed DSA key', [CHANGED, NO_TYPE, CHANGED], false, 'yes+ yes yes+'],
  ['accept-new', 'a known key', [TOO_OLD], true, 'accept-new+ yes+'],
  ['accept-new', 'a new key', [TOO_OLD, UNKNOWN], true, 'accept-new+ yes+ no+'],
  ['accept-new', 'a changed key', [TOO_OLD, CHANGED, CHANGED], false, 'accept-new+ yes+ yes'],
])('an old ssh follows the policy %s for %s', async (policy, _, errors, ok, logins) => {
  const entries = { 'baton.fencing.ssh.known-hosts': policy }
  const { fence, runs } = setUp([...errors, says('fenced', 0)], { entries })
  expect((await fence()).ok).toBe(ok)
  // A plus marks the added types of host keys.
  const shown = runs
    .map(({ command }) => command.join(' '))
    .map(line => /Checking=(\S+)/.exec(line)[1] + (line.includes('HostKeyAlgorithms') ? '+' : ''))
  expect(shown.join(' ')).toBe(logins)
})

test('sshfence says why ssh could not be started', async () => {
  const { fence, rehearse } = setUp([{ exitCode: 126, whyNotStarted: 'no memory' }], {
    entries: { [REHEARSAL]: 'login', [KEYS]: '/k' },
  })
  expect(await fence()).toMatchObject({ ok: false, cause: 'ssh could not be started: no memory' })
  expect((await rehearse()).text).toBe(
    'ssh could not be started: no memory; ssh-keygen could not be started to test /k: no memory',
  )
})

test("if all logins fail, the cause is the last one with the operator's configuration", async () => {
  const { fence } = setUp([
    refused('no matching cipher'),
    refused(`a\nb\n${DENIED.stderr}`),
    refused('other'),
  ])
  expect((await fence()).cause).toBe(
    'no ssh session with host1: the login was refused: check user and key (ssh says: hdfs@host1: Permission denied (publickey).)',
  )
  const { cause } = await setUp([refused('')]).fence()
  expect(cause).toBe('no ssh session with host1: the connection failed or was lost')
})

test('a key that others can read is passed through an agent, with a warning', async () => {
  const { fence, runs, world } = setUp([OPEN_KEY, says('fenced', 0)], { entries: { [KEYS]: '/k' } })
  expect(await fence()).toMatchObject({ ok: true })
  const { command } = runs[1]
  expect(command.toSpliced(3, 1).slice(0, 7).join(' ')).toBe('ssh-agent sh -c sh 1 /k ssh')
  expect([command.includes('IdentityAgent=SSH_AUTH_SOCK'), command.includes('-i')]).toEqual([
    true,
    false,
  ])
  expect(world.lines.at(-1).message).toContain('Set the mode of the file to 0600')
})

test('ssh forwards nothing, shares no connection, and notices a lost host', async () => {
  const { fence, runs } = setUp([says('fenced', 0)])
  await fence()
  expect(runs[0].command.slice(0, -1).join(' ').split(' -o ')).toEqual([
    ...[
      'ssh -T',
      'BatchMode=yes',
      'ConnectTimeout=30',
      'ConnectionAttempts=1',
      'IdentityAgent=none',
    ],
    ...['ForwardAgent=no', 'ClearAllForwardings=yes', 'ControlMaster=no', 'ControlPath=none'],
    ...['ServerAliveInterval=3', 'ServerAliveCountMax=3', 'HostKeyAlgorithms=+ssh-rsa,ssh-*'],
    ...['PubkeyAcceptedKeyTypes=+ssh-rsa,ssh-*', 'StrictHostKeyChecking=no'],
    ...[
      'UserKnownHostsFile=/dev/null',
      'GlobalKnownHostsFile=/dev/null',
      'LogLevel=ERROR -- host1',
    ],
  ])
})

test.each([
  ['the name no longer exists', { name: 'host1', isWithdrawn: true }],
  ['only another name is slow', { name: 'other' }],
])('ssh gets no remembered address if %s', async (_, lookup) => {
  const { fence, runs } = setUp([says('fenced', 0)], { slow: [lookup] })
  await fence()
  expect(runs.map(({ command }) => command.slice(-4, -1))).toEqual([
    ['LogLevel=ERROR', '--', 'host1'],
  ])
})

test.each([
  [
    'finds no process behind a closed port',
    says('idle', 0),
    'ECONNREFUSED',
    'proven',
    'no process',
  ],
  ['finds no process behind an open port', says('idle', 0), 'open', 'failed', 'still accepts'],
  ['may kill the process', says('able', 0), 'open', 'proven', 'may kill'],
  ['gets no answer', { timedOut: true }, 'open', 'failed', 'no answer from host1'],
  ['lacks ssh', RESTRICTED, 'open', 'failed', /^ssh is not installed/],
  ['meets a forced command', OK, 'open', 'failed', 'restricted to another command?'],
  [
    'meets an expired password',
    { exitCode: 1, stderr: 'Banner\nWARNING: Your password has expired.\r\nNo TTY available.\n' },
    'open',
    'failed',
    "the account's password has expired",
  ],
])('a rehearsal that %s says so', async (_, result, code, outcome, text) => {
  const { rehearse } = setUp([result], { port: [code], entries: { [REHEARSAL]: 'commands' } })
  const { textWithOutput, ...verdict } = await rehearse()
  expect(verdict.text).not.toContain('No TTY')
  expect(textWithOutput?.includes('No TTY') ?? false).toBe(/No TTY/.test(result.stderr))
  expect(verdict).toEqual({ outcome, text: expect.stringMatching(text) })
})

test('a rehearsal of the login runs no remote command, and can be canceled', async () => {
  const { rehearse, runs, world } = setUp([OK], { entries: { [REHEARSAL]: 'login' } })
  await rehearse()
  expect(runs[0].command.join(' ')).toMatch(
    / -N -o PermitLocalCommand=yes -o LocalCommand=.* -- host1$/,
  )
  expect(runs[0].options.signal).toBe(world.stop.signal)
})

test('a rehearsal of the keys reads only plain paths, without a prompt, and needs no ssh-keygen', async () => {
  const entries = { [KEYS]: '/k,/%u/k,~/k' }
  const { rehearse, runs, world } = setUp([RESTRICTED], { entries })
  expect(await rehearse()).toMatchObject({
    isUntried: true,
    text: `not tried: ${REHEARSAL} is not set`,
  })
  const options = { signal: world.stop.signal }
  expect(runs).toMatchObject([{ command: ['ssh-keygen', '-y', '-P', '', '-f', '/k'], options }])
  expect(await setUp([OK]).rehearse()).toMatchObject({ isUntried: true })
})
