/** Tests a server whose tree differs from the leader's, although both applied the same txns. */
import { CreateRequest, encode, OpCode, OPEN_ACL_UNSAFE } from '@baton/jute'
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
function tamper(world: EnsembleWorld, sid: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const change = async ({ disk }: Parameters<Parameters<typeof host.spawn>[1]>[0]) => {
      const { tree, sessions, lastZxid: zxid } = await readHistory(disk, FILES)
      const type = OpCode.setData
      const body = { path: '/a', data: Buffer.from('odd'), version: 0 }
      tree.processTxn({ clientId: 1n, cxid: 1, zxid, time: 1, type }, { type, body })
      await writeSnapshot(disk, FILES.snapshots, tree, sessions)
    }
    const host = world.sim.host(`s${sid}`)
    host.spawn('tamper', runtime => change(runtime).then(resolve, reject))
  })
}

test("a server whose tree differs from the leader's logs one error, and servers with the same tree log none", async () => {
  await withEnsemble(async world => {
    const told: string[] = []
    world.sim.onLog = ({ process, message }) => {
      if (message.includes("is not the leader's")) told.push(process.host.name)
    }
    await create(world, '/a')
    await world.sleep(5_000)
    expect(told).toEqual([])
    const leader = await world.leader()
    const odd = world.sids.find(sid => sid !== leader) ?? 0
    world.kill(odd)
    await tamper(world, odd)
    world.start(odd)
    await world.until('it is found', 90_000, async () => told.length > 0)
    await create(world, '/b')
    await world.sleep(65_000)
    expect(told).toEqual([`s${odd}`])
  })
})
