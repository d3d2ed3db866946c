import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { freePorts } from '@baton/runtime/node/free-ports'
import { run, type Ran } from '../../../test/test-io.ts'
import type { Signal } from '../../shared/io/cli-io.ts'

const STAND_IN = fileURLToPath(
  new URL('../../../test/ensemble/stand-in-server.mjs', import.meta.url),
)

let directory = ''
let port = 0
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'baton-ensemble-'))
  port = (await freePorts(1))[0] ?? 0
})
afterEach(() => rm(directory, { recursive: true }))

interface Started {
  readonly ended: Promise<Ran>
  signal(name: Signal): void
  /** Resolves with the first line of standard output that contains the text. */
  untilSaid(text: string): Promise<string>
}

function start(...more: readonly string[]): Started {
  const handlers: ((name: Signal) => void)[] = []
  const said: string[] = []
  let look: () => void = () => {}
  const argv = ['server', '--ensemble', '3', '--dir', directory, '--client-port', `${port}`]
  let stdout = ''
  let stderr = ''
  const ended = run([...argv, ...more], {
    io: {
      program: [process.execPath, STAND_IN],
      stdout: text => {
        stdout += text
        said.push(text)
        look()
      },
      stderr: text => {
        stderr += text
      },
      onSignal: (_, handler) => {
        handlers.push(handler)
        return () => {}
      },
    },
  }).then(({ rc }) => ({ rc, stdout, stderr }))
  return {
    ended,
    signal: name => handlers.forEach(handler => handler(name)),
    untilSaid: text =>
      new Promise(resolve => {
        look = () => {
          const found = said.find(line => line.includes(text))
          if (found !== undefined) resolve(found)
        }
        look()
      }),
  }
}

test('baton server --ensemble prints its addresses and example commands, and stops all servers on a signal', async () => {
  const started = start()
  const text = await started.untilSaid('The ensemble serves')
  const connect = [0, 1, 2].map(more => `127.0.0.1:${port + more}`).join(',')
  expect(text).toContain(`serves clients on ${connect}\n`)
  expect(text).toMatch(new RegExp(`server 2  127.0.0.1:${port + 1}  leader    pid \\d+`))
  expect(text).toMatch(/kill -9 \d+ {3}# the leader: the others continue\n/)
  expect(text).toContain(`baton server ${directory}/server2/zoo.cfg`)
  started.signal('SIGTERM')
  const { rc, stdout, stderr } = await started.ended
  expect(rc).toBe(0)
  expect(stdout).toContain('All servers that this command started have stopped')
  const argv = `server --log-level info --until-stdin-ends ${directory}/server3/zoo.cfg`
  expect(stderr).toContain(`[3] 03:04:05.678 INFO serving args=${argv}\n`)
})

interface Told {
  readonly event: string
  readonly connectString?: string
  readonly servers?: readonly { readonly id: number; readonly mode: string; readonly pid: number }[]
  readonly id?: number
  readonly signal?: string
}

test('baton server --ensemble --json prints `serving`, `ended` and `stopped` events, and does not restart a dead server', async () => {
  const started = start('--json', '--observers', '1', '--log-level', 'error')
  const serving = JSON.parse(await started.untilSaid('"serving"')) as Told
  expect(serving.servers?.map(server => server.mode)).toEqual([
    'follower',
    'leader',
    'follower',
    'observer',
  ])
  process.kill(serving.servers?.[1]?.pid ?? 0, 'SIGKILL')
  const ended = JSON.parse(await started.untilSaid('"ended"')) as Told
  expect(ended).toMatchObject({ id: 2, signal: 'SIGKILL' })
  started.signal('SIGINT')
  const { rc, stdout } = await started.ended
  expect(rc).toBe(0)
  const events = stdout
    .trim()
    .split('\n')
    .map(line => (JSON.parse(line) as Told).event)
  expect(events).toEqual(['serving', 'ended', 'stopped'])
})

test('baton server --ensemble exits with 1 after all its servers have exited by themselves', async () => {
  const started = start('--json')
  const serving = JSON.parse(await started.untilSaid('"serving"')) as Told
  for (const { pid } of serving.servers ?? []) process.kill(pid, 'SIGTERM')
  expect((await started.ended).rc).toBe(1)
})

test('if one server cannot start, baton server --ensemble stops the other servers and shows the error', async () => {
  const first = start()
  await first.untilSaid('The ensemble serves')
  first.signal('SIGHUP')
  expect((await first.ended).rc).toBe(0)
  await writeFile(join(directory, 'server2/fails'), 'the port is taken')
  const { rc, stderr } = await start().ended
  expect(rc).toBe(1)
  expect(stderr).toContain('[2] the port is taken\n')
  expect(stderr).toContain('server 2 could not start: see its log lines above.\n')
})

test('a second stop signal makes baton server --ensemble kill a server that did not exit after the first', async () => {
  const first = start()
  await first.untilSaid('The ensemble serves')
  first.signal('SIGINT')
  await first.ended
  await writeFile(join(directory, 'server1/stubborn'), '')
  const second = start()
  await second.untilSaid('The ensemble serves')
  second.signal('SIGINT')
  second.signal('SIGINT')
  expect((await second.ended).rc).toBe(0)
})

test('baton server --ensemble refuses to start on ports that another ensemble uses', async () => {
  const first = start()
  await first.untilSaid('The ensemble serves')
  const { rc, stderr } = await run([
    'server',
    '--ensemble',
    '3',
    '--client-port',
    `${port}`,
    '--dir',
    join(directory, 'other'),
  ])
  expect(rc).toBe(1)
  expect(stderr).toContain(`other/server1/zoo.cfg: port ${port} of clientPort is in use`)
  first.signal('SIGTERM')
  await first.ended
})

test('baton server --ensemble refuses to start in a directory that a running ensemble uses', async () => {
  const first = start()
  await first.untilSaid('The ensemble serves')
  const { rc, stderr } = await start().ended
  expect(rc).toBe(2)
  expect(stderr).toBe(
    `--dir ${directory} cannot be used: another baton server --ensemble uses it\n`,
  )
  first.signal('SIGTERM')
  await first.ended
})

test("baton server --ensemble refuses another ensemble's directory, and a directory that it cannot create", async () => {
  const first = start()
  await first.untilSaid('The ensemble serves')
  first.signal('SIGTERM')
  await first.ended
  const other = await run(['server', '--ensemble', '1', '--dir', directory])
  expect([other.rc, other.stderr]).toEqual([2, expect.stringContaining('of a bigger ensemble')])
  const none = await run(['server', '--ensemble', '1', '--dir', '/proc/none'])
  expect([none.rc, none.stderr]).toEqual([2, expect.stringContaining('--dir /proc/none cannot be')])
})
