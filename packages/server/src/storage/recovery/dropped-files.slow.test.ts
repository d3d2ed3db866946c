/** Tests a server with the only copy of a confirmed write, whose leader has returned from old files. */
import { CreateRequest, encode, OpCode, OPEN_ACL_UNSAFE } from '@baton/jute'
import { expect, test } from 'vitest'
import { serveAlone, withEnsemble } from '../../../test/support/ensemble-world.ts'
import { decodeTxn } from '../../core/tree/txn.ts'
import { readTxns } from '../../inspection/logged-txns.ts'

const diskOf = (world, sid) => world.sim.host(`s${sid}`).disk

async function create(world, path) {
  const client = await world.session(await world.leader())
  const body = encode(CreateRequest, { path, data: null, acl: OPEN_ACL_UNSAFE, flags: 0 })
  expect((await client.call(OpCode.create, body)).err).toBe(0)
}

const untilFollows = (world, sid) =>
  world.until(`server ${sid} follows`, 10_000, async () => (await world.mode(sid)) === 'follower')

/** Leaves the only copy of `path` on the stopped server 3. Servers 1 and 2 serve without it. */
async function loseWrite(world, path) {
  for (const sid of world.sids) world.kill(sid)
  const disk = diskOf(world, 2)
  const old = disk.paths().map(file => [file, disk.peek(file).slice()])
  for (const sid of [2, 3]) world.start(sid)
  await create(world, path)
  for (const sid of [2, 3]) world.kill(sid)
  disk.wipe()
  for (const [file, bytes] of old) disk.put(file, bytes)
  // Server 3 has accepted the first epoch that these two choose, so they need a second one.
  for (let count = 0; count < 2; count++) {
    for (const sid of [1, 2]) world.kill(sid)
    for (const sid of [1, 2]) world.start(sid)
    await serveAlone(world, [1, 2])
  }
}

/** Returns the znodes that the txns in the kept logs of server 3 have created. */
function readDropped(world) {
  const logs = diskOf(world, 3)
    .paths()
    .filter(path => /dropped\.\d+\/log\./.test(path))
  const read = async disk => {
    const paths = []
    for await (const { bytes } of readTxns(disk, logs, () => {})) {
      const { txn } = decodeTxn(bytes)
      if (txn.type === OpCode.create) paths.push(txn.body.path)
    }
    return paths
  }
  return new Promise((resolve, reject) => {
    world.sim.host('s3').spawn('read', ({ disk }) => read(disk).then(resolve, reject))
  })
}

async function begin(world) {
  await create(world, '/before')
  await world.sleep(1_000)
}

async function rejoin(world) {
  world.start(3)
  await untilFollows(world, 3)
}

test('a truncation keeps the txns that it drops', () =>
  withEnsemble(async world => {
    await begin(world)
    await loseWrite(world, '/only')
    await rejoin(world)
    expect(await readDropped(world)).toEqual(['/only'])
  }))

test('a truncation keeps the end of the log that it cuts', () =>
  withEnsemble(async world => {
    await begin(world)
    for (const sid of world.sids) world.kill(sid)
    for (const sid of [2, 3]) world.start(sid)
    await create(world, '/start')
    world.start(1)
    await untilFollows(world, 1)
    expect(await world.leader()).toBe(3)
    const client = await world.session(3)
    await world.sleep(100)
    for (const sid of [1, 2]) world.sim.network.cut('s3', `s${sid}`)
    const request = { path: '/end', data: null, acl: OPEN_ACL_UNSAFE, flags: 0 }
    const answer = client.call(OpCode.create, encode(CreateRequest, request))
    await expect(answer).rejects.toThrow()
    await serveAlone(world, [1, 2])
    for (const sid of [1, 2]) world.sim.network.heal('s3', `s${sid}`)
    await untilFollows(world, 3)
    expect(await readDropped(world)).toEqual(['/end'])
  }))

test.each(['', 'dataLogDir=/log'])('the last five snapshot syncs keep their txns [%s]', config =>
  withEnsemble(
    async world => {
      await begin(world)
      for (const count of [1, 2, 3, 4, 5, 6]) {
        await loseWrite(world, `/only${count}`)
        await create(world, `/after${count}`)
        await rejoin(world)
      }
      expect(await readDropped(world)).toEqual(['/only2', '/only3', '/only4', '/only5', '/only6'])
      const snapshots = diskOf(world, 3)
        .paths()
        .filter(path => /^\/data\/dropped\.\d+\/snapshot\./.test(path))
      expect(snapshots).toHaveLength(5)
    },
    { config },
  ),
)

test.each([
  [
    'for a copy',
    () =>
      ({ kind, path }) =>
        kind === 'makeDirectory' && path.includes('dropped'),
  ],
  [
    'as long as it has a copy',
    disk =>
      ({ kind }) =>
        ['append', 'write'].includes(kind) && disk.paths().some(path => path.includes('dropped')),
  ],
])('a server whose disk has no room %s still synchronizes', (_, isFull) =>
  withEnsemble(async world => {
    await begin(world)
    await loseWrite(world, '/only')
    await create(world, '/after')
    const disk = diskOf(world, 3)
    disk.onOperation = operation => (isFull(disk)(operation) ? 'ENOSPC' : undefined)
    await rejoin(world)
    world.kill(1)
    await create(world, '/needs-server-3')
    expect(await readDropped(world)).toEqual([])
  }),
)
