import type { Runtime } from '@baton/runtime'
import { Simulation, type SimProcess } from '@baton/simulation'
import { expect, test } from 'vitest'
import {
  directoryUser,
  DirectoryInUseError,
  lockDirectories,
  type Locking,
} from './directory-lock.ts'

const CONFIG = {
  dataDir: '/disk/data',
  dataLogDir: '/disk/logs',
  clientAddress: { host: '127.0.0.1', port: 2181 },
}

function lockingOf(id: number): Locking {
  return { config: CONFIG, owner: { id, host: 'zk1' } }
}

interface Taken {
  readonly process: SimProcess
  readonly error: unknown
}

/** Starts a simulated process that tries to take the locks, and keeps them. */
async function take(sim: Simulation, locking: Locking): Promise<Taken> {
  let taken: { error: unknown } | undefined
  const process = sim.host('zk1').spawn('server', async ({ disk }: Runtime) => {
    await disk.makeDirectory(CONFIG.dataDir)
    await disk.makeDirectory(CONFIG.dataLogDir)
    taken = await lockDirectories(disk, locking).then(
      () => ({ error: undefined }),
      (error: unknown) => ({ error }),
    )
    await new Promise(() => {})
  })
  await sim.runUntil(() => taken !== undefined, { limitMs: 1_000 })
  return { process, error: taken?.error }
}

async function inWorld<T>(sim: Simulation, body: (runtime: Runtime) => Promise<T>): Promise<T> {
  let result: { value: T } | undefined
  sim.host('zk1').spawn('looks', async runtime => {
    result = { value: await body(runtime) }
  })
  await sim.runUntil(() => result !== undefined, { limitMs: 1_000 })
  if (result === undefined) throw new Error('nothing came of it')
  return result.value
}

test('a second server on the same directories gets an error with the process and the client address of the first', async () => {
  const sim = new Simulation({ seed: 1 })
  await take(sim, lockingOf(11))
  const { error } = await take(sim, lockingOf(12))
  expect(error).toBeInstanceOf(DirectoryInUseError)
  expect(error).toMatchObject({
    code: 'ELOCKED',
    path: '/disk/data/baton.lock',
    holder: { id: 11, host: 'zk1', clientAddress: '127.0.0.1:2181' },
    message: expect.stringContaining('pid 11 on host zk1'),
  })
})

test('the lock file of a killed server does not block a start, and is overwritten', async () => {
  const sim = new Simulation({ seed: 2 })
  const first = await take(sim, lockingOf(11))
  first.process.kill()
  expect(await inWorld(sim, ({ disk }) => directoryUser(disk, CONFIG))).toBeUndefined()
  expect((await take(sim, lockingOf(4))).error).toBeUndefined()
  const user = await inWorld(sim, ({ disk }) => directoryUser(disk, CONFIG))
  expect(user?.holder).toEqual({ id: 4, host: 'zk1', clientAddress: '127.0.0.1:2181' })
})

test('a server cannot lock a directory that is in use, even if the lock file does not name its holder', async () => {
  const sim = new Simulation({ seed: 3 })
  await take(sim, { config: CONFIG })
  const { error } = await take(sim, lockingOf(12))
  expect(error).toBeInstanceOf(DirectoryInUseError)
  expect((error as DirectoryInUseError).holder).toBeUndefined()
})

test('a dataLogDir that another server uses is reported, and the dataDir lock is released', async () => {
  const sim = new Simulation({ seed: 4 })
  await inWorld(sim, ({ disk }) => disk.makeDirectory('/disk/other'))
  await take(sim, { ...lockingOf(11), config: { ...CONFIG, dataDir: '/disk/other' } })
  const { error } = await take(sim, lockingOf(12))
  expect(error).toMatchObject({ path: '/disk/logs/baton-log.lock', holder: { id: 11 } })
  await inWorld(sim, async ({ disk }) => (await disk.lock('/disk/data/baton.lock')).release())
})

test('checking whether a server uses a directory creates no files in it', async () => {
  const sim = new Simulation({ seed: 5 })
  const stat = await inWorld(sim, async ({ disk }) => {
    expect(await directoryUser(disk, CONFIG)).toBeUndefined()
    return disk.stat('/disk')
  })
  expect(stat).toBeUndefined()
})

test('the start fails and releases its locks if a lock file cannot be written', async () => {
  const sim = new Simulation({ seed: 6 })
  const { disk } = sim.host('zk1')
  disk.onOperation = operation => {
    return operation.kind === 'write' ? 'ENOSPC' : undefined
  }
  const { error } = await take(sim, lockingOf(11))
  expect(error).toMatchObject({ code: 'ENOSPC' })
  disk.onOperation = () => undefined
  expect((await take(sim, lockingOf(12))).error).toBeUndefined()
})
