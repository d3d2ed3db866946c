/** Tests that every request gets its turn: each limit has a modest client beside the heavy ones. */
import { decode, encode, ErrorCode, MultiRequest, OpCode } from '@baton/jute'
import { GetChildrenResponse, GetDataResponse, StatResponse } from '@baton/jute'
import { expect, onTestFinished, test, vi } from 'vitest'
import { ReplyWriter } from './core/requests/reply-writer.ts'
import { aFollower, withEnsemble } from '../test/support/ensemble-world.ts'
import { create, path, read, setData } from '../test/support/pipeline-world.ts'
import { requestFrame } from '../test/support/raw-client.ts'

const EPHEMERAL = 1
const LONG_SESSION = { timeoutMs: 20_000 }
const SEED_COUNT = import.meta.env.MODE === 'full' ? 12 : 2

const times = (count, make) => Array.from({ length: count }, (_, at) => make(at))
const write = bytes => [OpCode.setData, setData('/', 'x'.repeat(bytes))]
const multiRead = (type, path) => [
  OpCode.multiRead,
  encode(MultiRequest, [{ type, body: { path, watch: false } }]),
]
const sessions = (world, sid, count) =>
  Promise.all(times(count, () => world.session(sid, LONG_SESSION)))

const SMALL_READS = {
  ping: [OpCode.ping],
  'a list of short names': [OpCode.getChildren, read('/list')],
  'a small multiRead': multiRead(OpCode.getChildren, '/list'),
}
const LARGE_READS = {
  'a large value': [OpCode.getData, read('/large')],
  'a large multiRead': multiRead(OpCode.getData, '/large'),
}

async function createZnodes(world, sid): Promise<void> {
  const client = await world.session(sid)
  await client.call(OpCode.create, create('/large'))
  await client.call(OpCode.setData, setData('/large', 'x'.repeat(1_000_000)))
  await client.call(OpCode.create, create('/list'))
  times(1100, at => client.send(OpCode.create, create(`/list/${at}`)))
  await world.until('the list exists', 10_000, async () => client.pendingCount === 1100)
}

function stall(reader, path = '/large'): void {
  reader.connection.pause()
  times(4, () => reader.send(OpCode.getData, read(path)))
}

async function keepInFlight(client, count, request): Promise<void> {
  times(count, () => client.send(...request))
  while ((await client.replyOrEnd()) !== undefined) client.send(...request)
}

/** Sends the requests one after the other. Each must succeed within the time. */
async function expectAnswers(world, client, withinMs, requests): Promise<void> {
  for (const [name, request] of Object.entries(requests)) {
    client.send(...request)
    await world.until(`${name} is answered`, withinMs, async () => client.pendingCount > 0)
    expect((await client.reply()).err).toBe(ErrorCode.ok)
  }
}

function setSyncMs(world, sids, ms): void {
  for (const sid of sids)
    world.sim.host(`s${sid}`).disk.setLatency({ syncMinMs: ms, syncMaxMs: ms })
}

/** Uses up a server's budget for writes, until the disks have finished a sync of `ms`. */
async function blockWrites(world, sid, ms): Promise<void> {
  const clients = await sessions(world, sid, 6)
  setSyncMs(world, world.sids, ms)
  for (const client of clients) client.send(...write(1_000_000))
  await world.sleep(100)
  setSyncMs(world, world.sids, 1)
}

test.each(times(SEED_COUNT, at => at + 1))(
  'with mixed sizes, slow links and stalled readers, a write waits only for earlier writes, and a read for nothing (seed %d)',
  seed =>
    withEnsemble(
      async world => {
        const { random } = world.client
        const { leader, follower } = await aFollower(world)
        const sid = seed % 2 === 0 ? follower : leader
        await createZnodes(world, sid)
        const [reader, ...stalled] = await sessions(world, sid, 50 + random.int(30))
        const heavy = await sessions(world, sid, 30)
        const sizes = [10, 60_000, 70_000, 100_000 + random.int(900_000)]
        const modest = await sessions(world, sid, sizes.length)
        const bytesPerMs = 6000 + random.int(6000)
        for (const other of world.sids) {
          world.sim.network.setLink(`s${leader}`, `s${other}`, { bytesPerMs })
        }
        for (const client of heavy)
          void keepInFlight(client, 12, write(30_000 + random.int(35_000)))
        for (const client of stalled) stall(client)
        await world.sleep(200 + random.int(500))

        // Ahead of a write are the 8 MiB in progress and one write of each client. A follower's
        // write crosses the link twice, and a commit waits behind the later proposals.
        const writeMs = (2 * 12_000_000) / bytesPerMs
        await Promise.all([
          ...sizes.map((bytes, at) =>
            expectAnswers(world, modest[at], writeMs, {
              [`a write of ${bytes} bytes`]: write(bytes),
            }),
          ),
          expectAnswers(world, reader, 50, { ...SMALL_READS, ...LARGE_READS }),
        ])
        expect(heavy.filter(client => client.closed)).toEqual([])
      },
      {
        seed,
        config: 'maxClientCnxns=0',
        clock: clock => (seed % 3 === 2 ? { ...clock, shareMs: 0 } : clock),
      },
    ),
)

test('large and small writes are admitted in their order of arrival, also if their clients disconnect', () =>
  withEnsemble(async world => {
    const { follower } = await aFollower(world)
    const sizes = [900_000, 10, 70_000, 60_000, 10, 500_000]
    const [last, ...clients] = await sessions(world, follower, sizes.length + 1)
    for (const at of sizes.keys()) await last.call(OpCode.create, create(`/${at}`))
    await blockWrites(world, follower, 2000)
    for (const [at, bytes] of sizes.entries()) {
      clients[at].send(OpCode.setData, setData(`/${at}`, 'x'.repeat(bytes)))
      if (at % 3 === 2) clients[at].close()
      await world.sleep(50)
    }
    await last.call(OpCode.sync, path('/'))
    const stats = []
    for (const at of sizes.keys()) {
      stats.push(decode(StatResponse, (await last.call(OpCode.exists, read(`/${at}`))).body).stat)
    }
    expect(stats.sort((a, b) => a.mzxid - b.mzxid).map(stat => stat.dataLength)).toEqual(sizes)
    expect(await world.word(follower, 'cons')).not.toContain(clients[2].sessionId.toString(16))
  }))

test.each([
  ['leader', 3000],
  ['leader', 7000],
  ['follower', 3000],
  ['follower', 7000],
])(
  'on a %s, sessions expire on time although their writes wait for %d ms, unless their clients send pings',
  (role, waitMs) =>
    withEnsemble(
      async world => {
        const sid = (await aFollower(world))[role]
        const [observer] = await sessions(world, sid, 1)
        const clients = {}
        for (const name of ['alive', 'silent', 'disconnected']) {
          clients[name] = await world.session(sid, { timeoutMs: 4000 })
          await clients[name].call(OpCode.create, create(`/${name}`, EPHEMERAL))
        }
        await blockWrites(world, sid, waitMs)
        for (const client of Object.values(clients)) {
          client.send(...write(70_000))
          client.send(OpCode.ping)
        }
        clients.disconnected.close()
        world.client.clock.every(1300, () => clients.alive.send(OpCode.ping))
        // The followers' reports take up to a tick, and the deletion needs the disks.
        await world.sleep(Math.max(4000 + 1000, waitMs) + 500)
        const { body } = await observer.call(OpCode.getChildren, read('/'))
        expect(decode(GetChildrenResponse, body).children.sort()).toEqual(['alive', 'zookeeper'])
      },
      { config: 'syncLimit=20' },
    ),
)

test('a batch of small writes takes one turn, but a longer one lets the next client in', () =>
  withEnsemble(async world => {
    const leader = await world.leader()
    const [batch, long, last] = await sessions(world, leader, 3)
    await blockWrites(world, leader, 1000)
    times(200, () => batch.send(...write(10)))
    await world.sleep(50)
    times(10, () => long.send(...write(20_000)))
    await world.sleep(50)
    const { stat } = decode(StatResponse, (await last.call(...write(10))).body)
    // Before it come the writes that blocked the line, the batch, and 64 KiB of the longer one.
    expect(stat.version).toBe(6 + 200 + 3 + 1)
  }))

test('a client that sends no pings keeps its session while its writes take their turns', () =>
  withEnsemble(
    async world => {
      const client = await world.session(await world.leader(), { timeoutMs: 2000 })
      setSyncMs(world, world.sids, 500)
      times(12, () => client.send(...write(10)))
      for (let count = 0; count < 12; count++) expect((await client.reply()).err).toBe(ErrorCode.ok)
    },
    { config: 'globalOutstandingLimit=1' },
  ))

test("the writes of other servers' clients do not use up the budget of a follower with a slow disk", () =>
  withEnsemble(async world => {
    const { leader, follower } = await aFollower(world)
    const [heavy, modest] = [await world.session(leader), await world.session(follower)]
    setSyncMs(world, [follower], 2000)
    for (let count = 0; count < 10; count++) await heavy.call(...write(1_000_000))
    await expectAnswers(world, modest, 100, { small: write(10), large: write(70_000) })
  }))

test('a write that waits in line during an election is answered under the next leader', () =>
  withEnsemble(async world => {
    const { leader, follower } = await aFollower(world)
    const [client, ...heavy] = await sessions(world, follower, 10)
    world.process(leader).pause()
    for (const other of heavy) other.send(...write(1_000_000))
    await world.sleep(100)
    client.send(OpCode.create, create('/a'))
    await world.sleep(100)
    world.kill(leader)
    expect((await client.reply()).err).toBe(ErrorCode.ok)
  }))

test('when stalled readers hold half of the memory for output, large reads take turns and small ones pass', () =>
  withEnsemble(
    async world => {
      const leader = await world.leader()
      await createZnodes(world, leader)
      const [reader, ...stalled] = await sessions(world, leader, 61)
      for (const at of stalled.keys()) {
        await reader.call(OpCode.create, create(`/${at}`))
        await reader.call(OpCode.setData, setData(`/${at}`, 'x'.repeat(1_000_000)))
      }
      for (const [at, client] of stalled.entries()) stall(client, `/${at}`)
      await world.sleep(100)
      await expectAnswers(world, reader, 50, SMALL_READS)
      reader.send(...LARGE_READS['a large multiRead'])
      await world.sleep(1000)
      expect(reader.pendingCount).toBe(0)
      await world.until('the read is answered', 3500, async () => reader.pendingCount > 0)
    },
    { config: 'maxClientCnxns=0\nbaton.server.outputQueueBytesMax=9000000' },
  ))

test('stalled readers of one value share its memory, delay nobody, and later get the value that they had read', () =>
  withEnsemble(
    async world => {
      const leader = await world.leader()
      await createZnodes(world, leader)
      const [other, ...stalled] = await sessions(world, leader, 31)
      for (const client of stalled) stall(client)
      await world.sleep(100)
      await expectAnswers(world, other, 50, { ...SMALL_READS, ...LARGE_READS })
      await other.call(OpCode.setData, setData('/large', 'y'.repeat(1_000_000)))
      for (const client of stalled) {
        client.connection.resume()
        for (let count = 0; count < 4; count++) {
          const { data, stat } = decode(GetDataResponse, (await client.reply()).body)
          const expected = Buffer.alloc(1_000_000, stat.version === 1 ? 'x' : 'y')
          expect(expected.equals(data)).toBe(true)
        }
      }
    },
    // The limit for all clients together has room for eight copies of the value.
    { config: 'maxClientCnxns=0\nbaton.server.outputQueueBytesMax=1048576' },
  ))

test('on a busy server, small reads do not wait for the large reads of other clients', async () => {
  // Each turn takes 20 ms, and one large reply uses up a share of it.
  let spentMs = 0
  const clock = clock => ({
    ...clock,
    now: () => clock.now() + spentMs,
    afterTurn: run => void clock.after(20, run),
  })
  const { constant } = ReplyWriter.prototype
  const spy = vi.spyOn(ReplyWriter.prototype, 'constant').mockImplementation(function (bytes) {
    spentMs += 5
    constant.call(this, bytes)
  })
  onTestFinished(() => spy.mockRestore())
  await withEnsemble(
    async world => {
      const [other, ...readers] = await sessions(world, await world.leader(), 31)
      await other.call(OpCode.setData, setData('/', 'x'.repeat(100_000)))
      for (const reader of readers) void keepInFlight(reader, 4, [OpCode.getData, read('/')])
      await world.sleep(50)
      // A single request would overtake the others anyway.
      other.raw(Buffer.concat([1, 2].map(xid => requestFrame(OpCode.exists, read('/'), xid))))
      await world.until('both are answered', 50, async () => other.pendingCount === 2)
      expect(spentMs).toBeGreaterThan(0)
    },
    { config: 'maxClientCnxns=0', clock },
  )
})
