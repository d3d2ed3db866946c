/** How the election port handles unidentified connections, wrong ids and faulty peers. */
import type { Connection, Runtime } from '@baton/runtime'
import { describe, expect, test } from 'vitest'
import { encodeElectionHeader, encodeNotification } from './election-message.ts'
import type { Notification } from '../core/election/vote.ts'
import { ensemble } from '../../test/zab/election-world.ts'
import { addressOf, ElectionEnsemble, hostOf } from '../../test/election/election-ensemble.ts'

const VOTE: Notification = {
  state: 'looking',
  leader: 3,
  zxid: 0,
  electionEpoch: 1,
  peerEpoch: 0,
  version: 2,
  config: undefined,
}

/** Opens a connection from a host that runs no server. */
class Caller {
  readonly connection: Connection
  readonly received: Buffer[] = []
  closed = false

  constructor(connection: Connection) {
    this.connection = connection
    connection.onData = bytes => void this.received.push(Buffer.from(bytes))
    connection.onClose = () => {
      this.closed = true
    }
  }

  send(...parts: Uint8Array[]): void {
    this.connection.send(Buffer.concat(parts))
  }
}

function header(sid: number): Uint8Array {
  return encodeElectionHeader(sid, addressOf(3))
}

function i32(value: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeInt32BE(value)
  return bytes
}

/** Lets servers 1 and 2 of three elect server 2, and then runs `body` on another host. */
async function besideTwo(
  body: (connect: (sid: number) => Promise<Caller>, world: ElectionEnsemble) => Promise<void>,
): Promise<ElectionEnsemble> {
  const world = new ElectionEnsemble(5, ensemble([1, 2, 3]))
  for (const sid of [1, 2]) world.start(sid)
  await world.sim.runUntil(() => world.agreed(), { limitMs: 2_000 })
  let done = false
  world.sim.host('elsewhere').spawn('caller', async (runtime: Runtime) => {
    const connect = async (sid: number): Promise<Caller> =>
      new Caller(await runtime.network.connect(addressOf(sid), { timeoutMs: 1_000 }))
    await body(connect, world)
    done = true
  })
  await world.sim.runUntil(() => done, { limitMs: 120_000 })
  return world
}

/** Expects that the leader is unchanged, and that a new election is as fast as usual. */
async function expectUndisturbed(world: ElectionEnsemble): Promise<void> {
  expect(world.leader()).toBe(2)
  const before = world.sim.now
  for (const elector of world.electors.values()) elector.look()
  await world.sim.runUntil(() => world.agreed(), { limitMs: 2_000 })
  expect(world.sim.now - before).toBeLessThan(300)
}

describe('a connection is closed with one warning that says why', () => {
  const whole = Buffer.from(encodeNotification(VOTE))
  const rows: readonly (readonly [string, Uint8Array[], string])[] = [
    [
      'invalid bytes',
      [Buffer.alloc(64, 0xff)],
      'sent an invalid election header: protocol version -1',
    ],
    ['an HTTP request', [Buffer.from('GET / HTTP/1.1\r\n\r\n')], 'sent an invalid election header'],
    [
      'a header with a huge address length',
      [header(3).subarray(0, 16), i32(0x7fffffff)],
      'address of 2147483647 bytes',
    ],
    [
      'the id of the server that it connects to',
      [header(1)],
      'claims to be server 1, which is this server',
    ],
    [
      'half a header and then nothing',
      [header(3).subarray(0, 22)],
      'did not send its server id within',
    ],
    ['nothing at all', [], 'did not send its server id within 5000 ms'],
    [
      'a huge frame',
      [header(3), i32(0x7fffffff)],
      '(server 3) sent an invalid notification: frame of 2147',
    ],
    ['a frame of negative length', [header(3), i32(-5)], 'frame of -5 bytes'],
    ['an empty frame', [header(3), i32(0)], 'a notification has 0 bytes'],
    [
      'a truncated notification',
      [header(3), i32(30), whole.subarray(4, 34)],
      'sent an invalid notification',
    ],
    [
      'a notification with an unknown server state',
      [header(3), i32(28), Buffer.alloc(28, 7)],
      'state 117901063 of a server',
    ],
  ]
  for (const [name, parts, warning] of rows) {
    test(`the election port logs one warning and closes a connection that sends ${name}`, async () => {
      const world = await besideTwo(async (connect, { sim }) => {
        for (let times = 0; times < 3; times++) {
          const caller = await connect(1)
          if (parts.length > 0) caller.send(...parts)
          for (let ms = 0; !caller.closed && ms < 10_000; ms += 50) await sim.sleep(50)
          expect(caller.closed).toBe(true)
        }
      })
      expect(world.warnings).toHaveLength(1)
      expect(world.warnings[0]).toContain(warning)
      expect(world.warnings[0]).toContain(world.sim.host('elsewhere').ip)
      await expectUndisturbed(world)
    })
  }
})

test('a peer that sends only part of a frame does not block other connections to the election port', async () => {
  const world = await besideTwo(async (connect, { sim }) => {
    const caller = await connect(1)
    caller.send(header(3), encodeNotification(VOTE).subarray(0, 20))
    await sim.sleep(20_000)
    expect(caller.closed).toBe(false)
    caller.send(encodeNotification(VOTE).subarray(20))
    await sim.sleep(100)
  })
  expect(world.electors.get(1)?.heard.at(-1)).toEqual({
    from: 3,
    message: { ...VOTE, config: '' },
  })
  expect(world.warnings).toEqual([])
  await expectUndisturbed(world)
})

test('the election port accepts a header and notifications that arrive byte by byte', async () => {
  const world = await besideTwo(async (connect, { sim }) => {
    const caller = await connect(1)
    for (const byte of [...header(3), ...encodeNotification(VOTE)]) {
      caller.send(Uint8Array.of(byte))
      await sim.sleep(2)
    }
  })
  expect(world.electors.get(1)?.heard.at(-1)?.message.leader).toBe(3)
  expect(world.warnings).toEqual([])
})

test('two hundred silent connections to the election port do not keep a server from connecting', async () => {
  const world = await besideTwo(async (connect, { sim }) => {
    const callers: Caller[] = []
    for (let count = 0; count < 200; count++) callers.push(await connect(2))
    await sim.sleep(100)
    expect(callers.filter(one => !one.closed)).toHaveLength(64)
  })
  world.start(3)
  await world.sim.runUntil(() => world.agreed(), { limitMs: 5_000 })
  expect(world.warnings.filter(text => text.startsWith('s2'))).toHaveLength(1)
})

test('if two peers with the same id connect, the server logs a warning and keeps one connection', async () => {
  const world = await besideTwo(async (connect, { sim }) => {
    const claimed: Caller[] = []
    for (let times = 0; times < 8; times++) {
      const caller = await connect(1)
      caller.send(header(3))
      claimed.push(caller)
      await sim.sleep(100)
    }
    expect(claimed.filter(one => !one.closed)).toHaveLength(1)
  })
  expect(world.warnings).toEqual([expect.stringContaining('two servers have one id')])
  await expectUndisturbed(world)
})

test.each([
  { rhythm: 'steadily', pausesMs: Array.from({ length: 30 }, () => 300) },
  { rhythm: 'ever less often, as Java does', pausesMs: [200, 400, 800, 1_600, 3_200, 6_400] },
])(
  'a warning is logged if a second server with the id of a connected peer keeps connecting $rhythm',
  async ({ pausesMs }) => {
    const world = await besideTwo(async (connect, { sim }) => {
      for (const pauseMs of pausesMs) {
        const caller = await connect(2)
        caller.send(header(1))
        await sim.sleep(pauseMs)
        expect(caller.closed).toBe(true)
      }
    })
    expect(world.warnings).toEqual([expect.stringContaining('two servers have one id')])
    await expectUndisturbed(world)
  },
)

test('a peer with a different configuration causes one warning, and its messages are still delivered', async () => {
  const config = 'server.3=c:2888:3888:participant\nversion=0'
  const world = await besideTwo(async (connect, { sim }) => {
    const caller = await connect(1)
    caller.send(header(3))
    for (let times = 0; times < 3; times++) {
      caller.send(encodeNotification({ ...VOTE, config }))
      await sim.sleep(100)
    }
  })
  const heard = world.electors.get(1)?.heard.filter(({ from }) => from === 3)
  expect(heard).toHaveLength(3)
  expect(world.warnings).toEqual([expect.stringContaining('(server 3) lists voters 3; here')])
  expect(hostOf(1)).toBe('s1')
})
