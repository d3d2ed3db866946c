import { describe, expect, test } from 'vitest'
import { EpochFiles } from './epoch-file.ts'
import { DamageError } from '../files/persistence-error.ts'
import { crashEverywhere } from '../../../test/storage/crash-world.ts'
import { MemoryDisk } from '../../../test/storage/memory-disk.ts'
import { DIRECTORY, RecordingLogger } from '../../../test/storage/store.ts'

const EPOCH = 0x1_0000_0000

function diskWith(files: Readonly<Record<string, string>>): MemoryDisk {
  const disk = new MemoryDisk()
  for (const [name, text] of Object.entries(files)) {
    disk.files.set(`${DIRECTORY}/${name}`, Buffer.from(text))
  }
  return disk
}

function open(disk: MemoryDisk, lastZxid: number, blank = false): Promise<EpochFiles> {
  return EpochFiles.open(disk, '/data', lastZxid, { blank })
}

/** Returns the files, without the temporary ones. */
const saved = (disk: MemoryDisk): string[] =>
  [...disk.files.keys()]
    .map(path => path.slice(DIRECTORY.length + 1))
    .filter(name => !name.startsWith('aside.'))
    .sort()

const text = (disk: MemoryDisk, name: string): string => disk.get(`${DIRECTORY}/${name}`).toString()

describe('opening the epoch files', () => {
  test('epoch files that ZooKeeper wrote are read, with or without a final newline', async () => {
    const disk = diskWith({ acceptedEpoch: '7', currentEpoch: '6\n' })
    const { accepted, current } = await open(disk, 6 * EPOCH + 3)
    expect([accepted, current]).toEqual([7, 6])
  })

  test('missing epoch files are created with the epoch of the last zxid', async () => {
    const disk = diskWith({})
    const { accepted, current } = await open(disk, 4 * EPOCH + 9)
    expect([accepted, current]).toEqual([4, 4])
    expect([text(disk, 'acceptedEpoch'), text(disk, 'currentEpoch')]).toEqual(['4', '4'])
  })

  test('opening the epoch files writes nothing in an empty directory', async () => {
    const disk = diskWith({})
    const { accepted, current } = await open(disk, 0, true)
    expect([accepted, current, disk.files.size]).toEqual([0, 0, 0])
  })

  test('a server with acceptedEpoch but no currentEpoch counts as having lost its data, whatever its log contains', async () => {
    const disk = diskWith({ acceptedEpoch: '7', 'currentEpoch.next': '7' })
    const files = await open(disk, 7 * EPOCH + 3)
    expect([files.accepted, files.current, files.blank]).toEqual([7, 0, true])
    const again = await open(disk, 7 * EPOCH + 3)
    expect(again.blank).toBe(true)
    await again.saveCurrent(7)
    expect([again.blank, (await open(disk, 7 * EPOCH + 3)).blank]).toEqual([false, false])
  })

  test('a server that helped to start the ensemble does not count as having lost its data, even before its first epoch', async () => {
    const disk = diskWith({})
    const files = await open(disk, 0, true)
    expect(files.blank).toBe(true)
    await files.found()
    await files.saveAccepted(1)
    const again = await open(disk, 0)
    expect([again.accepted, again.current, again.blank]).toEqual([1, 0, false])
  })

  test('a server without snapshots and logs keeps its accepted epoch but resets its current epoch', async () => {
    const disk = diskWith({ acceptedEpoch: '7', currentEpoch: '7' })
    const { accepted, current } = await open(disk, 0, true)
    expect([accepted, current]).toEqual([7, 0])
  })

  test.each([
    [
      'acceptedEpoch is smaller than currentEpoch',
      { acceptedEpoch: '5', currentEpoch: '6' },
      5,
      /5, is smaller .* 6/,
    ],
    [
      'acceptedEpoch is missing and the log is older than currentEpoch',
      { currentEpoch: '6' },
      5,
      /5, is smaller .* 6/,
    ],
    [
      'the log has a newer epoch than currentEpoch',
      { acceptedEpoch: '8', currentEpoch: '6' },
      8,
      /6, is older .*800000001/,
    ],
    [
      'the log has a newer epoch than currentEpoch.next',
      { acceptedEpoch: '8', currentEpoch: '6', 'currentEpoch.next': '7' },
      8,
      /6, is older/,
    ],
    [
      'the log has a newer epoch than currentEpoch.tmp',
      { acceptedEpoch: '8', currentEpoch: '6', 'currentEpoch.tmp': '7' },
      8,
      /6, is older/,
    ],
  ])('opening the epoch files fails if %s', async (_, files, epoch, message) => {
    const disk = diskWith(files)
    const opening = open(disk, epoch * EPOCH + 1)
    await expect(opening).rejects.toThrow(DamageError)
    await expect(opening).rejects.toThrow(message)
  })

  test.each(['', 'x', '-1', '1.5', '5 ', '99999999', '0x5', '\u0000\u0000'])(
    'acceptedEpoch or currentEpoch with the content %j is refused, and the error names the file',
    async damaged => {
      for (const name of ['acceptedEpoch', 'currentEpoch']) {
        const disk = diskWith({ acceptedEpoch: '5', currentEpoch: '5', [name]: damaged })
        await expect(open(disk, 1)).rejects.toThrow(new RegExp(`version-2/${name}: not an epoch`))
      }
    },
  )

  test('an epoch file that is far larger than an epoch number needs is refused', async () => {
    const disk = diskWith({ acceptedEpoch: '1'.repeat(100), currentEpoch: '1' })
    await expect(open(disk, 1)).rejects.toThrow(/larger than the limit of \d+ /)
  })
})

describe('a log with a newer epoch than currentEpoch', () => {
  test('a log with a newer epoch than currentEpoch is accepted if ZooKeeper left that epoch in currentEpoch.tmp', async () => {
    const disk = diskWith({ acceptedEpoch: '9', currentEpoch: '6', 'currentEpoch.tmp': '9' })
    const { accepted, current } = await open(disk, 8 * EPOCH + 1)
    expect([accepted, current, text(disk, 'currentEpoch')]).toEqual([9, 9, '9'])
  })

  test('a log with a newer epoch than currentEpoch is accepted after an interrupted synchronization, and currentEpoch is updated', async () => {
    const disk = diskWith({ acceptedEpoch: '6', currentEpoch: '6' })
    const logger = new RecordingLogger()
    await (await open(disk, 6 * EPOCH + 1)).saveAccepted(9)
    const again = await EpochFiles.open(disk, '/data', 8 * EPOCH + 2, { logger })
    expect([again.accepted, again.current]).toEqual([9, 8])
    expect((await open(disk, 9 * EPOCH + 1)).current).toBe(9)
  })

  test('a log with a newer epoch than currentEpoch is accepted even if ZooKeeper, and not Baton, wrote acceptedEpoch', async () => {
    const disk = diskWith({ acceptedEpoch: '9', currentEpoch: '6' })
    await open(disk, 6 * EPOCH + 1)
    expect((await open(disk, 9 * EPOCH + 1)).current).toBe(9)
  })

  test('a log with a newer epoch than currentEpoch is refused as damaged if the synchronization with the leader had been completed', async () => {
    const disk = diskWith({ acceptedEpoch: '6', currentEpoch: '6' })
    const epochs = await open(disk, 6 * EPOCH + 1)
    await epochs.saveAccepted(9)
    await epochs.saveCurrent(9)
    await epochs.settle()
    expect(saved(disk)).toEqual(['acceptedEpoch', 'currentEpoch'])
    disk.files.set(`${DIRECTORY}/currentEpoch`, Buffer.from('6'))
    await expect(open(disk, 9 * EPOCH + 1)).rejects.toThrow(/is older/)
  })
})

describe('the next value of an epoch file', () => {
  const operations = async (disk: MemoryDisk, run: () => Promise<void>): Promise<string[]> => {
    const made: string[] = []
    disk.onOperation = (kind, path) => void made.push(`${kind} ${path.slice(DIRECTORY.length + 1)}`)
    await run()
    disk.onOperation = () => {}
    return made.filter(operation => !operation.includes('.next'))
  }

  test('the likely next epoch is written in advance, so that saving it needs only a rename and one sync', async () => {
    const disk = diskWith({ acceptedEpoch: '6', currentEpoch: '6' })
    const epochs = await open(disk, 6 * EPOCH + 1)
    await epochs.saveAccepted(7)
    await epochs.settle()
    const current = await operations(disk, () => epochs.saveCurrent(7))
    expect(current.slice(0, 2)).toEqual(['rename aside.currentEpoch', 'syncDirectory '])
    await epochs.settle()
    const accepted = await operations(disk, () => epochs.saveAccepted(8))
    expect(accepted.filter(each => !each.includes('currentEpoch'))).toEqual([
      'rename aside.acceptedEpoch',
      'syncDirectory ',
    ])
    expect([text(disk, 'acceptedEpoch'), text(disk, 'currentEpoch')]).toEqual(['8', '7'])
  })

  test('an epoch file is written again if the value written in advance was wrong or its write failed', async () => {
    const disk = diskWith({ acceptedEpoch: '6', currentEpoch: '6' })
    const epochs = await open(disk, 6 * EPOCH + 1)
    await epochs.saveAccepted(7)
    await epochs.saveCurrent(7)
    await epochs.saveAccepted(12)
    expect([text(disk, 'acceptedEpoch'), text(disk, 'currentEpoch.next')]).toEqual(['12', '12'])
    await epochs.settle()
    disk.onOperation = kind => {
      if (kind === 'write') throw new Error('ENOSPC')
    }
    await epochs.saveCurrent(12)
    await epochs.settle()
    await expect(epochs.saveAccepted(13)).rejects.toThrow('ENOSPC')
    disk.onOperation = () => {}
    await epochs.saveAccepted(13)
    expect([text(disk, 'acceptedEpoch'), text(disk, 'currentEpoch')]).toEqual(['13', '12'])
    expect(saved(disk)).toEqual(['acceptedEpoch', 'currentEpoch', 'currentEpoch.next'])
  })
})

test('each deleted epoch file is written again with its own epoch', async () => {
  const disk = diskWith({ acceptedEpoch: '7', currentEpoch: '6' })
  const epochs = await open(disk, 6 * EPOCH + 3)
  disk.files.clear()
  await epochs.rewriteMissing()
  expect([text(disk, 'acceptedEpoch'), text(disk, 'currentEpoch')]).toEqual(['7', '6'])
})

test('saving an epoch fails if it is lower than the stored epoch, or if another save is still running', async () => {
  const epochs = await open(diskWith({ acceptedEpoch: '7', currentEpoch: '6' }), 1)
  await expect(epochs.saveAccepted(6)).rejects.toThrow('acceptedEpoch must not decrease')
  await expect(epochs.saveCurrent(5)).rejects.toThrow('currentEpoch must not decrease')
  await expect(epochs.saveCurrent(8)).rejects.toThrow('must not exceed acceptedEpoch')
  const saving = epochs.saveAccepted(8)
  await expect(epochs.saveCurrent(7)).rejects.toThrow('epochs must be saved one at a time')
  await saving
  expect([epochs.accepted, epochs.current]).toEqual([8, 6])
})

test.each(['the process is killed', 'the power goes'] as const)(
  'a saved epoch survives a crash at any step: %s',
  async how => {
    let told = [3, 3]
    const steps = await crashEverywhere(
      {
        files: diskWith({ acceptedEpoch: '3', currentEpoch: '3' }).files,
        async act({ disk }, begin) {
          told = [3, 3]
          const epochs = await EpochFiles.open(disk, '/data', 3 * EPOCH)
          begin()
          await epochs.saveAccepted(12)
          told = [12, 3]
          await epochs.saveCurrent(12)
          told = [12, 12]
          await epochs.settle()
          await epochs.saveAccepted(13)
          told = [13, 12]
          await epochs.settle()
        },
        async recover({ disk }) {
          await EpochFiles.open(disk, '/data', 3 * EPOCH + 5)
        },
        async check({ disk }) {
          const { accepted, current } = await EpochFiles.open(disk, '/data', 3 * EPOCH + 5)
          const [savedAccepted = 0, savedCurrent = 0] = told
          const isThere = accepted >= savedAccepted && current >= savedCurrent
          const wasAsked = [3, 12, 13].includes(accepted) && [3, 12].includes(current)
          if (!isThere || !wasAsked) throw new Error(`${accepted} ${current}, not ${String(told)}`)
          // By now, a synchronization in the accepted epoch may have logged any of its txns.
          const later = await EpochFiles.open(disk, '/data', accepted * EPOCH + 1)
          if (later.current !== accepted) throw new Error('the take-over is not known')
        },
      },
      { how, seedsPerStep: 3 },
    )
    expect(steps).toBeGreaterThan(15)
  },
)
