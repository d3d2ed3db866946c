import { standingOfServers } from '@baton/diagnosis/spare'
import { readZooCfg, startServer } from '@baton/server'
import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { listServers } from '../adopt/cluster.ts'
import { assumptionsOf, reasonsNotToStop } from '../adopt/quorum.ts'
import { viewEnsemble } from './server.ts'

const IDS = [1, 2, 3]
const line = id => `server.${id}=h${id}:2888:3888`
const COMMON = [
  ...['dataDir=/zk', 'clientPort=2181', 'clientPortAddress=0.0.0.0', 'preAllocSize=64'],
  ...['tickTime=1000', 'initLimit=10', 'syncLimit=3', ...IDS.map(line)],
]

/** The servers run with the further lines `running`, which /zoo.cfg lacks. */
function startEnsemble(running) {
  const sim = new Simulation({ seed: 1 })
  for (const id of IDS) {
    const host = sim.host(`h${id}`)
    host.disk.put('/zk/myid', Buffer.from(String(id)))
    host.disk.put('/zoo.cfg', Buffer.from(COMMON.join('\n')))
    host.disk.put('/running.cfg', Buffer.from([...COMMON, ...running].join('\n')))
    host.spawn('server', async runtime => {
      const config = await readZooCfg(runtime.disk, '/running.cfg')
      const server = await startServer({ runtime, config })
      await server.whenEnded
    })
  }
  return sim
}

async function viewOn(sim, host, change = runtime => runtime) {
  await sim.runFor(20_000)
  const views = []
  sim.host(host).spawn('adopt', async runtime => {
    views.push(await viewEnsemble(change(runtime), await readZooCfg(runtime.disk, '/zoo.cfg')))
  })
  await sim.runUntil(() => views.length > 0)
  // A view reaches the command as JSON.
  return JSON.parse(JSON.stringify(views[0]))
}

const listFaults = view => standingOfServers(view.nameservices[0]).map(({ fault }) => fault)
const hasLeader = view => listServers(view).some(({ answer }) => answer.value?.mode === 'leader')

test.each([
  ['nothing else', [], 2, true],
  ['no weight for another server', ['group.1=1:2:3', 'weight.3=0'], 2, false],
  ['no weight for this server', ['group.1=1:2:3', 'weight.3=0'], 3, true],
  ['two retired servers', [line(4), line(5)], 2, false],
])(
  'adopt knows whether the ensemble survives if it runs with %s, whatever zoo.cfg says now',
  async (_, running, id, survives) => {
    const sim = startEnsemble(running)
    const view = await viewOn(sim, `h${id}`)
    expect(listFaults(view)).toEqual([undefined, undefined, undefined])
    expect(reasonsNotToStop('server', view, false)).toMatchObject(
      survives ? [] : [{ kind: 'majority' }],
    )
    sim.host(`h${id}`).crash()
    expect(hasLeader(await viewOn(sim, 'h1'))).toBe(survives)
  },
)

/** Only the first connection to each server, which carries `word` for `srvr`, reaches its port. */
function withoutSessions(runtime, word = 'srvr') {
  const asked = new Set()
  const connect = async (address, options) => {
    const port = asked.has(address.host) ? 1 : address.port
    asked.add(address.host)
    const link = await runtime.network.connect({ ...address, port }, options)
    link.send = link.send.bind(link, Buffer.from(word))
    return link
  }
  const get = (network, key) => (key === 'connect' ? connect : network[key]?.bind(network))
  return { ...runtime, network: new Proxy(runtime.network, { get }) }
}

test('adopt does not rely on zoo.cfg if the servers accept no session in time', async () => {
  const sim = startEnsemble([line(4), line(5)])
  expect(reasonsNotToStop('server', await viewOn(sim, 'h2', withoutSessions), false)).toMatchObject(
    [{ risk: 'unverified', text: expect.stringContaining('no session in time') }],
  )
})

test('adopt does not take a timeout for a need of TLS if the servers forbid srvr', async () => {
  // Baton's server always allows `srvr`, but refuses `conf` in the same words.
  const view = await viewOn(startEnsemble([]), 'h2', runtime => withoutSessions(runtime, 'conf'))
  expect(listFaults(view)[0]).toContain('whitelist')
  expect(assumptionsOf('server', view, false)).toEqual([])
  expect(reasonsNotToStop('server', view, false)).not.toEqual([])
})

test('adopt relies on zoo.cfg if the servers require a login, and says so', async () => {
  const sim = startEnsemble(['enforce.auth.enabled=true', 'enforce.auth.schemes=digest'])
  const view = await viewOn(sim, 'h2')
  expect(reasonsNotToStop('server', view, false)).toEqual([])
  expect(assumptionsOf('server', view, false)).toEqual([
    expect.stringContaining('the configured list was judged'),
  ])
})
