import { expect, test } from 'vitest'
import { encodeHeader } from '../../core/edit-log/edit-log-ops.ts'
import {
  encodeCommitted,
  encodePaxosFile,
  fetchedName,
  finalizedName,
  inProgressName,
} from './jn-files.ts'
import { verifyJournal } from './verify-journal.ts'
import { ops, segmentOps } from '../../../test/journal-world.ts'
import { javaFile } from '../../../test/java-files.ts'
import { CURRENT, DIRECTORY, StorageWorld } from '../../../test/storage-world.ts'

/*
 * Lists the files that a JournalNode of Hadoop 2.10 to 3.5 can leave in a journal's directory,
 * according to its sources (FileJournalManager, Journal, JNStorage, JournalNodeSyncer). Each row
 * says how Hadoop handles them and which segments Baton serves. `1-3` is a finalized segment and
 * `4-5+` is in progress. Upgrade directories are tested in `jn-upgrade.test.ts`.
 */
interface Row {
  readonly what: string
  readonly java: string
  readonly files: Readonly<Record<string, Uint8Array>>
  /**
   * The segments that Baton must use, and then their rivals. A pattern instead means that Baton must refuse the journal
   * with a matching error and leave its files unchanged.
   */
  readonly served: readonly string[] | RegExp
  /** The first txids of the recovery decisions that remain valid. */
  readonly accepted?: readonly number[]
  /** The names of the files that loading the journal must create in `current`. */
  readonly made?: readonly string[]
}

function edits(firstTxid: number, lastTxid: number): Uint8Array {
  return Buffer.concat([encodeHeader(-67), ops(firstTxid, lastTxid - firstTxid + 1)])
}

/** Builds a segment whose first op is damaged and is followed by valid ops. */
function damaged(firstTxid: number, lastTxid: number): Uint8Array {
  const bytes = Buffer.concat([encodeHeader(-67), segmentOps(firstTxid, lastTxid)])
  return bytes.fill(9, 14, 16)
}

function finalized(firstTxid: number, lastTxid: number): Record<string, Uint8Array> {
  return { [finalizedName(firstTxid, lastTxid)]: edits(firstTxid, lastTxid) }
}

function inProgress(firstTxid: number, lastTxid: number, suffix = ''): Record<string, Uint8Array> {
  return { [inProgressName(firstTxid) + suffix]: edits(firstTxid, lastTxid) }
}

function decision(startTxId: number, endTxId: number): Record<string, Uint8Array> {
  const segmentState = { startTxId, endTxId, isInProgress: true }
  return { [`paxos/${startTxId}`]: encodePaxosFile({ segmentState, acceptedInEpoch: 2 }) }
}

/** Hadoop's syncer downloads only segments that it knows to be committed. */
const SYNCED = { ...finalized(4, 9), 'committed-txid': encodeCommitted(9) }
const OVERLAPPED = inProgress(4, 7, '.overlapped')

const ROWS: readonly Row[] = [
  {
    what: 'keeps an in-progress segment and the finalized copy that the syncer downloaded',
    java: 'lists the finalized one, but refuses prepareRecovery and /getJournal for this txid',
    files: { ...finalized(1, 3), ...SYNCED, ...inProgress(4, 6) },
    served: ['1-3', '4-6+', '4-9'],
  },
  {
    what: "opens a journal in which the syncer's download is shorter than the abandoned edits",
    java: 'also opens it',
    files: { ...finalized(1, 2), ...inProgress(1, 40), 'committed-txid': encodeCommitted(3) },
    served: ['1-40+', '1-2'],
  },
  {
    what: 'opens a journal in which abandoned edits reach into a finalized segment',
    java: 'also opens it',
    files: { ...inProgress(1, 40), ...finalized(3, 4) },
    served: ['1-40+', '3-4'],
  },
  {
    what: 'keeps the recovery decision of an in-progress segment beside a finalized copy',
    java: 'refuses to recover this segment',
    files: { ...SYNCED, ...inProgress(4, 6), ...decision(4, 6) },
    served: ['4-6+', '4-9'],
    accepted: [4],
  },
  {
    what: 'serves a finalized copy beside an empty in-progress segment',
    java: 'lists the finalized one',
    files: { ...SYNCED, [inProgressName(4)]: encodeHeader(-67) },
    served: ['4-9'],
    made: [`${inProgressName(4)}.empty`],
  },
  {
    what: 'keeps two finalized copies of a segment with different last txids',
    java: 'refuses calls for this txid, but never creates such a pair',
    files: { ...finalized(4, 6), ...finalized(4, 9) },
    served: ['4-6', '4-9'],
  },
  {
    what: 'keeps the in-progress segments that several crashed writers left',
    java: 'recovers the newest one and refuses to list in-progress segments',
    files: { ...finalized(1, 3), ...inProgress(4, 9), ...inProgress(7, 8), ...inProgress(12, 12) },
    served: ['1-3', '4-9+', '7-8+', '12-12+'],
  },
  {
    what: 'moves an empty in-progress segment aside',
    java: 'also moves it aside and uses the previous segment',
    files: { ...finalized(1, 3), [inProgressName(4)]: encodeHeader(-67) },
    served: ['1-3'],
    made: [`${inProgressName(4)}.empty`],
  },
  {
    what: 'moves a damaged in-progress segment aside if a later segment exists',
    java: 'reads only the newest segment',
    files: { [inProgressName(1)]: damaged(1, 3), ...inProgress(4, 5) },
    served: ['4-5+'],
    made: [`${inProgressName(1)}.corrupt`],
  },
  {
    what: 'refuses a journal whose newest in-progress segment is damaged',
    java: 'continues to read after the damaged op',
    files: { ...finalized(1, 3), [inProgressName(4)]: damaged(4, 6) },
    served: /although valid ops follow: the file is damaged. Move it away/,
  },
  {
    what: 'opens a journal whose newest finalized segment was only half copied',
    java: 'trusts the file name and serves fewer edits than the name states',
    files: { [finalizedName(1, 3)]: edits(1, 2), ...inProgress(4, 5) },
    served: ['1-3', '4-5+'],
  },
  {
    what: 'ignores segment files that were moved aside',
    java: 'also ignores them',
    files: {
      ...finalized(1, 3),
      ...inProgress(4, 5),
      ...inProgress(4, 4, '.empty'),
      ...inProgress(1, 2, '.corrupt'),
      ...inProgress(2, 3, '.stale'),
      ...inProgress(1, 2, '.superseded'),
      [`${finalizedName(1, 3)}.kept.1`]: edits(1, 3),
      ...inProgress(9, 9, '.trash'),
      [`${finalizedName(4, 8)}.trash`]: edits(4, 8),
    },
    served: ['1-3', '4-5+'],
  },
  {
    what: 'uses the newest segment again if a purge by Hadoop 3.x marked it as stale',
    java: 'forgets the edits that it had acknowledged',
    files: { ...finalized(1, 3), ...inProgress(4, 6, '.stale'), ...decision(4, 6) },
    served: ['1-3', '4-6+'],
    accepted: [4],
    made: [inProgressName(4)],
  },
  {
    what: 'ignores a stale segment if a rollback discarded the segments after it',
    java: 'also ignores these segments',
    files: { ...finalized(1, 3), ...inProgress(6, 8, '.stale'), ...inProgress(9, 9, '.trash') },
    served: ['1-3'],
  },
  {
    what: 'serves the segment that was written in place of an overlapped one after a rollback',
    java: 'also serves it',
    files: { ...OVERLAPPED, ...finalized(4, 6), ...inProgress(9, 9, '.trash') },
    served: ['4-6'],
  },
  {
    what: 'uses a segment again that release 0.6 has marked as overlapped',
    java: 'ignores it',
    files: { ...OVERLAPPED, ...finalized(7, 8) },
    served: ['4-7+', '7-8'],
    made: [inProgressName(4)],
  },
  {
    what: 'does not prefer a copy to a segment that release 0.6 has marked as overlapped',
    java: 'serves the copy',
    files: { ...OVERLAPPED, ...finalized(4, 6), ...finalized(7, 8) },
    served: ['4-7+', '7-8', '4-6'],
    made: [inProgressName(4)],
  },
  {
    what: 'keeps a recovery decision that matches its segment',
    java: 'reports the decision to the next writer',
    files: { ...inProgress(4, 6), ...decision(4, 6) },
    served: ['4-6+'],
    accepted: [4],
  },
  {
    what: 'installs a downloaded segment at startup if a recovery decision refers to it',
    java: 'installs it when a writer asks for the segment',
    files: { ...inProgress(4, 5), ...decision(4, 6), [fetchedName(4, 2)]: edits(4, 6) },
    served: ['4-6+'],
    accepted: [4],
  },
  {
    what: 'does not use a downloaded segment that has no recovery decision',
    java: 'ignores it until a purge',
    files: { ...inProgress(4, 5), [fetchedName(4, 3)]: edits(4, 9) },
    served: ['4-5+'],
  },
  {
    what: 'drops a recovery decision whose segment was purged or marked as stale',
    java: 'ignores the decision because a later segment has begun',
    files: {
      ...decision(1, 3),
      ...decision(4, 6),
      ...inProgress(4, 6, '.stale'),
      ...inProgress(7, 8),
    },
    served: ['7-8+'],
  },
  {
    what: 'drops a recovery decision whose segment was discarded by a rollback',
    java: 'ignores the decision',
    files: { ...finalized(1, 3), ...decision(4, 6), ...inProgress(4, 6, '.trash') },
    served: ['1-3'],
  },
  {
    what: 'drops a damaged recovery decision for an old segment',
    java: 'reads the decision only when asked for that segment',
    files: {
      'paxos/1': Buffer.from('x'),
      ...finalized(1, 3),
      'paxos/4': Buffer.of(),
      ...inProgress(7, 8),
    },
    served: ['1-3', '7-8+'],
  },
  {
    what: 'keeps the recovery decision for its newest segment if that segment is missing',
    java: 'answers with edits that it does not have',
    files: { ...finalized(1, 3), ...decision(4, 6) },
    served: ['1-3'],
    accepted: [4],
  },
  {
    what: 'ignores partly written files and unfinished downloads',
    java: 'also ignores them',
    files: {
      ...finalized(1, 3),
      'last-promised-epoch.tmp': Buffer.from('9'),
      'paxos/4.tmp': Buffer.of(),
      'VERSION.tmp': Buffer.of(),
      [`../edits.sync/${finalizedName(4, 6)}`]: edits(4, 5),
    },
    served: ['1-3'],
  },
  {
    what: 'loads a journal that has no paxos directory and a committed-txid file of the wrong length',
    java: 'creates the directory and treats the txid as unknown',
    files: { ...finalized(1, 3), 'committed-txid': Buffer.from('12') },
    served: ['1-3'],
  },
]

function put(world: StorageWorld, files: Row['files']): void {
  world.disk.put(`${CURRENT}/VERSION`, javaFile('VERSION'))
  world.disk.put(`${CURRENT}/last-promised-epoch`, Buffer.from('2\n'))
  for (const [name, bytes] of Object.entries(files)) {
    const path = name.startsWith('../') ? `${DIRECTORY}/${name.slice(3)}` : `${CURRENT}/${name}`
    world.disk.put(path, bytes)
  }
}

function namesIn(world: StorageWorld): readonly string[] {
  const paths = world.disk.paths().filter(path => path.startsWith(`${CURRENT}/`))
  return paths.map(path => path.slice(CURRENT.length + 1))
}

for (const { what, java, files, served, accepted = [], made = [] } of ROWS) {
  test(`a JournalNode ${what} (Hadoop ${java})`, async () => {
    const world = new StorageWorld()
    put(world, files)
    const before = namesIn(world)
    if (served instanceof RegExp) {
      await expect(world.open()).rejects.toThrow(served)
      expect(namesIn(world)).toEqual(before)
      return
    }
    const { stored } = await world.open()
    const segments = stored.segments
      .concat(stored.rivals ?? [])
      .map(({ firstTxid, lastTxid, isInProgress }) => {
        return `${firstTxid}-${lastTxid}${isInProgress ? '+' : ''}`
      })
    expect(segments).toEqual(served)
    expect(stored.accepted.map(({ segmentState }) => segmentState.startTxId)).toEqual(accepted)
    expect(namesIn(world).filter(name => !before.includes(name))).toEqual(made)
    // A second load finds the same state.
    expect((await world.open()).stored).toEqual(stored)
  })
}

test('a rollback discards an in-progress segment and the finalized copy beside it', async () => {
  const world = new StorageWorld()
  put(world, { ...finalized(1, 3), ...SYNCED, ...inProgress(4, 6) })
  const { storage } = await world.open()
  const { stored } = await world.perform(storage, { kind: 'discard', startTxid: 4 })
  expect(stored.segments).toEqual([{ firstTxid: 1, lastTxid: 3, isInProgress: false }])
})

test.each([
  ['a later segment', { ...inProgress(4, 12), ...finalized(7, 9) }],
  ["the syncer's download", { ...inProgress(4, 12), ...finalized(4, 6) }],
  ['the suffix of release 0.6', { ...OVERLAPPED, ...finalized(7, 9) }],
])('a rollback to txid 7 ignores edits that %s shows to be abandoned', async (_, files) => {
  const world = new StorageWorld()
  put(world, { ...finalized(1, 3), ...files })
  const { storage } = await world.open()
  const outcome = await world.perform(storage, { kind: 'discard', startTxid: 7 })
  expect(outcome.stored?.segments.map(({ firstTxid }) => firstTxid) ?? outcome).toEqual([1, 4])
})

test('verification reports two files at one txid, but no abandoned edits', async () => {
  const world = new StorageWorld()
  const left = [inProgress(4, 12), inProgress(10, 13), inProgress(12, 15)]
  put(world, Object.assign({}, finalized(1, 3), finalized(4, 9), ...left))
  const { problems, segments } = await world.run(({ disk }) => verifyJournal(disk, DIRECTORY))
  expect(problems).toEqual([expect.stringMatching(/0009 and .*0004 both hold txid 4\. A running/)])
  expect(segments).toHaveLength(5)
})
