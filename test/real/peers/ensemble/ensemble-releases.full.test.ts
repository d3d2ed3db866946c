/** Tests mixed ensembles with ZooKeeper 3.5 to 3.10. Releases 3.4 and 3.9 have their own tests. */
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:tls'
import { afterEach, expect, test, vi } from 'vitest'
import { CLIENT_TLS, storeLines, writeStores } from '../../../support/certificates.ts'
import { freePorts, Teardown } from '../../../support/child.ts'
import { Ensemble } from '../../../support/ensemble.ts'
import { temporaryDirectory } from '../../../support/paths.ts'
import { servers } from './kinds.ts'
import { clientOf, expectOneTree, startLedBy } from './stage.ts'

const teardown = new Teardown()
afterEach(() => teardown.run())

test.each(['3.5.10', '3.6.4', '3.7.2', '3.8.8', '3.10.0'])(
  'Baton leads two servers of ZooKeeper %s, and follows one of them after a snapshot sync',
  async release => {
    const java = { jars: `zookeeper@${release}` } as const
    const ensemble = await startLedBy('jjb', 3, teardown, { java })
    const client = clientOf(teardown, ensemble)
    await client.create('/old', null)
    await expectOneTree(teardown, ensemble, '/old')

    const ours = ensemble.server(3)
    await ours.kill()
    ours.wipe()
    // Wait for a new leader first. The other servers still report `follower` until they notice that
    // the leader was killed.
    await ensemble.leader()
    await ensemble.serving([ensemble.server(1), ensemble.server(2)])
    await client.setData('/old', Buffer.from(`led by ${release}`))
    ours.start()
    expect(await ensemble.serving([ours])).toEqual(['follower'])
    await expectOneTree(teardown, ensemble, '/old')
  },
)

test('Baton and ZooKeeper 3.10 share a zoo.cfg with TLS ports in server.N and a unit in the purge interval', async () => {
  const { path: directory, remove } = temporaryDirectory('ensemble-3.10')
  teardown.add(remove)
  const extra = [
    'autopurge.purgeInterval=12h',
    'serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory',
    ...storeLines('ssl', writeStores(directory)),
  ]
  // Release 3.10 comes without Netty, which TLS needs. The jars of the default release supply it.
  const java = { jars: ['zookeeper@3.10.0', 'zookeeper'] } as const
  const ensemble = await Ensemble.create({
    directory,
    servers: servers('jbb'),
    teardown,
    extra,
    java,
  })
  const tlsPorts = await freePorts(3)
  // The line of server 3 has only the TLS port.
  const plainPart = (sid: number) => (sid === 3 ? '' : ensemble.server(sid).connectString)
  for (const server of ensemble.servers) {
    const text = readFileSync(server.configurationFile, 'utf8').replaceAll(
      /^server\.(\d)=.*/gm,
      (line, sid) => `${line};${plainPart(Number(sid))};127.0.0.1:${tlsPorts[sid - 1]}`,
    )
    writeFileSync(server.configurationFile, text)
    server.start()
  }
  await ensemble.serving()
  await clientOf(teardown, ensemble).create('/new', null)
  await expectOneTree(teardown, ensemble, '/new')

  const lists = await Promise.all(
    ensemble.servers.map(async server => (await server.word('conf')).match(/^server\..*/gm)),
  )
  expect(lists[0]).toHaveLength(3)
  expect(lists).toEqual([lists[0], lists[0], lists[0]])
  for (const port of tlsPorts)
    expect(await vi.waitFor(() => askOverTls(port), { timeout: 30_000 })).toBe('imok')
})

async function askOverTls(port: number): Promise<string> {
  const socket = connect({ ...CLIENT_TLS, host: '127.0.0.1', port })
  teardown.add(() => void socket.destroy())
  socket.write('ruok')
  return String(await once(socket, 'data'))
}
