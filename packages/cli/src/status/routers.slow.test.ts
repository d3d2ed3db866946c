import { ClientProtocol, implement, IpcServer, ProtocolMetaInfo } from '@baton/hadoop'
import { beforeAll, expect, test } from 'vitest'
import { SITE, ThreeHosts } from '../../../../test/simulated/worlds/spare/three-hosts.ts'
import { runOn } from '../../test/simulated-site.ts'

const OWN = Object.fromEntries(SITE)['dfs.nameservices']
const KEYS = [
  `dfs.nameservices=fed,${OWN}`,
  'dfs.ha.namenodes.fed=r1,r2',
  'dfs.namenode.rpc-address.fed.r1=h2:8888',
  'dfs.namenode.rpc-address.fed.r2=h3:8888',
]
let cluster
let router
const baton = (line, host = 'h3') =>
  runOn(cluster, host, `${KEYS.map(key => `-D ${key}`).join(' ')} ${line}`)

beforeAll(async () => {
  cluster = await ThreeHosts.start(1)
  let isListening = false
  router = cluster.sim.host('h3').spawn('router', async runtime => {
    const server = new IpcServer(runtime, { address: { host: '0.0.0.0', port: 8888 } })
    const getProtocolSignature = implement(
      ProtocolMetaInfo.getProtocolSignature,
      ({ protocol }) => ({
        protocolSignature: protocol === ClientProtocol.name ? [{ version: 1 }] : [],
      }),
    )
    server.register(ProtocolMetaInfo.name, { getProtocolSignature })
    await server.listen()
    isListening = true
  })
  await cluster.sim.runUntil(() => isListening)
}, 60_000)

test.each(['', '-D dfs.internal.nameservices=' + OWN + ' '])(
  '%sstatus lists the Routers, and judges only the NameNodes',
  async key => {
    const { rc, stdout } = await baton(`${key}status`)
    expect(stdout).toMatch(/Routers of fed:\n.*r1 .*does not answer.*\n.*r2 .*answers\n$/)
    expect(rc).toBe(0)
  },
)

test.each(['ok-to-stop journalnode', 'history', 'explain --why-not'])(
  '%s leaves the Routers out',
  async line => {
    const { stdout, stderr } = await baton(line)
    expect(stdout + stderr).not.toMatch(/\b(?:fed|r1|r2)\b/)
  },
)

test('ok-to-stop lets a host with only a Router go, but not the only Router that answers', async () => {
  const spare = await baton('-D dfs.namenode.rpc-address.fed.r1=h4:8888 ok-to-stop', 'h4')
  expect([spare.rc, spare.stdout]).toEqual([0, expect.stringContaining('on other hosts: r2.')])
  const last = await baton('ok-to-stop')
  expect([last.rc, last.stdout]).toEqual([1, expect.stringContaining('only Router that answers')])
  expect((await baton('ok-to-stop', 'h4')).rc).toBe(1)
})

test("client-config gives the Routers' clients no setting that repeats calls sooner", async () => {
  const { stdout } = await baton('client-config -ns fed')
  expect(stdout).toContain('The Routers of this nameservice')
  expect(stdout).not.toMatch(/NameNodes|failover\.max\.attempts|fast/)
  const fast = await baton('client-config -ns fed --fast')
  expect(fast).toMatchObject({ rc: 2, stdout: '', stderr: expect.stringContaining('are Routers') })
})

test('a command about the active role refuses the Routers, and two nameservices', async () => {
  expect((await baton('switchover -ns fed')).stderr).toContain('the servers of fed are Routers')
  expect((await baton(`status -ns fed -ns ${OWN}`)).stderr).toContain('-ns names both')
})

test("check --client promises the Routers' clients no wait", async () => {
  const { clients } = JSON.parse((await baton('check --client --json')).stdout)
  expect(clients.filter(({ nameservice }) => nameservice === 'fed')).toEqual([
    { nameservice: 'fed', isOfRouters: true, problem: expect.stringContaining("Routers' hosts") },
  ])
})

test("the Routers' clients get a remedy of their own, which also holds on a Router's host", async () => {
  const text = (await baton('check --client')).stdout.replaceAll(/\s+/g, ' ')
  expect(text).toMatch(/-> [^>]*hosts of applications[^>]*clients of fed[^>]*-> see "Routers"/)
  expect(text).not.toContain('does not help on this host')
})

test('status warns if none of the Routers that the files configure answers', async () => {
  router.kill()
  const { stdout } = await baton('-D dfs.federation.router.rpc-address=0.0.0.0:8888 status')
  expect(stdout).toContain('WARNING no Router of fed answers')
})

test("silent servers are not called Routers because of the Routers' default port", async () => {
  const { rc, stdout } = await baton(`-D dfs.internal.nameservices=${OWN} status`)
  expect(stdout).toMatch(/Servers of fed:[^]*WARNING no server of fed answers/)
  expect(rc).toBe(0)
  const checked = await baton(`-D dfs.internal.nameservices=${OWN} check --client --json`)
  expect(JSON.parse(checked.stdout).clients.filter(one => one.nameservice === 'fed')).toEqual([
    { nameservice: 'fed', mayBeRouters: true, problem: expect.stringContaining('If they are') },
  ])
})

test.each(['status', 'explain --why-not'])(
  '%s advises nothing for NameNodes if silent servers may be Routers',
  async line => {
    const { stdout } = await baton(line)
    expect(stdout).toMatch(/fed: NO server answers[^]*dfs\.internal\.nameservices/)
    expect(stdout).not.toMatch(/format|start namenode|start zkfc|stop that controller/)
  },
)
