import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { ZooKeeper } from '@baton/client'
import { createNodeRuntime } from '@baton/runtime/node'
import { canConnect, freePorts, Teardown, until } from '../../../support/child.ts'
import { EnsembleServer } from '../../../support/ensemble-server.ts'
import { temporaryDirectory } from '../../../support/paths.ts'

/*
 * Sends the same requests to the AdminServers of Apache ZooKeeper and Baton, and restores each
 * one's snapshot on the other.
 */

const KINDS = ['apache', 'baton'] as const
const teardown = new Teardown()
const servers = new Map()

beforeAll(async () => {
  const { path, remove } = temporaryDirectory('admin-server')
  teardown.add(remove)
  await Promise.all(KINDS.map(async kind => servers.set(kind, await start(kind, join(path, kind)))))
})
afterAll(() => teardown.run())

/** Starts a server, and a client that has an ephemeral znode and a watch. */
async function start(kind, directory) {
  const [client, admin] = await freePorts(2)
  const lines = [
    ...['tickTime=2000', 'admin.enableServer=true', 'admin.serverAddress=127.0.0.1'],
    ...[`admin.serverPort=${admin}`, 'admin.rateLimiterIntervalInMS=0'],
    'DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU=',
  ]
  const address = { host: '127.0.0.1', port: client }
  const java = { jars: 'zookeeper-admin' } as const
  const server = new EnsembleServer({ sid: 1, directory, client: address, lines }, kind, {
    ...{ java, teardown },
  })
  const child = server.start()
  await until(`the ${kind} server serves`, () => server.mode(), { watch: [child] })
  await until('its AdminServer listens', () => canConnect('127.0.0.1', admin), { watch: [child] })
  const zk = new ZooKeeper({ runtime: createNodeRuntime(), connectString: server.connectString })
  teardown.add(() => zk.close())
  await zk.create('/app', null)
  await zk.create('/app/here', null, 'ephemeral')
  await zk.getData('/app', () => {})
  return { server, url: `http://127.0.0.1:${admin}/commands` }
}

const ask = async (kind, command) => {
  const response = await fetch(`${servers.get(kind).url}/${command}`)
  return { status: response.status, fields: await response.json() }
}

/** Reduces a value to its field names and types. An object with numeric keys counts as a map. */
function shapeOf(value) {
  if (Array.isArray(value)) return value.slice(0, 1).map(shapeOf)
  if (value === null || typeof value !== 'object') return typeof value
  return Object.fromEntries(
    Object.entries(value).map(([name, one]) => [/^\d+$/.test(name) ? 'n' : name, shapeOf(one)]),
  )
}

/** Matches the metrics of Java's request threads and TLS library, which Baton does not have. */
const NOT_OURS = /request_throttle_queue|unsuccessful_handshake/

test.each([
  ...['configuration', 'connections', 'dirs', 'dump', 'get_trace_mask', 'initial_configuration'],
  ...['environment', 'is_read_only', 'last_snapshot', 'leader', 'monitor', 'observers', 'ruok'],
  ...['server_stats', 'set_trace_mask', 'set_trace_mask?traceMask=5', 'stats', 'voting_view'],
  ...['watches', 'watches_by_path', 'watch_summary', 'zabstate', 'nonsense', 'snapshot', 'conf'],
  ...['connection_stat_reset', 'observer_connection_stat_reset', 'stat_reset', 'hash'],
])(
  "Baton's answer to the AdminServer command %s has all the fields of ZooKeeper's answer",
  async command => {
    const [java, ours] = await Promise.all(KINDS.map(kind => ask(kind, command)))
    expect(ours.status).toBe(java.status)
    const wanted = Object.entries(shapeOf(java.fields)).filter(([name]) => !NOT_OURS.test(name))
    const found = shapeOf(ours.fields)
    // ZooKeeper keeps a digest only for every 128th txn, and this test writes fewer.
    if (command === 'hash') expect(found).toMatchObject({ digests: [{ zxid: 'number' }] })
    else expect(found).toMatchObject(Object.fromEntries(wanted))
  },
)

test.each(['False', 'no', 'TRUE'])(
  "the AdminServer's snapshot command interprets streaming=%s as ZooKeeper does",
  async value => {
    const headers = { Authorization: 'digest super:test' }
    const isStreamed = async kind => {
      const response = await fetch(`${servers.get(kind).url}/snapshot?streaming=${value}`, {
        headers,
      })
      expect(response.status).toBe(200)
      return (await response.text()).startsWith('ZKSN')
    }
    expect(await isStreamed('baton')).toBe(await isStreamed('apache'))
  },
)

test('a running Baton server restores a snapshot that ZooKeeper took', async () => {
  const headers = { Authorization: 'digest super:test' }
  const snapshot = await fetch(`${servers.get('apache').url}/snapshot`, { headers })
  expect(snapshot.headers.get('snapshot_size')).toMatch(/^\d+$/)
  const body = Buffer.from(await snapshot.arrayBuffer())
  const { url, server } = servers.get('baton')
  const zk = new ZooKeeper({ runtime: createNodeRuntime(), connectString: server.connectString })
  teardown.add(() => zk.close())
  await zk.create('/later', null)
  const broken = await fetch(`${url}/restore`, {
    ...{ method: 'POST', headers },
    body: body.subarray(0, -40),
  })
  expect(broken.status).toBe(500)
  expect(await zk.exists('/later')).toBeDefined()
  const restored = await fetch(`${url}/restore`, { method: 'POST', headers, body })
  expect(await restored.json()).toMatchObject({ command: 'restore', error: null })
  const next = new ZooKeeper({ runtime: createNodeRuntime(), connectString: server.connectString })
  teardown.add(() => next.close())
  expect(await next.exists('/app')).toBeDefined()
  expect(await next.exists('/later')).toBeUndefined()
  expect(await next.exists('/app/here')).toBeUndefined()
})

test('ZooKeeper restores a consistent snapshot that Baton took during writes', async () => {
  const headers = { Authorization: 'digest super:test' }
  const clientOf = kind => {
    const { connectString } = servers.get(kind).server
    const zk = new ZooKeeper({ runtime: createNodeRuntime(), connectString })
    teardown.add(() => zk.close())
    return zk
  }
  const ours = clientOf('baton')
  const data = Buffer.alloc(500_000)
  for (let at = 0; at < 20; at++) await ours.create(`/large${at}`, data)
  let isTaken = false
  const taking = fetch(`${servers.get('baton').url}/snapshot`, { headers }).then(async response => {
    const body = Buffer.from(await response.arrayBuffer())
    isTaken = true
    return { body, zxid: Number(response.headers.get('last_zxid')) }
  })
  const written = new Map()
  while (!isTaken) {
    const path = await ours.create('/late-', null, 'persistentSequential')
    written.set(path, (await ours.exists(path)).czxid)
  }
  const { body, zxid } = await taking
  const restored = await fetch(`${servers.get('apache').url}/restore`, {
    ...{ method: 'POST', headers, body },
  })
  expect([restored.status, await restored.json()]).toEqual([
    200,
    expect.objectContaining({ last_zxid: zxid }),
  ])
  const java = clientOf('apache')
  const found = (await java.getChildren('/')).children.filter(name => name.startsWith('late-'))
  const wanted = [...written].filter(([, czxid]) => Number(czxid) <= zxid)
  expect(found.map(name => `/${name}`).sort()).toEqual(wanted.map(([path]) => path).sort())
})
