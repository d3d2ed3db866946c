import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Configuration } from '@baton/hadoop'
import { silentLogger } from '@baton/runtime'
import type { Address, Logger } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { freePorts } from '@baton/runtime/node/free-ports'
import { FetchError, httpFetch, QuorumJournal, type JournalNode } from '../index.ts'
import { readJournalNodeConfig } from '../index.ts'
import type { SegmentFetch } from '../index.ts'
import { NAMESPACE, op, segmentOps, startOp } from '../../test/journal-world.ts'
import { startTestJournalNode } from '../../test/test-journal-node.ts'

/* Checks what a JournalNode reports at each step of its restoration after a disk loss. */
const JOURNAL = 'ns1'
/** This size makes a segment large enough that its download arrives in several pieces. */
const LARGE_BYTES = 600_000
/** The size of segment 4-5: the header, the start op and the large op. */
const SEGMENT_BYTES = 8 + 17 + 17 + LARGE_BYTES
/** The size of an in-progress segment, including its padding. */
const IN_PROGRESS_BYTES = 1024 * 1024
/** A timeout that is long enough for a busy machine. */
const IN_TIME = { timeout: 60_000 }

const runtime = createNodeRuntime()
const running = new Set<JournalNode>()
const told: string[] = []
let ports: readonly number[]
let root: string

/** Holds a download back until the test releases it. */
class Gate {
  #open: (() => void)[] = []
  #arrived: (() => void)[] = []
  #waitingCount = 0
  isFree = false

  async pass(): Promise<void> {
    if (this.isFree) return
    this.#waitingCount += 1
    for (const arrive of this.#arrived.splice(0)) arrive()
    await new Promise<void>(resolve => this.#open.push(resolve))
    this.#waitingCount -= 1
  }

  async arrived(): Promise<void> {
    if (this.#waitingCount === 0) await new Promise<void>(resolve => this.#arrived.push(resolve))
  }

  free(): void {
    this.isFree = true
    for (const open of this.#open.splice(0)) open()
  }
}

const gate = new Gate()
const refused: string[] = []
/** Refuses the first request for segment 1, and pauses in the middle of segment 4. */
const gatedFetch: SegmentFetch = async (url, limits, onBytes) => {
  if (url.includes('segmentTxId=1&') && refused.length === 0) {
    refused.push(new URL(url).host)
    throw new FetchError(`${url}: it answered 500 Server Error`, 500)
  }
  await httpFetch(runtime)(url, limits, async bytes => {
    await onBytes(bytes)
    if (url.includes('segmentTxId=4&')) await gate.pass()
  })
}

function loggerInto(lines: string[]): Logger {
  const take = (fields: object, text: string): void => {
    lines.push(`${text} ${JSON.stringify(fields)}`)
  }
  const all = { debug: take, info: take, warn: take, error: take }
  return { ...all, child: () => loggerInto(lines) }
}

async function start(
  index: number,
  logger: Logger,
  fetch: SegmentFetch,
  { majorityWaitMsMax = 0, isRestored = true } = {},
): Promise<JournalNode> {
  const quorum = ports.map(port => `127.0.0.1:${port}`).join(';')
  const conf = Configuration.fromEntries([
    ['dfs.journalnode.edits.dir', join(root, String(index))],
    ['dfs.journalnode.rpc-address', `127.0.0.1:${ports[index]}`],
    ['dfs.journalnode.http-address', '127.0.0.1:0'],
    ['dfs.journalnode.sync.interval', '50'],
    ['dfs.namenode.shared.edits.dir', `qjournal://${quorum}/${JOURNAL}`],
  ])
  const config = { ...readJournalNodeConfig(conf), majorityWaitMsMax, isRestored }
  const node = await startTestJournalNode({ runtime: { ...runtime, logger }, config, fetch })
  running.add(node)
  return node
}

async function stop(node: JournalNode): Promise<void> {
  running.delete(node)
  await node.stop()
}

function writerTo(journalNodes: readonly Address[]): QuorumJournal {
  return new QuorumJournal({
    runtime,
    journalNodes,
    journalId: JOURNAL,
    namespace: NAMESPACE,
    user: 'hdfs',
    transfer: httpFetch(runtime),
  })
}

/** Writes and finalizes the segments 1-3 and 4-5 on these JournalNodes. */
async function write(journalNodes: readonly Address[]): Promise<void> {
  const writer = writerTo(journalNodes)
  await writer.format(false)
  await writer.recoverUnfinalizedSegments()
  await writer.startLogSegment(1, -67)
  await writer.journal(1, 1, startOp(1))
  await writer.journal(2, 2, segmentOps(1, 3).subarray(17))
  await writer.finalizeLogSegment(1, 3)
  await writer.startLogSegment(4, -67)
  await writer.journal(4, 1, startOp(4))
  await writer.journal(5, 1, op(5, new Uint8Array(LARGE_BYTES)))
  await writer.finalizeLogSegment(4, 5)
  writer.close()
}

/** Starts a new writer, which begins its first segment. */
async function beginSegment(journalNodes: readonly Address[], txid = 6): Promise<void> {
  const writer = writerTo(journalNodes)
  await writer.recoverUnfinalizedSegments()
  await writer.startLogSegment(txid, -67)
  await writer.journal(txid, 1, startOp(txid))
  writer.close()
}

let first: JournalNode
let second: JournalNode
let blank: JournalNode

beforeAll(async () => {
  root = mkdtempSync(join(tmpdir(), 'baton-journal-restoring-'))
  ports = await freePorts(3)
  first = await start(0, silentLogger, httpFetch(runtime))
  second = await start(1, silentLogger, httpFetch(runtime))
  await write([first.rpcAddress, second.rpcAddress])
  await stop(second)
})

afterAll(async () => {
  gate.free()
  for (const node of running) await stop(node)
  rmSync(root, { recursive: true, force: true })
})

async function see(target: string): Promise<string> {
  const { host, port } = blank.httpAddress
  return (await fetch(`http://${host}:${port}${target}`)).text()
}

async function bean(): Promise<Readonly<Record<string, unknown>> | undefined> {
  const name = `Hadoop:service=JournalNode,name=Restoration-${JOURNAL}`
  const text = await see(`/jmx?qry=${encodeURIComponent(name)}`)
  return (JSON.parse(text) as { beans: Record<string, unknown>[] }).beans[0]
}

test('if restoring is disabled, an unformatted JournalNode says so in /jmx and names the key', async () => {
  blank = await start(2, loggerInto([]), gatedFetch, { isRestored: false })
  const found = expect.stringContaining('dfs.journalnode.enable.sync.format is false') as string
  await expect.poll(bean, IN_TIME).toMatchObject({ RestorationWaitsFor: found })
  await stop(blank)
})

test('an unformatted JournalNode that cannot reach a majority to restore from reports which JournalNodes do not answer', async () => {
  blank = await start(2, loggerInto(told), gatedFetch, { majorityWaitMsMax: 3_600_000 })
  const missing = `127.0.0.1:${ports[1]}`
  await expect
    .poll(bean, IN_TIME)
    .toMatchObject({ RestorationState: 'waiting', RestorationSegments: 0 })
  expect((await bean())?.['RestorationWaitsFor']).toContain(missing)
  expect(await see('/')).toMatch(new RegExp(`waits for \\d+\\.\\d s: it is blank.*${missing}`))
  expect(await see('/prom')).toMatch(/\njournal_node_restoration_elapsed_millis\{.*\} \d+\n/)
  expect(told.join('\n')).toMatch(new RegExp(`not restored yet.*${missing}`))
})

test('a JournalNode that lost its disk reports how long it must wait before it is restored', async () => {
  second = await start(1, silentLogger, httpFetch(runtime))
  const words =
    /from the other JournalNodes 3600 s after it was found blank: until then a writer may/
  const found = expect.stringMatching(words) as string
  await expect
    .poll(bean, IN_TIME)
    .toMatchObject({ RestorationState: 'waiting', RestorationWaitsFor: found })
  expect((await bean())?.['RestorationWaitLeftMillis']).toBeGreaterThan(3_000_000)
  expect(await see('/')).toMatch(words)
  expect(await see('/prom')).toMatch(/\njournal_node_restoration_wait_left_millis\{.*\} \d{7}\n/)
  expect(told.join('\n')).toMatch(words)
  expect(refused).toEqual([])
})

test('a JournalNode that lost its disk reports that it waits for the writer to start a new segment', async () => {
  await stop(blank)
  blank = await start(2, loggerInto(told), gatedFetch)
  const found = expect.stringMatching(/has begun a new segment after txid 5: until/) as string
  await expect.poll(bean, IN_TIME).toMatchObject({ RestorationWaitsFor: found })
  expect(refused).toEqual([])
})

test('a JournalNode that is being restored reports its progress in the middle of a download', async () => {
  await beginSegment([first.rpcAddress, second.rpcAddress])
  await gate.arrived()
  const found = await bean()
  expect(found).toMatchObject({
    RestorationState: 'fetching',
    RestorationWaitsFor: '',
    RestorationSegment: '4-5',
    RestorationSegments: 3,
    RestorationSegmentsFetched: 1,
    RestorationTxns: 6,
    RestorationTxnsFetched: 3,
    RestorationSegmentBytes: SEGMENT_BYTES,
  })
  const fetched = Number(found?.['RestorationSegmentBytesFetched'])
  expect(fetched).toBeLessThan(SEGMENT_BYTES)
  expect(Number(found?.['RestorationBytesFetched'])).toBe(fetched + 8 + segmentOps(1, 3).length)
  expect(Number(found?.['RestorationElapsedMillis'])).toBeGreaterThan(0)
  const from = String(found?.['RestorationSource'])
  const words = `1 of 3 segments, now 4-5 of ${from}: ${fetched} of ${SEGMENT_BYTES} bytes`
  expect(await see('/')).toContain(words)
  const prom = await see('/prom')
  expect(prom).toMatch(/\njournal_node_restoration_segments_fetched\{.*journalid="ns1".*\} 1\n/)
  expect(prom).toContain(`} ${SEGMENT_BYTES}\n`)
  const line = told.findLast(text => text.includes('fetching a segment'))
  expect(line).toMatch(/"segments":\{"fetchedCount":\d,"totalCount":3\}/)
})

test('a restored JournalNode reports what it downloaded and how long that took', async () => {
  gate.free()
  await expect.poll(bean, IN_TIME).toMatchObject({
    RestorationState: 'restored',
    RestorationSegment: '',
    RestorationSegmentsFetched: 3,
    RestorationBytesFetched: SEGMENT_BYTES + 8 + segmentOps(1, 3).length + IN_PROGRESS_BYTES,
  })
  const { RestorationElapsedMillis } = (await bean()) ?? {}
  expect((await bean())?.['RestorationElapsedMillis']).toBe(RestorationElapsedMillis)
  expect(await see('/')).toMatch(/restored in \d+\.\d s: 3 segments, \d+ bytes/)
  const line = told.findLast(text => text.includes('restored a lost journal'))
  expect(line).toMatch(/"fetchedBytes":\d+,"elapsedMs":\d+/)
})

test('a JournalNode that is being restored downloads a segment from another peer if the first refuses', () => {
  expect(refused).toHaveLength(1)
  const line = told.find(text => text.includes('took a segment from another JournalNode'))
  expect(line).toContain(`"firstTxid":1,"lastTxid":3,"from":"127.0.0.1:${ports[1]}"`)
  expect(line).toContain(`"failed":["127.0.0.1:${ports[0]}: `)
})

test('/jmx has no Restoration bean for a journal that was formatted normally', async () => {
  const { host, port } = first.httpAddress
  const text = await (await fetch(`http://${host}:${port}/jmx`)).text()
  expect(text).not.toContain('Restoration-')
})

test('a JournalNode that could not install its downloads names the obstacle while it waits again', async () => {
  await stop(blank)
  const current = join(root, '2', JOURNAL, 'current')
  for (const name of ['VERSION', 'paxos']) rmSync(join(current, name), { recursive: true })
  writeFileSync(join(current, 'paxos'), 'not a directory')
  blank = await start(2, silentLogger, httpFetch(runtime))
  const waitsFor = async () => String((await bean())?.['RestorationWaitsFor'])
  await expect.poll(waitsFor, IN_TIME).toContain('after txid 6')
  await beginSegment([first.rpcAddress, second.rpcAddress], 7)
  await expect.poll(waitsFor, IN_TIME).toMatch(/fix this first: .*current\/paxos.*after txid 7/)
})
