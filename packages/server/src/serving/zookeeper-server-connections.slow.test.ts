/** Tests connections that close, stall or send a lot at an unfavorable moment. */
import * as jute from '@baton/jute'
import { AuthPacket, encode, ErrorCode, OpCode } from '@baton/jute'
import { expect, test } from 'vitest'
import { create, read, setData } from '../../test/support/pipeline-world.ts'
import { withServer, type ServerWorld } from '../../test/support/server-world.ts'

async function counter(world: ServerWorld, name: string): Promise<number> {
  const line = (await world.word('mntr')).split('\n').find(row => row.startsWith(`zk_${name}\t`))
  return Number(line?.split('\t')[1])
}

function slowSync(world: ServerWorld, ms: number): void {
  world.sim.host('server').disk.setLatency({ minMs: 1, maxMs: 1, syncMinMs: ms, syncMaxMs: ms })
}

test('a queued read sets no watch if its connection has closed meanwhile', () =>
  withServer(async world => {
    const stays = await world.session()
    slowSync(world, 500)
    const client = await world.session()
    client.send(OpCode.create, create('/a'))
    client.send(OpCode.getData, read('/a', true))
    client.send(OpCode.exists, read('/none', true))
    client.send(OpCode.getChildren, read('/a', true))
    await world.sleep(100)
    client.close()
    await world.sleep(3000)
    expect((await stays.call(OpCode.exists, read('/a'))).err).toBe(ErrorCode.ok)
    expect(await counter(world, 'watch_count')).toBe(0)
  }))

test('the server limits the bytes of writes that wait for a slow disk, and still answers every write', () =>
  withServer(async world => {
    const client = await world.session({ timeoutMs: 20_000 })
    slowSync(world, 10_000)
    const data = 'x'.repeat(1_000_000)
    for (let xid = 1; xid <= 20; xid++) client.send(OpCode.setData, setData('/', data), xid)
    await world.sleep(5000)
    // Each write counts twice against the 8 MiB: as a request, and as an unsynced txn.
    expect(await counter(world, 'outstanding_requests')).toBe(5)
    slowSync(world, 10)
    for (let xid = 1; xid <= 20; xid++) expect(await client.reply()).toMatchObject({ xid, err: 0 })
  }))

test('reads that waited for a write are all answered, even if their replies together exceed the output limit of the connection', () =>
  withServer(
    async world => {
      const client = await world.session()
      await client.call(OpCode.setData, setData('/', 'x'.repeat(100_000)))
      slowSync(world, 1000)
      client.send(OpCode.create, create('/a'), 1)
      for (let xid = 2; xid <= 60; xid++) client.send(OpCode.getData, read('/'), xid)
      for (let xid = 1; xid <= 60; xid++) expect((await client.reply()).xid).toBe(xid)
    },
    { config: 'baton.server.outputQueueBytesMax=1048576' },
  ))

test('a session does not expire while a slow disk keeps the server from reading its pings', () =>
  withServer(
    async world => {
      const [client, gone] = [await world.session(), await world.session()]
      slowSync(world, 30_000)
      const stop = world.client.clock.every(1000, () => client.send(OpCode.ping, undefined, -2))
      const write = setData('/', 'x'.repeat(500_000))
      for (let xid = 1; xid <= 4; xid++) client.send(OpCode.setData, write, xid)
      for (let xid = 1; xid <= 4; xid++) gone.send(OpCode.setData, write, xid)
      await world.sleep(25_000)
      slowSync(world, 10)
      gone.close()
      const xids: number[] = []
      while (xids.length < 4) {
        const { xid } = await client.reply()
        if (xid > 0) xids.push(xid)
      }
      expect(xids).toEqual([1, 2, 3, 4])
      expect(await counter(world, 'stale_sessions_expired')).toBe(0)
      await world.sleep(12_000)
      expect(await counter(world, 'stale_sessions_expired')).toBe(1)
      stop()
    },
    { config: 'globalOutstandingLimit=2' },
  ))

test('a connection is closed when its client authenticates with more than 256 identities', () =>
  withServer(async world => {
    const client = await world.session()
    for (let i = 0; i < 300; i++) {
      const packet = { type: 0, scheme: 'digest', auth: Buffer.from(`user${i}:p`) }
      client.send(OpCode.auth, encode(AuthPacket, packet), -4)
    }
    const codes: number[] = []
    for (let reply = await client.replyOrEnd(); reply; reply = await client.replyOrEnd()) {
      codes.push(reply.err)
    }
    // The client's IP address is the first of the 256 identities.
    expect(codes.indexOf(ErrorCode.authFailed)).toBe(255)
    expect(codes.length).toBe(256)
  }))

test.each([OpCode.exists, OpCode.getData, OpCode.getChildren])(
  'closing a connection removes its watches (operation %d)',
  operation =>
    withServer(async world => {
      const client = await world.session()
      await client.call(operation, read('/', true))
      expect(await counter(world, 'watch_count')).toBe(1)
      client.close()
      await world.sleep(100)
      expect(await counter(world, 'watch_count')).toBe(0)
    }),
)

test('a refused connection is logged with its reason, once per host', () =>
  withServer(async world => {
    const said: string[] = []
    world.sim.onLog = ({ level, message, fields }) =>
      void (level === 'warn' && said.push(`${message} ${JSON.stringify(fields)}`))
    const connect = jute.encode(jute.ConnectRequest, {
      protocolVersion: 0,
      lastZxidSeen: 2 ** 40,
      timeOut: 10_000,
      sessionId: 0n,
      passwd: new Uint8Array(16),
    })
    const large = Buffer.alloc(5, 'x')
    large.writeInt32BE(5_000_000)
    for (const bytes of [
      Buffer.from('GET / HTTP/1.1\r\n\r\n'),
      Buffer.from('GET /health HTTP/1.0\r\n\r\n'),
      Buffer.from('\x16\x03\x01\x02', 'latin1'),
      jute.frame(connect),
      large,
      jute.frame(Buffer.alloc(10, 0xff)),
    ]) {
      const client = await world.open(false)
      client.raw(bytes)
      await client.whenClosed()
    }
    const remote = '{"remote":"10.0.0.1:'
    expect(said).toEqual(
      [
        `HTTP was sent to the client port: it serves ZooKeeper clients only. Let a monitor only connect, or send ruok ${remote}`,
        `TLS was sent to the client port: it serves ZooKeeper clients only. Let a monitor only connect, or send ruok ${remote}`,
        'the client has seen a newer zxid than this server has. ',
        `the client sent an invalid frame, or one larger than jute.maxbuffer=1048575. For larger requests, raise that limit on every server and client ${remote}`,
        `the client sent a malformed connect request ${remote}`,
      ].map(text => expect.stringContaining(`a connection was refused: ${text}`)),
    )
    expect(said[2]).toContain('"seenZxid":"0x10000000000","lastZxid":"0x0"')
    expect(said[3]).toContain('frame of 5000000 bytes; at most 1048575 are allowed')
  }))

test('if the unread output of all clients together exceeds its limit, the clients with the most unread output are disconnected first', () =>
  withServer(
    async world => {
      const writer = await world.session()
      const sizes = { '/small': 700_000, '/large': 1_000_000 }
      for (const path of Object.keys(sizes)) await writer.call(OpCode.create, create(path, 0))
      // The oldest and the newest clients read the small znode, so their age cannot protect them.
      const paths = Array.from({ length: 30 }, (_, n) => (n < 5 || n >= 25 ? '/small' : '/large'))
      const readers = []
      for (const path of paths) {
        // Replies would share a value that has not changed.
        await writer.call(OpCode.setData, setData(path, 'x'.repeat(sizes[path])))
        const reader = await world.session({ timeoutMs: 20_000 })
        reader.connection.pause()
        // The client's kernel takes the first reply. The second stays in the server's queue.
        for (let count = 0; count < 2; count++) {
          reader.send(OpCode.getData, read(path))
          await world.sleep(50)
        }
        readers.push({ path, reader })
      }
      const answered = { '/small': 0, '/large': 0 }
      for (const { path, reader } of readers) {
        reader.connection.resume()
        await reader.replyOrEnd()
        if ((await reader.replyOrEnd()) !== undefined) answered[path]++
      }
      // The limit of 8 MiB has room for the ten small values and one large one.
      expect(answered).toEqual({ '/small': 10, '/large': 1 })
    },
    { config: 'baton.server.outputQueueBytesMax=1048576\n' },
  ))
