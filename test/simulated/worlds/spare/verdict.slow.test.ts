/** Compares the verdict on a stop with what happens when the host really stops. */
import { NamespaceProtocol } from '@baton/reference-namenode'
import { expect, test } from 'vitest'
import { NAMESERVICE } from '../controllers/cluster-conf.ts'
import { shuffle } from './layout.ts'
import { fenceTest, FORECAST, obstaclesOn, okToStop, USERS } from './questions.ts'
import { HOSTS, SECOND, SECOND_SITE, ThreeHosts } from './three-hosts.ts'

const IS_FULL = import.meta.env.MODE === 'full'
const SEED_COUNT = Number(process.env['SPARE_SEEDS'] ?? (IS_FULL ? 16 : 8))
/** An idle NameNode does not notice a cut link. The lease probes of its controller take this long. */
const NOTICED_AFTER_MS = 4_000
const NAMING_BOTH = [
  ...SECOND_SITE,
  ['dfs.nameservices', `${NAMESERVICE},${SECOND.nameservice}`],
  ['dfs.internal.nameservices', NAMESERVICE],
]

/** Each event gets a random host, and the host of a random active NameNode. */
const EVENTS = {
  killJournalNode: (cluster, { host }) => cluster.processOf(host, 'journalnode')?.kill(),
  pauseJournalNode: (cluster, { host }) => cluster.processOf(host, 'journalnode')?.pause(),
  restartJournalNode: (cluster, { host }) => cluster.start(host, 'journalnode'),
  async rejoinOneJournal(cluster, { host, writer }) {
    cluster.start(host, 'journalnode')
    await cluster.sim.runFor(1_000)
    await cluster.call(writer, NamespaceProtocol.rollEdits)
  },
  async loseEdit(cluster, { host, writer }) {
    if (host !== writer) cluster.sim.network.forget(host, writer, { port: 8485 })
    await cluster.write(writer)
  },
  // Only the NameNode knows of a lost reply, so the site files must name it.
  async loseReply(cluster, { host, namesBoth }) {
    if (!namesBoth) return
    cluster.sim.network.cut(host, SECOND.host, { oneWay: true })
    await cluster.write(SECOND.host)
    await cluster.sim.runFor(100)
    cluster.sim.network.reset(host, SECOND.host)
  },
  async cutFromActive({ sim }, { host }) {
    if (host !== 'h1') sim.network.cut('h1', host)
    await sim.runFor(NOTICED_AFTER_MS)
  },
  killServer: (cluster, { host }) => cluster.processOf(host, 'server')?.kill(),
  restartServer: (cluster, { host }) => cluster.start(host, 'server'),
  killStandby: cluster => cluster.processOf('h2', 'namenode')?.kill(),
  write: (cluster, { writer }) => cluster.write(writer),
}

/** Returns whether a question was answered with yes. */
async function damageAndAct(seed: number): Promise<boolean> {
  const cluster = await ThreeHosts.start(seed)
  const { sim } = cluster
  const random = sim.random.fork('damage')
  const pick = all => all[random.int(all.length)]
  const hasSecond = pick([true, false])
  const namesBoth = hasSecond && pick([true, false])
  if (hasSecond) await cluster.addSecondJournal()
  const writers = hasSecond ? ['h1', SECOND.host] : ['h1']
  const story = [`seed ${seed}`]
  for (let left = 1 + random.int(3); left > 0; left--) {
    const [name, host, writer] = [pick(Object.keys(EVENTS)), pick(HOSTS), pick(writers)]
    story.push(`${name} of ${host} and ${writer}`)
    await EVENTS[name](cluster, { host, writer, namesBoth })
    await sim.runFor(random.int(1_000))
  }
  const caller = { user: pick(USERS), entries: namesBoth ? NAMING_BOTH : [] }
  const stops = shuffle(random, [okToStop('h2'), okToStop('h3')])
  for (const { name, ask, act } of [...stops, fenceTest('h2'), FORECAST]) {
    const { isYes, text } = await ask(cluster, caller)
    if (!isYes) continue
    const told = `${story.join(', ')}; ${name}, as ${caller.user}: ${text}`
    expect(await act(cluster, text), told).toBeUndefined()
    return true
  }
  return false
}

test('after a yes in a damaged cluster, writes succeed', async () => {
  let allowedCount = 0
  for (let seed = 1; seed <= SEED_COUNT; seed++) if (await damageAndAct(seed)) allowedCount++
  expect(allowedCount / SEED_COUNT).toBeGreaterThan(0.2)
  expect(allowedCount / SEED_COUNT).toBeLessThan(1)
})

/** In these states, an idle cluster looks healthy to all but one of the sources. */
test.each([
  ['loseReply', SECOND.host, 'gets no edits'],
  ['restartJournalNode', 'h1', 'since its start'],
  ['cutFromActive', 'h1', 'no lease probes'],
  ['loseEdit', 'h1', 'lags behind'],
  ['loseEdit', SECOND.host, 'lags behind'],
])('after %s, the refusal is right: %s could not write', async (event, writer, reason) => {
  const cluster = await ThreeHosts.start(1)
  await cluster.addSecondJournal()
  const namesBoth = event === 'loseReply'
  await EVENTS[event](cluster, { host: 'h3', writer, namesBoth })
  await cluster.sim.runFor(500)
  const [obstacle] = await obstaclesOn(cluster, 'h2', {
    user: 'operator',
    entries: namesBoth ? NAMING_BOTH : [],
  })
  expect(obstacle.text).toContain(reason)
  cluster.sim.host('h2').crash()
  expect(await cluster.write(writer)).toBe(false)
})

test.each(USERS)(
  'an idle, healthy cluster lets %s stop each host but the active one',
  async user => {
    const cluster = await ThreeHosts.start(1)
    await cluster.addSecondJournal()
    await cluster.sim.runFor(20_000)
    expect(await obstaclesOn(cluster, 'h1', { user })).toMatchObject([{ kind: 'active' }])
    expect(await obstaclesOn(cluster, 'h2', { user })).toEqual([])
    expect(await obstaclesOn(cluster, 'h3', { user, entries: NAMING_BOTH })).toEqual([])
  },
)

test('no stop is allowed while an edit waits for its majority', async () => {
  const cluster = await ThreeHosts.start(1)
  EVENTS.pauseJournalNode(cluster, { host: 'h3' })
  await EVENTS.loseEdit(cluster, { host: 'h2', writer: 'h1' })
  expect(await obstaclesOn(cluster, 'h3', { user: 'operator' })).toMatchObject([
    { text: expect.stringContaining('h2:8485 lags behind') },
  ])
})

test('a second journal is not vouched for while its named NameNode cannot be asked', async () => {
  const cluster = await ThreeHosts.start(1)
  await cluster.addSecondJournal()
  cluster.sim.network.cut('h3', SECOND.host)
  const obstacles = await obstaclesOn(cluster, 'h3', { entries: NAMING_BOTH })
  expect(obstacles).toMatchObject([{ kind: 'majority', risk: 'unverified' }])
})

test('after the move of a JournalNode, the advised restart of the controller ends the refusal', async () => {
  const cluster = await ThreeHosts.start(1)
  cluster.sim.host('retired')
  const oldList = `qjournal://h1;h2;retired/${NAMESERVICE}`
  cluster.start('h1', 'zkfc', [[`dfs.namenode.shared.edits.dir.${NAMESERVICE}`, oldList]])
  await cluster.sim.runFor(2 * NOTICED_AFTER_MS)
  expect(await obstaclesOn(cluster, 'h2')).toMatchObject([
    { remedy: expect.stringContaining('restart the controller there') },
  ])
  cluster.start('h1', 'zkfc')
  await cluster.sim.runFor(NOTICED_AFTER_MS)
  expect(await obstaclesOn(cluster, 'h2')).toEqual([])
})

test("if the host's JournalNode hangs, its disk shows the journals, and a stray file is none", async () => {
  const cluster = await ThreeHosts.start(1)
  cluster.processOf('h3', 'journalnode').pause()
  const directory = cluster.directoryOf('h3', 'journalnode')
  for (const path of ['backup.tar', 'old/notes', 'further/current/VERSION'])
    cluster.sim.host('h3').disk.put(`${directory}/${path}`, Buffer.from('text'))
  const entries = [['dfs.journalnode.edits.dir', directory]]
  expect(await obstaclesOn(cluster, 'h3', { entries })).toMatchObject([
    { text: expect.stringContaining('also keeps the journal further') },
  ])
})

test('an abandoned journal blocks a stop only until it is declared, or a day has passed', async () => {
  const cluster = await ThreeHosts.start(1)
  await cluster.addSecondJournal()
  cluster.processOf(SECOND.host, 'namenode').kill()
  await EVENTS.rejoinOneJournal(cluster, { host: 'h2', writer: 'h1' })
  const key = 'baton.journalnode.abandoned-journals'
  expect(await obstaclesOn(cluster, 'h3')).toMatchObject([
    { remedy: expect.stringContaining(`add second to ${key}`) },
  ])
  expect(await obstaclesOn(cluster, 'h3', { entries: [[key, 'second']] })).toEqual([])
  for (const host of HOSTS) cluster.sim.host(host).stepWallClock(25 * 3_600_000)
  expect(await obstaclesOn(cluster, 'h3')).toEqual([])
})

test.each([
  ['ha.zookeeper.quorum', 'h1:2181,h2:2181,h3:2181,retired:2181'],
  [`dfs.namenode.shared.edits.dir.${NAMESERVICE}`, `qjournal://h3;h1;retired/${NAMESERVICE}`],
])('a retired address in %s blocks no stop, and hides no loss', async (key, value) => {
  const cluster = await ThreeHosts.start(1)
  const caller = { entries: [[key, value]] }
  expect(await obstaclesOn(cluster, 'h3', caller)).toEqual([])
  cluster.sim.host('h2').crash()
  expect(await obstaclesOn(cluster, 'h3', caller)).toMatchObject([
    { kind: 'majority' },
    { kind: 'majority' },
  ])
})
