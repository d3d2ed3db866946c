import { sleep } from '@baton/runtime'
import { expect, test } from 'vitest'
import { segmentOps } from '../../test/journal-world.ts'
import { QuorumCluster } from '../../test/quorum-cluster.ts'
import { encodeHeader } from '../core/edit-log/edit-log-ops.ts'
import { manifestOf } from '../core/journal-node/journal-state.ts'
import { fetchedName, finalizedName, inProgressName, partName } from './storage/jn-files.ts'

const ALL = ['jn1', 'jn2', 'jn3']
const pathOf = (name: string): string => `/edits/j/current/${name}`
const segment = (first: number, last: number) =>
  new Uint8Array([...encodeHeader(-67), ...segmentOps(first, last)])
const SECOND = finalizedName(6, 10)

/** Writes the segments 1-5, 6-10 and 11-15, and leaves 16-20 open. */
async function start(options = {}) {
  const cluster = new QuorumCluster({ seed: 1, ...options })
  const { sim } = cluster
  const writer = await cluster.activeWriter()
  const finalize = (first, last) => writer.run(journal => journal.finalizeLogSegment(first, last))
  for (const txid of [1, 6, 11, 16]) {
    await writer.segment(txid, txid + 4)
    if (txid < 16) await finalize(txid, txid + 4)
  }
  await sim.runFor(5_000)
  const warnings: string[] = []
  sim.onLog = ({ level, message }) => void (level === 'warn' && warnings.push(message))
  const { disk } = sim.host('jn1')
  const put = (name, bytes, host = 'jn1') => sim.host(host).disk.put(pathOf(name), bytes)
  const remove = (name, host = 'jn1') =>
    sim.host(host).disk.remove(pathOf(name), '', sim.host(host))
  const offered = (host = 'jn1') => {
    const { state } = cluster.nodes.get(host).node.journals.get('j')
    return manifestOf(state, { sinceTxId: 0 })
      .logs.map(log => `${log.startTxId}-${log.endTxId}`)
      .join(' ')
  }
  const lose = async (name, hosts = ['jn1']) => {
    for (const host of hosts) remove(name, host)
    await sim.runFor(2_000)
  }
  return { cluster, sim, disk, writer, warnings, finalize, put, lose, offered }
}

test('a segment that no JournalNode had is read as soon as its copies are complete', async () => {
  const { sim, writer, warnings, put, lose, offered } = await start()
  await lose(SECOND, ALL)
  const bytes = segment(6, 10)
  for (let length = 0; length < bytes.length; length += 10) {
    put(SECOND, bytes.subarray(0, length))
    await sim.runFor(900)
    expect(offered()).toBe('1-5 11-15')
  }
  for (const host of ALL) put(SECOND, bytes, host)
  await sim.runFor(1_100)
  expect((await writer.read(1)).lastTxid).toBe(15)
  expect(warnings).toEqual([])
})

test.each([
  ['damaged', SECOND, segment(6, 10).fill(7, 60, 62), 'can be read up to txid 7 only'],
  ['misnamed', SECOND, segment(1, 5), 'has txid 1 where 6 was expected'],
  ['named without zeros', 'edits_6-10', segment(6, 10), `must be named ${SECOND}`],
  ['not finalized', inProgressName(6), segment(6, 10), 'is not finalized'],
  ...[
    ['overlapping the previous segment', 5, 10, 'overlaps the segment that begins at txid 1'],
    ['overlapping the next segment', 6, 11, 'overlaps the segment that begins at txid 11'],
    ['a rival of a segment', 1, 3, 'overlaps the segment that begins at txid 1'],
    ['a rival of the open segment', 16, 16, 'overlaps the segment that begins at txid 16'],
    ['of a cluster with more edits', 90, 95, 'does not end before the open segment'],
  ].map(([kind, first, last, why]) => [
    kind,
    finalizedName(first, last),
    segment(first, last),
    why,
  ]),
])(
  'a copy that is %s is reported once, and neither used nor changed',
  async (_, name, bytes, why) => {
    const { cluster, sim, disk, writer, warnings, put, lose, offered } = await start()
    await lose(SECOND)
    put(name, bytes)
    let openCount = 0
    disk.onOperation = ({ kind, path }) =>
      void (kind === 'open' && path.endsWith(name) && openCount++)
    await sim.runFor(10_000)
    expect(warnings).toEqual([expect.stringContaining(why)])
    expect(openCount).toBeLessThanOrEqual(1)
    expect(offered()).toBe('1-5 11-15')
    expect(cluster.content('jn1', name)).toEqual(bytes)
    cluster.kill('jn2')
    await writer.write(21)
  },
)

test('a roll moves foreign segments out of the way, and a restart then keeps all edits', async () => {
  const { cluster, writer, finalize, put } = await start()
  const copies = [
    [3, 7],
    [16, 30],
    [90, 95],
  ]
  for (const host of ALL) for (const [a, b] of copies) put(finalizedName(a, b), segment(a, b), host)
  await finalize(16, 20)
  await writer.segment(21, 23)
  for (const host of ALL) await cluster.restart(host)
  const next = await cluster.writer()
  await next.run(journal => journal.recoverUnfinalizedSegments())
  expect((await next.read(1)).lastTxid).toBe(23)
  for (const [a, b] of copies)
    expect(cluster.content('jn1', `${finalizedName(a, b)}.kept.1`)).toEqual(segment(a, b))
})

test('copies continue a journal that was started from an old backup, once its open segment is gone', async () => {
  const { cluster, sim, put, lose, offered } = await start()
  for (const host of ALL) await cluster.restart(host)
  const next = await cluster.writer()
  await next.read(1)
  await sim.runFor(1_000)
  for (const host of ALL) {
    for (const first of [16, 26])
      put(finalizedName(first, first + 9), segment(first, first + 9), host)
  }
  await sim.runFor(1_100)
  expect(offered()).toBe('1-5 6-10 11-15 26-35')
  await lose(inProgressName(16), ALL)
  expect(offered()).toBe('1-5 6-10 11-15 16-25 26-35')
  await next.run(journal => journal.recoverUnfinalizedSegments())
  expect((await next.read(1)).lastTxid).toBe(35)
  await next.segment(36)
})

test.each(['copied in', 'downloaded'])(
  'the long sync of a large segment that is %s is no hung disk',
  async how => {
    const { cluster, sim, put, lose, offered } = await start({ isSynced: how === 'downloaded' })
    const { node } = cluster.nodes.get('jn1')
    const { disk, clock } = node.options.runtime
    const open = disk.open.bind(disk)
    const hangs = []
    disk.open = async (path, mode) => {
      const file = await open(path, mode)
      if (path.endsWith(SECOND))
        file.sync = () =>
          sleep(clock, 30_000).then(() => hangs.push(node.journals.get('j').hungDisk))
      return file
    }
    await lose(SECOND)
    if (how === 'copied in') put(SECOND, segment(6, 10))
    await sim.runUntil(() => offered() === '1-5 6-10 11-15')
    expect(hangs).toEqual([undefined])
  },
)

test('an unreadable copy is used when its owner has been corrected', async () => {
  const { sim, disk, warnings, put, lose, offered } = await start()
  await lose(SECOND)
  const correct = disk.fail({ code: 'EACCES', kinds: ['open'], pathPart: SECOND })
  put(SECOND, segment(6, 10))
  await sim.runFor(5_000)
  expect(warnings).toEqual([expect.stringContaining('Give it the owner and mode')])
  expect(offered()).toBe('1-5 11-15')
  correct()
  await sim.runFor(1_100)
  expect(offered()).toBe('1-5 6-10 11-15')
})

test('a finalized copy of an old open segment is used only after that file is moved away', async () => {
  const { cluster, sim, writer, warnings, put, lose, offered } = await start()
  await lose(SECOND)
  put(inProgressName(6), segment(6, 8))
  await cluster.restart('jn1')
  await writer.read(11)
  await sim.runFor(1_000)
  put(SECOND, segment(6, 10))
  await sim.runFor(3_000)
  expect(offered()).not.toContain('6-10')
  expect(warnings).toEqual([expect.stringContaining('move the in-progress file away')])
  await lose(inProgressName(6))
  await sim.runFor(1_100)
  expect(offered()).toBe('1-5 6-10 11-15')
})

test('a copy fills the gap of an overlapped segment only after that file is moved away', async () => {
  const { cluster, sim, writer, warnings, put, lose, offered } = await start()
  const overlapped = `${inProgressName(6)}.overlapped`
  await lose(SECOND)
  put(inProgressName(6), segment(6, 12))
  await cluster.restart('jn1')
  await writer.read(11)
  await sim.runFor(1_000)
  put(SECOND, segment(6, 10))
  await (await cluster.writer()).run(journal => journal.recoverUnfinalizedSegments())
  await sim.runFor(3_000)
  expect(offered()).toBe('1-5 11-15 16-20')
  expect(warnings.at(-1)).toContain(`lies beside ${overlapped}`)
  await cluster.restart('jn1')
  await writer.read(11)
  await sim.runFor(3_000)
  expect(offered()).toBe('1-5 11-15 16-20')
  await lose(overlapped)
  expect(offered()).toBe('1-5 6-10 11-15 16-20')
})

test.each([8, 12])(
  "a segment that Hadoop's syncer has left beside open edits up to txid %i is fetched again, once",
  async lastTxid => {
    const { cluster, sim, writer, put, offered } = await start({ isSynced: true })
    put(inProgressName(6), segment(6, lastTxid))
    for (let starts = 0; starts < 2; starts++) {
      await cluster.restart('jn1')
      expect((await writer.read(1)).lastTxid).toBe(15)
      await sim.runFor(5_000)
      expect(offered()).toBe('1-5 6-10 11-15')
    }
    expect(cluster.content('jn1', `${SECOND}.kept.1`)).toEqual(cluster.content('jn1', SECOND))
    expect(cluster.segments('jn1')).not.toContain(`${SECOND}.kept.2`)
  },
)

test('a file that replaces a segment is served, and is reported if it is damaged', async () => {
  const { cluster, sim, disk, writer, warnings, put } = await start()
  const stat = disk.stat.bind(disk)
  const replace = async bytes => {
    const changedMs = cluster.nodes.get('jn1').node.options.runtime.clock.wallTime()
    disk.stat = (path, shown) =>
      path.endsWith(SECOND) ? { ...stat(path, shown), changedMs } : stat(path, shown)
    put(SECOND, bytes)
    const served = []
    const url = 'http://jn1:8480/getJournal?jid=j&segmentTxId=6'
    const limits = { timeoutMs: 1_000, bytesMax: 1_000, signal: new AbortController().signal }
    await writer.run(() =>
      writer.transfer(url, limits, async part => void served.push(Buffer.from(part))),
    )
    expect(Buffer.concat(served).equals(bytes)).toBe(true)
    await sim.runFor(3_000)
  }
  await replace(segment(6, 8))
  await replace(segment(6, 10))
  expect(warnings).toEqual([
    expect.stringContaining('was changed, and now it can be read up to txid 8'),
  ])
})

test('a file that replaces the open segment is not finalized', async () => {
  const { cluster, sim, finalize, put } = await start()
  put(inProgressName(16), segment(16, 18))
  await finalize(16, 20)
  await sim.runFor(3_000)
  expect(cluster.segments('jn1')).not.toContain(finalizedName(16, 20))
  expect(cluster.content('jn1', inProgressName(16))).toEqual(segment(16, 18))
})

test("the writer and the syncer keep an operator's file whose name they need", async () => {
  const { cluster, sim, writer, finalize, put, lose, offered } = await start({ isSynced: true })
  await lose(SECOND)
  const names = [SECOND, finalizedName(16, 20), inProgressName(21)]
  for (const name of names) put(name, segment(21, 30))
  await finalize(16, 20)
  await writer.segment(21)
  await sim.runUntil(() => offered() === '1-5 6-10 11-15 16-20')
  for (const name of names) {
    expect(cluster.content('jn1', `${name}.kept.1`)).toEqual(segment(21, 30))
    expect(Buffer.compare(cluster.content('jn1', name), cluster.content('jn2', name))).toBe(0)
  }
})

test('a deleted segment is fetched in the next round, also if no listing was due', async () => {
  const { cluster, sim, lose } = await start({ isSynced: true })
  cluster.nodes.get('jn1').node.journals.get('j').directoryWatch.onSecond = () => {}
  await lose(SECOND)
  await sim.runFor(120_000)
  expect(cluster.content('jn1', SECOND)).toEqual(segment(6, 10))
})

test('a wrong copy on one JournalNode does not spread to the others', async () => {
  const { sim, put, lose, offered } = await start({ isSynced: true })
  await lose(SECOND)
  put(finalizedName(8, 10), segment(8, 10))
  await sim.runFor(250_000)
  expect([offered('jn2'), offered('jn3')]).toEqual(['1-5 6-10 11-15', '1-5 6-10 11-15'])
})

test('a purge removes the downloads of old recoveries, and a purged segment can be copied back', async () => {
  const { cluster, sim, writer, put, offered } = await start()
  for (const name of [fetchedName(1, 1), partName(6, 1), fetchedName(16, 1)])
    put(name, segment(1, 2))
  writer.journal.purgeLogsOlderThan(11)
  await sim.runFor(2_000)
  expect(cluster.segments('jn1')).toEqual([
    finalizedName(11, 15),
    inProgressName(16),
    fetchedName(16, 1),
  ])
  put(finalizedName(1, 5), segment(1, 5))
  await sim.runFor(1_100)
  expect(offered()).toBe('1-5 11-15')
})

test('a longer copy of the open segment and a restart do not replace later edits', async () => {
  const { cluster, sim, writer, put } = await start()
  put(finalizedName(16, 30), segment(16, 30))
  await cluster.restart('jn1')
  await sim.runFor(1_000)
  await writer.write(21, 22)
  writer.process.kill()
  const next = await cluster.writer()
  await next.run(journal => journal.recoverUnfinalizedSegments())
  expect((await next.read(16)).lastTxid).toBe(22)
})
