/** Gives Baton and Apache ZooKeeper the same unusual settings, and compares what they do. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ZooKeeper } from '@baton/client'
import { createNodeRuntime } from '@baton/runtime/node'
import { afterEach, expect, test } from 'vitest'
import { authority } from '../../../../packages/runtime/test/node/certificates.ts'
import { pemOf } from '../../../support/certificates.ts'
import { canConnect, freePorts, Teardown, until } from '../../../support/child.ts'
import { EnsembleServer } from '../../../support/ensemble-server.ts'
import { temporaryDirectory } from '../../../support/paths.ts'

const KINDS = ['apache', 'baton'] as const
const teardown = new Teardown()
afterEach(() => teardown.run())

async function start(kind, linesFor: (directory: string) => readonly string[]) {
  const { path: directory, remove } = temporaryDirectory('server-settings')
  teardown.add(remove)
  const [port] = await freePorts(1)
  const lines = ['tickTime=2000', 'admin.enableServer=false', ...linesFor(directory)]
  const place = { sid: 1, directory, client: { host: '127.0.0.1', port }, lines }
  const server = new EnsembleServer(place, kind, { java: { jars: 'zookeeper-admin' }, teardown })
  const child = server.start()
  await until(`the ${kind} server serves`, () => server.mode(), { watch: [child] })
  return server
}

test.each(KINDS)(
  'the %s server starts despite invalid values in zoo.cfg, and still enforces ACLs',
  async kind => {
    const server = await start(kind, () => [
      ...['admin.forceHttps=true', 'admin.needClientAuth=true', 'admin.serverPort=none'],
      ...['snapshot.compression.method=gzip', 'audit.enable=no', 'enforceQuota=0', 'skipACL=true'],
      ...['largeRequestMaxBytes=0', 'largeRequestThreshold=-5', 'snapCount=1', 'maxCnxns=-1'],
      ...['maxClientCnxns=-1', 'autopurge.purgeInterval=-1', 'autopurge.snapRetainCount=-1'],
      ...['preAllocSize=64M', 'commitLogCount=many', 'connection_throttle_local_session_weight=0'],
      'extendedTypesEnabled=yes',
    ])
    const zk = new ZooKeeper({ runtime: createNodeRuntime(), connectString: server.connectString })
    teardown.add(() => zk.close())
    await zk.create('/secret', null)
    await zk.setACL('/secret', [{ perms: 31, id: { scheme: 'digest', id: 'a:b' } }])
    await expect(zk.getData('/secret')).rejects.toThrow(/NoAuth/i)
  },
)

async function startWithSidePorts(kind, more: readonly string[]) {
  const [secure, metrics] = await freePorts(2)
  await start(kind, directory => {
    writeFileSync(join(directory, 'own.pem'), pemOf('own'))
    writeFileSync(join(directory, 'authority.pem'), `${authority}\n`)
    return [
      `secureClientPort=${secure}`,
      'serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory',
      `ssl.keyStore.location=${directory}/own.pem`,
      `ssl.trustStore.location=${directory}/authority.pem`,
      ...(kind === 'baton' ? [PROMETHEUS, `metricsProvider.httpPort=${metrics}`] : []),
      ...more,
    ]
  })
  return kind === 'baton' ? [secure, metrics] : [secure]
}

const PROMETHEUS =
  'metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider'

test.each(KINDS)(
  'with clientPortAddress=127.0.0.1, the %s server still opens its other ports on other addresses',
  async kind => {
    for (const port of await startWithSidePorts(kind, [])) {
      await until(`port ${port} is open on another address`, () => canConnect('127.0.0.2', port))
    }
  },
)

test('a member of an ensemble opens its TLS port and its metrics port on its own address and on loopback', async () => {
  const [quorum, election] = await freePorts(2)
  const member = ['standaloneEnabled=false', 'initLimit=5', 'syncLimit=5']
  const line = `server.1=127.0.0.2:${quorum}:${election}`
  for (const port of await startWithSidePorts('baton', [...member, line])) {
    for (const host of ['127.0.0.2', '127.0.0.1']) {
      await until(`port ${port} is open on ${host}`, () => canConnect(host, port))
    }
    expect(await canConnect('127.0.0.3', port)).toBe(false)
  }
})
