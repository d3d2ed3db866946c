import * as jute from '@baton/jute'
import { CreateMode, decode, ErrorCode, OpCode } from '@baton/jute'
import { describe, expect, test } from 'vitest'
import { create, path, read, remove, setData } from '../../test/support/pipeline-world.ts'
import type { RawClient } from '../../test/support/raw-client.ts'
import { withServer } from '../../test/support/server-world.ts'

async function exists(client: RawClient, name: string): Promise<number> {
  return (await client.call(OpCode.exists, read(name))).err
}

describe('a client', () => {
  test('the first client of a new server can create and read a znode, and its session gets zxid 1', () =>
    withServer(async world => {
      const client = await world.session()
      expect(client.sessionId >> 56n).toBe(1n)
      const made = await client.call(OpCode.create, create('/a'))
      expect(made).toMatchObject({ xid: 1, zxid: 2, err: 0 })
      const got = await client.call(OpCode.getData, read('/a'))
      expect(decode(jute.GetDataResponse, got.body)).toMatchObject({
        data: Buffer.from('x'),
        stat: { czxid: 2, mzxid: 2, version: 0, numChildren: 0, dataLength: 1 },
      })
      expect(await client.call(OpCode.ping, undefined, -2)).toMatchObject({ xid: -2, zxid: 2 })
    }))

  test('a client older than ZooKeeper 3.4 gets a connect response without the readOnly byte', () =>
    withServer(async world => {
      const client = await world.open()
      expect(await client.connect({ readOnlyByte: false })).toBe(36)
      expect(await (await world.open()).connect()).toBe(37)
    }))

  test('a client may send requests before its connect request is answered', () =>
    withServer(async world => {
      const client = await world.open()
      const connected = client.connect()
      client.send(OpCode.create, create('/a'), 1)
      client.send(OpCode.exists, read('/a'), 2)
      await connected
      expect(await client.reply()).toMatchObject({ xid: 1, err: 0 })
      expect(await client.reply()).toMatchObject({ xid: 2, err: 0 })
    }))

  test('a client is served even if it sends its bytes one at a time', () =>
    withServer(async world => {
      const client = await world.open()
      const bytes = client.connection.send.bind(client.connection)
      client.connection.send = chunk => {
        for (const byte of chunk) bytes(Uint8Array.of(byte))
        return true
      }
      await client.connect()
      expect((await client.call(OpCode.create, create('/a'))).err).toBe(0)
    }))

  test('a client gets its replies in the order of its requests', () =>
    withServer(async world => {
      const client = await world.session()
      for (let xid = 1; xid <= 300; xid++) {
        if (xid % 3 === 0) client.send(OpCode.getData, read('/'), xid)
        else client.send(OpCode.create, create('/n-', CreateMode.persistentSequential), xid)
      }
      for (let xid = 1; xid <= 300; xid++) expect((await client.reply()).xid).toBe(xid)
    }))

  test('a client that closes its session gets a reply and is disconnected, and its later requests are dropped', () =>
    withServer(async world => {
      const client = await world.session()
      await client.call(OpCode.create, create('/e', CreateMode.ephemeral))
      client.send(OpCode.closeSession, undefined, 8)
      client.send(OpCode.create, create('/late'), 9)
      expect(await client.reply()).toMatchObject({ xid: 8, err: 0 })
      expect(await client.replyOrEnd()).toBeUndefined()
      const other = await world.session()
      expect(await exists(other, '/e')).toBe(ErrorCode.noNode)
      expect(await exists(other, '/late')).toBe(ErrorCode.noNode)
    }))

  test('a client that has seen a later zxid than the server has is disconnected without an answer', () =>
    withServer(async world => {
      const client = await world.open()
      expect(await client.connect({ lastZxidSeen: 1000 })).toBe(0)
    }))
})

describe('a session', () => {
  test('the server keeps a requested session timeout between 2 and 20 ticks', () =>
    withServer(async world => {
      expect((await world.session({ timeoutMs: 1 })).timeoutMs).toBe(2000)
      expect((await world.session({ timeoutMs: 9_000_000 })).timeoutMs).toBe(20_000)
      expect((await world.session({ timeoutMs: -5 })).timeoutMs).toBe(2000)
    }))

  test('a client can resume a session with its password, and the old connection is then closed', () =>
    withServer(async world => {
      const first = await world.session()
      await first.call(OpCode.create, create('/e', CreateMode.ephemeral))
      const second = await world.session({ sessionId: first.sessionId, password: first.password })
      expect(second.sessionId).toBe(first.sessionId)
      await first.whenClosed()
      expect(await exists(second, '/e')).toBe(ErrorCode.ok)
    }))

  test('a client with a wrong session password is told that the session expired, and the real owner stays connected', () =>
    withServer(async world => {
      const owner = await world.session()
      const thief = await world.open()
      await thief.connect({ sessionId: owner.sessionId, password: Buffer.alloc(16, 1) })
      expect([thief.timeoutMs, thief.sessionId]).toEqual([0, 0n])
      expect(thief.password).toEqual(Buffer.alloc(16))
      await thief.whenClosed()
      expect(await exists(owner, '/')).toBe(ErrorCode.ok)
    }))

  test('a client that resumes an unknown session is told that the session expired', () =>
    withServer(async world => {
      const client = await world.session({ sessionId: 0x1234n, password: Buffer.alloc(16, 1) })
      expect(client.timeoutMs).toBe(0)
      await client.whenClosed()
    }))

  test('a silent session expires at most one tick after its timeout, and its ephemeral znodes are deleted', () =>
    withServer(async world => {
      const watcher = await world.session({ timeoutMs: 20_000 })
      const silent = await world.session({ timeoutMs: 4000 })
      await silent.call(OpCode.create, create('/e', CreateMode.ephemeral))
      const begun = world.client.clock.now()
      await watcher.call(OpCode.exists, read('/e', true))
      const event = await watcher.reply()
      expect(event).toMatchObject({ xid: -1, err: 0 })
      const tookMs = world.client.clock.now() - begun
      expect(tookMs).toBeGreaterThanOrEqual(3900)
      expect(tookMs).toBeLessThanOrEqual(5200)
      await silent.whenClosed()
      const again = await world.session(silent)
      expect(again.timeoutMs).toBe(0)
    }))

  test('a session stays alive while its client sends pings', () =>
    withServer(async world => {
      const client = await world.session({ timeoutMs: 4000 })
      for (let i = 0; i < 10; i++) {
        await world.sleep(2000)
        await client.call(OpCode.ping, undefined, -2)
      }
      expect(await exists(client, '/')).toBe(ErrorCode.ok)
    }))

  test('a pause of the server process does not make a session expire', () =>
    withServer(async world => {
      const client = await world.session({ timeoutMs: 4000 })
      world.server?.pause()
      client.send(OpCode.ping, undefined, -2)
      await world.sleep(30_000)
      world.server?.resume()
      expect((await client.reply()).xid).toBe(-2)
      expect(await exists(client, '/')).toBe(ErrorCode.ok)
    }))

  test('a session and its ephemeral znodes survive a kill of the server, and the client can resume it', () =>
    withServer(async world => {
      const client = await world.session()
      await client.call(OpCode.create, create('/e', CreateMode.ephemeral))
      world.kill()
      await client.whenClosed()
      await world.start()
      const again = await world.session(client)
      expect(again.sessionId).toBe(client.sessionId)
      expect(await exists(again, '/e')).toBe(ErrorCode.ok)
      const fresh = await world.session()
      expect(fresh.sessionId).not.toBe(client.sessionId)
    }))
})

describe('a connection', () => {
  test('a connection that sends no connect request is closed after sessionlessCnxnTimeout', () =>
    withServer(async world => {
      const begun = world.client.clock.now()
      const client = await world.open()
      await client.whenClosed()
      expect(world.client.clock.now() - begun).toBeGreaterThanOrEqual(9_900)
    }))

  test('a new connection is closed if its address already has maxClientCnxns connections', () =>
    withServer(
      async world => {
        const first = await world.session()
        await world.session()
        const third = await world.open()
        await third.whenClosed()
        expect(await exists(first, '/')).toBe(ErrorCode.ok)
      },
      { config: 'maxClientCnxns=2' },
    ))

  test('a connection is closed if it sends a negative or oversized frame length', () =>
    withServer(async world => {
      for (const length of [0x100000, 0x7fffffff, -1, -2147483648]) {
        const client = await world.session()
        const bytes = Buffer.alloc(4)
        bytes.writeInt32BE(length)
        client.raw(bytes)
        await client.whenClosed()
      }
      expect(await exists(await world.session(), '/')).toBe(ErrorCode.ok)
    }))

  test('the server pauses a connection when the limit of outstanding requests is reached, and loses no request', () =>
    withServer(
      async world => {
        const client = await world.session()
        for (let xid = 1; xid <= 500; xid++) client.send(OpCode.setData, setData('/', 'x'), xid)
        for (let xid = 1; xid <= 500; xid++) {
          expect(await client.reply()).toMatchObject({ xid, err: 0 })
        }
      },
      { config: 'globalOutstandingLimit=10' },
    ))

  test('the server pauses a client that does not read its replies, and delivers all of them later', () =>
    withServer(async world => {
      const client = await world.session()
      const data = 'x'.repeat(500_000)
      await client.call(OpCode.setData, setData('/', data))
      client.connection.pause()
      for (let xid = 100; xid < 200; xid++) client.send(OpCode.getData, read('/'), xid)
      await world.sleep(5000)
      client.connection.resume()
      for (let xid = 100; xid < 200; xid++) expect((await client.reply()).xid).toBe(xid)
    }))

  test('a client that fails to authenticate gets authFailed and is disconnected', () =>
    withServer(async world => {
      const client = await world.session()
      const packet = { type: 0, scheme: 'none-such', auth: Buffer.from('u:p') }
      const reply = await client.call(OpCode.auth, jute.encode(jute.AuthPacket, packet), -4)
      expect(reply).toMatchObject({ xid: -4, zxid: 0, err: ErrorCode.authFailed })
      await client.whenClosed()
    }))

  test('an authenticated client can access znodes whose ACL denies other clients', () =>
    withServer(async world => {
      const [owner, other] = [await world.session(), await world.session()]
      const packet = { type: 0, scheme: 'digest', auth: Buffer.from('u:p') }
      const auth = jute.encode(jute.AuthPacket, packet)
      expect(await owner.call(OpCode.auth, auth, -4)).toMatchObject({ zxid: 0, err: 0 })
      await owner.call(OpCode.create, create('/mine', 0, jute.CREATOR_ALL_ACL))
      expect((await other.call(OpCode.getData, read('/mine'))).err).toBe(ErrorCode.noAuth)
      expect((await other.call(OpCode.getACL, path('/mine'))).err).toBe(ErrorCode.noAuth)
      await other.call(OpCode.auth, auth, -4)
      expect((await other.call(OpCode.getData, read('/mine'))).err).toBe(ErrorCode.ok)
    }))
})

describe('the data directory', () => {
  test('every acknowledged write is still there after a power loss', () =>
    withServer(async world => {
      const client = await world.session()
      for (let i = 0; i < 20; i++) {
        expect((await client.call(OpCode.create, create(`/n${i}`))).err).toBe(0)
      }
      for (let i = 20; i < 40; i++) client.send(OpCode.create, create(`/n${i}`))
      world.sim.host('server').crash()
      world.sim.host('server').restart()
      await world.start()
      expect(world.startError).toBeUndefined()
      const after = await world.session()
      for (let i = 0; i < 20; i++) expect(await exists(after, `/n${i}`)).toBe(ErrorCode.ok)
    }))

  test('if the data directory cannot be written, the server stops without answering the write', () =>
    withServer(async world => {
      const client = await world.session()
      await client.call(OpCode.create, create('/kept'))
      world.sim.host('server').disk.fail({ code: 'EIO', kinds: ['sync'] })
      client.send(OpCode.create, create('/lost'))
      expect(await client.replyOrEnd()).toBeUndefined()
      await world.sleep(1000)
      expect(world.end?.error?.message).toContain('EIO')
    }))

  test('a second server cannot open a data directory that is in use', () =>
    withServer(async world => {
      const first = world.server
      await world.start()
      expect(world.startError?.message).toContain('locked')
      expect(first?.alive).toBe(true)
    }))

  test('a stopped server releases its data directory, and its sessions survive the restart', () =>
    withServer(async world => {
      const client = await world.session()
      await client.call(OpCode.create, create('/e', CreateMode.ephemeral))
      await world.zk?.stop()
      expect(world.end).toEqual({ error: undefined })
      await world.start()
      expect(await exists(await world.session(client), '/e')).toBe(ErrorCode.ok)
    }))
})

describe('containers', () => {
  test('a container znode is deleted after its last child is deleted', () =>
    withServer(
      async world => {
        const client = await world.session({ timeoutMs: 20_000 })
        const container = create('/c', CreateMode.container)
        await client.call(OpCode.createContainer, container)
        await client.call(OpCode.createContainer, create('/unused', CreateMode.container))
        await client.call(OpCode.create, create('/c/child'))
        await world.sleep(3000)
        expect(await exists(client, '/c')).toBe(ErrorCode.ok)
        await client.call(OpCode.delete, remove('/c/child'))
        await world.sleep(3000)
        expect(await exists(client, '/c')).toBe(ErrorCode.noNode)
        expect(await exists(client, '/unused')).toBe(ErrorCode.ok)
      },
      { config: 'znode.container.checkIntervalMs=1000' },
    ))
})

test('a container znode that never had a child is deleted once it has not been modified for maxNeverUsedIntervalMs', () =>
  withServer(
    async world => {
      const client = await world.session({ timeoutMs: 20_000 })
      await client.call(OpCode.createContainer, create('/c', CreateMode.container))
      await world.sleep(4000)
      await client.call(OpCode.setData, setData('/c', 'again'))
      await world.sleep(4000)
      expect(await exists(client, '/c')).toBe(ErrorCode.ok)
      await world.sleep(3000)
      expect(await exists(client, '/c')).toBe(ErrorCode.noNode)
    },
    { config: 'znode.container.checkIntervalMs=1000\nznode.container.maxNeverUsedIntervalMs=5000' },
  ))

test('a TTL znode is kept if the server restarts without extendedTypesEnabled', () =>
  withServer(
    async world => {
      const made = { path: '/t', data: null, acl: jute.OPEN_ACL_UNSAFE, flags: 5, ttl: 5000 }
      const client = await world.session()
      await client.call(OpCode.createTTL, jute.encode(jute.CreateTTLRequest, made))
      await world.zk?.stop()
      world.config = world.config.replace('extendedTypesEnabled=true', '')
      const said: string[] = []
      world.sim.onLog = ({ level, message }) => void (level === 'warn' && said.push(message))
      await world.start()
      await world.sleep(20_000)
      expect(await exists(await world.session(), '/t')).toBe(ErrorCode.ok)
      expect(said).toContainEqual(expect.stringContaining('set extendedTypesEnabled=true'))
    },
    { config: 'znode.container.checkIntervalMs=1000\nextendedTypesEnabled=true' },
  ))

test('the server purges old snapshots at startup, without waiting for the first purge interval', () =>
  withServer(async world => {
    const removed: unknown[] = []
    world.sim.onLog = ({ message, fields }) => {
      if (message === 'old snapshots and logs were removed') removed.push(fields)
    }
    await world.zk?.stop()
    world.config += 'autopurge.purgeInterval=24\n'
    await world.start()
    await world.sleep(1000)
    expect(removed).toHaveLength(1)
  }))

test('a TTL znode is deleted only after it was unmodified for its TTL', () =>
  withServer(
    async world => {
      const client = await world.session({ timeoutMs: 20_000 })
      const made = { path: '/t', data: null, acl: jute.OPEN_ACL_UNSAFE, flags: 5, ttl: 5000 }
      await client.call(OpCode.createTTL, jute.encode(jute.CreateTTLRequest, made))
      await world.sleep(4000)
      await client.call(OpCode.setData, setData('/t', 'again'))
      await world.sleep(4000)
      expect(await exists(client, '/t')).toBe(ErrorCode.ok)
      await world.sleep(3000)
      expect(await exists(client, '/t')).toBe(ErrorCode.noNode)
    },
    { config: 'znode.container.checkIntervalMs=1000\nextendedTypesEnabled=true' },
  ))

describe('four-letter words', () => {
  test('the server answers a four-letter word on the client port and then closes the connection', () =>
    withServer(async world => {
      expect(await world.word('ruok')).toBe('imok')
      expect(await world.word('isro\r\n')).toBe('rw')
      const stat = await world.word('srvr')
      // The Go client parses the answer with this pattern.
      expect(stat).toMatch(
        /^Zookeeper version: [A-Za-z0-9.-]+, built on \d{4}-\d\d-\d\d \d\d:\d\d [A-Za-z0-9:+-]+\n/,
      )
      expect(stat).toMatch(/^Zookeeper version: 3\.9\.5-.*\nLatency min\/avg\/max: 0\/0\.0\/0\nRec/)
      expect(stat).toContain('\nMode: standalone\nNode count: 5\n')
      expect(await world.word('mntr')).toContain('zk_server_state\tstandalone\n')
      expect(await world.word('conf')).toContain('tickTime=1000\n')
    }))

  test('a four-letter word that is not in the whitelist is refused with the same text as in ZooKeeper', () =>
    withServer(
      async world => {
        expect(await world.word('stat')).toBe(
          'stat is not executed because it is not in the whitelist.\n',
        )
        expect(await world.word('isro')).toContain('not in the whitelist')
      },
      { config: '4lw.commands.whitelist=ruok' },
    ))

  test('srvr is allowed even if the whitelist lacks it, and so is isro if read-only mode is enabled', () =>
    withServer(
      async world => {
        expect(await world.word('srvr')).toContain('Mode: standalone')
        expect(await world.word('isro')).toBe('rw')
      },
      { config: '4lw.commands.whitelist=ruok\nreadonlymode.enabled=true' },
    ))
})
