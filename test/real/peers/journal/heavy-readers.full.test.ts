/**
 * Sends bursts of calls to a JournalNode that runs only a fifth of the time. The waits of writes and
 * lease probes are measured in its processor time, so that other work on the machine does not count.
 */
import { readFileSync } from 'node:fs'
import { get } from 'node:http'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { IpcClient, QJournalProtocol } from '@baton/hadoop'
import { httpFetch, QuorumJournal } from '@baton/journal'
import { createNodeRuntime } from '@baton/runtime/node'
import { afterEach, expect, test } from 'vitest'
import { beginSegment, fillSegment } from '../../../bench/journal-edits.ts'
import { openLargeBatches } from '../../../bench/journal-load.ts'
import { JournalRig } from '../../../bench/journal-rig.ts'
import { Teardown } from '../../../support/child.ts'
import {
  TimedWriter,
  writeBacklog,
  writeEpochs,
  writeIdleSegment,
  writeVersion,
} from '../../../support/journal-backlog.ts'
import { NAMESPACE } from '../../../support/journal-node-process.ts'
import { kerberosSite, startRealm } from '../../../support/kerberos-cluster.ts'

/** With a fifth of a core, this is the second that a controller gives a lease probe. */
const WAIT_CPU_MS_MAX = 200
const RESIDENT_MB_MAX = 250
/** Stops a process for 80 ms whenever it has run for about 20 ms, as a container's limit does. */
const THROTTLE = `while read ns _ </proc/$0/schedstat; do
  if ((ns - used > 15000000)); then used=$ns; kill -STOP $0; sleep 0.08; kill -CONT $0; fi
  sleep 0.02
done`
const OPEN_TXID = 100_001
const LONG = { rpcTimeoutMs: 300_000 }
const jid = { identifier: 'ns' }
const { getJournalState, getJournaledEdits, getEditLogManifest } = QJournalProtocol
const runtime = createNodeRuntime()

let teardown: Teardown
afterEach(() => teardown.run())

const times = (count, work) => Promise.all(Array.from({ length: count }, work))

/** Returns a function that makes calls on a connection of its own, and returns the answers' sizes. */
function connect({ address, logIn }: JournalRig) {
  const client = new IpcClient(runtime, { user: 'hdfs', ...(logIn && { logIn }) })
  teardown.add(() => client.close())
  return (method, request = {}) =>
    client.call(
      address,
      { ...method, decodeResponse: bytes => bytes.length },
      { jid, ...request },
      LONG,
    )
}

async function callAtOnce(rig, connectionCount, method, request) {
  const calls = await times(connectionCount, () => connect(rig))
  await Promise.all(calls.map(call => call(getJournalState)))
  return (await Promise.all(calls.map(call => times(3, () => call(method, request))))).flat()
}

function download(url: string): Promise<number> {
  return new Promise((resolve, reject) => {
    get(url, response => {
      let size = 0
      response.on('data', bytes => (size += bytes.length)).on('end', () => resolve(size))
      response.on('error', reject)
    }).on('error', reject)
  })
}

/** Writes batches to a second journal, and returns their sizes. */
async function writeLargeBatches({ address, logIn }: JournalRig): Promise<number[]> {
  const batches = await openLargeBatches(address, logIn)
  teardown.add(() => batches.close())
  const sizes: number[] = []
  while (sizes.length < 20) sizes.push(await batches.write().then(() => 500_000))
  return sizes
}

const EDITS = { sinceTxId: OPEN_TXID, maxTxns: 5_000 }
const BURSTS = {
  'cached edits': {
    bytesMin: 990_000,
    send: rig => callAtOnce(rig, 100, getJournaledEdits, EDITS),
  },
  'encrypted edits': {
    protection: 'privacy',
    bytesMin: 990_000,
    send: rig => callAtOnce(rig, 5, getJournaledEdits, EDITS),
  },
  'large encrypted writes': {
    protection: 'privacy',
    bytesMin: 500_000,
    send: writeLargeBatches,
  },
  'long manifests': {
    segmentCount: 10_000,
    bytesMin: 100_000,
    send: rig => callAtOnce(rig, 50, getEditLogManifest, { sinceTxId: 0 }),
  },
  downloads: {
    bytesMin: 1.5e6,
    send: rig =>
      times(190, () => download(`${rig.httpUrl}/getJournal?jid=ns&segmentTxId=${OPEN_TXID}`)),
  },
  'Kerberos logins': {
    protection: 'authentication',
    bytesMin: 1,
    send: rig => times(300, () => connect(rig)(getJournalState)),
  },
}

async function start({ protection, segmentCount = 1 }) {
  const site = protection ? kerberosSite(await startRealm(teardown), protection) : {}
  const cache = {
    'dfs.ha.tail-edits.in-progress': 'true',
    'dfs.journalnode.edit-cache-size.bytes': '8000000',
  }
  const rig = await JournalRig.create('baton', { ...site, hdfs: { ...site.hdfs, ...cache } })
  teardown.add(() => rig.stop())
  const current = join(rig.directory, 'edits/ns/current')
  writeBacklog(current, segmentCount)
  writeIdleSegment(current, OPEN_TXID - 2, OPEN_TXID - 1)
  writeEpochs(current)
  writeVersion(current)
  await rig.restart()
  const { address, logIn } = rig
  const journal = new QuorumJournal({
    runtime,
    journalNodes: [address],
    journalId: 'ns',
    namespace: NAMESPACE,
    user: 'hdfs',
    transfer: httpFetch(runtime),
    ...(logIn && { logIn }),
  })
  teardown.add(() => journal.close())
  await journal.recoverUnfinalizedSegments()
  await beginSegment(journal, OPEN_TXID)
  const lastTxid = await fillSegment(journal, OPEN_TXID + 1, 1.5e6)
  return { rig, writer: new TimedWriter(journal, lastTxid + 1, rig.pid) }
}

test.for(Object.entries(BURSTS))(
  'writes and lease probes go on during a burst of %s',
  async ([, burst], { annotate }) => {
    teardown = new Teardown()
    const { rig, writer } = await start(burst)
    const proc = name => readFileSync(`/proc/${rig.pid}/${name}`, 'utf8')
    const cpuMs = () => Number.parseInt(proc('schedstat')) / 1e6
    const call = connect(rig)
    await call(getJournalState)
    const command = ['bash', '-c', THROTTLE, String(rig.pid)]
    teardown.start({ name: 'throttle', command, logFile: join(rig.directory, 'throttle.log') })
    let sizes: number[] | undefined
    const probes = { longestMs: 0, longestCpuMs: 0 }
    const probe = async () => {
      for (; sizes === undefined; await sleep(10)) {
        const [sentMs, before] = [performance.now(), cpuMs()]
        await call(getJournalState, { isLeaseProbe: true })
        probes.longestMs = Math.max(probes.longestMs, performance.now() - sentMs)
        probes.longestCpuMs = Math.max(probes.longestCpuMs, cpuMs() - before)
      }
    }
    const [writes] = await Promise.all([
      writer.during(async () => (sizes = await burst.send(rig))),
      probe(),
    ])
    const residentMB = Number(/VmHWM:\s*(\d+)/.exec(proc('status'))[1]) / 1_000
    await annotate(JSON.stringify({ writes, probes, residentMB }))
    expect(sizes.filter(size => size < burst.bytesMin)).toEqual([])
    expect(probes.longestCpuMs).toBeLessThan(WAIT_CPU_MS_MAX)
    expect(writes.longestCpuMs).toBeLessThan(WAIT_CPU_MS_MAX)
    expect(residentMB).toBeLessThan(RESIDENT_MB_MAX)
  },
)
