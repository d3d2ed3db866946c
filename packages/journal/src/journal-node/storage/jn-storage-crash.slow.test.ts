import type { DiskOperation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { encodeHeader } from '../../core/edit-log/edit-log-ops.ts'
import type { StorageOperation } from '../../core/journal-node/inputs-and-effects.ts'
import { ops } from '../../../test/journal-world.ts'
import { BLANK, difference, outcomesOf } from '../../../test/storage-model.ts'
import type { Model } from '../../../test/storage-model.ts'
import { DIRECTORY, INFO, StorageWorld } from '../../../test/storage-world.ts'

/**
 * Runs sequences of storage operations ("lives") repeatedly. Each run injects one fault at one disk
 * step: kill -9, a power loss or an I/O error. After a restart, the journal must be in the state
 * before or after the interrupted operation. It must contain everything that was acknowledged, and
 * any state that it reports must survive the next power loss.
 */

const URL_OF_REMOTE = 'http://other/segment'
const LAYOUT = -67

function create(txid: number): StorageOperation {
  return { kind: 'createSegment', txid, layoutVersion: LAYOUT }
}

function append(firstTxid: number, txns: number, isSynced = true): StorageOperation {
  const lastTxid = firstTxid + txns - 1
  return { kind: 'append', records: ops(firstTxid, txns), lastTxid, isSynced }
}

function accepted(startTxId: number, endTxId: number, acceptedInEpoch: number): StorageOperation {
  const segmentState = { startTxId, endTxId, isInProgress: true }
  return { kind: 'saveAccepted', data: { segmentState, acceptedInEpoch } }
}

const FORMAT: StorageOperation = { kind: 'format', info: INFO, isForced: false }
const CLOSE: StorageOperation = { kind: 'closeSegment' }
const ABANDON: StorageOperation = { kind: 'abandonSegment' }

function promise(epoch: number): readonly StorageOperation[] {
  return [
    { kind: 'savePromisedEpoch', epoch },
    { kind: 'saveWriterEpoch', epoch },
  ]
}

function finalize(startTxid: number, endTxid: number): StorageOperation {
  return { kind: 'finalizeSegment', startTxid, endTxid }
}

const LIVES: Readonly<Record<string, readonly StorageOperation[]>> = {
  'writing, closing and finalizing a segment': [
    FORMAT,
    ...promise(1),
    create(1),
    append(1, 1),
    append(2, 3),
    append(5, 2, false),
    append(7, 1),
    append(8, 2, false),
    CLOSE,
    finalize(1, 9),
    create(10),
    append(10, 1),
  ],
  'starting a segment again': [
    FORMAT,
    ...promise(1),
    create(1),
    append(1, 1),
    ABANDON,
    accepted(1, 1, 2),
    ...promise(2),
    create(1),
    append(1, 1),
    append(2, 2),
  ],
  'a recovery that downloads the segment': [
    FORMAT,
    ...promise(1),
    create(1),
    append(1, 1),
    append(2, 2),
    append(4, 1, false),
    ABANDON,
    { kind: 'scanSegment', txid: 1 } as const,
    ...promise(2),
    { kind: 'fetchSegment', txid: 1, endTxid: 9, epoch: 2, url: URL_OF_REMOTE },
    accepted(1, 9, 2),
    { kind: 'installSegment', txid: 1, epoch: 2 } as const,
    finalize(1, 9),
    { kind: 'deleteAccepted', txid: 1 } as const,
    create(10),
    append(10, 1),
  ],
  'a recovery that keeps the local segment': [
    FORMAT,
    ...promise(1),
    create(1),
    append(1, 1),
    append(2, 2),
    append(4, 1, false),
    ABANDON,
    ...promise(2),
    { kind: 'settleSegment', txid: 1, endTxid: 4 } as const,
    accepted(1, 4, 2),
    finalize(1, 4),
    { kind: 'deleteAccepted', txid: 1 } as const,
  ],
  'removing segments': [
    FORMAT,
    ...promise(1),
    create(1),
    append(1, 2),
    CLOSE,
    finalize(1, 2),
    create(3),
    append(3, 2),
    CLOSE,
    finalize(3, 4),
    create(5),
    append(5, 1),
    ABANDON,
    accepted(5, 5, 1),
    create(6),
    append(6, 1),
    { kind: 'purge', minTxidToKeep: 6 } as const,
    CLOSE,
    { kind: 'discard', startTxid: 6 } as const,
    { kind: 'purge', minTxidToKeep: 9 } as const,
  ],
  'installing a segment from another JournalNode': [
    FORMAT,
    ...promise(1),
    create(1),
    append(1, 2),
    ABANDON,
    accepted(1, 2, 1),
    { kind: 'addFinalized', startTxid: 1, endTxid: 4 } as const,
    create(5),
    append(5, 1),
  ],
  'upgrading and finalizing the upgrade': [
    FORMAT,
    ...promise(1),
    create(1),
    append(1, 2),
    CLOSE,
    finalize(1, 2),
    create(3),
    append(3, 1),
    ABANDON,
    accepted(3, 3, 1),
    { kind: 'preUpgrade' } as const,
    ...promise(4),
    { kind: 'upgrade', info: { ...INFO, cTime: 77 } } as const,
    create(4),
    append(4, 1),
    CLOSE,
    finalize(4, 4),
    { kind: 'finalizeUpgrade' } as const,
  ],
  'upgrading and rolling back': [
    FORMAT,
    ...promise(1),
    create(1),
    append(1, 2),
    CLOSE,
    finalize(1, 2),

    { kind: 'preUpgrade' } as const,
    { kind: 'upgrade', info: { ...INFO, cTime: 77 } } as const,
    { kind: 'savePromisedEpoch', epoch: 6 } as const,
    create(3),
    append(3, 1),
    ABANDON,
    { kind: 'rollback' } as const,
    { kind: 'format', info: INFO, isForced: true } as const,
  ],
  'restoring a journal after a disk loss': [
    {
      kind: 'restore',
      restored: {
        info: INFO,
        promisedEpoch: 4,
        writerEpoch: 3,
        committedTxid: 4,
        segments: [{ firstTxid: 1, lastTxid: 4, isInProgress: false }],
      },
    },
    create(5),
    append(5, 1),
  ],
}

/** Provides the downloaded segments that some sequences need. */
function prepare(world: StorageWorld): void {
  world.remote.set(URL_OF_REMOTE, Buffer.concat([encodeHeader(LAYOUT), ops(1, 9)]))
  const staged = `${DIRECTORY}/edits.sync/edits_0000000000000000001-0000000000000000004`
  world.disk.put(staged, Buffer.concat([encodeHeader(LAYOUT), ops(1, 4)]))
}

interface Lived {
  readonly world: StorageWorld
  /** The states that the journal may be in now. */
  readonly models: readonly Model[]
  /** The message of the operation that failed, if any. */
  readonly failure: string | undefined
  /** True if the failure left the stored state unknown. */
  readonly isInDoubt: boolean
}

/** Runs a sequence until its end, its first failure or the death of the process. */
async function live(
  life: readonly StorageOperation[],
  seed: number,
  onOperation: (operation: DiskOperation, world: StorageWorld) => string | undefined,
): Promise<Lived> {
  const world = new StorageWorld(seed)
  world.growthBytes = 256
  const needsStaged = life.some(({ kind }) => kind === 'addFinalized' || kind === 'restore')
  prepare(world)
  const { storage } = await world.open()
  if (!needsStaged) await world.until(() => storage.clearStaging())
  world.disk.operationCount = 0
  world.disk.onOperation = operation => onOperation(operation, world)
  let models: readonly Model[] = [BLANK]
  for (const operation of life) {
    // A format clears `edits.sync`, so the download is provided again.
    if (operation.kind === 'addFinalized') prepare(world)
    models = outcomesOf(models.at(-1) ?? BLANK, operation)
    const outcome = await world.until(() => storage.perform(operation))
    if (outcome === undefined) return { world, models, failure: undefined, isInDoubt: false }
    if (outcome.kind === 'failed') {
      const isInDoubt = storage.hasFailed !== undefined
      return { world, models, failure: outcome.message, isInDoubt }
    }
    models = models.slice(-1)
  }
  return { world, models, failure: undefined, isInDoubt: false }
}

/**
 * Reopens the journal and checks that it is in one of the allowed states. If `isTwice` is true,
 * also simulates a power loss and checks the journal again.
 */
async function examine({ world, models }: Lived, what: string, isTwice: boolean): Promise<void> {
  world.disk.onOperation = undefined
  if (!world.host.up) world.host.restart()
  const { stored } = await world.open()
  expect(difference(stored, models) ?? '', what).toBe('')
  if (!isTwice) return
  world.crash()
  const again = await world.open()
  expect(again.stored, `${what}: again`).toEqual(stored)
}

/**
 * Returns the first disk step at which to inject a fault. All sequences start with the same format
 * steps, so only the first sequence injects faults into those.
 */
async function firstOf(life: readonly StorageOperation[]): Promise<number> {
  const begin = life.findIndex(({ kind }) => kind === 'createSegment')
  if (life === FIRST_LIFE || life[0]?.kind !== 'format') return 0
  const { world } = await live(life.slice(0, begin), 0, () => undefined)
  return world.disk.operationCount
}

const [FIRST_LIFE] = Object.values(LIVES)
const HOWS = ['power', 'kill'] as const
const IS_FULL = import.meta.env.MODE === 'full'

/**
 * Returns the disk steps at which a fault is injected. `npm test` uses every 11th step of a
 * sequence of operations, and `npm run test:full` uses every step.
 */
function stepsOf(count: number, first: number): readonly number[] {
  const all = Array.from({ length: count - first }, (_, at) => first + at)
  return IS_FULL ? all : all.filter((_, at) => at % 11 === 5)
}
const CODES = ['EIO', 'ENOSPC'] as const

for (const [name, life] of Object.entries(LIVES)) {
  test(`a crash at any disk step of the sequence "${name}" leaves the journal as it was before or after the interrupted operation`, async () => {
    const whole = await live(life, 0, () => undefined)
    expect(whole.failure).toBeUndefined()
    const count = whole.world.disk.operationCount
    await examine(whole, 'to its end', true)
    for (const at of stepsOf(count, await firstOf(life))) {
      // A killed process loses no completed writes, so testing every third step is enough.
      for (const how of at % 3 === 0 ? HOWS : HOWS.slice(0, 1)) {
        const lived = await live(life, at, ({ index }, world) => {
          if (index !== at) return undefined
          if (how === 'kill') world.kill()
          else world.host.crash()
          // After a kill the kernel still completes the step; after a power loss it does not.
          return how === 'kill' ? undefined : 'EIO'
        })
        await examine(lived, `${how} at disk operation ${at} of ${count}`, how === 'kill')
      }
    }
  })

  test(`an error at any disk step of the sequence "${name}" leaves the journal as it was before or after the failed operation`, async () => {
    const count = (await live(life, 0, () => undefined)).world.disk.operationCount
    const first = await firstOf(life)
    let failures = 0
    for (const at of stepsOf(count, first)) {
      const code = CODES[at % 3 === 0 ? 1 : 0] ?? 'EIO'
      let path = ''
      const lived = await live(life, at, operation => {
        if (operation.index !== at) return undefined
        path = operation.path
        return code
      })
      const what = `${code} at disk operation ${at} of ${count}, ${path}`
      if (lived.failure !== undefined) {
        failures += 1
        expect(lived.failure, what).toContain(code)
      }
      // Crash the host in only half of the runs. In the others, reopening reads from the page
      // cache, and must make that data durable after a failed sync.
      if (at % 2 === 0) lived.world.crash()
      await examine(lived, what, at % 2 === 0 || lived.isInDoubt)
    }
    if (IS_FULL) expect(failures).toBeGreaterThan((count - first) / 2)
  })
}

test('a format syncs the parents of the edits directory, even if an earlier process created them', async () => {
  const synced: string[] = []
  await live([FORMAT], 0, ({ kind, path }) => {
    if (kind === 'syncDirectory') synced.push(path)
    return undefined
  })
  expect(synced).toEqual(expect.arrayContaining(['/', '/data', DIRECTORY]))
})
