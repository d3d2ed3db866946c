/* An operator has put files, links and mount points into a journal's directory. */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readlinkSync } from 'node:fs'
import { rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { silentLogger } from '@baton/runtime'
import { nodeClock, NodeDisk } from '@baton/runtime/node'
import { describe, expect, onTestFinished, test } from 'vitest'
import { encodeHeader } from '../../core/edit-log/edit-log-ops.ts'
import { finalizedName, inProgressName } from './jn-files.ts'
import { JNStorage } from './jn-storage.ts'
import { ops } from '../../../test/journal-world.ts'
import { CURRENT, DIRECTORY, INFO, StorageWorld } from '../../../test/storage-world.ts'

const SEGMENT = { firstTxid: 3, lastTxid: 4, isInProgress: false }
const STATE = {
  info: INFO,
  promisedEpoch: 4,
  writerEpoch: 3,
  committedTxid: 4,
  segments: [SEGMENT],
}
const RESTORED = { ...STATE, accepted: [] }
const FORMAT = { kind: 'format', info: INFO, isForced: false }
const UPGRADE = [{ kind: 'preUpgrade' }, { kind: 'upgrade', info: { ...INFO, cTime: 9 } }]

function stage(storage, segment) {
  const bytes = Buffer.concat([encodeHeader(-67), ops(segment.firstTxid, 2)])
  return storage.stage(segment, append => append(bytes))
}

async function restore(storage) {
  await storage.clearStaging()
  await stage(storage, SEGMENT)
  return storage.perform({ kind: 'restore', restored: STATE })
}

async function perform(storage, operations) {
  for (const operation of operations) {
    expect(await storage.perform(operation)).not.toMatchObject({ kind: 'failed' })
  }
}

function mountCurrent(world) {
  const disk = world.sim.sharedDisk('new')
  world.host.mount(CURRENT, disk)
  disk.put('/lost+found/#12', Buffer.of())
  return disk
}

test.each(['a directory', 'a mount point'])(
  'a restoration into %s keeps what it finds and says where, also after a power loss at any step',
  async kind => {
    const remains = [finalizedName(1, 2), finalizedName(3, 4), inProgressName(5)]
    remains.push('last-promised-epoch', 'paxos/5')
    const foreign = ['bak/VERSION', 'notes', `${finalizedName(1, 2)}.bak`]
    for (let step = 0, hasCrashed = true; hasCrashed; step++) {
      const world = new StorageWorld(step)
      const [disk, at] = kind === 'a directory' ? [world.disk, CURRENT] : [mountCurrent(world), '']
      for (const name of [...remains, ...foreign]) disk.put(`${at}/${name}`, Buffer.from(name))
      let log = ''
      world.sim.onLog = line => (log += line.message)
      const first = await world.open()
      disk.operationCount = 0
      disk.onOperation = ({ index }) => {
        if (index !== step) return undefined
        world.host.crash()
        return 'EIO'
      }
      await world.until(() => restore(first.storage))
      disk.onOperation = undefined
      hasCrashed = !world.host.up
      if (hasCrashed) world.host.restart()
      const { storage, stored } = await world.open()
      if (stored.info === undefined) await world.until(() => restore(storage))
      world.crash()

      expect((await world.open()).stored, `step ${step}`).toEqual(RESTORED)
      const pathOf = text => disk.paths().find(path => Buffer.from(text).equals(disk.peek(path)))
      for (const name of foreign) expect(pathOf(name)).toBe(`${at}/${name}`)
      for (const name of remains) {
        expect(pathOf(name), `step ${step}`).toMatch(new RegExp(`/kept\\.\\d/${name}$`))
        const kept = pathOf(name).slice(0, -name.length - 1)
        expect(log).toContain(`keeps them in ${at === '' ? CURRENT : ''}${kept}.`)
      }
    }
  },
)

test('a current that is a mount point is formatted and synchronized, and refuses an upgrade', async () => {
  const world = new StorageWorld()
  const disk = mountCurrent(world)
  const { storage } = await world.open()
  await world.until(async () => {
    await perform(storage, [FORMAT, { kind: 'savePromisedEpoch', epoch: 1 }])
    await stage(storage, SEGMENT)
    await perform(storage, [{ kind: 'addFinalized', startTxid: 3, endTxid: 4 }])
  })
  const { message } = await world.perform(storage, { kind: 'preUpgrade' })
  expect(message).toContain(`mount or link all of ${DIRECTORY} instead`)
  expect((await world.open()).stored.segments).toEqual([SEGMENT])
  expect(disk.paths()).toContain('/lost+found/#12')
})

describe('on a real disk', () => {
  /** Returns tools for the journal `j`. Their paths are relative to its parent. */
  function scratch() {
    const root = mkdtempSync(join(tmpdir(), 'jn-foreign-'))
    const at = path => join(root, path)
    let storage
    onTestFinished(async () => {
      await storage?.close()
      rmSync(root, { recursive: true })
    })
    mkdirSync(at('j'))
    const put = path => {
      mkdirSync(dirname(at(path)), { recursive: true })
      writeFileSync(at(path), path)
    }
    const open = async () => {
      await storage?.close()
      const runtime = { disk: new NodeDisk(), clock: nodeClock, logger: silentLogger }
      storage = await JNStorage.open({ ...runtime, directory: at('j'), lockText: '7@here' })
      await storage.load()
      return storage
    }
    return { at, put, open }
  }

  test('a linked current is restored and formatted, once its target exists', async () => {
    const { at, put, open } = scratch()
    symlinkSync(at('disk'), at('j/current'))
    const storage = await open()
    await expect(restore(storage)).rejects.toThrow('current is a link to a missing directory')
    put('disk/notes')
    put('j/edits.sync/notes')
    expect(await restore(storage)).toEqual({ kind: 'stored', stored: RESTORED })
    await perform(storage, [{ ...FORMAT, isForced: true }])
    expect(readlinkSync(at('j/current'))).toBe(at('disk'))
    expect(readdirSync(at('disk'))).toEqual(['VERSION', 'notes', 'paxos'])
    expect(readdirSync(at('j/edits.sync'))).toEqual(['notes'])
  })

  test.each([
    ['finalizeUpgrade', 'previous'],
    ['rollback', 'current'],
  ])('%s follows no link in the directory that it removes', async (kind, removed) => {
    const { at, put, open } = scratch()
    const storage = await open()
    await perform(storage, [FORMAT, ...UPGRADE])
    put('archive/saved')
    symlinkSync(at('archive'), at(`j/${removed}/archive`))
    await perform(storage, [{ kind }])
    await open()
    expect(readdirSync(at('j'))).toEqual(['current', 'in_use.lock'])
    expect(readdirSync(at('archive'))).toEqual(['saved'])
  })

  test("an upgrade that a restart undoes keeps the operator's files", async () => {
    const { at, put, open } = scratch()
    const storage = await open()
    await restore(storage)
    put('j/current/edits.old/saved')
    await perform(storage, [{ kind: 'preUpgrade' }])
    expect(await (await open()).load()).toEqual(RESTORED)
    expect(readdirSync(at('j/kept.1/edits.old'))).toEqual(['saved'])
  })

  test('a copy of a finalized segment outlives an upgrade and a purge, as in Hadoop', async () => {
    const { at, put, open } = scratch()
    const storage = await open()
    await restore(storage)
    const [copy, trash] = ['bak', 'trash'].map(end => `j/current/${finalizedName(1, 2)}.${end}`)
    for (const path of [copy, trash]) put(path)
    await perform(storage, [...UPGRADE, { kind: 'finalizeUpgrade' }])
    await perform(storage, [{ kind: 'purge', minTxidToKeep: 3 }])
    await expect.poll(() => existsSync(at(trash)), { timeout: 30_000 }).toBe(false)
    expect(existsSync(at(copy))).toBe(true)
  })
})
