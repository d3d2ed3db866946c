/** Another program deletes files or takes the directory away while the JournalNode runs. */
import { SimDisk } from '@baton/simulation'
import { describe, expect, test } from 'vitest'
import { ops } from '../../../test/journal-world.ts'
import { QuorumCluster } from '../../../test/quorum-cluster.ts'
import { CURRENT, DIRECTORY, INFO, StorageWorld } from '../../../test/storage-world.ts'
import { finalizedName, inProgressName } from './jn-files.ts'

const SMALL = ['VERSION', 'last-promised-epoch', 'last-writer-epoch']

describe('on all JournalNodes at once', () => {
  const ALL = ['jn1', 'jn2', 'jn3']
  const OLD = [...SMALL, 'committed-txid', 'paxos', '../in_use.lock', finalizedName(1, 5)]

  async function start() {
    const cluster = new QuorumCluster({ seed: 1 })
    const writer = await cluster.activeWriter()
    await writer.segment(1, 5)
    await writer.run(journal => journal.finalizeLogSegment(1, 5))
    await writer.segment(6, 10)
    await cluster.sim.runFor(3_000)
    const remove = names => {
      for (const host of ALL.map(name => cluster.sim.host(name)))
        for (const name of names)
          host.disk[name === 'paxos' ? 'removeDirectory' : 'remove'](
            `/edits/j/current/${name}`,
            name,
            host,
          )
    }
    const states = () => ALL.map(name => cluster.nodes.get(name).node.journals.get('j').state)
    return { cluster, writer, remove, states }
  }

  test('the table names every file but the open segment', async () => {
    const { cluster } = await start()
    const paths = [...OLD, inProgressName(6)].filter(name => name !== 'paxos')
    expect(cluster.sim.host('jn1').disk.paths()).toEqual(
      paths.map(name => `/edits/j/current/${name}`.replace('current/../', '')).sort(),
    )
  })

  test.each([...OLD.map(name => [[name], 2_000]), [OLD, 0], [OLD, 2_000], [OLD, 12_000]])(
    '%j is deleted, and %i ms later a roll, a failover and a restart lose no edit and no epoch',
    async (names, waitMs) => {
      const { cluster, writer, remove, states } = await start()
      remove(names)
      await cluster.sim.runFor(waitMs)
      await writer.write(11)
      await writer.run(journal => journal.finalizeLogSegment(6, 11))
      await writer.segment(12, 13)
      const next = await cluster.writer()
      await next.run(journal => journal.recoverUnfinalizedSegments())
      await next.segment(14, 15)
      await cluster.sim.runFor(12_000)
      for (const host of ALL) await cluster.restart(host)
      await expect(writer.write(14)).rejects.toThrow()
      expect((await next.read(6, { inProgressOk: true, onlyDurable: false })).lastTxid).toBe(15)
      expect(states()).toMatchObject(ALL.map(() => ({ promisedEpoch: 2, writerEpoch: 2 })))
    },
  )

  test('an older copy that arrives after a failed write does not admit a fenced writer', async () => {
    const { cluster, writer } = await start()
    const next = await cluster.writer()
    await next.run(journal => journal.recoverUnfinalizedSegments())
    await next.segment(11, 12)
    const host = cluster.sim.host('jn1')
    host.disk.remove(`/edits/j/current/${inProgressName(11)}`, '', host)
    await next.write(13)
    await cluster.sim.runFor(300)
    for (const name of ['last-promised-epoch', 'last-writer-epoch'])
      host.disk.put(`/edits/j/current/${name}`, Buffer.from('1\n'))
    await cluster.sim.runFor(3_000)
    expect(cluster.nodes.get('jn1').node.journals.get('j').outOfUse).toContain('directory is gone')
    await next.write(14)
    await expect(writer.write(11)).rejects.toThrow()
  })

  test('a journal without an open segment survives the loss of its small files too', async () => {
    const { cluster, writer, remove, states } = await start()
    await writer.run(journal => journal.finalizeLogSegment(6, 10))
    remove(SMALL)
    await cluster.sim.runFor(12_000)
    for (const host of ALL) await cluster.restart(host)
    expect((await writer.read(1)).lastTxid).toBe(10)
    expect(states()).toMatchObject(ALL.map(() => ({ promisedEpoch: 1, writerEpoch: 1 })))
  })
})

describe('under faults', () => {
  const DECISION = {
    segmentState: { startTxId: 4, endTxId: 5, isInProgress: true },
    acceptedInEpoch: 3,
  }
  const WHOLE = { info: INFO, promisedEpoch: 3, writerEpoch: 2 }
  const create = txid => ({ kind: 'createSegment', txid, layoutVersion: -67 })
  const append = (txid, count) => ({
    kind: 'append',
    records: ops(txid, count),
    lastTxid: txid + count - 1,
    isSynced: true,
  })

  /** Writes the segments 1-3 and 4-5. The second is either open, or has a recovery decision. */
  async function start({ seed = 1, isOpen = true, isMounted = false } = {}) {
    const world = new StorageWorld(seed)
    const { host } = world
    world.growthBytes = 256
    if (isMounted) host.mount(CURRENT, new SimDisk(world.sim, 'mounted'))
    const { storage } = await world.open()
    await world.perform(
      storage,
      { kind: 'format', info: INFO, isForced: false },
      { kind: 'savePromisedEpoch', epoch: 3 },
      { kind: 'saveWriterEpoch', epoch: 2 },
      ...[create(1), append(1, 3), { kind: 'closeSegment' }],
      { kind: 'finalizeSegment', startTxid: 1, endTxid: 3 },
      ...[create(4), append(4, 2)],
      ...(isOpen ? [] : [{ kind: 'abandonSegment' }, { kind: 'saveAccepted', data: DECISION }]),
    )
    const check = async seconds => {
      for (let count = 0; count < seconds; count++)
        await world.until(() => storage.checkDirectory())
    }
    await check(1)
    const names = () =>
      world.disk
        .paths()
        .filter(path => path.startsWith(`${CURRENT}/`))
        .map(path => path.slice(CURRENT.length + 1))
    const remove = (...gone) => {
      for (const name of gone) world.disk.remove(`${CURRENT}/${name}`, name, host)
      world.disk.syncDirectory(CURRENT, '')
    }
    const clean = () => remove(...names().filter(name => !name.startsWith('edits_')))
    return { world, storage, check, names, remove, clean }
  }

  /** Runs `fault` before each disk operation of the repair in turn, and then `verify`. */
  async function atEveryStep(options, fault, verify) {
    for (let step = 0; ; step++) {
      const parts = await start({ ...options, seed: step })
      const { disk } = parts.world
      parts.clean()
      const index = disk.operationCount + step
      disk.onOperation = operation => (operation.index === index ? fault(parts) : undefined)
      await parts.check(9)
      disk.onOperation = undefined
      await parts.world.sim.runFor(0)
      if (disk.operationCount <= index) return expect(parts.names()).toContain('VERSION')
      await verify(parts)
    }
  }

  /** Puts a copy of the segments in the place of `current`, with the files `more`. */
  function replace({ world: { disk, host }, names }, more = {}) {
    const segments = names().filter(name => name.startsWith('edits_'))
    disk.rename(CURRENT, `${DIRECTORY}/moved`, '', host)
    for (const name of segments)
      disk.put(`${CURRENT}/${name}`, disk.peek(`${DIRECTORY}/moved/${name}`))
    for (const [name, bytes] of Object.entries(more)) disk.put(`${CURRENT}/${name}`, bytes)
  }

  const LOSSES = {
    emptied: ({ remove, names }) => remove(...names()),
    replaced: parts => replace(parts),
    removed: ({ world }) => world.disk.wipe(),
  }

  test.each(
    Object.keys(LOSSES).flatMap(loss => [
      [loss, true],
      [loss, false],
    ]),
  )(
    'a directory that is %s at any step of the repair is lost, also for a restart (open segment: %s)',
    (loss, isOpen) =>
      atEveryStep({ isOpen }, LOSSES[loss], async ({ world, storage, check }) => {
        await check(10)
        expect(storage.isGone).toBe(true)
        expect((await world.open()).stored.info).toBeUndefined()
      }),
  )

  test.each([
    ['a power loss', ({ world }) => void world.sim.schedule(world.sim.now, () => world.crash())],
    ['EIO', () => 'EIO'],
    ['ENOSPC', () => 'ENOSPC'],
  ])('%s at any step of the repair leaves a journal that is complete or unformatted', (_, fault) =>
    atEveryStep({ isOpen: false }, fault, async ({ world, storage }) => {
      expect(storage.isGone).toBe(false)
      world.crash()
      const { stored } = await world.open()
      if (stored.info !== undefined)
        expect(stored).toMatchObject({ ...WHOLE, accepted: [DECISION] })
    }),
  )

  test('an epoch that is promised at any step of the repair is not overwritten', async () => {
    let promised
    const promise = ({ storage }) =>
      void (promised = storage.perform({ kind: 'savePromisedEpoch', epoch: 9 }))
    await atEveryStep({}, promise, async ({ world, check }) => {
      expect(await world.until(() => promised)).toEqual({ kind: 'done' })
      await check(10)
      world.crash()
      expect((await world.open()).stored).toMatchObject({ ...WHOLE, promisedEpoch: 9 })
    })
  })

  test('a directory with a new inode, VERSION and its segments survives without an epoch file', async () => {
    const parts = await start({ isOpen: false })
    replace(parts, { VERSION: parts.world.disk.peek(`${CURRENT}/VERSION`) })
    await parts.check(15)
    expect(parts.storage.isGone).toBe(false)
    const write = { kind: 'saveWriterEpoch', epoch: 3 }
    expect(await parts.world.perform(parts.storage, write)).toEqual({ kind: 'done' })
    parts.remove(inProgressName(4))
    await parts.check(15)
    expect(parts.storage.isGone).toBe(true)
  })

  test('a full disk only delays the repair', async () => {
    const { world, storage, check, clean } = await start()
    clean()
    const free = world.disk.fail({ code: 'ENOSPC', kinds: ['open'] })
    await check(20)
    expect(await world.perform(storage, append(6, 1))).toEqual({ kind: 'done' })
    free()
    await check(5)
    expect((await world.open()).stored).toMatchObject(WHOLE)
  })

  test.each([true, false])('an unmounted directory is lost (open segment: %s)', async isOpen => {
    const { world, storage, check } = await start({ isOpen, isMounted: true })
    for (const name of [finalizedName(1, 3), inProgressName(4)])
      world.disk.put(`${CURRENT}/${name}`, new Uint8Array())
    world.host.mounts.shift()
    await check(1)
    expect(storage.isGone).toBe(true)
  })

  test.each([true, false])(
    'a copy with an older promised epoch is lost, although it has a VERSION (open segment: %s)',
    async isOpen => {
      const parts = await start({ isOpen })
      const VERSION = parts.world.disk.peek(`${CURRENT}/VERSION`)
      replace(parts, { VERSION, 'last-promised-epoch': Buffer.from('2\n') })
      if (isOpen) await parts.world.perform(parts.storage, append(6, 1))
      else await parts.check(5)
      expect(parts.storage.isGone).toBe(true)
    },
  )

  test('a journal whose directory only changes its id stays in use', async () => {
    const { world, storage, check } = await start()
    const stat = world.disk.stat.bind(world.disk)
    let count = 0
    world.disk.stat = (...args) =>
      stat(...args) && { ...stat(...args), directoryId: `new ${count++}` }
    await check(20)
    expect(await world.perform(storage, append(6, 1))).toEqual({ kind: 'done' })
  })

  test('VERSION is not written while segments are disappearing', async () => {
    const { check, names, remove, clean } = await start()
    clean()
    await check(5)
    remove(finalizedName(1, 3))
    await check(5)
    expect(names()).toEqual([inProgressName(4)])
  })

  test.each([
    ['a write', true, ({ world, storage }) => world.perform(storage, append(6, 1))],
    ['the periodic check', true, ({ check }) => check(1)],
    [
      'a listing',
      false,
      ({ world, storage }) =>
        world.perform(storage, { kind: 'listDirectory', isNewestChecked: true }),
    ],
  ])(
    'if a slow `rm` outlasts the repair, %s finds the directory lost and removes the new VERSION',
    async (_, isOpen, notice) => {
      const parts = await start({ isOpen })
      parts.remove('VERSION')
      await parts.check(10)
      expect(parts.names()).toContain('VERSION')
      parts.remove(...parts.names().filter(name => name.startsWith('edits_')))
      await notice(parts)
      expect(parts.storage.isGone).toBe(true)
      parts.world.crash()
      expect((await parts.world.open()).stored.info).toBeUndefined()
    },
  )

  test('a directory that replaces a repaired one is lost, but keeps its own VERSION', async () => {
    const parts = await start({ isOpen: false })
    const VERSION = parts.world.disk.peek(`${CURRENT}/VERSION`)
    parts.remove('VERSION')
    await parts.check(10)
    replace(parts, { VERSION })
    await parts.check(1)
    expect(parts.storage.isGone).toBe(true)
    expect(parts.names()).toContain('VERSION')
  })

  test('a format that fails after it has reset the epoch is not taken for an older copy', async () => {
    let resetCount = 0
    for (let step = 0; ; step++) {
      const { world, storage } = await start({ isOpen: false })
      const failingIndex = world.disk.operationCount + step
      world.disk.onOperation = ({ index }) => (index === failingIndex ? 'EIO' : undefined)
      await world.perform(storage, { kind: 'format', info: INFO, isForced: true })
      world.disk.onOperation = undefined
      if (world.disk.operationCount <= failingIndex) break
      const { stored } = await world.open()
      if (stored.info !== undefined && stored.promisedEpoch === 0) resetCount++
      await storage.checkReloaded(stored)
      expect(storage.isGone).toBe(false)
    }
    expect(resetCount).toBeGreaterThan(0)
  })

  test('a segment that begins in an emptied directory does not hide the loss', async () => {
    const { world, storage, check, names, remove } = await start({ isOpen: false })
    remove(...names())
    await world.perform(storage, { kind: 'listDirectory', isNewestChecked: true }, create(6))
    await check(1)
    expect(storage.isGone).toBe(true)
  })

  test('a journal that loses its segments and epochs, but not VERSION, is not opened again', async () => {
    const { world, storage, names, remove } = await start()
    remove(...names().filter(name => name !== 'VERSION'))
    await world.perform(storage, append(6, 1))
    expect(storage.isGone).toBe(true)
  })

  test('no recovery is accepted in a removed directory', async () => {
    const { world, storage } = await start({ isOpen: false })
    world.disk.wipe()
    expect(await world.perform(storage, { kind: 'saveAccepted', data: DECISION })).toMatchObject({
      kind: 'failed',
    })
    expect(world.disk.paths()).toEqual([])
  })

  test('an upgrade right after the deletion keeps the epochs', async () => {
    const { world, storage, clean } = await start({ isOpen: false })
    clean()
    expect((await world.perform(storage, { kind: 'preUpgrade' })).stored).toMatchObject(WHOLE)
  })
})
