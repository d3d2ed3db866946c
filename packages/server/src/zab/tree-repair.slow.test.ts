/** Tests a server whose tree differs from the leader's, although both applied the same txns. */
import {
  CreateRequest,
  decode,
  encode,
  GetDataResponse,
  PathAndWatchRequest,
  OpCode,
  OPEN_ACL_UNSAFE,
} from '@baton/jute'
import { expect, test } from 'vitest'
import { withEnsemble, type EnsembleWorld } from '../../test/support/ensemble-world.ts'
import { dataDirectories } from '../storage/files/data-files.ts'
import { writeSnapshot } from '../storage/snapshots/file-snap.ts'
import { readHistory } from '../storage/recovery/history-reader.ts'

const FILES = dataDirectories({ dataDir: '/data', dataLogDir: '/data' })

async function create(world: EnsembleWorld, path: string): Promise<void> {
  const client = await world.session(await world.leader())
  const body = encode(CreateRequest, { path, data: null, acl: OPEN_ACL_UNSAFE, flags: 0 })
  expect((await client.call(OpCode.create, body)).err).toBe(0)
}

/** Changes a znode directly in a server's files. */
function tamper(world: EnsembleWorld, sid: number, data = 'odd'): Promise<void> {
  return new Promise((resolve, reject) => {
    const change = async ({ disk }: Parameters<Parameters<typeof host.spawn>[1]>[0]) => {
      const { tree, sessions, lastZxid: zxid } = await readHistory(disk, FILES)
      const type = OpCode.setData
      const body = { path: '/a', data: Buffer.from(data), version: 0 }
      tree.processTxn({ clientId: 1n, cxid: 1, zxid, time: 1, type }, { type, body })
      await writeSnapshot(disk, FILES.snapshots, tree, sessions)
    }
    const host = world.sim.host(`s${sid}`)
    host.spawn('tamper', runtime => change(runtime).then(resolve, reject))
  })
}

async function read(world, sid) {
  const client = await world.session(sid)
  const request = encode(PathAndWatchRequest, { path: '/a', watch: false })
  const reply = await client.call(OpCode.getData, request)
  return String(decode(GetDataResponse, reply.body).data ?? '')
}

function keptOf(world, sid) {
  const paths = world.sim.host(`s${sid}`).disk.paths()
  return [...new Set(paths.flatMap(path => /^\/data\/kept[^/]*/.exec(path) ?? []))]
}

/** Returns the data of `/a` in the first copy of a server's files. */
function readKept(world, sid) {
  const [dataDir] = keptOf(world, sid)
  const files = dataDirectories({ dataDir, dataLogDir: dataDir })
  return new Promise((resolve, reject) => {
    const data = async disk => String((await readHistory(disk, files)).tree.get('/a').data ?? '')
    world.sim.host(`s${sid}`).spawn('read', ({ disk }) => data(disk).then(resolve, reject))
  })
}

async function restartOdd(world, sid) {
  world.kill(sid)
  await tamper(world, sid)
  world.start(sid)
}

/** Creates `/a`, and lets the first comparisons end. Returns the leader, and then the others. */
async function begin(world) {
  await create(world, '/a')
  await world.sleep(15_000)
  const leader = await world.leader()
  return [leader, ...world.sids.filter(sid => sid !== leader)]
}

/** The leader's last zxid shows its epoch, which changes if the ensemble loses its majority. */
async function epochOf(world) {
  await create(world, `/at-${world.sim.now}`)
  return BigInt(/Zxid: (\w+)/.exec(await world.word(await world.leader(), 'srvr'))[1]) >> 32n
}

test.each([
  ['follower', {}],
  ['observer', { observers: 1 }],
])("a %s with another tree keeps its files, and soon serves the leader's tree", (role, options) =>
  withEnsemble(async world => {
    const odd = (await begin(world)).at(-1)
    const epoch = await epochOf(world)
    await restartOdd(world, odd)
    await world.sleep(3_000)
    expect([await world.mode(odd), await read(world, odd)]).toEqual([role, ''])
    expect(await world.word(odd, 'srvr')).not.toContain('Tree: differs')
    await world.sleep(65_000)
    expect(await epochOf(world)).toBe(epoch)
    expect(world.sids.flatMap(sid => keptOf(world, sid))).toHaveLength(1)
    expect(await readKept(world, odd)).toBe('odd')
  }, options),
)

test('a follower with another tree stays until the ensemble has a majority without it', () =>
  withEnsemble(async world => {
    const [, odd, other] = await begin(world)
    world.kill(other)
    await restartOdd(world, odd)
    await world.sleep(10_000)
    const epoch = await epochOf(world)
    await world.sleep(65_000)
    expect(await epochOf(world)).toBe(epoch)
    world.start(other)
    await world.sleep(5_000)
    const trees = await Promise.all(world.sids.map(sid => read(world, sid)))
    expect([new Set(trees).size, await epochOf(world)]).toEqual([1, epoch])
  }))

/** Restarts all servers, after giving these servers other data. Server 3 then leads. */
async function restartAll(world, dataBySid) {
  await begin(world)
  for (const sid of world.sids) world.kill(sid)
  for (const [sid, data] of Object.entries(dataBySid)) await tamper(world, Number(sid), data)
  for (const sid of [3, 2]) world.start(sid)
  expect(await world.leader()).toBe(3)
  const epoch = await epochOf(world)
  world.start(1)
  return epoch
}

const readAll = world => Promise.all(world.sids.map(sid => read(world, sid)))

test('a leader whose tree differs from that of all followers stands aside, and is repaired', () =>
  withEnsemble(async world => {
    const epoch = await restartAll(world, { 3: 'odd' })
    await world.sleep(8_000)
    expect([await readAll(world), await readKept(world, 3)]).toEqual([['', '', ''], 'odd'])
    await world.sleep(65_000)
    expect(await epochOf(world)).toBe(epoch + 1n)
    for (const sid of world.sids) expect(await world.word(sid, 'srvr')).not.toContain('Tree:')
  }))

test('a leader stays if its followers differ from each other too', () =>
  withEnsemble(async world => {
    const epoch = await restartAll(world, { 1: 'one', 2: 'two' })
    await world.sleep(65_000)
    expect([await readAll(world), await epochOf(world)]).toEqual([['one', 'two', ''], epoch])
  }))

test('a leader stands aside only once if its followers cannot reach each other', () =>
  withEnsemble(async world => {
    const epoch = await restartAll(world, { 3: 'odd' })
    await world.until('server 1 follows', 1_000, async () => (await world.mode(1)) === 'follower')
    world.sim.network.cut('s1', 's2')
    await world.sleep(130_000)
    expect(await epochOf(world)).toBe(epoch + 1n)
  }))

test('a server tries one repair under each leader, and none once it has three copies', () =>
  withEnsemble(async world => {
    await begin(world)
    const spoil = async () => {
      await restartOdd(world, 1)
      await world.sleep(5_000)
      return [await read(world, 1), keptOf(world, 1).length]
    }
    const electAgain = async () => {
      const leader = await world.leader()
      world.kill(1)
      world.kill(leader)
      world.start(leader)
      await epochOf(world)
    }
    for (const count of [1, 2, 3]) {
      expect(await spoil()).toEqual(['', count])
      expect(await spoil()).toEqual(['odd', count])
      await electAgain()
    }
    expect(await spoil()).toEqual(['odd', 3])
  }))

test.each([
  ['has a full disk', ({ path }) => (path.includes('/kept.') ? 'ENOSPC' : undefined)],
  ['has no hard links', ({ kind }) => (kind === 'link' ? 'EPERM' : undefined)],
])('a server that %s copies no data, and keeps following', (_, fault) =>
  withEnsemble(async world => {
    const [, odd] = await begin(world)
    const { disk } = world.sim.host(`s${odd}`)
    disk.onOperation = fault
    await restartOdd(world, odd)
    await world.sleep(65_000)
    expect([await world.mode(odd), await read(world, odd)]).toEqual(['follower', 'odd'])
    expect(await world.word(odd, 'srvr')).toContain('Tree: differs\n')
    expect(disk.paths().join()).not.toMatch(/kept[^,]*(log|snapshot)\./)
  }),
)
