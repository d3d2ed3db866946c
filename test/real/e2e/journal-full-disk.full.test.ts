import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import type { QuorumJournal } from '@baton/journal'
import { QuorumError } from '@baton/journal'
import { afterEach, expect, test } from 'vitest'
import { Teardown, until } from '../../support/child.ts'
import { editOp } from '../../support/edit-ops.ts'
import {
  JournalNodeProcess,
  journalWriter,
  writeSegment,
} from '../../support/journal-node-process.ts'
import { temporaryDirectory } from '../../support/paths.ts'
import { FileLimit } from '../../support/file-limit.ts'
import { SmallDisk } from '../../support/small-disk.ts'

/*
 * Runs JournalNodes on a full file system, and under a file size limit. If mounting is not allowed,
 * both cases use the file size limit. The writer must get an error and lose no acknowledged edit.
 * The JournalNode must keep running, and serve again once there is space.
 */
const MIB = 1024 * 1024
const JOURNAL = 'ns1'
const BODY_BYTES = 50_000
/** This many edits do not fit on the disk. */
const EDITS_MAX = 200
/**
 * The last txid of the first segment in the test with three JournalNodes. It does not fit on the
 * small disk.
 */
const LAST = 60

const teardown = new Teardown()
afterEach(() => teardown.run())

interface Stage {
  readonly nodes: readonly JournalNodeProcess[]
  /** The disk of the first JournalNode. */
  readonly disk: Pick<SmallDisk, 'fill' | 'makeRoom'>
}

const KINDS = ['a full file system', 'a file size limit'] as const
type Kind = (typeof KINDS)[number]

/** A full file system gives ENOSPC, and a file size limit gives EFBIG. */
const NO_ROOM = /ENOSPC|EFBIG/

/** Returns undefined if mounting is not allowed. */
function smallDisk(path: string): Promise<SmallDisk | undefined> {
  return SmallDisk.create(path, 8 * MIB).catch(() => undefined)
}

async function stage(kind: Kind, count: number): Promise<Stage> {
  const directory = temporaryDirectory('journal-full-disk')
  teardown.add(directory.remove)
  const mount = join(directory.path, 'disk')
  mkdirSync(mount)
  const mounted = kind === 'a full file system' ? await smallDisk(mount) : undefined
  teardown.add(() => mounted?.close())
  const nodes: JournalNodeProcess[] = []
  for (let index = 0; index < count; index += 1) {
    const own = join(directory.path, `jn${index}`)
    mkdirSync(own)
    const wrap = mounted === undefined ? {} : { wrap: mounted.command.bind(mounted) }
    const small = index === 0 ? { edits: join(mount, 'edits'), ...wrap } : {}
    const options = { directory: own, teardown, ...small }
    const node = await JournalNodeProcess.create(options)
    await node.start()
    nodes.push(node)
  }
  return { nodes, disk: mounted ?? new FileLimit(() => nodes[0]?.child.pid ?? 0) }
}

function writerOf(
  nodes: readonly JournalNodeProcess[],
  onRollWanted = (): void => {},
): QuorumJournal {
  const addresses = nodes.map(({ rpc }) => rpc)
  const writer = journalWriter(addresses, JOURNAL, { onRollWanted })
  teardown.add(() => writer.close())
  return writer
}

const body = (txid: number): Buffer => Buffer.alloc(BODY_BYTES, `edit ${txid} `)

/** Writes edits until one is refused. Returns the last acknowledged txid and the error. */
async function fillUp(
  writer: QuorumJournal,
  firstTxid: number,
): Promise<{ readonly lastTxid: number; readonly error: QuorumError }> {
  for (let txid = firstTxid; txid < firstTxid + EDITS_MAX; txid += 1) {
    try {
      await writer.journal(txid, 1, editOp(txid, body(txid)))
    } catch (error) {
      if (error instanceof QuorumError) return { lastTxid: txid - 1, error }
      throw error
    }
  }
  throw new Error(`${EDITS_MAX} edits found room`)
}

/**
 * Checks that every edit from txid 2 to `lastTxid` has its acknowledged body. Returns the journal's
 * last txid.
 */
async function expectEdits(writer: QuorumJournal, lastTxid: number): Promise<number> {
  const found: Buffer[] = []
  const options = { inProgressOk: true, onlyDurable: false }
  const last = await writer.readEdits(2, options, ({ records }) => {
    found.push(Buffer.from(records))
  })
  expect(last).toBeGreaterThanOrEqual(lastTxid)
  const all = Buffer.concat(found)
  let at = 0
  for (let txid = 2; txid <= lastTxid; txid += 1) {
    const wanted = editOp(txid, body(txid))
    expect(all.subarray(at, at + wanted.length).equals(wanted), `txid ${txid}`).toBe(true)
    at += wanted.length
  }
  return last
}

async function state(node: JournalNodeProcess): Promise<Readonly<Record<string, unknown>>> {
  const name = encodeURIComponent(`Hadoop:service=JournalNode,name=Journal-${JOURNAL}`)
  const { beans } = (await (await node.get(`/jmx?qry=${name}`)).json()) as { beans: object[] }
  return (beans[0] ?? {}) as Record<string, unknown>
}

async function isRefusedAtFull(
  nodes: readonly JournalNodeProcess[],
  disk: Stage['disk'],
): Promise<boolean> {
  await disk.fill(0)
  const refusal = await writerOf(nodes)
    .recoverUnfinalizedSegments()
    .then(
      () => undefined,
      (reason: unknown) => String(reason),
    )
  if (refusal !== undefined) expect(refusal).toMatch(NO_ROOM)
  return refusal !== undefined
}

test.each<Kind>(['a full file system', 'a file size limit'])(
  'a single JournalNode that cannot write because of %s refuses new edits, and the next writer finds every acknowledged edit',
  async kind => {
    const { nodes, disk } = await stage(kind, 1)
    const [node] = nodes
    if (node === undefined) throw new Error('one was started')
    const first = writerOf(nodes)
    await first.format(false)
    await first.recoverUnfinalizedSegments()
    await writeSegment(first, 1, 1)
    await disk.fill(4 * MIB)
    const { lastTxid, error } = await fillUp(first, 2)
    expect(lastTxid).toBeGreaterThan(20)
    expect(error.message).toMatch(/java\.io\.IOException: append failed: /)
    expect(error.message).toMatch(NO_ROOM)
    expect(error.message).toContain(join(node.edits, JOURNAL, 'current', 'edits_inprogress'))
    // Now not even a new epoch can be stored, so the JournalNode must not promise one. The failed
    // write may free some space, so the disk is filled again until the epoch is refused.
    await until('a promise finds no room', () => isRefusedAtFull(nodes, disk))
    expect(node.child.exitCode, node.child.log).toBeUndefined()
    expect((await node.get(`/getJournal?jid=${JOURNAL}&segmentTxId=1`)).status).toBe(200)
    await expectEdits(writerOf(nodes), lastTxid)
    await disk.makeRoom()
    const second = writerOf(nodes)
    await second.recoverUnfinalizedSegments()
    const last = await expectEdits(second, lastTxid)
    await writeSegment(second, last + 1, 1)
    await second.journal(last + 2, 1, editOp(last + 2, body(last + 2)))
    await second.finalizeLogSegment(last + 1, last + 2)
    expect(node.child.exitCode).toBeUndefined()
  },
)

test.each(KINDS)(
  'a JournalNode that dropped out because of %s rejoins the quorum once it has space',
  async kind => {
    const { nodes, disk } = await stage(kind, 3)
    const [node] = nodes
    if (node === undefined) throw new Error('three were started')
    let rollsWanted = 0
    const writer = writerOf(nodes, () => (rollsWanted += 1))
    await writer.format(false)
    await writer.recoverUnfinalizedSegments()
    await writeSegment(writer, 1, 1)
    await disk.fill(2 * MIB)
    for (let txid = 2; txid <= LAST; txid += 1) {
      await writer.journal(txid, 1, editOp(txid, body(txid)))
    }
    expect(node.child.log).toMatch(NO_ROOM)
    expect(node.child.exitCode, node.child.log).toBeUndefined()
    expect(Number((await state(node))['LastWrittenTxId'])).toBeLessThan(LAST)
    await disk.makeRoom()
    await until('it is back', () => rollsWanted > 0)
    await writer.finalizeLogSegment(1, LAST)
    await writeSegment(writer, LAST + 1, 2)
    await until('it writes again', async () => (await state(node))['LastWrittenTxId'] === LAST + 2)
    // The recovered JournalNode counts for the majority again, so another one may fail.
    await nodes[1]?.child.kill()
    await writer.journal(LAST + 3, 1, editOp(LAST + 3))
    await writer.finalizeLogSegment(LAST + 1, LAST + 3)
    await expectEdits(writer, LAST)
  },
)
