import { Perms, ZooKeeper } from '@baton/client'
import { expect, onTestFinished, test } from 'vitest'
import { PARENT, ZKFC_PORT } from '../../../../test/simulated/worlds/controllers/cluster-conf.ts'
import { JOURNAL_HOSTS } from '../../../../test/simulated/worlds/controllers/journal-quorum.ts'
import { TakeoverCluster } from '../../../../test/simulated/worlds/controllers/takeover-cluster.ts'

const CRUMB = `${PARENT}/ActiveBreadCrumb`

async function start(options = {}) {
  const nodes = ['nn1', 'nn2']
  const cluster = new TakeoverCluster({ seed: 1, nodes, first: 'nn1', count() {}, ...options })
  onTestFinished(() => cluster.dispose())
  await cluster.start()
  await cluster.untilCalm()
  return cluster
}

async function askAsCommand(cluster, host = 'nn2') {
  const request = { checksTakeover: true, checksPreconditions: true }
  const answer = await cluster.asOperator(control =>
    control.getControllerStatus({ host, port: ZKFC_PORT }, request),
  )
  return answer.value.takeover
}

const withClient = (cluster, use) =>
  cluster.asOperator(async (_, runtime) => {
    const client = new ZooKeeper({ runtime, connectString: 'zk:2181' })
    return use(client).finally(() => client.close())
  })

/** Lets only these hosts write to a znode. */
function reserve(cluster, path, hosts) {
  const acl = [
    { perms: Perms.read, id: { scheme: 'world', id: 'anyone' } },
    ...['admin', ...hosts].map(host => ({
      perms: Perms.all,
      id: { scheme: 'ip', id: cluster.sim.host(host).ip },
    })),
  ]
  return withClient(cluster, client => client.setACL(path, acl))
}

test.each([
  [PARENT, 'electionAcl'],
  [CRUMB, 'breadcrumbAcl'],
])('only a command learns that the ACL of %s is closed', async (path, kind) => {
  const cluster = await start()
  await reserve(cluster, path, ['nn1', 'nn2'])
  const read = () =>
    withClient(cluster, client => Promise.all([client.getChildren(PARENT), client.getData(CRUMB)]))
  const before = await read()
  expect(await askAsCommand(cluster)).toMatchObject({ isPossible: true, unreached: [] })
  expect(await read()).toEqual(before)

  await reserve(cluster, path, ['nn1'])
  expect(await askAsCommand(cluster)).toMatchObject({
    isPossible: false,
    obstacles: [{ kind, text: expect.stringContaining(`${path} does not`) }],
  })
  // The other controllers decide by this answer.
  expect(await cluster.askTakeover('nn2')).toMatchObject({ isPossible: true, obstacles: [] })

  await reserve(cluster, path, ['nn1', 'nn2'])
  expect((await askAsCommand(cluster)).isPossible).toBe(true)
})

test.each([
  ['permitted', ['nn1', 'nn2']],
  ['denied', ['nn1']],
])('a write that an ACL has %s is not tried again with the next command', async (_, hosts) => {
  const cluster = await start()
  await reserve(cluster, PARENT, hosts)
  const zxid = () =>
    withClient(cluster, async zk => (await zk.setData('/', new Uint8Array(0))).mzxid)
  const countTxnsOf = async run => {
    const first = await zxid()
    await run(cluster)
    return Number((await zxid()) - first)
  }
  const idleCount = await countTxnsOf(() => {})
  // The trial opens a session, sends its `multi`, and closes the session.
  expect(await countTxnsOf(askAsCommand)).toBe(idleCount + 3)
  expect(await countTxnsOf(askAsCommand)).toBe(idleCount)
})

test('the trial of an ACL does not block the session if no server reports its hung disk', async () => {
  const cluster = await start()
  await reserve(cluster, PARENT, ['nn1', 'nn2'])
  const messages = []
  cluster.sim.onLog = ({ message }) => messages.push(message)
  cluster.sim.host('zk').disk.hang()
  expect((await askAsCommand(cluster)).unchecked).toContain('the ACLs of the election')
  await cluster.sim.runFor(12_000)
  expect(messages.filter(message => message.startsWith('session disconnected'))).toEqual([])
})

test("the trial of an ACL does not block the session while the server's disk hangs", async () => {
  const cluster = await start()
  await reserve(cluster, PARENT, ['nn1', 'nn2'])
  cluster.sim.host('zk').disk.hang()
  await cluster.sim.runFor(10_000)
  const { obstacles } = await askAsCommand(cluster)
  expect(obstacles).toMatchObject([{ text: expect.stringContaining('hangs or is full') }])
  await cluster.sim.runFor(4_000)
  expect((await askAsCommand(cluster)).obstacles).toEqual(obstacles)
})

test('the storage version is unchecked while the active NameNode does not answer', async () => {
  const cluster = await start()
  cluster.sim.network.cut('nn2', 'nn1')
  expect((await askAsCommand(cluster)).unchecked).toContain('the storage version')
  cluster.sim.network.healAll()
  await cluster.sim.runFor(5_000)
  expect((await askAsCommand(cluster)).unchecked ?? []).not.toContain('the storage version')
})

test('a controller names the JournalNode that it does not reach, until the link is back', async () => {
  const cluster = await start()
  const host = JOURNAL_HOSTS[2]
  cluster.sim.network.cut('nn2', host)
  expect(await askAsCommand(cluster)).toMatchObject({
    isPossible: true,
    unreached: [{ part: 'journalnode', address: `${host}:8485` }],
  })
  cluster.sim.network.healAll()
  expect((await askAsCommand(cluster)).unreached).toEqual([])
})

test.each([
  ['dfs.namenode.edits.dir.minimum', '${only.the.namenode.has.this}'],
  ['dfs.namenode.edits.dir.required', '${a}'],
])('a value of %s that the controller cannot read does not end it', async (key, value) => {
  const cluster = await start({
    entries: [
      [key, value],
      ['a', 'a${b}'],
      ['b', 'b${a}'],
    ],
  })
  expect(await askAsCommand(cluster)).toMatchObject({ isPossible: true, obstacles: [] })
})

test('a standby that has stayed one in a failover compares its version with the new active NameNode', async () => {
  const cluster = await start({ nodes: ['nn1', 'nn2', 'nn3'] })
  const old = cluster.nameNodes.get('nn1')
  old.supervised = false
  old.process.kill()
  await cluster.sim.runUntil(() => cluster.activeNameNodes().length === 1)
  await cluster.sim.runFor(1000)
  const [activeId] = cluster.activeNameNodes()
  const readUnchecked = async () =>
    (await askAsCommand(cluster, activeId === 'nn2' ? 'nn3' : 'nn2')).unchecked ?? []
  const { process } = cluster.nameNodes.get(activeId)
  process.pause()
  expect(await readUnchecked()).toContain('the storage version')
  process.resume()
  expect(await readUnchecked()).not.toContain('the storage version')
})
