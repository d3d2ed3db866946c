/** Tests unidentified connections and broken peers on a leader's quorum port. */
import { OpCode, PacketType, writeQuorumPacket, Writer } from '@baton/jute'
import { describe, expect, test } from 'vitest'
import { withEnsemble, type EnsembleWorld } from '../test/support/ensemble-world.ts'
import { dialQuorumPort } from '../test/support/raw-peers.ts'
import { createBody } from '../test/support/serving-world.ts'
import { hello } from '../test/zab/packets.ts'

/** Longer than the leader's timeout for a silent peer. */
const LONG_MS = 20_000

/** Encodes the start of a packet: its type (i32), its zxid (i64), and then the given fields. */
function head(type: number, ...rest: number[]): Buffer {
  const bytes = Buffer.alloc(12 + 4 * rest.length)
  bytes.writeInt32BE(type, 0)
  rest.forEach((value, at) => bytes.writeInt32BE(value, 12 + 4 * at))
  return bytes
}

function followerInfo(sid: number): Buffer {
  const { type, zxid, data } = hello(sid, 0)
  const writer = new Writer()
  writeQuorumPacket(writer, type, zxid, data)
  return writer.finish()
}

interface Watched {
  readonly warnings: string[]
  readonly ended: string[]
}

/** Records the warnings about the quorum port, and the servers whose role ends. */
function watch({ sim }: EnsembleWorld): Watched {
  const seen: Watched = { warnings: [], ended: [] }
  sim.onLog = ({ level, message, process }) => {
    if (message === 'the role ended') seen.ended.push(process.label)
    else if (level === 'warn') seen.warnings.push(message)
  }
  return seen
}

async function allServe(world: EnsembleWorld): Promise<number> {
  await world.until('all serve', LONG_MS, async () => {
    const modes = await Promise.all(world.sids.map(sid => world.mode(sid)))
    return modes.filter(mode => mode === 'follower').length === 2
  })
  return world.leader()
}

describe('bad input on the quorum port closes only that connection, with one warning', () => {
  const whole = followerInfo(3)
  const type = PacketType.followerInfo
  const rows: readonly (readonly [string, Buffer, string])[] = [
    ['invalid bytes', Buffer.alloc(64, 0xff), 'is closed: quorum packet: unknown type -1'],
    ['an HTTP request', Buffer.from('GET / HTTP/1.1\r\n\r\n'), 'unknown type 1195725856'],
    ['data of a huge length', head(type, 0x7fffffff), '2147483647 bytes of data; at most'],
    ['data of a negative length', head(type, -5), 'quorum packet: -5 bytes of data'],
    ['a huge number of identities', head(type, -1, 0x7fffffff), 'identities: 2147483647'],
    ['a negative number of identities', head(type, -1, -5), 'identities: -5'],
    ['a huge identity', head(type, -1, 1, 0x7fffffff), 'an identity: 2147483647 bytes'],
    ['an identity of negative length', head(type, -1, 1, -5), 'an identity: -5 bytes'],
    ['a first packet without a server id', head(type, -1, -1), 'has no server id'],
    [
      'a PROPOSAL',
      head(PacketType.proposal, -1, -1),
      'is disconnected: its first packet was PROPOSAL',
    ],
    [
      'half a packet and then nothing',
      whole.subarray(0, 20),
      'it did not send its server id within 10000 ms',
    ],
    ['nothing at all', Buffer.alloc(0), 'it did not send its server id within 10000 ms'],
  ]
  test.each(rows)(
    'the server logs one warning and closes a connection that sends %s',
    async (_, bytes, warning) => {
      await withEnsemble(async world => {
        const leader = await allServe(world)
        const seen = watch(world)
        for (let times = 0; times < 3; times++) {
          const caller = await dialQuorumPort(world.client, leader)
          if (bytes.length > 0) caller.connection.send(bytes)
          await world.until('it is closed', LONG_MS, () => Promise.resolve(caller.closed))
        }
        expect(seen.warnings).toEqual([expect.stringContaining(warning)])
        expect(seen.warnings[0]).toMatch(/^quorum port: /)
        for (const sid of world.sids) {
          const client = await world.session(sid)
          const written = await client.call(OpCode.create, createBody(`/${sid}`))
          expect(written).toMatchObject({ err: 0 })
        }
        expect(seen.ended).toEqual([])
      })
    },
  )
})
