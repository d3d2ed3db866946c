/* Backups that are copied over a running JournalNode, or from which a stopped one returns. */
import { expect, test } from 'vitest'
import { op, ops } from '../../test/journal-world.ts'
import { QuorumCluster } from '../../test/quorum-cluster.ts'
import { finalizedName, inProgressName } from './storage/jn-files.ts'
import { journalBeans } from './web/journal-beans.ts'

const ALL = ['jn1', 'jn2', 'jn3']
const OPEN = inProgressName(1)
const pathOf = name => `/edits/j/current/${name}`

/** Writes the txids 1 to 3, and takes a backup of each JournalNode. */
async function start(options = {}) {
  const cluster = new QuorumCluster({ seed: 1, isSynced: true, ...options })
  const { sim } = cluster
  const writer = await cluster.activeWriter()
  await writer.segment(1, 3)
  await sim.runFor(1_500)
  const warnings = []
  sim.onLog = ({ level, message }) => void (level === 'warn' && warnings.push(message))
  const filesOf = host => cluster.files(host).map(name => [name, cluster.content(host, name)])
  const backups = new Map(ALL.map(host => [host, filesOf(host)]))
  const restore = (host, how = 'overwrite') => {
    for (const [name, bytes] of backups.get(host)) sim.host(host).disk[how](pathOf(name), bytes)
  }
  const bean = host =>
    journalBeans(cluster.nodes.get(host).node, '*:service=JournalNode,name=Journal-j')[0]
  const write = async (firstTxid, lastTxid) => {
    for (let txid = firstTxid; txid <= lastTxid; txid++) await writer.write(txid)
    await sim.runFor(200)
  }
  const takeOver = async () => {
    writer.process.kill()
    const next = await cluster.writer()
    await next.run(journal => journal.recoverUnfinalizedSegments())
    return next
  }
  const has = (host, name, txid) => Buffer.from(cluster.content(host, name)).includes(ops(txid, 1))
  return { cluster, sim, writer, warnings, restore, bean, write, takeOver, has }
}

test.each([
  ['an idle', 6],
  ['a busy', 9],
])('%s JournalNode notices a backup within a second, and gets its edits back', async (_, last) => {
  const { cluster, sim, writer, restore, bean, write, has, warnings } = await start()
  await write(4, 6)
  restore('jn1')
  const restoredMs = sim.now
  await write(7, last)
  await sim.runUntil(() => bean('jn1').SegmentLeft === 1)
  expect(sim.now - restoredMs).toBeLessThan(1_100)
  expect(warnings).toContainEqual(expect.stringContaining('has overwritten the open segment 1-'))
  await write(last + 1, 10)
  await sim.runFor(2_000)
  expect(bean('jn1')).toMatchObject({ SegmentOverwritten: 0, SegmentLeft: 1 })
  expect([5, 10].map(txid => has('jn1', OPEN, txid))).toEqual([true, false])

  await writer.run(journal => journal.finalizeLogSegment(1, 10))
  await writer.segment(11, 12)
  await sim.runFor(2_000)
  expect(cluster.segments('jn1')).toEqual([finalizedName(1, 10), inProgressName(11)])
  expect(bean('jn1')).toMatchObject({ SegmentLeft: 0, LastWrittenTxId: 12, ConflictFiles: 0 })
})

test('a JournalNode does not finalize a segment that was overwritten just before', async () => {
  const { cluster, sim, writer, restore, write } = await start({ isSynced: false })
  await write(4, 6)
  restore('jn1')
  await writer.write(7)
  await writer.run(journal => journal.finalizeLogSegment(1, 7))
  await sim.runFor(200)
  expect(ALL.map(host => cluster.segments(host)[0])).toEqual([
    OPEN,
    finalizedName(1, 7),
    finalizedName(1, 7),
  ])
})

test.each([
  ['in place', 'overwrite'],
  ['as a new file', 'put'],
])(
  'no recovery believes a backup that arrives %s, also if another JournalNode lags',
  async (_, how) => {
    const { cluster, sim, restore, write, takeOver, has } = await start({ isSynced: false })
    sim.network.cut('nn1', 'jn2')
    await write(4, 4)
    restore('jn1', how)
    cluster.nodes.get('jn3').process.stall(2_000)
    expect((await (await takeOver()).read(1)).lastTxid).toBe(4)
    await sim.runFor(1_000)
    expect(has('jn1', finalizedName(1, 4), 4)).toBe(true)
  },
)

test('a JournalNode remembers a replaced segment when it opens its journal again', async () => {
  const { sim, restore, bean, write } = await start({ isSynced: false })
  await write(4, 6)
  restore('jn1', 'put')
  await write(7, 7)
  await sim.runFor(2_000)
  expect(bean('jn1')).toMatchObject({ OutOfUse: 0, SegmentOverwritten: 1 })
})

test('if no JournalNode has the edits, each recovery fails, and the repair is tried ever more rarely', async () => {
  const { sim, restore, bean, write, takeOver, warnings } = await start()
  await write(4, 6)
  for (const host of ALL) restore(host)
  await sim.runFor(100_000)
  expect(ALL.map(host => bean(host).SegmentOverwritten)).toEqual([1, 1, 1])
  expect(warnings.filter(text => text.includes('no good copy')).length).toBeLessThan(30)
  await expect(takeOver()).rejects.toThrow('has overwritten segment 1')
})

test('a backup with the remnant of a finalized segment is removed within seconds', async () => {
  const { cluster, sim, writer, restore, write } = await start()
  await write(4, 6)
  await writer.run(journal => journal.finalizeLogSegment(1, 6))
  await writer.segment(7, 8)
  restore('jn1')
  await sim.runFor(4_000)
  expect(cluster.segments('jn1')).toEqual([finalizedName(1, 6), inProgressName(7)])
})

const HARMLESS = {
  'a restart': ({ cluster }) => cluster.restart('jn1'),
  'a cleaner of small files': ({ sim }) =>
    sim.host('jn1').disk.remove(pathOf('VERSION'), '', sim.host('jn1')),
  'a cleaner of the open segment': ({ sim }) =>
    sim.host('jn1').disk.remove(pathOf(OPEN), '', sim.host('jn1')),
  'a copy with the same edits': ({ cluster, sim }) =>
    sim.host('jn1').disk.overwrite(pathOf(OPEN), cluster.content('jn1', OPEN)),
  'a slow disk': ({ sim }) =>
    sim.host('jn1').disk.setLatency({ minMs: 100, maxMs: 400, syncMaxMs: 3_000 }),
  'a disk that hangs': ({ sim }) => sim.schedule(sim.now + 9_000, sim.host('jn1').disk.hang()),
  'a disk that cannot read': ({ sim }) =>
    sim.host('jn1').disk.fail({ code: 'EIO', kinds: ['read'] }),
  'a full disk': ({ sim }) => sim.host('jn1').disk.fail({ code: 'ENOSPC', kinds: ['write'] }),
}

test.each(Object.keys(HARMLESS))('%s does not look like an overwritten segment', async name => {
  const world = await start()
  await HARMLESS[name](world)
  for (let txid = 4; txid < 16; txid++) {
    await world.write(txid, txid)
    await world.sim.runFor(800)
  }
  expect(world.warnings.filter(text => text.includes('overwritten'))).toEqual([])
  expect(world.bean('jn1').SegmentLeft).toBe(0)
})

/** Only jn1 has the committed edits 4 to 8, and a recovery without it ends the segment at txid 3. */
async function loseEdits() {
  const world = await start()
  const { cluster, sim, restore, write } = world
  sim.network.cut('nn1', 'jn3')
  await write(4, 9)
  cluster.kill('jn1')
  cluster.kill('jn2')
  restore('jn2')
  cluster.startNode('jn2')
  const next = await world.takeOver()
  await next.segment(4, 5)
  return { ...world, next }
}

test('a returning JournalNode keeps the only copy of committed edits, and reports it until it is moved', async () => {
  const { cluster, sim, next, bean, has, warnings } = await loseEdits()
  cluster.startNode('jn1')
  await sim.runFor(1_000)
  const kept = `${OPEN}.conflict.1`
  expect(cluster.segments('jn1')).toEqual([finalizedName(1, 3), kept])
  expect(warnings).toContainEqual(expect.stringContaining('the committed edits 4-8 are missing'))
  expect(bean('jn1').ConflictFiles).toBe(1)

  await next.run(journal => journal.finalizeLogSegment(4, 5))
  await next.segment(6, 7)
  await next.run(async journal => journal.purgeLogsOlderThan(6))
  await sim.runFor(1_000)
  expect(bean('jn1').LastWrittenTxId).toBe(7)
  await cluster.restart('jn1')
  await sim.runFor(2_000)
  expect(has('jn1', kept, 8)).toBe(true)
  expect(bean('jn1').ConflictFiles).toBe(1)
  sim.host('jn1').disk.remove(pathOf(kept), '', sim.host('jn1'))
  await sim.runFor(2_000)
  expect(bean('jn1').ConflictFiles).toBe(0)
})

test('a JournalNode that no longer knows which edits were committed keeps them until a purge', async () => {
  const { cluster, sim, next, bean, has } = await loseEdits()
  // A later writer's call has this effect, and may also have changed the committed txid.
  sim.host('jn1').disk.put(pathOf('last-promised-epoch'), new TextEncoder().encode('2\n'))
  cluster.startNode('jn1')
  await sim.runFor(1_000)
  expect(has('jn1', `${OPEN}.superseded`, 8)).toBe(true)
  expect(bean('jn1').ConflictFiles).toBe(0)
  await next.run(journal => journal.finalizeLogSegment(4, 5))
  await next.segment(6, 12)
  await next.run(journal => journal.finalizeLogSegment(6, 12))
  await next.segment(13, 14)
  await next.run(async journal => journal.purgeLogsOlderThan(13))
  await sim.runFor(1_000)
  expect(cluster.segments('jn1')).toEqual([inProgressName(13)])
})

test('a recovery that brings other edits for committed txids does not delete them', async () => {
  const { cluster, sim, writer, write, takeOver, bean, has } = await start({ isSynced: false })
  await writer.run(journal => journal.finalizeLogSegment(1, 3))
  await sim.runFor(200)
  sim.network.cut('nn1', 'jn3')
  await writer.segment(4)
  await write(5, 7)
  // jn2 returns from a backup without that segment, while jn1 is out of reach.
  cluster.kill('jn2')
  for (const name of [inProgressName(4), 'committed-txid'])
    sim.host('jn2').disk.remove(pathOf(name), '', sim.host('jn2'))
  cluster.startNode('jn2')
  sim.network.cut('nn2', 'jn1')
  const next = await takeOver()
  await next.segment(4)
  const others = [5, 6, 7, 8].map(txid => op(txid, Uint8Array.of(1, 2, 3)))
  await next.run(journal => journal.journal(5, 4, Buffer.concat(others)))
  await takeOver()
  await sim.runFor(1_000)
  expect(has('jn1', finalizedName(4, 8), 6)).toBe(false)
  expect(has('jn1', `${inProgressName(4)}.conflict.1`, 6)).toBe(true)
  expect(bean('jn1').ConflictFiles).toBe(1)
})

test.each([false, true])('abandoned edits are no conflict (with a restart: %s)', async restarts => {
  const { cluster, sim, writer, bean, takeOver } = await start()
  for (const host of ['jn2', 'jn3']) sim.network.cut('nn1', host)
  writer.begin(journal => journal.journal(4, 6, ops(4, 6)))
  await sim.runFor(200)
  sim.network.cut('nn2', 'jn1')
  const next = await takeOver()
  await next.segment(4, 5)
  await next.run(journal => journal.finalizeLogSegment(4, 5))
  // The new writer raises the committed txid into the abandoned edits, and its segment stays empty.
  sim.network.healAll()
  await sim.runFor(30_000)
  await next.run(journal => journal.startLogSegment(6, -67))
  await sim.runFor(200)
  expect(bean('jn1')).toMatchObject({ CommittedTxId: 5, LastWriterEpoch: 2 })
  if (restarts) await cluster.restart('jn1')
  await sim.runFor(130_000)
  expect(cluster.segments('jn1')).toContain(`${OPEN}.superseded`)
  expect(bean('jn1').ConflictFiles).toBe(0)
})

test.each([
  ['has no room for a second copy', { code: 'ENOSPC', kinds: ['append'], pathPart: '.part' }],
  ['has no hard links', { code: 'ENOTSUP', kinds: ['link'] }],
  ['has a policy that forbids hard links', { code: 'EACCES', kinds: ['link'] }],
])('a JournalNode keeps the edits and catches up if its disk %s', async (_, fault) => {
  const { cluster, sim, has } = await loseEdits()
  sim.host('jn1').disk.fail(fault)
  cluster.startNode('jn1')
  await sim.runFor(1_000)
  expect(cluster.segments('jn1')).toEqual([finalizedName(1, 3), `${OPEN}.conflict.1`])
  expect(has('jn1', `${OPEN}.conflict.1`, 8)).toBe(true)
})

test('a copy that fails leaves the segment as it was, and takes no space', async () => {
  const { cluster, sim, has } = await loseEdits()
  sim.host('jn1').disk.fail({ code: 'ENOTSUP', kinds: ['link'] })
  sim.host('jn1').disk.fail({ code: 'ENOSPC', kinds: ['append'], pathPart: '.part' })
  cluster.startNode('jn1')
  await sim.runFor(1_000)
  expect(cluster.files('jn1').filter(name => name.startsWith('edits'))).toEqual([OPEN])
  expect(has('jn1', OPEN, 8)).toBe(true)
})

test('a journal is restored after a reboot has emptied the default directory', async () => {
  const { cluster, sim, writer } = await start()
  cluster.configChanges = { whyNotCreated: 'the key is not set', majorityWaitMsMax: 0 }
  sim.host('jn1').disk.wipe()
  await cluster.restart('jn1')
  await sim.runFor(5_000)
  await writer.run(journal => journal.finalizeLogSegment(1, 3))
  await writer.segment(4, 5)
  await sim.runFor(10_000)
  expect(cluster.segments('jn1')).toContain(finalizedName(1, 3))
})

/** jn3 lacks the edits 4 to 6, jn1 is down, and jn2 has noticed that a backup has removed them. */
async function overwriteSecondCopy() {
  const world = await start()
  const { cluster, sim, restore, write } = world
  sim.network.cut('nn1', 'jn3')
  await write(4, 6)
  cluster.kill('jn1')
  restore('jn2')
  await sim.runUntil(() => sim.host('jn2').disk.hasDurableName(pathOf('overwritten-segment')))
  return world
}

test('a JournalNode remembers an overwritten segment after a power loss, until it is repaired', async () => {
  const { cluster, sim, bean, takeOver } = await overwriteSecondCopy()
  sim.host('jn2').crash()
  sim.host('jn2').restart()
  cluster.startNode('jn2')
  await expect(takeOver()).rejects.toThrow()
  expect(bean('jn2').SegmentOverwritten).toBe(1)
  cluster.startNode('jn1')
  await sim.runUntil(() => bean('jn2').SegmentOverwritten === 0)
  cluster.kill('jn1')
  await cluster.restart('jn2')
  expect((await (await takeOver()).read(1)).lastTxid).toBe(6)
  expect(cluster.files('jn2')).not.toContain('overwritten-segment')
})

test('a format ends the memory of an overwritten segment', async () => {
  const { cluster, sim, writer, restore, write, bean } = await start({ isSynced: false })
  await write(4, 6)
  restore('jn1')
  await sim.runFor(2_000)
  expect(cluster.files('jn1')).toContain('overwritten-segment')
  writer.process.kill()
  await (await cluster.writer()).run(journal => journal.format(true))
  await sim.runFor(2_000)
  expect(cluster.files('jn1')).not.toContain('overwritten-segment')
  expect(bean('jn1').SegmentOverwritten).toBe(0)
})

test.each([
  ['its own disk', true, 'restart this JournalNode, so that it opens'],
  ['an empty disk', false, undefined],
])('a journal is not restored below a missing mount, until %s is there', async (_, isOwn, why) => {
  const { cluster, sim, writer, restore } = await start()
  cluster.configChanges = { majorityWaitMsMax: 0 }
  cluster.missingMounts.set('jn1', '/edits')
  sim.host('jn1').disk.wipe()
  await cluster.restart('jn1')
  const waitsFor = () => cluster.nodes.get('jn1').node.journals.get('j').state.waitsFor
  const roll = async (firstTxid, lastTxid) => {
    await sim.runFor(5_000)
    await writer.run(journal => journal.finalizeLogSegment(firstTxid, lastTxid))
    await writer.segment(lastTxid + 1, lastTxid + 2)
    await sim.runFor(10_000)
  }
  await roll(1, 3)
  expect(sim.host('jn1').disk.paths()).toEqual([])
  expect(waitsFor()).toContain('/edits is not mounted')

  cluster.missingMounts.clear()
  if (isOwn) restore('jn1', 'put')
  await roll(4, 5)
  expect(waitsFor()).toEqual(why && expect.stringContaining(why))
  expect(cluster.segments('jn1').includes(finalizedName(4, 5))).toBe(!isOwn)
})

test('a conflict between finalized segments is reported until the odd JournalNode is emptied', async () => {
  const { cluster, sim, writer, restore, write, takeOver, bean } = await start()
  sim.network.cut('nn1', 'jn3')
  await write(4, 9)
  await writer.run(journal => journal.finalizeLogSegment(1, 9))
  cluster.kill('jn1')
  cluster.kill('jn2')
  sim.host('jn2').disk.wipe()
  restore('jn2', 'put')
  cluster.startNode('jn2')
  await (await takeOver()).segment(4, 5)
  cluster.startNode('jn1')
  await sim.runFor(1_000)
  expect(bean('jn1')).toMatchObject({ ConflictSegment: '1-9', ConflictPeerSegment: '1-3' })
  await sim.runFor(250_000)
  expect(ALL.map(host => bean(host).SegmentConflict)).toEqual([1, 1, 1])

  sim.host('jn1').disk.wipe()
  await cluster.restart('jn1')
  await sim.runFor(25_000)
  expect(ALL.map(host => bean(host).SegmentConflict)).toEqual([0, 0, 0])
})

test('a single edit that the copy of a peer lacks is kept', async () => {
  const { cluster, sim, writer, takeOver, has } = await start()
  for (const host of ['jn2', 'jn3']) sim.network.cut('nn1', host)
  writer.begin(journal => journal.journal(4, 1, ops(4, 1)))
  await sim.runFor(200)
  cluster.kill('jn1')
  sim.network.cut('nn2', 'jn1')
  await (await takeOver()).segment(4, 5)
  cluster.startNode('jn1')
  await sim.runUntil(() => cluster.segments('jn1').includes(finalizedName(1, 3)))
  expect(has('jn1', `${OPEN}.superseded`, 4)).toBe(true)
})
