/** One server is restored from a backup, while the others still have newer data. */
import { CreateRequest, encode, OpCode, OPEN_ACL_UNSAFE } from '@baton/jute'
import type { Disk } from '@baton/runtime'
import { expect, test } from 'vitest'
import { restore, writeBackup } from './storage/backup/backup.ts'
import { dataDirectories } from './storage/files/data-files.ts'
import { readHistory, readSnapshotAlone } from './storage/recovery/history-reader.ts'
import { withEnsemble, type EnsembleWorld } from '../test/support/ensemble-world.ts'

const PLACE = { dataDir: '/data', dataLogDir: '/data' }
const config = {
  ...PLACE,
  clientAddress: { host: '', port: 2181 },
  quorum: undefined,
  treeDigestEnabled: true,
}

async function create(world: EnsembleWorld, sid: number, path: string): Promise<void> {
  const client = await world.session(sid)
  const body = encode(CreateRequest, { path, data: null, acl: OPEN_ACL_UNSAFE, flags: 0 })
  expect((await client.call(OpCode.create, body)).err).toBe(0)
}

/** Runs a function on the host of a server. */
function on<T>(world: EnsembleWorld, sid: number, run: (disk: Disk) => Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    world.sim.host(`s${sid}`).spawn('tool', ({ disk }) => run(disk).then(resolve, reject))
  })
}

function keptOf(world: EnsembleWorld, sid: number): readonly string[] {
  const paths = world.sim.host(`s${sid}`).disk.paths()
  return [...new Set(paths.flatMap(path => /^\/data\/kept[^/]*/.exec(path) ?? []))]
}

async function treeOf(world: EnsembleWorld, sid: number, dataDir: string): Promise<string[]> {
  const { tree } = await on(world, sid, disk =>
    readHistory(disk, dataDirectories({ dataDir, dataLogDir: dataDir })),
  )
  return ['/before', '/after', '/new'].filter(path => tree.get(path) !== undefined)
}

test('after a backup is restored on one server, the other servers adopt its tree and keep a copy of their own data', async () => {
  await withEnsemble(async world => {
    await create(world, await world.leader(), '/before')
    // The backup is taken from a running server.
    const { path } = await on(world, 1, async disk =>
      writeBackup(disk, '/backup', await readHistory(disk, dataDirectories(PLACE)), 'none'),
    )
    await create(world, await world.leader(), '/after')
    for (const sid of world.sids) world.kill(sid)
    await on(world, 1, async disk => {
      const state = await readSnapshotAlone(disk, path)
      await restore(disk, state, { config, replaces: true })
    })
    world.start(1)
    world.start(2)
    await create(world, await world.leader(), '/new')
    world.start(3)
    await world.until('server 3 follows', 30_000, async () => (await world.mode(3)) === 'follower')
    for (const sid of world.sids) {
      const [kept = '', ...more] = keptOf(world, sid)
      expect([sid, more]).toEqual([sid, []])
      expect(await treeOf(world, sid, kept), `kept on ${sid}`).toEqual(['/before', '/after'])
    }
    for (const sid of world.sids) world.kill(sid)
    for (const sid of world.sids) {
      expect(await treeOf(world, sid, '/data'), `server ${sid}`).toEqual(['/before', '/new'])
    }
  })
})

test('if one server is restored from a backup while the majority keeps serving, the majority keeps its own data', async () => {
  await withEnsemble(async world => {
    await create(world, await world.leader(), '/before')
    const old = await on(world, 1, disk => readHistory(disk, dataDirectories(PLACE)))
    world.kill(1)
    await create(world, await world.leader(), '/after')
    await on(world, 1, disk => restore(disk, old, { config, replaces: true }))
    world.start(1)
    await world.sleep(20_000)
    expect(await world.mode(1)).toBe('')
    await create(world, await world.leader(), '/new')
    for (const sid of world.sids) world.kill(sid)
    expect(await treeOf(world, 1, '/data')).toEqual(['/before'])
    for (const sid of [2, 3]) {
      expect(await treeOf(world, sid, '/data')).toEqual(['/before', '/after', '/new'])
    }
  })
})
