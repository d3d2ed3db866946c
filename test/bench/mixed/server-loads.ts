/** The mixed loads of a single coordination server. */
import { setTimeout as sleep } from 'node:timers/promises'
import { createSecureContext } from 'node:tls'
import { decode, encode, OpCode, SetWatches, StatResponse } from '@baton/jute'
import { CLIENT_TLS } from '../../support/certificates.ts'
import { until } from '../../support/child.ts'
import { BurstClient, repeated, SESSION_TIMEOUT_MS } from '../../support/load/burst.ts'
import { createFrame, getDataFrame, requestFrame } from '../../support/load/frames.ts'
import { REPLY_HEADER_BYTES, setDataFrame, watchFrame } from '../../support/load/frames.ts'
import type { EnsembleRig } from '../ensemble-rig.ts'
import {
  askRuok,
  bystander,
  connect,
  connectPinging,
  disconnect,
  keepBusy,
  resume,
  sessionsOf,
} from './clients.ts'
import { SMALL, SMALL_READ, SMALL_WRITE } from './clients.ts'
import type { MixedLoad } from './mixed-load.ts'
import { serverStage } from './stages.ts'
import { openStuckClient } from './stuck-client.ts'
import { fillBacklog, inLoops, time, timeBeside, untilQuiet } from './timing.ts'

type ServerLoad = MixedLoad<EnsembleRig>

const EPHEMERAL_SEQUENTIAL = 3
const SHORT_SESSION_MS = 3000

const plain = serverStage({ lines: ['tickTime=100', `minSessionTimeout=${SHORT_SESSION_MS}`] })
/** The memory of these servers is measured, so they have seen no other storm. */
const fresh = serverStage()

let pathCount = 0

/** Creates znodes that no earlier run has used, and returns their paths. */
async function createZnodes(rig: EnsembleRig, count: number, value: Buffer, teardown) {
  const paths = Array.from({ length: count }, () => `/znode-${++pathCount}`)
  const [client] = await connect(rig.ensemble.clients[0], 1, teardown)
  await client.ask(paths.map(path => createFrame(path, value)))
  return paths
}

const admission: ServerLoad = {
  name: 'admission',
  title: 'N clients return to a busy server',
  usualSize: 300,
  stage: plain,
  async run(rig, size, teardown) {
    const [server] = rig.ensemble.servers
    const clients = await connect(server.client, size, teardown)
    const sessions = await sessionsOf(clients)
    disconnect(clients)
    const ask = await bystander(server.client, SMALL_READ, teardown)
    await untilQuiet(() => plain.cpuMs(rig))
    await keepBusy([server.client], teardown)
    const links = sessions.map(session => new BurstClient(server.client, undefined, { session }))
    teardown.add(() => disconnect(links))
    await fillBacklog([server], () => links.every(({ link }) => link.hasAsked), teardown)
    return timeBeside(ask, () => sessionsOf(links))
  },
}

const flood: ServerLoad = {
  name: 'flood',
  title: 'N connections send `ruok` to a busy server',
  usualSize: 300,
  stage: plain,
  async run(rig, size, teardown) {
    const [server] = rig.ensemble.servers
    const ask = await bystander(server.client, SMALL_READ, teardown)
    const countReads = await keepBusy([server.client], teardown)
    const monitors = Array.from({ length: size }, () => askRuok(server.client, teardown))
    await fillBacklog([server], () => monitors.every(monitor => monitor.hasAsked), teardown)
    const counting = countReads()
    const { tookMs, waitMs } = await timeBeside(ask, () =>
      Promise.all(monitors.map(monitor => monitor.answered)),
    )
    const countBefore = await counting
    return { tookMs, waitMs, busyMs: (10_000 * tookMs) / ((await countReads()) - countBefore) }
  },
}

const watches: ServerLoad = {
  name: 'watches',
  title: '100 znodes change, and N clients watch each of them',
  usualSize: 200,
  stage: plain,
  async run(rig, size, teardown) {
    const [server] = rig.ensemble.clients
    const paths = await createZnodes(rig, 100, SMALL.value, teardown)
    const [writer, ...watchers] = await connect(server, size + 1, teardown)
    const requests = paths.map(path => watchFrame(path))
    await Promise.all(watchers.map(watcher => watcher.ask(requests)))
    return timeBeside(await bystander(server, SMALL_READ, teardown), async () => {
      await writer.ask(paths.map(path => setDataFrame(path, SMALL.value)))
      const haveAll = (): boolean => watchers.every(one => one.eventCount === paths.length)
      await until('all events have arrived', haveAll, { everyMs: 1 })
    })
  },
}

const expiry: ServerLoad = {
  name: 'expiry',
  title: 'N sessions with ten ephemeral znodes each expire',
  usualSize: 300,
  stage: plain,
  async run(rig, size, teardown) {
    const [server] = rig.ensemble.clients
    const [parent] = await createZnodes(rig, 1, SMALL.value, teardown)
    const [counter] = await connect(server, 1, teardown)
    const ask = await bystander(server, SMALL_WRITE, teardown)
    const shape = { count: size, sessionTimeoutMs: SHORT_SESSION_MS }
    const owners = await connectPinging(server, shape, teardown)
    const creates = repeated(createFrame(`${parent}/n-`, SMALL.value, EPHEMERAL_SEQUENTIAL), 10)
    await Promise.all(owners.map(owner => owner.ask(creates)))
    // All sessions get the same deadline.
    await Promise.all(owners.map(owner => owner.ask([SMALL_READ])))
    disconnect(owners)
    await sleep(SHORT_SESSION_MS - 500)
    const beforeMs = plain.cpuMs(rig)
    const areGone = async (): Promise<boolean> => {
      const reply = await counter.ask([watchFrame(parent)])
      return decode(StatResponse, reply.subarray(REPLY_HEADER_BYTES)).stat.numChildren === 0
    }
    const { waitMs } = await timeBeside(ask, () => until('the znodes are gone', areGone))
    return { cpuMs: plain.cpuMs(rig) - beforeMs, waitMs }
  },
}

const restart: ServerLoad = {
  name: 'restart',
  title: 'N clients with ten watches each return after a restart',
  usualSize: 300,
  stage: serverStage({ lines: ['snapCount=10000'] }),
  async run(rig, size, teardown) {
    const [server] = rig.ensemble.servers
    const dataWatches = await createZnodes(rig, 10, SMALL.value, teardown)
    const clients = await connect(server.client, size, teardown)
    await clients[0].ask([SMALL_READ])
    const relativeZxid = clients[0].link.lastZxid
    const body = encode(SetWatches, {
      relativeZxid,
      dataWatches,
      existWatches: [],
      childWatches: [],
    })
    const onBack = client => client.ask([requestFrame(OpCode.setWatches, body)])
    const sessions = await sessionsOf(clients)
    await server.kill()
    server.start()
    await rig.ensemble.serving()
    const options = { servers: [server.client], sessionTimeoutMs: SESSION_TIMEOUT_MS, teardown }
    const tookMs = await time(async () => {
      const { length } = await resume(sessions, { ...options, onBack })
      if (length < size) throw new Error(`only ${length} of ${size} sessions have survived`)
    })
    return { tookMs }
  },
}

function stuckReaders(name: string, readCount: number, kilobytes: number): ServerLoad {
  return {
    name,
    title: `N clients ask ${readCount} times for ${kilobytes} KB, and read nothing`,
    usualSize: 300,
    stage: fresh,
    async run(rig, size, teardown) {
      const [server] = rig.ensemble.clients
      const [path] = await createZnodes(rig, 1, Buffer.alloc(1000 * kilobytes, 'v'), teardown)
      const sockets = []
      await inLoops({ count: size, width: 40 }, async () => {
        sockets.push(await openStuckClient(server, teardown))
      })
      const reads = Array.from({ length: readCount }, (_, at) => getDataFrame(path, at + 1))
      const batch = Buffer.concat(reads)
      const ask = await bystander(server, SMALL_READ, teardown)
      const beforeMs = fresh.cpuMs(rig)
      const { waitMs } = await timeBeside(ask, async () => {
        for (const [at, socket] of sockets.entries()) {
          socket.write(batch)
          if (at % 100 === 99) await sleep(0)
        }
        await untilQuiet(() => fresh.cpuMs(rig))
      })
      return { cpuMs: fresh.cpuMs(rig) - beforeMs, memoryMB: rig.memoryMb()[0], waitMs }
    },
  }
}

const snapshot: ServerLoad = {
  name: 'snapshot',
  title: '30,000 writes, during which snapshots of N znodes are taken',
  usualSize: 20_000,
  stage: serverStage({ lines: ['snapCount=15000'] }),
  async run(rig, size, teardown) {
    const [server] = rig.ensemble.servers
    const missingCount = size - Number(/Node count: (\d+)/.exec(await server.word('srvr'))[1])
    if (missingCount > 0) await rig.fill(missingCount, SMALL.value.length, 128)
    await untilQuiet(() => snapshot.stage.cpuMs(rig))
    const writers = await connect(server.client, 10, teardown)
    const writes = repeated(SMALL_WRITE, 50)
    return timeBeside(await bystander(server.client, SMALL_WRITE, teardown), () =>
      inLoops({ count: 30_000 / writes.length, width: writers.length }, at =>
        writers[at].ask(writes),
      ),
    )
  },
}

const tls: ServerLoad = {
  name: 'tls',
  title: 'N clients with certificates connect to a busy TLS port',
  usualSize: 50,
  stage: serverStage({ hasTls: true }),
  async run(rig, size, teardown) {
    const [server] = rig.secureClients
    const options = { ...CLIENT_TLS, secureContext: createSecureContext(CLIENT_TLS) }
    const ask = await bystander(server, SMALL_READ, teardown, options)
    await keepBusy([server], teardown, CLIENT_TLS)
    return timeBeside(ask, () =>
      inLoops({ count: size, width: 50 }, () => connect(server, 1, teardown, options)),
    )
  },
}

export const SERVER_LOADS: readonly ServerLoad[] = [
  admission,
  flood,
  watches,
  expiry,
  restart,
  stuckReaders('stuck-large', 10, 500),
  stuckReaders('stuck-small', 40, 8),
  snapshot,
  tls,
]
