import { OpCode, Perms } from '@baton/jute'
import { expect, test } from 'vitest'
import { MemoryDisk } from '../../test/storage/memory-disk.ts'
import { readBody, withServing } from '../../test/support/serving-world.ts'
import { parseZooCfg } from '../config/config.ts'
import { AdminServer } from './admin-server.ts'
import { initialConfiguration } from './initial-configuration.ts'
import { jsonPieces } from './json-text.ts'

const SUPER = 'DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU='

/** Creates an AdminServer for `world`. Its snapshots are fake files of ten bytes. */
function adminOf(world, { settings = '', restore = async () => 11 } = {}) {
  const { server } = world
  const { clock } = world.client
  const file = { path: 'snapshot.a', size: async () => 10, close: async () => {} }
  const admin = new AdminServer({
    runtime: { clock, disk: { open: async () => file }, logger: world.client.logger },
    config: parseZooCfg(`dataDir=/data\nclientPort=2181\n${SUPER}\n${settings}`, 'zoo.cfg'),
    initialConfiguration: 'tickTime=1000\n',
    restore,
    server: () => ({
      view: () => ({ ...server.words(), peer: undefined }),
      takeSnapshot: async () => ({ path: 'snapshot.a', zxid: 10, endZxid: 10 }),
    }),
  })
  return async (path, authorization, method = 'GET') => {
    const header = name => (name === 'authorization' ? authorization : undefined)
    const answer = await admin.answer(path, { method, body: [], header, remote: '10.0.0.9' })
    const isJson = answer.headers['Content-Type'] === 'application/json'
    return { ...answer, json: isJson ? JSON.parse(answer.body.toString()) : undefined }
  }
}

test('the AdminServer answers a command under each of its names, and returns an error for an unknown command', () =>
  withServing(async world => {
    const ask = adminOf(world)
    const refusal = 'This ZooKeeper instance is not currently serving requests'
    expect((await ask('/commands/srvr')).json).toEqual({ command: 'srvr', error: refusal })
    world.follow({ auto: true })
    const client = await world.session()
    await client.call(OpCode.getData, readBody('/', true))
    expect((await ask('/commands/ruok')).json).toEqual({ command: 'ruok', error: null })
    expect((await ask('/commands/isro')).json).toMatchObject({ read_only: false })
    const { status, json } = await ask('/commands/nonsense')
    expect([status, json.error]).toEqual([200, 'Unknown command: nonsense'])
    expect((await ask('/')).status).toBe(404)
    const list = Buffer.from((await ask('/commands')).body).toString()
    expect(list).toContain('<a href="/commands/watches_by_path">watches_by_path</a>')
    // The session id must be printed exactly, and a double would round it.
    const watches = (await ask('/commands/wchc')).body.toString()
    expect(watches).toContain(`"${client.sessionId}" : [ "/" ]`)
  }))

test('the snapshot command is rate limited, and needs an ACL on the root that gives the named user all permissions', () =>
  withServing(async world => {
    world.follow({ auto: true })
    const client = await world.session()
    const ask = adminOf(world)
    const path = '/commands/snapshot?streaming=false'
    expect((await ask(path)).json.error).toBe('Auth info is missing for the command')
    expect(await ask(path, 'x509')).toMatchObject({ status: 401 })
    // The root is open to everybody, but other znodes may be protected.
    expect(await ask(path, 'ip')).toMatchObject({ status: 403 })
    const allow = perms => {
      const named = { perms, id: { scheme: 'ip', id: '10.0.0.9' } }
      const acl = [{ perms: Perms.admin, id: { scheme: 'world', id: 'anyone' } }, named]
      world.elsewhere(OpCode.setACL, { path: '/', acl, version: -1 }, client.sessionId)
    }
    // One permission is not enough (ZOOKEEPER-4964).
    allow(Perms.read)
    expect(await ask(path, 'ip')).toMatchObject({ status: 403 })
    allow(Perms.all)
    const taken = await ask(path, 'ip')
    expect(taken).toMatchObject({ status: 200, headers: { last_zxid: '0xa', snapshot_size: '10' } })
    expect(await ask(path, 'digest super:test')).toMatchObject({ status: 429 })
    // As in ZooKeeper, the interval of 300,000 counts as microseconds for snapshots.
    await world.sleep(301)
    expect(await ask(path, 'digest super:test')).toMatchObject({ status: 200 })
  }))

test('the snapshot command streams the file only if the parameter streaming is absent or true, ignoring case', () =>
  withServing(async world => {
    world.follow({ auto: true })
    const ask = adminOf(world, { settings: 'admin.rateLimiterIntervalInMS=0' })
    const streamed = []
    for (const query of ['', 'streaming=TRUE', 'streaming=False', 'streaming=0', 'streaming=']) {
      const { json } = await ask(`/commands/snapshot?${query}`, 'digest super:test')
      if (json === undefined) streamed.push(query)
    }
    expect(streamed).toEqual(['', 'streaming=TRUE'])
  }))

test('the AdminServer refuses a second restore while the upload of the first one is in progress', () =>
  withServing(async world => {
    world.follow({ auto: true })
    const restore = () => world.sleep(1000).then(() => 11)
    const ask = adminOf(world, { settings: 'admin.rateLimiterIntervalInMS=0', restore })
    const post = async () => (await ask('/commands/restore', 'digest super:test', 'POST')).status
    expect([...(await Promise.all([post(), post()])), await post()]).toEqual([200, 429, 200])
  }))

test('the command initial_configuration masks passwords, whatever the syntax of their lines in zoo.cfg', async () => {
  const lines = [
    ['ssl.keyStore.password=one', 'ssl.keyStore.password=***'],
    ['ssl.trustStore.password two', 'ssl.trustStore.password ***'],
    ['tickTime=1000', 'tickTime=1000'],
    ['ssl.quorum.keyStore.password = \\\n  three', 'ssl.quorum.keyStore.password = ***'],
    ['# ssl.keyStore.password: four', '# ssl.keyStore.password: ***'],
    [SUPER.replace('=', ' '), 'DigestAuthenticationProvider.superDigest ***'],
  ]
  const disk = new MemoryDisk()
  const text = lines.map(([written]) => written).join('\n')
  for (const bytes of [Buffer.from(text), Buffer.from(`\ufeff${text}`, 'utf16le')]) {
    disk.files.set('/zoo.cfg', bytes)
    const shown = await initialConfiguration(disk, '/zoo.cfg')
    expect(shown.split('\n')).toEqual(lines.map(([, masked]) => masked))
  }
})

test('the JSON writer prints 64-bit numbers exactly and accepts them as map keys', () => {
  const value = { a: [1, { b: 2n ** 63n - 1n }], c: new Map([[5n, 'x"']]), d: {}, e: [] }
  const text = [...jsonPieces(value)].join('')
  expect(text).toContain('9223372036854775807')
  expect(JSON.parse(text)).toMatchObject({ a: [1, {}], c: { 5: 'x"' }, d: {}, e: [] })
})
