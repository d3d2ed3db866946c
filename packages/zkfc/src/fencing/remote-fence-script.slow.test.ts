import { existsSync } from 'node:fs'
import { mkdtemp, rm, symlink, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import type { AddressInfo, Server } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa, execaSync } from 'execa'
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { REMOTE_SCRIPT, remoteCommand } from './remote-fence-script.ts'

/** Runs the remote script in each local shell against a real listening process. */

let toolDirectory = ''
const children = []
const servers: Server[] = []

beforeAll(async () => {
  toolDirectory = await mkdtemp(join(tmpdir(), 'baton-tools-'))
  for (const tool of ['cat', 'ls', 'grep', 'sleep', 'tr', 'sh']) {
    const place = ['/bin', '/usr/bin'].map(path => join(path, tool)).find(path => existsSync(path))
    if (place === undefined) throw new Error(`${tool} is not on this machine`)
    await symlink(place, join(toolDirectory, tool))
  }
})

afterAll(() => rm(toolDirectory, { recursive: true }))

afterEach(() => {
  for (const child of children.splice(0)) child.kill('SIGKILL')
  for (const server of servers.splice(0)) server.close()
})

const LISTENER = `
const server = require('node:net').createServer()
server.listen({ port: 0, host: process.argv[1] }, () => process.send(server.address()))
`

/** Starts a listening process. An empty `host` means all addresses. */
async function listenElsewhere(host: string) {
  const child = execa(process.execPath, ['-e', LISTENER, host], { ipc: true, reject: false })
  children.push(child)
  const { port } = await child.getOneMessage()
  return { child, port }
}

const shells = ['/bin/sh', '/bin/bash'].filter(shell => existsSync(shell))

/** Runs the script, and returns its exit code and its last line of output. */
function run(shell: string, port: number, path = process.env['PATH']) {
  const place = { env: { PATH: path }, extendEnv: false }
  const options = { ...place, input: REMOTE_SCRIPT, lines: true, reject: false }
  const { exitCode, stdout } = execaSync(shell, ['-s', String(port), '0'], options)
  return [exitCode, stdout.at(-1)?.trimEnd()]
}

describe.each(shells)('the remote script of sshfence, run in %s', shell => {
  test.each(['127.0.0.1', ''])(
    'the script kills a process that listens on %j and confirms that it is gone',
    async host => {
      const { child, port } = await listenElsewhere(host)
      const [status, last] = run(shell, port)
      expect(last).toMatch(new RegExp(`^baton-fence fenced +${child.pid}:[0-9]+$`))
      expect(status).toBe(0)
    },
  )

  test('the script finds the listening process through /proc if fuser is missing', async () => {
    // The script adds /sbin and /usr/sbin to PATH, and some systems have fuser there.
    const { child, port } = await listenElsewhere('127.0.0.1')
    const [status, last] = run(shell, port, toolDirectory)
    expect(last).toMatch(new RegExp(`^baton-fence fenced +${child.pid}:`))
    expect(status).toBe(0)
  })

  test('the script reports "idle" if no process holds the port', async () => {
    const { child, port } = await listenElsewhere('127.0.0.1')
    child.kill('SIGKILL')
    await child
    expect(run(shell, port)).toEqual([0, 'baton-fence idle'])
  })
})

test('the command that ssh passes to the login shell runs the script with a time limit', async () => {
  const { child, port } = await listenElsewhere('127.0.0.1')
  const command = remoteCommand(port, 20)
  const { stdout } = execaSync('sh', ['-c', command], { input: REMOTE_SCRIPT, reject: false })
  expect(stdout).toContain(`baton-fence fenced  ${child.pid}:`)
  expect(command).not.toMatch(/[\n!$`]/)
})

test('the script kills nothing if its text is truncated anywhere before the last line', async () => {
  const server = createServer()
  servers.push(server)
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as AddressInfo
  const end = REMOTE_SCRIPT.lastIndexOf('main "$@"')
  // The test's own process holds the port, so any kill would end the test.
  for (const share of [0.3, 0.6, 0.9, 1]) {
    const input = REMOTE_SCRIPT.slice(0, Math.floor(end * share))
    const { stdout } = execaSync('sh', ['-s', String(port), '0'], { input, reject: false })
    expect(stdout).toBe('')
  }
})

test.each([
  ['listening', 'another process still listens after the kill', 'echo $PID', 'kill -9 $PID'],
  ['survived', 'the process outlives the kill', 'echo $PID', ':'],
  ['broken', 'fuser fails', 'echo $PID', 'exit 2'],
  ['unseen', 'this account cannot see the process', ':', ':'],
])('the script fails with "%s" if %s', async (verdict, _, toList, toKill) => {
  // This fuser never sees the process that listens, as if that belonged to another account.
  const [hidden, seen] = await Promise.all([1, 2].map(() => listenElsewhere('127.0.0.1')))
  const folder = await mkdtemp(join(toolDirectory, 'stand-ins-'))
  const fuser = `PID=${seen.child.pid}; if [ "$1" = -k ]; then ${toKill}; else ${toList}; fi`
  for (const [name, text] of Object.entries({ fuser, sleep: ':' })) {
    await writeFile(join(folder, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 })
  }
  const [status, last] = run('/bin/sh', hidden.port, `${folder}:${toolDirectory}`)
  expect([status, last.split(' ')[1]]).toEqual([1, verdict])
})
