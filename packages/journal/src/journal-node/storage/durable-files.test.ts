/** Tests the file operations on which the journal's durability rests, against a disk that records them. */
import { DiskError } from '@baton/runtime'
import { expect, test } from 'vitest'
import { describeDiskError, DiskDoubt, orDoubt, orDoubtIo } from './disk-doubt.ts'
import { DoubtMarker } from './doubt-marker.ts'
import { makeDurableDirectory } from './durable-directory.ts'
import { EditLogSegment } from './edit-log-segment.ts'
import { JournalDirectory } from './journal-directory.ts'

const failure = code => new DiskError(code, '/j/file', 'it has failed')
const BUG = new TypeError('a bug')

/**
 * `paths` are the files that exist; a directory ends in a slash. `faults` has the error of the next
 * call that begins with its key. `take` returns the calls that could change something.
 */
function openDisk(...paths) {
  const [calls, faults, warnings] = [[], {}, []]
  const note = call => {
    const key = Object.keys(faults).find(start => call.startsWith(start))
    const error = faults[key]
    delete faults[key]
    calls.push(call)
    if (error !== undefined) throw error
  }
  const noting =
    name =>
    async (...args) =>
      note(
        [name, ...args.map(each => (each instanceof Uint8Array ? `+${each.length}` : each))].join(
          ' ',
        ),
      )
  const notingAll = (...names) => Object.fromEntries(names.map(name => [name, noting(name)]))
  const state = { isAtPath: () => true }
  const disk = {
    ...notingAll('rename', 'remove', 'removeDirectory', 'makeDirectory', 'syncDirectory'),
    stat: async path =>
      paths.includes(path) || paths.includes(`${path}/`)
        ? { isDirectory: !paths.includes(path) }
        : undefined,
    list: async folder =>
      paths.flatMap(path => new RegExp(`^${folder}/([^/]+)/?$`).exec(path)?.[1] ?? []),
    realPath: async path => path.replace('/link', '/elsewhere'),
    async open(path, mode) {
      note(`open ${path} ${mode}`)
      const read = async at => new Uint8Array(at === 0 ? 3 : 0)
      const writes = notingAll('write', 'writeDurably', 'append', 'truncate', 'sync')
      return { path, read, ...writes, close: async () => {}, isAtPath: () => state.isAtPath() }
    },
  }
  const logger = { warn: (_, text) => warnings.push(text) }
  const directory = new JournalDirectory(disk, logger, '/j')
  return { disk, directory, faults, state, warnings, take: () => calls.splice(0) }
}

async function openSegment() {
  const world = openDisk()
  const options = { firstTxid: 1, layoutVersion: -67, growthBytes: 100, clock: { now: () => 0 } }
  const segment = await EditLogSegment.create(world.disk, '/j/edits', options)
  expect(world.take()).toEqual(['open /j/edits create', 'write 0 +100', 'sync', 'syncDirectory /j'])
  return {
    ...world,
    segment,
    append: (count, isSynced) => segment.append(new Uint8Array(count), isSynced),
  }
}

test('a segment grows by whole steps, and only when its edits do not fit', async () => {
  const { append, take } = await openSegment()
  for (const count of [92, 1, 10]) await append(count, true)
  expect(take()).toEqual([
    'writeDurably 8 +92',
    'write 100 +100',
    'writeDurably 100 +1',
    'writeDurably 101 +10',
  ])
})

test.each([
  [0, ['write 98304 +32768', 'write 131072 +32768', 'write 163840 +32768']],
  [10, ['write 98304 +32768', 'write 131072 +65536']],
])('if a write takes %i ms, the padding for a small batch is %j', async (writeMs, writes) => {
  const { disk, take } = openDisk()
  const calls = []
  const now = () => {
    for (const call of take()) calls.push(call)
    return calls.length * writeMs
  }
  const options = { firstTxid: 1, layoutVersion: -67, growthBytes: 98304, clock: { now } }
  const segment = await EditLogSegment.create(disk, '/j/edits', options)
  await segment.append(new Uint8Array(98304 - 8), true)
  take()
  await segment.append(new Uint8Array(1), true)
  expect([...calls, ...take()]).toEqual([...writes, 'writeDurably 98304 +1'])
})

test.each([
  [true, []],
  [false, ['sync']],
])('an abandoned segment is synced unless its edits are durable (%s)', async (isSynced, calls) => {
  const { segment, append, take } = await openSegment()
  await append(10, isSynced)
  take()
  await segment.abandon()
  expect(take()).toEqual(calls)
})

test.each(['close', 'abandon'])(
  'if the sync of %s fails, the segment is cut back to its durable edits, and the call fails',
  async method => {
    const { segment, append, take, faults } = await openSegment()
    await append(10, true)
    await append(5, false)
    faults.sync = failure('EIO')
    await expect(segment[method]()).rejects.toMatchObject({ code: 'EIO' })
    expect(take().slice(-3)).toEqual(['open /j/edits write', 'truncate 18', 'sync'])
  },
)

test.each([
  ['is not at its path', () => false, DiskDoubt],
  ['cannot be looked up', () => raise(failure('EIO')), DiskDoubt],
  ['meets a mistake of ours', () => raise(BUG), TypeError],
])('a segment that %s is not closed as if it were complete', async (_, isAtPath, Kind) => {
  const { segment, state, take } = await openSegment()
  state.isAtPath = isAtPath
  await expect(segment.close()).rejects.toThrow(Kind)
  expect(take().filter(step => step !== 'open /j/edits read')).toEqual([])
})

function raise(error) {
  throw error
}

test('only a disk error that leaves the outcome unknown becomes a doubt', async () => {
  const kindsOf = wrap =>
    Promise.all(
      [failure('EIO'), failure('ENOSPC'), BUG].map(error =>
        wrap(Promise.reject(error)).catch(thrown => thrown.constructor),
      ),
    )
  expect(await kindsOf(orDoubt)).toEqual([DiskDoubt, DiskDoubt, TypeError])
  expect(await kindsOf(orDoubtIo)).toEqual([DiskDoubt, DiskError, TypeError])
})

test('the description of a disk error has its path and its code once', () => {
  const whole = '/j/file: EIO: it has failed'
  expect(describeDiskError(failure('EIO'))).toBe(whole)
  expect(describeDiskError(new DiskError('EIO', '/j/file', whole))).toBe(whole)
})

test.each(['EACCES', 'EPERM', 'EROFS', 'EINVAL'])(
  "a new directory is synced into all parents, although another user's refuses with %s",
  async code => {
    const { disk, faults, take } = openDisk()
    faults['syncDirectory /a'] = failure(code)
    await makeDurableDirectory(disk, '/a/b')
    expect(take()).toEqual(['makeDirectory /a/b', 'syncDirectory /a', 'syncDirectory /'])
    faults.syncDirectory = failure('EIO')
    await expect(makeDurableDirectory(disk, '/a/b')).rejects.toMatchObject({ code: 'EIO' })
  },
)

test('a marker of a failed sync needs a directory, and only a disk error may prevent it', async () => {
  const blank = openDisk()
  await new DoubtMarker(blank.directory).make()
  expect(blank.take()).toEqual([])
  const { directory, faults, warnings, take } = openDisk('/j/')
  faults.open = failure('ENOSPC')
  await new DoubtMarker(directory).tryMake()
  expect([take(), warnings.length]).toEqual([['open /j/sync-failed write'], 1])
  faults.open = BUG
  await expect(new DoubtMarker(directory).tryMake()).rejects.toBe(BUG)
})

test('a replacement and a copy are new files, which are synced before they count', async () => {
  const { directory, take } = openDisk('/j/a.tmp')
  await directory.replace('/j/a', new Uint8Array(2))
  expect(take()).toEqual([
    ...['remove /j/a.tmp', 'open /j/a.tmp create', 'write 0 +2', 'sync'],
    ...['rename /j/a.tmp /j/a', 'syncDirectory /j'],
  ])
  await directory.copy('/j/a', '/j/b')
  expect(take()).toEqual(['open /j/a read', 'open /j/b create', 'append +3', 'sync'])
  expect(
    await Promise.all(['/j/a.tmp', '/j/b'].map(path => directory.removeIfThere(path))),
  ).toEqual([true, false])
})

test('a file is kept aside durably, and replaces no earlier one', async () => {
  const { directory, take } = openDisk('/j/current/a', '/j/current/a.kept.1', '/j/kept.1/')
  for (const name of ['a', 'missing']) await directory.keepAside(name)
  expect(take()).toEqual(['rename /j/current/a /j/current/a.kept.2', 'syncDirectory /j/current'])
  expect(await directory.nextKept()).toBe('/j/kept.2')
})

test('downloads stay on the file system of the segments, so that a rename installs them', async () => {
  const { directory, faults } = openDisk()
  const placeAfter = code => ((faults.rename = failure(code)), directory.staging())
  expect(await placeAfter('ENOENT')).toBe('/j/edits.sync')
  expect(await placeAfter('EXDEV')).toBe('/j/current/edits.sync')
  await expect(placeAfter('EIO')).rejects.toMatchObject({ code: 'EIO' })
})

test('a link to a missing directory does not count as a blank journal', async () => {
  const { directory, disk } = openDisk('/j/')
  await directory.refuseBrokenLink()
  disk.list = async () => ['current']
  await expect(directory.refuseBrokenLink()).rejects.toThrow('is a link to a missing directory')
  expect(await openDisk('/j/', '/j/previous.tmp/VERSION').directory.hasVersion()).toBe(true)
})

test('a tree is removed durably, without following a link, and not at all after an abort', async () => {
  const { directory, take } = openDisk('/j/old/', '/j/old/link/', '/j/old/link/file')
  await directory.removeTree('/j/old', AbortSignal.abort())
  expect(take()).toEqual([])
  await directory.removeTree('/j/old', new AbortController().signal)
  expect(take()).toEqual(['remove /j/old/link', 'removeDirectory /j/old', 'syncDirectory /j'])
})
