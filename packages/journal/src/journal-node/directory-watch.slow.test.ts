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
  const download = async txid => {
    const served = []
    const url = `http://jn1:8480/getJournal?jid=j&segmentTxId=${txid}`
    const limits = { timeoutMs: 1_000, bytesMax: 1_000, signal: new AbortController().signal }
    await writer.run(() => writer.transfer(url, limits, async part => void served.push(...part)))
    return Uint8Array.from(served)
  }
  return { cluster, sim, disk, writer, warnings, finalize, put, lose, offered, download }
}

test('a segment that no JournalNode had is read as soon as its copies are complete', async () => {
  const { sim, writer, warnings, put, lose } = await start()
  await lose(SECOND, ALL)
  const bytes = segment(6, 10)
  for (let length = 0; length < bytes.length; length += 10) {
    put(SECOND, bytes.subarray(0, length))
    await sim.runFor(900)
  }
  for (const host of ALL) put(SECOND, bytes, host)
  await sim.runFor(1_100)
  expect((await writer.read(1)).lastTxid).toBe(15)
  expect(warnings).toEqual([])
})

test('a copy beside a segment is reported once, and only that txid is refused', async () => {
  const { cluster, sim, writer, warnings, put, lose, download } = await start()
  put(inProgressName(6), segment(6, 8))
  await sim.runFor(10_000)
  expect(warnings).toEqual([expect.stringContaining('More than one segment file holds txid 6')])
  await expect(download(6)).rejects.toThrow('500')
  expect(await download(11)).toEqual(segment(11, 15))
  cluster.kill('jn2')
  await writer.write(21)
  await lose(inProgressName(6))
  expect(await download(6)).toEqual(segment(6, 10))
})

test.each([0, 2_000])(
  'a roll %i ms after the copying of foreign segments goes on, and a restart keeps all edits',
  async waitMs => {
    const { cluster, sim, writer, finalize, put } = await start()
    const copies = [16, 18].map(first => [finalizedName(first, 30), segment(first, 30)])
    for (const host of ALL) for (const [name, bytes] of copies) put(name, bytes, host)
    await sim.runFor(waitMs)
    await finalize(16, 20)
    await writer.segment(21, 23)
    for (const host of ALL) await cluster.restart(host)
    const next = await cluster.writer()
    await next.run(journal => journal.recoverUnfinalizedSegments())
    expect((await next.read(1)).lastTxid).toBe(23)
    for (const [name, bytes] of copies)
      expect(cluster.content('jn1', `${name}.kept.1`)).toEqual(bytes)
  },
)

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

test('the long sync of a large download is no hung disk', async () => {
  const { cluster, sim, lose, offered } = await start({ isSynced: true })
  const { node } = cluster.nodes.get('jn1')
  const { disk, clock } = node.options.runtime
  const open = disk.open.bind(disk)
  const hangs = []
  disk.open = async (path, mode) => {
    const file = await open(path, mode)
    if (path.endsWith(SECOND))
      file.sync = () => sleep(clock, 30_000).then(() => hangs.push(node.journals.get('j').hungDisk))
    return file
  }
  await lose(SECOND)
  await sim.runUntil(() => offered() === '1-5 6-10 11-15')
  expect(hangs).toEqual([undefined])
})

test('an unreadable copy is reported, and is served when its owner has been corrected', async () => {
  const { sim, disk, warnings, put, lose, download } = await start()
  await lose(SECOND)
  const stat = disk.stat.bind(disk)
  disk.stat = (path, shown) =>
    path.endsWith(SECOND) ? { ...stat(path, shown), changedMs: 1 } : stat(path, shown)
  const correct = disk.fail({ code: 'EACCES', kinds: ['open'], pathPart: SECOND })
  put(SECOND, segment(6, 10))
  await sim.runFor(2_000)
  await expect(download(6)).rejects.toThrow('500')
  await sim.runFor(3_000)
  expect(warnings).toContainEqual(expect.stringContaining('Give it the owner and mode'))
  correct()
  expect(await download(6)).toEqual(segment(6, 10))
})

test.each([
  [inProgressName(6), 8, []],
  [inProgressName(6), 12, [`${inProgressName(6)}.superseded`]],
  [finalizedName(6, 8), 8, [`${finalizedName(6, 8)}.kept.1`]],
])(
  "a peer's segment replaces the finalized one and %s with the edits up to txid %i",
  async (name, lastTxid, kept) => {
    const { cluster, sim, writer, put, download } = await start({ isSynced: true })
    const before = cluster.segments('jn1')
    put(name, segment(6, lastTxid))
    await cluster.restart('jn1')
    expect((await writer.read(1)).lastTxid).toBe(15)
    await sim.runFor(5_000)
    expect(await download(6)).toEqual(segment(6, 10))
    expect(cluster.segments('jn1')).toEqual([...before, ...kept].sort())
  },
)

test('a file that replaces a segment is served, and is reported if it is damaged', async () => {
  const { cluster, sim, disk, warnings, put, download } = await start()
  const stat = disk.stat.bind(disk)
  const replace = async bytes => {
    const changedMs = cluster.nodes.get('jn1').node.options.runtime.clock.wallTime()
    disk.stat = (path, shown) =>
      path.endsWith(SECOND) ? { ...stat(path, shown), changedMs } : stat(path, shown)
    put(SECOND, bytes)
    expect(await download(6)).toEqual(bytes)
    await sim.runFor(3_000)
  }
  await replace(segment(6, 8))
  await replace(segment(6, 10))
  expect(warnings).toEqual([
    expect.stringContaining('was changed, and now it can be read up to txid 8'),
  ])
})

test('a half-copied segment is served after a restart as before it, with a warning', async () => {
  const { cluster, writer, warnings, put, offered } = await start()
  put(finalizedName(11, 15), segment(11, 15).subarray(0, 50))
  await cluster.restart('jn1')
  cluster.kill('jn2')
  expect((await writer.read(1)).lastTxid).toBe(15)
  expect(offered()).toBe('1-5 6-10 11-15')
  expect(warnings).toContainEqual(expect.stringMatching(/0015 can be read up to txid 1\d only/))
})

test('a journal with a damaged recovery decision is served after a restart, with a warning', async () => {
  const { cluster, writer, warnings, put } = await start()
  put('paxos/16', new Uint8Array(0))
  await cluster.restart('jn1')
  cluster.kill('jn2')
  expect((await writer.read(1)).lastTxid).toBe(15)
  expect(warnings).toContainEqual(expect.stringContaining('Bad persisted data for segment 16'))
})

test('segments that were copied into a newly formatted journal are served after a restart', async () => {
  const cluster = new QuorumCluster({ seed: 1 })
  const writer = await cluster.writer()
  await writer.run(journal => journal.format(false))
  for (const host of ALL) cluster.sim.host(host).disk.put(pathOf(SECOND), segment(6, 10))
  await cluster.sim.runFor(2_000)
  for (const host of ALL) await cluster.restart(host)
  expect((await writer.read(6)).lastTxid).toBe(10)
})

test('a promised epoch that was copied with the segments is kept', async () => {
  const cluster = new QuorumCluster({ seed: 1 })
  const writer = await cluster.writer()
  await writer.run(journal => journal.format(false))
  const { disk } = cluster.sim.host('jn1')
  disk.put(pathOf(SECOND), segment(6, 10))
  disk.put(pathOf('last-promised-epoch'), new TextEncoder().encode('7\n'))
  await cluster.sim.runFor(2_000)
  expect(new TextDecoder().decode(disk.peek(pathOf('last-promised-epoch')))).toBe('7\n')
})

test('a recovery after a format takes the copied segment with the newest copied writer epoch', async () => {
  const cluster = new QuorumCluster({ seed: 1 })
  const writer = await cluster.writer()
  await writer.run(journal => journal.format(false))
  cluster.kill('jn3')
  const copy = (host, { lastTxid, epoch }) => {
    const { disk } = cluster.sim.host(host)
    disk.put(pathOf(inProgressName(1)), segment(1, lastTxid))
    disk.put(pathOf('last-writer-epoch'), new TextEncoder().encode(`${epoch}\n`))
  }
  copy('jn1', { lastTxid: 9, epoch: 6 })
  copy('jn2', { lastTxid: 4, epoch: 7 })
  await writer.run(journal => journal.recoverUnfinalizedSegments())
  expect((await writer.read(1)).lastTxid).toBe(4)
})

test('the other JournalNodes fetch the last copy of a segment that lies beside its remnant', async () => {
  const { cluster, sim, writer, put, lose } = await start({ isSynced: true })
  put(inProgressName(6), segment(6, 8))
  await lose(SECOND, ['jn2', 'jn3'])
  await sim.runFor(600_000)
  for (const host of ALL) expect(cluster.content(host, SECOND)).toEqual(segment(6, 10))
  expect(cluster.segments('jn1')).not.toContain(inProgressName(6))
  expect((await writer.read(1)).lastTxid).toBe(15)
})

test('a file that replaces the open segment is not finalized', async () => {
  const { cluster, sim, finalize, put } = await start()
  put(inProgressName(16), segment(16, 18))
  await finalize(16, 20)
  await sim.runFor(3_000)
  expect(cluster.segments('jn1')).not.toContain(finalizedName(16, 20))
  expect(cluster.content('jn1', inProgressName(16))).toEqual(segment(16, 18))
})

test("the writer keeps an operator's file whose name it needs", async () => {
  const { cluster, sim, finalize, put } = await start()
  const name = finalizedName(16, 20)
  put(name, segment(21, 30))
  await finalize(16, 20)
  await sim.runFor(1_000)
  expect(cluster.content('jn1', `${name}.kept.1`)).toEqual(segment(21, 30))
  expect(cluster.content('jn1', name)).toEqual(cluster.content('jn2', name))
})

test('the syncer removes a download that was never installed', async () => {
  const { sim, disk } = await start({ isSynced: true })
  disk.put(`/edits/j/edits.sync/${SECOND}`, segment(6, 8))
  await sim.runFor(125_000)
  expect(disk.paths().filter(path => path.includes('edits.sync'))).toEqual([])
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
  await sim.runFor(1_000)
  expect(cluster.segments('jn1')).toContain(finalizedName(16, 22))
  expect(cluster.content('jn1', `${finalizedName(16, 30)}.kept.1`)).toEqual(segment(16, 30))
})
