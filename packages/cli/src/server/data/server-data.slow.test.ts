/**
 * Tests backup and restore on a real ensemble. Two of the three servers lose their disks, and the
 * test recovers them with the commands from the manual.
 */
import { once } from 'node:events'
import { createServer } from 'node:net'
import { chown, cp, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer as createTlsServer } from 'node:tls'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { freePorts } from '@baton/runtime/node/free-ports'
import { run, type Ran } from '../../../test/test-io.ts'

const SIDS = [1, 2, 3]
let directory = ''
let ports: readonly number[] = []
const running = new Map<number, () => Promise<Ran>>()

const zooCfg = (sid: number): string => join(directory, `${sid}.cfg`)
const dataDir = (sid: number): string => join(directory, `data${sid}`)
const clients = (): string =>
  ports
    .slice(0, 3)
    .map(port => `127.0.0.1:${port}`)
    .join(',')

async function baton(...argv: string[]): Promise<string> {
  const { rc, stdout, stderr } = await run(argv)
  expect(rc, `${argv.join(' ')}: ${stderr}`).toBe(0)
  return stdout
}

/** Starts a server, and resolves once it listens. */
function start(sid: number): Promise<void> {
  return new Promise(resolve => {
    const onSignal = (_: unknown, handler: () => void): (() => void) => {
      running.set(sid, () => {
        handler()
        return ended
      })
      resolve()
      return () => {}
    }
    const ended = run(['server', '--log-level', 'silent', zooCfg(sid)], { io: { onSignal } })
  })
}

async function stop(...sids: number[]): Promise<void> {
  for (const sid of sids) expect((await running.get(sid)?.())?.rc).toBe(0)
}

/** Replaces the server's data directory with an empty one that contains only `myid`. */
async function newDisk(sid: number): Promise<void> {
  await rm(dataDir(sid), { recursive: true, force: true })
  await mkdir(dataDir(sid))
  await writeFile(join(dataDir(sid), 'myid'), `${sid}\n`)
}

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'baton-backup-'))
  ports = await freePorts(9)
  const servers = SIDS.map(sid => `server.${sid}=127.0.0.1:${ports[sid + 2]}:${ports[sid + 5]}`)
  for (const sid of SIDS) {
    await newDisk(sid)
    const own = [`dataDir=${dataDir(sid)}`, `clientPort=${ports[sid - 1]}`]
    const common = ['tickTime=500', 'initLimit=20', 'syncLimit=10', 'clientPortAddress=127.0.0.1']
    await writeFile(zooCfg(sid), [...own, ...common, ...servers, ''].join('\n'))
  }
})
afterAll(() => rm(directory, { recursive: true }))

describe.sequential('backup and restore of an ensemble', () => {
  let file = ''

  test('a backup can be taken from a running server, and baton server check finds no problem in it', async () => {
    await Promise.all(SIDS.map(start))
    await baton('zkcli', '-server', clients(), 'create', '/kept', 'hello')
    await baton('zkcli', '-server', clients(), 'sync', '/kept')
    const saved = await baton('server', 'backup', zooCfg(1), join(directory, 'backup'), '--json')
    const facts = JSON.parse(saved) as { readonly file: string; readonly zxid: string }
    expect(facts).toMatchObject({ znodes: 5, problems: [], zxid: expect.stringMatching(/^0x1000/) })
    file = facts.file
    expect(await readdir(join(directory, 'backup'))).toEqual([file.replace(/.*\//, '')])
    expect(await baton('server', 'check', file)).toContain(`zxid ${facts.zxid}, 5 znodes`)
    const { rc, stderr } = await run(['server', 'restore', zooCfg(1), file, '--replace'])
    expect([rc, stderr]).toEqual([
      1,
      expect.stringMatching(/another server uses it: pid .*; stop that process/),
    ])
  })

  test('baton ensemble judges a zoo.cfg whose JAAS file only the unit of its server names', async () => {
    const text = `${await readFile(zooCfg(1), 'utf8')}quorum.auth.enableSasl=true\n`
    await writeFile(zooCfg(9), text)
    const { stdout } = await run(['ensemble', 'show', '--json', '--zoo-cfg', zooCfg(9)])
    expect(JSON.parse(stdout).servers).toContainEqual(expect.objectContaining({ isOwn: true }))
  })

  test('a backup that may lack confirmed writes is written, but the command fails', async () => {
    const backUp = (sid: number) => run(['server', 'backup', zooCfg(sid), `${directory}/old${sid}`])
    const failsWith = (text: string) => ({ rc: 1, stderr: expect.stringContaining(text) })
    await stop(3)
    expect(await backUp(3)).toMatchObject(failsWith('is stopped, while a majority runs'))
    expect(await readdir(`${directory}/old3`)).toHaveLength(1)
    await stop(2)
    await expect.poll(() => backUp(1), { timeout: 20_000 }).toMatchObject(failsWith('no leader'))
    const withAge = { rc: 0, stdout: expect.stringMatching(/newest txn is \d+ s old/) }
    expect(await backUp(3)).toMatchObject(withAge)
    const ofDirectory = await run(['server', 'backup', dataDir(3), `${directory}/copy`])
    expect(ofDirectory).toMatchObject(withAge)
    // A hung server's port accepts connections, but nothing reads them.
    const hung = createServer(socket => {
      // The command resets the connection when it gives up.
      socket.resume().on('error', error => expect(error.code).toBe('ECONNRESET'))
    }).listen(ports[2], '127.0.0.1')
    expect(await backUp(3)).toMatchObject(failsWith('may hang'))
    const backUpDirectory = (sid: number) =>
      run(['server', 'backup', dataDir(sid), `${directory}/copy${sid}`])
    // The stand-in for a hung server holds no lock, so a backup of the directory does not ask it.
    expect(await backUpDirectory(3)).toMatchObject(withAge)
    expect(await backUpDirectory(1)).toMatchObject(failsWith('no leader'))
    const copy = `${dataDir(1)}/version-2.old`
    await cp(`${dataDir(1)}/version-2`, copy, { recursive: true })
    expect(await run(['server', 'backup', copy, `${directory}/beside`])).toMatchObject(withAge)
    await once(hung.close(), 'close')
    const onlyTls = createTlsServer().listen(ports[2], '127.0.0.1')
    expect(await backUp(3)).toMatchObject(withAge)
    await once(onlyTls.close(), 'close')
    await Promise.all([start(2), start(3)])
  })

  test('an ensemble that lost two of its three disks recovers from a backup of the surviving server', async () => {
    await baton('zkcli', '-server', `127.0.0.1:${ports[0]}`, 'create', '/last', 'copy')
    await stop(...SIDS)
    await newDisk(2)
    await newDisk(3)
    // Step 2: back up the surviving server.
    const saved = await baton('server', 'backup', zooCfg(1), join(directory, 'last'))
    const [last = ''] = saved.split('\n')
    // Step 3: restore the backup on more than half of the servers.
    const refused = await run(['server', 'restore', zooCfg(1), last])
    expect([refused.rc, refused.stderr]).toEqual([1, expect.stringContaining('--replace')])
    await baton('server', 'restore', zooCfg(1), last, '--replace')
    await baton('server', 'restore', zooCfg(2), last)
    // Step 4: start the restored servers, then the others.
    await Promise.all([start(1), start(2)])
    expect(await baton('zkcli', '-server', clients(), 'get', '/last')).toContain('copy')
    await start(3)
    await baton('zkcli', '-server', `127.0.0.1:${ports[2]}`, 'create', '/new', '')
    await stop(...SIDS)
    expect(await baton('server', 'check', ...SIDS.map(zooCfg))).not.toContain('PROBLEM')
    expect(await readdir(dataDir(1))).toContainEqual(expect.stringMatching(/^kept\./))
  })

  test('deleted znodes are restored into a running ensemble, and new sequential znodes continue the old numbering', async () => {
    await Promise.all([start(1), start(2)])
    const zkcli = (...line: string[]): Promise<string> =>
      baton('zkcli', '-server', clients(), ...line)
    await zkcli('create', '/queue', 'q')
    for (let i = 0; i < 3; i++) await zkcli('create', '-s', '/queue/item-', `${i}`)
    await zkcli('delete', '/queue/item-0000000000')
    await zkcli('sync', '/queue')
    const [saved = ''] = (await baton('server', 'backup', zooCfg(1), `${directory}/q`)).split('\n')
    await zkcli('deleteall', '/queue')
    await zkcli('set', '/last', 'changed')
    const text = await baton('server', 'restore', clients(), saved)
    expect(text).toMatch(/^\/: 3 znodes created, 0 changed\n1 left with different data/)
    expect(await zkcli('get', '/queue/item-0000000002')).toContain('2')
    expect(await zkcli('create', '-s', '/queue/item-', '')).toContain('item-0000000003')
    const replaced = await baton(
      'server',
      'restore',
      clients(),
      saved,
      '--path',
      '/last',
      '--replace',
      '--json',
    )
    expect(JSON.parse(replaced)).toMatchObject({ created: 0, changed: 1, left: 0 })
    expect(await zkcli('get', '/last')).toContain('copy')
    // Ancestors of --path keep their data, even with --replace.
    await zkcli('set', '/queue', 'newer')
    const item = ['--path', '/queue/item-0000000001', '--replace']
    expect(await baton('server', 'restore', clients(), saved, ...item)).toContain('0 changed')
    expect(await zkcli('get', '/queue')).toContain('newer')
    await stop(1, 2)
  })

  test('the state at a given zxid can be restored into a different server', async () => {
    const alone = join(directory, 'alone.cfg')
    const lines = [`dataDir=${directory}/other`, `clientPort=${ports[0]}`]
    await writeFile(alone, [...lines, 'clientPortAddress=127.0.0.1', ''].join('\n'))
    const [{ zxid }] = JSON.parse(await baton('server', 'check', '--json', file))
    const kept = (await readdir(dataDir(1))).find(name => name.startsWith('kept.')) ?? ''
    const text = await baton('server', 'restore', alone, `${dataDir(1)}/${kept}`, '--at', zxid)
    expect(text).toContain(`${directory}/other has zxid ${zxid}`)
    expect(await baton('server', 'check', alone)).toContain(', 5 znodes, 0 sessions')
  })
})

test.runIf(process.getuid?.() === 0)(
  'root may not restore into the data directory of another user',
  async () => {
    const own = join(directory, 'own')
    await mkdir(own)
    await chown(own, 1234, 1234)
    const file = join(directory, 'own.cfg')
    await writeFile(file, `dataDir=${own}\nclientPort=1\n`)
    const { rc, stderr } = await run(['server', 'restore', file, '/none'])
    expect([rc, stderr]).toEqual([1, expect.stringMatching(/sudo -u '#1234' baton server restore/)])
    expect(await readdir(own)).toEqual([])
  },
)

test.each([
  [['server', 'backup'], /missing required argument/],
  [['server', 'backup', '/none', '/b'], /\/none: there is no such file/],
  [['server', 'backup', '/none', '/b', '--at', 'noon'], /Expected a zxid such as 0x/],
  [['server', 'check', '/usr'], /\/usr: this directory has no ZooKeeper snapshot/],
])('the invalid command line %j is refused with a readable error', async (argv, message) => {
  const { rc, stderr } = await run(argv)
  expect(rc).toBeGreaterThan(0)
  expect(stderr).toMatch(message)
})

test.each([
  ['a JAAS file that only the unit names', 'quorum.auth.enableSasl=true', ''],
  ['a JAAS file that is lost', '', '-Djava.security.auth.login.config=/lost.jaas'],
  ['key stores that only the unit names', 'sslQuorum=true', ''],
])('the commands for stored data work without %s', async (_, line, SERVER_JVMFLAGS) => {
  const folder = await mkdtemp(join(directory, 'secured-'))
  const [file, backups] = [join(folder, 'zoo.cfg'), join(folder, 'backups')]
  await writeFile(file, `${await readFile(zooCfg(1), 'utf8')}${line}\n`)
  await mkdir(backups)
  for (const words of [
    ['backup', file, backups],
    ['check', file],
    ['restore', file, backups, '--replace'],
  ]) {
    const { rc, stderr } = await run(['server', ...words], { env: { SERVER_JVMFLAGS } })
    expect(rc, stderr).toBe(0)
  }
})
