import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { startServer, type RunningServer } from '../../test/running-server.ts'
import { run, type Ran } from '../../test/test-io.ts'
import { ZkShell } from './shell.ts'

let server: RunningServer
beforeAll(async () => {
  server = await startServer()
})
afterAll(() => server.stop())

const zkcli = (argv: readonly string[], stdin: readonly string[] = []): Promise<Ran> =>
  run(['zkcli', '-server', server.address, ...argv], { stdin })
const ok = (stdout: string): Ran => ({ rc: 0, stdout, stderr: '' })
const failed = (stderr: string): Ran => ({ rc: 1, stdout: '', stderr: `${stderr}\n` })

const STAT = new RegExp(
  [
    'cZxid = 0x[0-9a-f]+',
    'ctime = [A-Z][a-z]{2} [A-Z][a-z]{2} [0-9]{2} [0-9:]{8} UTC [0-9]{4}',
    'mZxid = 0x[0-9a-f]+',
    'mtime = .* UTC .*',
    'pZxid = 0x[0-9a-f]+',
    'cversion = [0-9]+',
    'dataVersion = [0-9]+',
    'aclVersion = [0-9]+',
    'ephemeralOwner = 0x[0-9a-f]+',
    'dataLength = [0-9]+',
    'numChildren = [0-9]+\n$',
  ].join('\n'),
)

test("without -server, the playground's own servers are asked", async () => {
  const directory = mkdtempSync(join(tmpdir(), 'baton-zkcli-'))
  const property = `<name>ha.zookeeper.quorum</name><value>${server.address}</value>`
  const site = `<configuration><property>${property}</property></configuration>`
  writeFileSync(join(directory, 'core-site.xml'), site)
  const env = { HADOOP_CONF_DIR: directory, BATON_HOST_ROOT: directory }
  const ran = await run(['zkcli', 'ls', '/zookeeper'], { env })
  rmSync(directory, { recursive: true })
  expect(ran).toEqual(ok('[config, quota]\n'))
})

describe('one command', () => {
  test('a znode can be created, read, changed and deleted', async () => {
    expect(await zkcli(['create', '/a', 'hello world'])).toEqual(ok('Created /a\n'))
    expect(await zkcli(['get', '/a'])).toEqual(ok('hello world\n'))
    expect(await zkcli(['set', '/a', 'ä', '-v', '0'])).toEqual(ok(''))
    expect(await zkcli(['get', '/a', '-b'])).toEqual(ok('w6Q=\n'))
    expect(await zkcli(['create', '/a/b'])).toEqual(ok('Created /a/b\n'))
    expect(await zkcli(['get', '/a/b'])).toEqual(ok('null\n'))
    expect(await zkcli(['ls', '/a'])).toEqual(ok('[b]\n'))
    expect(await zkcli(['ls', '-R', '/a'])).toEqual(ok('/a\n/a/b\n'))
    expect(await zkcli(['sync', '/a'])).toEqual(ok('Sync is OK\n'))
    expect(await zkcli(['delete', '/a'])).toEqual(failed('Node not empty: /a'))
    expect(await zkcli(['deleteall', '/a'])).toEqual(ok(''))
    expect(await zkcli(['stat', '/a'])).toEqual(failed('Node does not exist: /a'))
  })

  test("with the option -s, the commands get, ls and set also print the znode's Stat", async () => {
    await zkcli(['create', '/s', 'x'])
    expect((await zkcli(['stat', '/s'])).stdout).toMatch(STAT)
    const get = await zkcli(['get', '-s', '/s'])
    expect(get.stdout.startsWith('x\ncZxid')).toBe(true)
    expect(get.stdout).toMatch(STAT)
    const ls = await zkcli(['ls', '-s', '/s'])
    expect(ls.stdout.startsWith('[]\ncZxid')).toBe(true)
    expect((await zkcli(['set', '-s', '/s', 'y'])).stdout).toMatch(/dataVersion = 1\n/)
  })

  test('create makes sequential, ephemeral and container znodes', async () => {
    await zkcli(['create', '/m'])
    expect(await zkcli(['create', '-s', '/m/n-', 'x'])).toEqual(ok('Created /m/n-0000000000\n'))
    expect((await zkcli(['create', '-e', '/m/e'])).rc).toBe(0)
    expect((await zkcli(['ls', '/m'])).stdout).toBe('[n-0000000000]\n')
    expect(await zkcli(['create', '-c', '/c'])).toEqual(ok('Created /c\n'))
    for (const argv of [
      ['-c', '-e'],
      ['-e', '-t', '5'],
      ['-c', '-s'],
    ]) {
      expect((await zkcli(['create', ...argv, '/x'])).rc, argv.join()).toBe(2)
    }
  })

  test('an ACL given to create is enforced', async () => {
    expect((await zkcli(['create', '/acl', 'x', 'world:anyone:cd'])).rc).toBe(0)
    expect(await zkcli(['get', '/acl'])).toEqual(failed('Insufficient permission : /acl'))
    expect((await zkcli(['create', '/acl2', 'x', 'world:anyone:q'])).rc).toBe(2)
    expect((await zkcli(['create', '/acl2', 'x', 'nonsense'])).stderr).toMatch(/scheme:id:perm/)
  })

  test('every command with output supports --json', async () => {
    await zkcli(['create', '/j', 'text'])
    const json = async (...argv: string[]): Promise<unknown> =>
      JSON.parse((await zkcli([...argv, '--json'])).stdout)
    expect(await json('create', '/j/k')).toEqual({ path: '/j/k' })
    expect(await json('ls', '/j')).toMatchObject({ path: '/j', children: ['k'] })
    expect(await json('ls', '-R', '/j')).toEqual(['/j', '/j/k'])
    expect(await json('get', '/j')).toMatchObject({ data: 'text', encoding: 'utf8' })
    expect(await json('set', '-b', '/j', '/w==')).toMatchObject({ stat: { version: 1 } })
    expect(await json('get', '/j')).toMatchObject({ data: '/w==', encoding: 'base64' })
    expect(await json('get', '/j/k')).toMatchObject({ data: null })
    expect(await json('stat', '/j')).toMatchObject({ numChildren: 1, ephemeralOwner: '0x0' })
    expect(await json('sync', '/')).toEqual({ path: '/', synced: true })
  })

  test('in the shell, a command with --json prints its failure as JSON', async () => {
    const { stdout } = await zkcli([], ['sync --json /', 'ls --json /nope'])
    const { error } = JSON.parse(stdout.split('\n')[1])
    expect(error).toMatchObject({ code: 'failed', message: 'Node does not exist: /nope' })
  })

  test.each<readonly [readonly string[], string]>([
    [['create', '/zookeeper'], 'Node already exists: /zookeeper'],
    [['create', '/no/where'], 'Node does not exist: /no/where'],
    [['set', '/nope', 'x'], 'Node does not exist: /nope'],
    [['set', '-v', '9', '/zookeeper', 'x'], 'version No is not valid : /zookeeper'],
    [['ls', '/nope'], 'Node does not exist: /nope'],
    [['ls', '-R', '/nope'], 'Node does not exist: /nope'],
    [['deleteall', '/nope'], 'Node does not exist: /nope'],
  ])('zkcli %j prints the error text of zkCli.sh and exits with 1', async (argv, text) => {
    expect(await zkcli(argv)).toEqual(failed(text))
  })

  test('an invalid path is refused', async () => {
    const found = await zkcli(['get', 'relative'])
    expect(found.rc).not.toBe(0)
    expect(found.stderr).toMatch(/relative/)
  })
})

describe('wrong arguments, help, no server', () => {
  test.each<readonly [readonly string[], RegExp]>([
    [['nope'], /^Command not found: nope \(try: help\)\n$/],
    [
      ['-servr', 'h:1', 'ls', '/'],
      /^-servr: unknown option; the options before a command are -server host:port/,
    ],
    [
      ['ls', '/', '-server', 'h:1'],
      /^Unrec.* -server\nusage: ls .*\nthese options must come before the command: -server host/,
    ],
    [['constructor'], /^Command not found: constructor/],
    [['ls'], /^Wrong arguments\nusage: ls \[-s\] \[-w\] \[-R\] path\n$/],
    [['ls', '/', '/'], /^Wrong arguments/],
    [['ls', '-q', '/'], /^Unrecognized option: -q\nusage: ls/],
    [['delete', '/a', '-v'], /^Missing value for option -v/],
    [['delete', '-v', 'x', '/a'], /^-v x: expected a whole number/],
  ])(
    'zkcli with the invalid arguments %j prints a usage error and exits with 2',
    async (argv, text) => {
      const found = await zkcli(argv)
      expect(found.stderr).toMatch(text)
      expect(found).toMatchObject({ rc: 2, stdout: '' })
    },
  )

  test('an invalid connect string or timeout exits with 2', async () => {
    expect((await run(['zkcli', '-server', 'h:x', 'ls', '/'])).rc).toBe(2)
    expect((await run(['zkcli', '-server'])).rc).toBe(2)
    expect((await run(['zkcli', '-timeout', '0', 'ls', '/'])).rc).toBe(2)
  })

  test('the options of zkCli.sh are accepted, including a client configuration file', async () => {
    const front = ['-timeout', '5000', '-waitforconnection', '-r']
    const found = await run(['zkcli', ...front, '--server', server.address, 'sync', '/'])
    expect(found).toEqual(ok('Sync is OK\n'))
    const directory = mkdtempSync(join(tmpdir(), 'baton-zkcli-'))
    const file = join(directory, 'client.properties')
    const trust = 'zookeeper.ssl.trustStore.location=/nowhere.jks'
    writeFileSync(file, `zookeeper.client.secure = TRUE\r\n${trust}\r\n`)
    const refused = await zkcli(['-client-configuration', file, 'ls', '/'])
    expect(refused).toMatchObject({ rc: 2, stderr: `${trust.replace('=', ': ')}: no such file\n` })
    rmSync(directory, { recursive: true })
  })

  test('zkcli help works without a connection to a server', async () => {
    const found = await run(['zkcli', '-server', '127.0.0.1:1', 'help'])
    expect(found.rc).toBe(0)
    for (const name of ['ls', 'get', 'stat', 'create', 'set', 'delete', 'deleteall', 'sync']) {
      expect(found.stdout).toMatch(new RegExp(`^  ${name} `, 'm'))
    }
  })

  test('with a chroot in the connect string, zkcli resolves every path below that chroot', async () => {
    await zkcli(['create', '/top'])
    const argv = ['zkcli', '-server', `${server.address}/top`]
    expect(await run([...argv, 'create', '/x', 'y'])).toEqual(ok('Created /x\n'))
    expect((await zkcli(['get', '/top/x'])).stdout).toBe('y\n')
  })
})

describe('the shell', () => {
  test("the shell runs the remaining lines after a command fails, and exits with that command's exit code", async () => {
    const lines = [
      'create /sh "two words"',
      '',
      'get /sh',
      'get /nope',
      'bad',
      'ls /sh',
      'quit',
      'ls /',
    ]
    expect(await zkcli([], lines)).toEqual({
      rc: 2,
      stdout: 'Created /sh\ntwo words\n[]\n',
      stderr: 'Node does not exist: /nope\nCommand not found: bad (try: help)\n',
    })
  })

  test('the shell prints a watch event as JSON or text, depending on the command that set the watch', async () => {
    const lines = [
      'create /w',
      'get -w /w',
      'set /w x',
      'addWatch --json /w',
      'create /w/a',
      'sync /',
    ]
    const { stdout } = await zkcli([], lines)
    expect(stdout).toMatch(
      /^WatchedEvent state:SyncConnected type:NodeDataChanged path:\/w zxid: \d+$/m,
    )
    expect(stdout).toMatch(/^\{"event":"NodeCreated","path":"\/w\/a","zxid":\d+\}$/m)
  })

  test('the shell answers the help command, and exits at the end of its input', async () => {
    const found = await zkcli([], ['help', "set /sh 'x y'", 'get /sh'])
    expect(found.rc).toBe(0)
    expect(found.stdout).toMatch(/deleteall path/)
    expect(found.stdout).toMatch(/x y\n$/)
  })
})

test('a zkcli script waits after each command until its output is read, but runs to the end if the reading program has exited', async () => {
  const steps: string[] = []
  const io = {
    stdout: (text: string) => void steps.push(text),
    waitForReader: async () => steps.push('wait') < 0,
  }
  await run(['zkcli', '-server', server.address], { stdin: ['create /p1', 'create /p2'], io })
  expect(steps).toEqual(['Created /p1\n', 'wait', 'Created /p2\n', 'wait'])
})

test('the shell drops watch events once too much output is unread, and later prints how many it dropped', async () => {
  let [printedBytes, notes] = [0, '']
  let catchUp = (): void => {}
  const io = {
    stdout: (text: string) => void (printedBytes += text.length),
    stderr: (text: string) => void (notes += text),
    waitForReader: () => new Promise<void>(resolve => (catchUp = resolve)),
  }
  const { watch } = new ZkShell(io, {}, {}, print => print())
  for (let zxid = 0; zxid < 100; zxid++) watch({ type: 3, path: '/'.padEnd(100_000, 'a'), zxid })
  expect(printedBytes).toBeLessThan(4_300_000)
  catchUp()
  await expect.poll(() => notes).toContain('58 watch events were dropped')
})
