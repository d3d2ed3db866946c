/* A cleaner of old files deletes the same files on all running servers. */
import { afterEach, expect, test } from 'vitest'
import { EnsembleScenarioWorld } from './ensemble-scenario-world.ts'

const DIRECTORY = '/data/version-2'
const FILES = [
  'baton-log.lock',
  'baton.lock',
  'myid',
  'version-2/acceptedEpoch',
  'version-2/aside.acceptedEpoch',
  'version-2/aside.currentEpoch.next',
  'version-2/currentEpoch',
  'version-2/foundedAt',
  'version-2/lastServers',
  'version-2/log.100000001',
  'version-2/snapshot.0',
]

let world
afterEach(() => world.dispose())

async function start() {
  world = new EnsembleScenarioWorld({ voterCount: 3, observerCount: 0, config: 'snapCount=10' })
  for (const sid of world.sids) world.start(sid)
  await world.sim.runFor(500)
  await ask('c1', 1, client => client.create('/before', '1'))
}

async function ask(name, sid, ...requests) {
  const client = await world.client(name)
  for (const request of [() => client.open(sid), ...requests]) {
    void request(client)
    await world.sim.runUntil(() => client.isIdle)
  }
}

function remove(names) {
  for (const host of world.sids.map(sid => world.host(sid)))
    for (const name of names) host.disk.remove(`/data/${name}`, name, host)
}

const states = () => world.sids.map(sid => world.stateOf(sid))

async function crashAll() {
  for (const sid of world.sids) world.host(sid).crash()
  for (const sid of world.sids) world.host(sid).restart()
  for (const sid of world.sids) world.start(sid)
  await world.sim.runFor(3_000)
}

test('the table names every file of a server', async () => {
  await start()
  expect(world.host(1).disk.paths()).toEqual(FILES.map(name => `/data/${name}`))
})

test.each([...FILES.map(name => [[name]]), [FILES]])(
  'after the loss of %j, the servers elect a leader and roll their logs, and a restart loses nothing',
  async names => {
    await start()
    remove(names)
    world.process(3).kill()
    await world.sim.runFor(3_000)
    expect(states()).toEqual(['follower', 'leader', 'down'])
    const writes = Array.from(
      { length: 12 },
      (_, at) => client => client.create(`/after${at}`, '1'),
    )
    await ask('c2', 2, ...writes)
    await world.sim.runFor(500)
    expect(
      world
        .host(1)
        .disk.paths()
        .filter(path => /snapshot\.[^0]/.test(path)),
    ).not.toEqual([])
    // Only the check of the files, once a minute, makes up for a deleted txn log.
    if (names.some(name => name.includes('/log.'))) await world.sim.runFor(60_000)
    world.wipe(3)
    await crashAll()
    await ask(
      'c3',
      3,
      client => client.read('/before'),
      client => client.read('/after11'),
    )
    expect(world.told.slice(-2)).toEqual([
      'c3: read /before through 3: 1',
      'c3: read /after11 through 3: 1',
    ])
  },
)

test('deleted epoch files are written again, so a restart remembers an epoch without txns', async () => {
  await start()
  await ask('c2', 2, client => client.close())
  world.clients.get('c1').close()
  await world.sim.runFor(500)
  await crashAll()
  remove(['version-2/acceptedEpoch', 'version-2/currentEpoch'])
  await world.sim.runFor(60_000)
  await crashAll()
  expect(world.sids.map(sid => world.epochOnDisk(sid, 'currentEpoch'))).toEqual(['3', '3', '3'])
})

test('a server whose directory was replaced stores no epoch there, and ends at the next election', async () => {
  await start()
  const host = world.host(1)
  host.disk.rename(DIRECTORY, '/data/moved', '', host)
  host.disk.makeDirectory(DIRECTORY, '', host)
  await world.sim.runFor(60_000)
  world.process(3).kill()
  await world.sim.runFor(3_000)
  expect(world.told).toContainEqual(expect.stringMatching(/^1: ENDS: .*was replaced or unmounted/))
  expect(['acceptedEpoch', 'currentEpoch'].map(name => world.epochOnDisk(1, name))).toEqual([
    undefined,
    undefined,
  ])
})
