/** Benchmarks of a standalone server: a large tree, and many sessions. */
import { Xid } from '@baton/jute'
import { until } from '../support/child.ts'
import { getDataFrame, pingFrame, setDataFrame, watchFrame } from '../support/load/frames.ts'
import { newSessionMs } from '../support/load/new-session.ts'
import { RawConnection } from '../support/load/raw-connection.ts'
import type { Figure } from './ensemble-figures.ts'
import type { EnsembleRig } from './ensemble-rig.ts'
import { median } from './statistics.ts'

const ZNODES = 1_000_000
/**
 * The number of create requests that may be in flight on each connection while the tree is filled.
 */
const FILLING_MAX = 256
const READ_EVERY_MS = 1
const SESSIONS = 10_000
const CONNECTING_MAX = 200
const MANY_WATCHES = { sessions: 100, paths: 100_000, batch: 1_000, batchesInFlight: 2 }
const CHANGES = 5
const SESSION_TIMEOUT_MS = 40_000
const PING_EVERY_MS = 10_000
/** The znode that all sessions watch. It exists on every server, so nothing has to create it. */
const WATCHED = '/zookeeper'

export const ALONE_FIGURES: Readonly<Record<string, Figure>> = {
  million: {
    rows: [
      {
        name: '1,000,000 znodes of 100 bytes: memory once they are made',
        unit: 'MB',
        goal: '0.3 x',
      },
      { name: 'the same: longest wait of a reader meanwhile', unit: 'ms', goal: '20 ms' },
      { name: 'the same: from a restart to a session', unit: 'ms', goal: '0.35 x' },
    ],
    on: 'alone',
    measure: million,
  },
  watches: {
    rows: [
      { name: '10,000 sessions watch one znode: until all are told', unit: 'ms', goal: '0.5 x' },
      { name: 'the same: memory of the server', unit: 'MB', goal: '' },
    ],
    on: 'alone',
    measure: watches,
  },
  manyWatches: {
    rows: [
      { name: '10,000,000 watches, 100 on each path: memory', unit: 'MB', goal: '' },
      { name: 'the same: time to set them', unit: 'ms', goal: '' },
      { name: 'the same: longest wait of a reader meanwhile', unit: 'ms', goal: '' },
    ],
    on: 'alone',
    java: ['-Xmx4g'],
    measure: manyWatches,
  },
}

async function million(rig: EnsembleRig): Promise<readonly number[]> {
  const [server] = rig.ensemble.servers
  if (server === undefined) throw new Error('there is no server')
  server.start()
  await rig.ensemble.serving()
  const reader = await Reader.start(rig)
  await rig.fill(ZNODES, 100, FILLING_MAX)
  const waitMs = reader.stop()
  const [memoryMb = Number.NaN] = rig.memoryMb()
  await server.stop()
  server.start()
  return [memoryMb, waitMs, await newSessionMs(server.client, 300_000)]
}

/**
 * A client that measures the longest time that a read has to wait for its answer. It sends one read
 * at a time, with a short pause in between.
 */
class Reader {
  readonly #link: RawConnection
  #sentAt = 0
  #longestMs = 0
  #timer: NodeJS.Timeout | undefined

  private constructor(link: RawConnection) {
    this.#link = link
    link.onReply = () => {
      this.#longestMs = Math.max(this.#longestMs, performance.now() - this.#sentAt)
      this.#timer = setTimeout(() => this.#ask(), READ_EVERY_MS)
    }
    this.#ask()
  }

  static async start(rig: EnsembleRig): Promise<Reader> {
    return new Reader(await connected(rig))
  }

  #ask(): void {
    this.#sentAt = performance.now()
    this.#link.write(getDataFrame(WATCHED, 1))
  }

  /** Stops reading, and returns the longest wait for an answer. */
  stop(): number {
    clearTimeout(this.#timer)
    if (this.#link.isClosed) throw new Error('the reader lost its connection')
    this.#link.destroy()
    return this.#longestMs
  }
}

async function connected(rig: EnsembleRig): Promise<RawConnection> {
  const [address] = rig.ensemble.clients
  if (address === undefined) throw new Error('there is no server')
  const link = new RawConnection(address, { sessionTimeoutMs: SESSION_TIMEOUT_MS })
  await link.granted
  return link
}

async function watches(rig: EnsembleRig): Promise<readonly number[]> {
  for (const server of rig.ensemble.servers) server.start()
  await rig.ensemble.serving()
  const links: RawConnection[] = []
  const pings = setInterval(() => {
    for (const link of links) link.write(pingFrame())
  }, PING_EVERY_MS)
  try {
    while (links.length < SESSIONS) {
      const some = Array.from({ length: CONNECTING_MAX }, () => connected(rig))
      links.push(...(await Promise.all(some)))
    }
    const took: number[] = []
    for (let change = 0; change < CHANGES; change++) took.push(await notifyAllMs(rig, links))
    const [memoryMb = Number.NaN] = rig.memoryMb()
    return [median(took), memoryMb]
  } finally {
    clearInterval(pings)
    for (const link of links) link.destroy()
  }
}

/**
 * Sets a watch on one znode in every session, and then writes that znode. Returns the time until
 * the last session has received its watch event.
 */
async function notifyAllMs(rig: EnsembleRig, links: readonly RawConnection[]): Promise<number> {
  let [armed, told] = [0, 0]
  let toldAt = 0
  for (const link of links) {
    link.onReply = xid => {
      if (xid > 0) armed += 1
      else if (xid === Xid.notification && ++told === links.length) toldAt = performance.now()
    }
    link.write(getDataFrame(WATCHED, 1, true))
  }
  const stillThere = (): void => {
    const lost = links.filter(link => link.isClosed).length
    if (lost > 0) throw new Error(`${lost} of ${links.length} sessions were lost`)
  }
  await until('all watches are set', () => (stillThere(), armed === links.length))
  const writer = await connected(rig)
  const from = performance.now()
  writer.write(setDataFrame(WATCHED, Buffer.alloc(100), 1))
  await until('all sessions are told', () => (stillThere(), told === links.length))
  writer.destroy()
  return toldAt - from
}

/** Lets every session watch the same znodes. They do not exist, so only the watches take memory. */
async function manyWatches(rig: EnsembleRig): Promise<readonly number[]> {
  const { sessions, paths, batch } = MANY_WATCHES
  for (const server of rig.ensemble.servers) server.start()
  await rig.ensemble.serving()
  const frames = Array.from({ length: paths }, (_, at) => watchFrame(`/services/orders/${at}`, 1))
  const batches = Array.from({ length: paths / batch }, (_, at) =>
    Buffer.concat(frames.slice(at * batch, (at + 1) * batch)),
  )
  const links = await Promise.all(Array.from({ length: sessions }, () => connected(rig)))
  const pings = setInterval(() => links.forEach(link => link.write(pingFrame())), PING_EVERY_MS)
  try {
    const reader = await Reader.start(rig)
    const from = performance.now()
    for (const link of links) await sendBatches(link, batches)
    const tookMs = performance.now() - from
    if (links.some(link => link.isClosed)) throw new Error('a session was lost')
    return [rig.memoryMb()[0] ?? Number.NaN, tookMs, reader.stop()]
  } finally {
    clearInterval(pings)
    for (const link of links) link.destroy()
  }
}

function sendBatches(link: RawConnection, batches: readonly Buffer[]): Promise<void> {
  const { batch, batchesInFlight } = MANY_WATCHES
  return new Promise((resolve, reject) => {
    let answered = 0
    link.onClose = cause => reject(new Error(cause))
    link.onReply = xid => {
      if (xid < 0 || ++answered % batch !== 0) return
      const next = batches[answered / batch + batchesInFlight - 1]
      if (next !== undefined) link.write(next)
      if (answered === batch * batches.length) resolve()
    }
    for (const first of batches.slice(0, batchesInFlight)) link.write(first)
  })
}
