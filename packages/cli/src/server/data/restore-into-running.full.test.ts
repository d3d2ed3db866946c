import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { digestId, Perms, ZooKeeper } from '@baton/client/node'
import { FRAME_BYTES_MAX } from '@baton/jute'
import { expect, onTestFinished, test } from 'vitest'
import { startServer } from '../../../test/running-server.ts'
import { run } from '../../../test/test-io.ts'

const LARGE_FRAMES = [['jute.maxbuffer', '4000000']]
const range = length => Array.from({ length }, (_, n) => n)

async function start(jvmFlags = []) {
  const server = await startServer(undefined, [], jvmFlags)
  const zk = new ZooKeeper(server.address, { sessionTimeoutMs: 40_000, requestBytesMax: 4e6 })
  onTestFinished(async () => {
    await zk.close()
    await server.stop()
  })
  const restore = (backup, flags = [], io = {}) =>
    run(['server', 'restore', server.address, backup, ...flags], { io })
  return { ...server, zk, restore }
}

async function backUp(fill, jvmFlags = []) {
  const { zk, directory } = await start(jvmFlags)
  await fill(zk)
  const backup = await mkdtemp(`${tmpdir()}/baton-restore-`)
  onTestFinished(() => rm(backup, { recursive: true }))
  expect((await run(['server', 'backup', directory, backup])).rc).toBe(0)
  return backup
}

const valueOf = n => Buffer.alloc(500_000, n)
const fillWithValues = zk => zk.budget.each(range(150), n => zk.create(`/${n}`, valueOf(n)))

test('an interrupted restore of more bytes than a client queues says what is done, and a second one completes it', async () => {
  const backup = await backUp(fillWithValues)
  const { zk, restore } = await start()
  const onSignal = (_, interrupt) => {
    void zk.exists('/10', () => interrupt('SIGINT'))
    return () => {}
  }
  const first = await restore(backup, [], { onSignal })
  expect(first.rc).toBe(1)
  expect(first.stderr).toMatch(/it was interrupted[^]*Repeat the command/)
  const [, created, open] = /Of 150 znodes, it has created (\d+),.* other (\d+)/.exec(first.stderr)
  expect(Number(created) + Number(open)).toBe(150)
  expect((await zk.getChildren('/')).children.length).toBeGreaterThan(Number(created))

  expect((await restore(backup)).rc).toBe(0)
  for (const n of range(150)) expect(valueOf(n).equals((await zk.getData(`/${n}`)).data)).toBe(true)
})

test('the largest value that a server accepts is restored, also after an interruption between its two writes', async () => {
  const value = Buffer.alloc(FRAME_BYTES_MAX - 22, 1)
  const backup = await backUp(async zk => {
    await zk.create('/a', null)
    await zk.setData('/a', value)
  })
  const { zk, restore } = await start()
  for (const isInterrupted of [false, true]) {
    if (isInterrupted) await zk.create('/a', 'baton server restore has not written this value yet')
    expect(await restore(backup)).toMatchObject({
      rc: 0,
      stdout: '/: 1 znode created, 0 changed\n',
    })
    expect(value.equals((await zk.getData('/a')).data)).toBe(true)
    await zk.delete('/a')
  }
})

test('a value above 1 MiB is restored if the servers allow it, and otherwise the message names their limit', async () => {
  const backup = await backUp(async zk => {
    for (const name of 'abc') await zk.create(`/${name}`, Buffer.alloc(name === 'b' ? 3e6 : 1))
  }, LARGE_FRAMES)
  const refused = await (await start()).restore(backup)
  expect(refused.rc).toBe(1)
  expect(refused.stderr).toMatch(/create \/b: [^]*Raise jute.maxbuffer/)

  const { zk, restore } = await start(LARGE_FRAMES)
  expect((await restore(backup)).rc).toBe(0)
  expect((await zk.exists('/b')).dataLength).toBe(3e6)
})

test('a second restore passes the znodes that the first one has created with a closed ACL', async () => {
  const acl = [{ perms: Perms.all, id: { scheme: 'digest', id: digestId('a:b') } }]
  const backup = await backUp(async zk => {
    await zk.create('/closed', 'secret', { acl })
    await zk.create('/open', null)
  })
  const { zk, restore } = await start()
  await restore(backup, ['--path', '/closed'])
  const second = await restore(backup)
  expect([second.rc, second.stderr]).toEqual([0, expect.stringContaining('such as /closed')])
  expect(await zk.exists('/open')).toBeDefined()
  const replacing = await restore(backup, ['--replace'])
  expect([replacing.rc, replacing.stderr]).toEqual([1, expect.stringContaining('Add --auth')])
})

test('the counter of a parent with a long path is restored', async () => {
  const parent = `/${'q'.repeat(10_000)}`
  const next = zk => zk.create(`${parent}/`, null, 'persistentSequential')
  const backup = await backUp(async zk => {
    await zk.create(parent, null)
    const paths = await zk.budget.map(range(200), () => next(zk))
    await zk.budget.each(paths.slice(1), path => zk.delete(path))
  })
  const { zk, restore } = await start()
  expect((await restore(backup)).rc).toBe(0)
  expect((await next(zk)).slice(-10)).toBe('0000000200')
})
