import { once } from 'node:events'
import { chmodSync, existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { run, Teardown, until } from '../../../support/child.ts'
import { FrozenDisk } from '../../../support/frozen-disk.ts'
import { BACKLOG, SshHost, targetAt } from './ssh-host.ts'

/** Tests sshfence with unusual ssh servers, accounts and keys. */
const teardown = new Teardown()
let host: SshHost

beforeEach(async () => {
  host = await SshHost.create(teardown)
})
afterEach(() => teardown.run())

test('sshfence kills a process that is stopped with SIGSTOP', async () => {
  await host.startSshd()
  const listening = await host.startListener()
  listening.child.signal('SIGSTOP')
  expect((await host.fence(listening.port)).ok).toBe(true)
})

test('sshfence finds the process on the port even if fuser is not installed', async () => {
  const tools = join(host.directory, 'tools')
  mkdirSync(tools)
  for (const tool of ['cat', 'ls', 'grep', 'sleep', 'tr', 'sh', 'timeout']) {
    const place = ['/usr/bin', '/bin'].map(path => join(path, tool)).find(path => existsSync(path))
    symlinkSync(place ?? tool, join(tools, tool))
  }
  await host.startSshd([`SetEnv PATH=${tools}`])
  const listening = await host.startListener()
  const attempt = await host.fence(listening.port)
  expect(attempt.cause).toContain('were killed and have exited')
  expect(attempt.ok).toBe(true)
})

test('sshfence fails if the ssh account has a forced command that only exits with 0', async () => {
  await host.startSshd(['ForceCommand /bin/true'])
  const listening = await host.startListener()
  const attempt = await host.fence(listening.port)
  expect(attempt.ok).toBe(false)
  expect(attempt.cause).toContain('restricted')
  expect(listening.child.exitCode).toBeUndefined()
})

test('sshfence reports a refused login if its key is not authorized', async () => {
  await host.startSshd()
  await host.makeKey('other')
  const keys = { 'dfs.ha.fencing.ssh.private-key-files': join(host.directory, 'other') }
  const attempt = await host.fence(1, keys)
  expect(attempt.ok).toBe(false)
  expect(attempt.cause).toContain('the login was refused')
})

test('sshfence works with a world-readable key file, which ssh itself would ignore', async () => {
  await host.startSshd()
  chmodSync(join(host.directory, 'client'), 0o644)
  const { port } = await host.startListener()
  expect(await host.fence(port)).toMatchObject({ ok: true })
})

test('sshfence works on a reinstalled host whose host key has changed, as in Hadoop', async () => {
  const nobodyKnown = { 'baton.fencing.ssh.known-hosts-file': '' }
  const sshd = await host.startSshd()
  expect(await host.fence(1, nobodyKnown)).toMatchObject({ ok: true })
  await sshd.stop()
  await host.makeKey('host')
  await host.startSshd()
  expect(await host.fence(1, nobodyKnown)).toMatchObject({ ok: true })
})

test('sshfence works on a host whose old ssh server signs only with RSA and SHA-1', async () => {
  await host.makeKey('host', 'rsa')
  await host.startSshd(['HostKeyAlgorithms ssh-rsa'])
  expect(await host.fence(1)).toMatchObject({ ok: true })
})

test('a fencing rehearsal with sshfence logs in to the host, and runs commands there only if the configuration asks for that', async () => {
  const ran = join(host.directory, 'ran')
  const sshd = await host.startSshd([`ForceCommand touch ${ran}`])
  const { signal } = new AbortController()
  const rehearse = async (port, entries) => {
    const [found] = await host.fencer(entries).rehearse(targetAt(port), signal)
    return found
  }
  const login = { 'baton.fencing.ssh.rehearsal': 'login' }
  expect(await rehearse(1, login)).toMatchObject({
    outcome: 'partly',
    text: expect.stringMatching(/^the login .* works/),
  })
  expect(existsSync(ran)).toBe(false)
  await host.makeKey('other')
  const keys = { 'dfs.ha.fencing.ssh.private-key-files': join(host.directory, 'other') }
  expect((await rehearse(1, { ...login, ...keys })).text).toContain('the login was refused')

  await sshd.stop()
  await host.startSshd()
  const { child, port } = await host.startListener()
  const commands = { 'baton.fencing.ssh.rehearsal': 'commands' }
  const proven = await rehearse(port, commands)
  expect(proven.outcome).toBe('proven')
  const program = readFileSync(`/proc/${child.pid}/comm`, 'utf8').trim()
  expect(proven.text).toMatch(new RegExp(`may kill .*\\(${child.pid} ${program}`))
  expect(child.exitCode).toBeUndefined()
  expect(await rehearse(1, commands)).toMatchObject({ outcome: 'proven' })
})

test('sshfence with host key checking refuses a changed host key, and with strict checking also an unknown one', async () => {
  await host.startSshd()
  const strict = await host.fence(1, { 'baton.fencing.ssh.known-hosts': 'strict' })
  expect(strict.cause).toContain('host key is not known')
  const other = await host.makeKey('impostor')
  writeFileSync(join(host.directory, 'known_hosts'), `[127.0.0.1]:${host.port} ${other}`)
  const changed = await host.fence(1)
  expect(changed.ok).toBe(false)
  expect(changed.cause).toContain('host key has changed')
  const listening = await host.startListener()
  const off = await host.fence(listening.port, { 'baton.fencing.ssh.known-hosts': 'off' })
  expect(off.ok).toBe(true)
})

test('sshfence fails within its timeout if the ssh port refuses connections or never answers', async () => {
  const refused = await host.fence(1)
  expect(refused.cause).toContain('nothing listens on its ssh port')
  const silent = createServer()
  teardown.add(() => silent.close())
  await new Promise<void>(resolve => silent.listen(host.port, '127.0.0.1', resolve))
  const attempt = await host.fence(1, { 'dfs.ha.fencing.ssh.connect-timeout': '1000' })
  expect(attempt.ok).toBe(false)
  expect(attempt.cause).toMatch(/did not answer in time|failed or was lost/)
})

test('sshfence fails within its timeout if packets to the ssh port are dropped', async () => {
  const listening = await host.startListener()
  listening.child.signal('SIGSTOP')
  // Linux queues one connection more than the backlog, and then drops the packets of new ones.
  for (let waiting = 0; waiting <= BACKLOG; waiting += 1) {
    const socket = connect({ host: '127.0.0.1', port: listening.port })
    teardown.add(() => socket.destroy())
    await once(socket, 'connect')
  }
  const attempt = await host.fence(1, {
    'dfs.ha.fencing.methods': `sshfence(:${listening.port})`,
    'dfs.ha.fencing.ssh.connect-timeout': '1000',
  })
  expect([attempt.ok, attempt.timedOut]).toEqual([false, false])
  expect(attempt.cause).toContain('it did not answer in time')
  // For a port that accepts and stays silent, ssh would say "during banner exchange" instead.
  expect(attempt.cause).toContain(
    `connect to host 127.0.0.1 port ${listening.port}: Connection timed out`,
  )
})

test('sshfence times out if the remote host hangs after the login', async () => {
  await host.startSshd(['ForceCommand sleep 60'])
  const limits = {
    'dfs.ha.fencing.ssh.connect-timeout': '1000',
    'baton.fencing.ssh.command-timeout.ms': '10000',
  }
  const attempt = await host.fence(1, limits)
  expect([attempt.ok, attempt.timedOut]).toEqual([false, true])
  expect(attempt.cause).toContain('within 11000 ms')
})

/** Returns the settings of an sshd whose login shell first runs `commands`, like a `.bashrc`. */
const afterRunning = commands => [`ForceCommand ${commands}; eval "$SSH_ORIGINAL_COMMAND"`]

async function expectFenced(sshdLines = []) {
  await host.startSshd(sshdLines)
  const { child, port } = await host.startListener()
  const attempt = await host.fence(port)
  expect(attempt.ok, attempt.cause).toBe(true)
  await child.exited
  expect(await host.fence(port), 'nothing is left to kill').toMatchObject({ ok: true })
}

test.each([
  [
    'the shell prints text before and after the command',
    afterRunning('printf title; trap "echo bye" EXIT'),
  ],
  ['the shell consumes standard input', afterRunning('cat >/dev/null')],
  [
    "the account may run only Hadoop's commands",
    afterRunning('case $SSH_ORIGINAL_COMMAND in PATH=*fuser*|nc*) ;; *) exit 3;; esac'),
  ],
  [
    'the host has only old algorithms',
    ['KexAlgorithms diffie-hellman-group14-sha1', 'Ciphers aes128-cbc', 'MACs hmac-md5'],
  ],
])('sshfence works if %s', (_what, lines) => expectFenced(lines))

test('sshfence works with DSA keys', async ({ skip }) => {
  skip(!(await run(['ssh', '-Q', 'key'])).stdout.includes('ssh-dss'), 'OpenSSH 10 has no DSA')
  await host.makeKey('host', 'dsa')
  writeFileSync(join(host.directory, 'authorized_keys'), await host.makeKey('client', 'dsa'))
  await expectFenced(['HostKeyAlgorithms ssh-dss', 'PubkeyAcceptedKeyTypes ssh-dss'])
})

test.each(['UseKeychain yes', 'RemoteCommand tmux', 'User nobody', 'ProxyCommand false'])(
  "sshfence works with '%s' in the configuration of ssh, which Hadoop does not read",
  async line => {
    const config = join(host.directory, 'config')
    writeFileSync(config, line)
    writeFileSync(join(host.directory, 'ssh'), `#!/bin/sh\nexec /usr/bin/ssh -F ${config} "$@"`, {
      mode: 0o755,
    })
    vi.stubEnv('PATH', `${host.directory}:${process.env['PATH']}`)
    teardown.add(() => void vi.unstubAllEnvs())
    await expectFenced()
  },
)

test('sshfence succeeds, as in Hadoop, if the killed process cannot exit yet', async ({ skip }) => {
  const disk = await FrozenDisk.create(host.directory)
  skip(disk === undefined, 'this user may not mount')
  try {
    await disk.freeze()
    await host.startSshd()
    const { child, port } = await host.startListener(`fs.mkdirSync('${disk.path}/new')`)
    await until('it waits for the disk', () =>
      readFileSync(`/proc/${child.pid}/stat`, 'utf8').includes(') D '),
    )
    expect(await host.fence(port)).toMatchObject({
      ok: true,
      cause: expect.stringContaining('cannot run again'),
    })
  } finally {
    await disk.close()
  }
})
