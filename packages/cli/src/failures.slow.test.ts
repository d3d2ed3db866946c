/* Checks what all commands have in common when they fail or are interrupted. */
import { once } from 'node:events'
import { createServer } from 'node:net'
import { expect, test } from 'vitest'
import { allCommands } from '../test/terminal.ts'
import { run } from '../test/test-io.ts'

/** Returns the options for a cluster whose daemons accept connections, and pass them to `onSocket`. */
async function brokenCluster({ onTestFinished }, onSocket) {
  const listen = async () => {
    const server = createServer(socket => onSocket(socket.on('error', () => socket.destroy())))
    await once(server.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => void server.close())
    return server.address().port
  }
  const port = await listen()
  const [first, second] = [`127.0.0.1:${port}`, `127.0.0.1:${await listen()}`]
  const keys = {
    'dfs.nameservices': 'ns',
    'dfs.ha.namenodes.ns': 'nn1,nn2',
    'dfs.ha.automatic-failover.enabled': true,
    'dfs.ha.zkfc.port': port,
    'dfs.namenode.rpc-address.ns.nn1': first,
    'dfs.namenode.rpc-address.ns.nn2': second,
    'dfs.namenode.http-address.ns.nn1': first,
    'dfs.namenode.http-address.ns.nn2': second,
    'dfs.namenode.shared.edits.dir': `qjournal://${first}/ns`,
    'dfs.journalnode.http-address': first,
    'ha.zookeeper.quorum': first,
    'baton.zkfc.state-dir': '/no/such/directory',
  }
  const options = Object.entries(keys).map(([key, value]) => `-D${key}=${value}`)
  return { options, address: first }
}

/** The arguments with which a command fails, if the broken cluster alone is not enough. */
const ARGUMENTS = {
  adopt: 'all --yes',
  'bug-report': '--output /no/such/file',
  'client-config': '-ns other',
  demo: '--playground',
  drill: 'kill -ns ns',
  'ensemble add': 'server.4=ADDRESS:1;ADDRESS',
  'ensemble remove': '1',
  'ensemble replace': '1 server.4=ADDRESS:1;ADDRESS',
  haadmin: '-getServiceState nn1',
  'journal recover': '--dry-run',
  'journal verify': '--dir /no/such/file',
  pause: '--reason disks --for 90s',
  server: '--ensemble 1 --dir /dev/null/none',
  'server backup': '/no/such/file /no/such/directory',
  'server check': '/no/such/file',
  'server restore': '/no/such/file /no/such/backup',
  'snapshot compare': '/no/such/file /no/such/copy',
  'snapshot show': '/no/such/file',
  'snapshot summary': '/no/such/file',
  'txnlog compare': '/no/such/file /no/such/copy',
  'txnlog cut': '/no/such/file 0x1 /no/such/copy',
  'txnlog show': '/no/such/file',
  zkcli: '-server ADDRESS -timeout 1s ls /',
}

const NAMES = (await allCommands()).map(({ fullName }) => fullName.replace('baton ', ''))
const TEXT = expect.stringMatching(/\w+ /)
const TERMINAL = { columns: () => 40 }

test.concurrent.for(NAMES)('baton %s --json prints JSON if it fails', async (name, context) => {
  const { options, address } = await brokenCluster(context, socket => socket.destroy())
  const args = ARGUMENTS[name]?.replaceAll('ADDRESS', address).split(' ') ?? []
  const line = [...options, ...name.split(' '), ...args, '--json']
  const { rc, stdout } = await run(line, { io: TERMINAL })
  expect(rc).not.toBe(0)
  const error = {
    code: expect.stringMatching(/^(usage|input|failed)$/),
    message: TEXT,
    remedy: TEXT,
  }
  const failedPlan = {
    result: 'failed',
    failure: TEXT,
    refusals: [{ kind: 'other', text: TEXT, remedy: TEXT }],
  }
  const expected = { error, ...(name === 'adopt' && failedPlan) }
  const printed = JSON.parse(stdout)
  if ('error' in printed) expect(printed).toEqual(expected)
  expect(JSON.parse((await run([...line, '--mistyped'])).stdout)).toEqual(expected)
})

test.each([
  ['status --jsonn', 3, 'usage', '--help'],
  ['status -D key', 1, 'usage', '--help'],
  ['status', 3, 'input', 'give --conf DIR'],
  ['check', 3, 'input', 'give --conf DIR'],
  ['-D dfs.nameservices=a,b switchover', 2, 'input', 'choose one with -ns'],
  ['-D dfs.nameservices=a status', 3, 'input', 'baton init'],
  ['-D dfs.nameservices=a journal ls -ns b', 2, 'input', 'Give -ns a name'],
  ['pause', 2, 'usage', '--reason'],
  ['server check /no/such/file', 1, 'input', 'file'],
  ['txnlog show /no/such/file', 1, 'input', 'file'],
  ['bug-report --output /no/such/file', 1, 'input', 'Name another file'],
  ['-D dfs.nameservices=a journal verify --dir /no/such/file', 1, 'input', 'use --dir'],
  ['adopt all --yes', 1, 'failed', 'sudo baton adopt all'],
])(
  'baton %s keeps its exit code %i with --json, and reports "%s"',
  async (line, rc, code, remedy) => {
    const { stderr } = await run(line.split(' '))
    const found = await run([...line.split(' '), '--json'])
    expect(found).toMatchObject({ rc, stderr })
    const { error } = JSON.parse(found.stdout)
    expect(error).toMatchObject({ code, remedy: expect.stringContaining(remedy) })
    expect(stderr).toContain(error.message)
  },
)

test('a dry run of adopt that fails prints a failed plan, at which the playbooks stop', async () => {
  const { rc, stdout } = await run(['adopt', 'all', '--json', '--dry-run'])
  expect([rc, JSON.parse(stdout).result]).toEqual([1, 'failed'])
})

test('an unexpected error is reported as internal', async () => {
  const runtime = () => Promise.reject(new TypeError('a bug'))
  const { rc, stdout } = await run(['status', '--json'], { io: { runtime } })
  expect([rc, JSON.parse(stdout).error.code]).toEqual([1, 'internal'])
})

test.for([
  ['ok-to-stop --wait 5m', 130],
  ['status --watch', 3],
])('Ctrl-C ends baton %s within a second while no daemon answers', async ([line, rc], context) => {
  const sockets = []
  context.onTestFinished(() => sockets.forEach(socket => socket.destroy()))
  const { options } = await brokenCluster(context, socket => sockets.push(socket))
  let interrupt
  const onSignal = (_, handler) => {
    interrupt = handler
    return () => {}
  }
  const ended = run([...options, ...line.split(' '), '--json'], { io: { onSignal } })
  await expect.poll(() => interrupt && sockets.length, { timeout: 20_000 }).toBeTruthy()
  const interruptedAt = performance.now()
  interrupt('SIGINT')
  const found = await ended
  expect(performance.now() - interruptedAt).toBeLessThan(1_000)
  expect([found.rc, JSON.parse(found.stdout).error.code]).toEqual([rc, 'interrupted'])
})
