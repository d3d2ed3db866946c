import { once } from 'node:events'
import { connect } from 'node:net'
import type { Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import {
  AuthPacket,
  DeleteRequest,
  encode,
  ErrorCode,
  frame,
  OpCode,
  RequestHeader,
} from '@baton/jute'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Teardown } from '../../../support/child.ts'
import { loopbackFabric } from '../../../support/ensemble.ts'
import type { Ensemble, Fabric } from '../../../support/ensemble.ts'
import { Side } from '../server/differential/side.ts'
import { Calm } from './calm.ts'
import { OURS } from './kinds.ts'
import { ELECTION_BYTES, quorumBytes } from './peer-bytes.ts'
import { startLedBy } from './stage.ts'

/*
 * Sends invalid bytes to the election and quorum ports of Baton's servers while clients use the
 * ensemble. Server 1 is Java's, server 2 follows, and server 3 leads.
 */
const FOLLOWER = 2
const LEADER = 3
/** How long a server may keep an incomplete connection, with a margin for a busy machine. */
const CLOSED_WITHIN_MS = 20_000
const IDLE_COUNT = 200

const teardown = new Teardown()
let fabric: Fabric
let ensemble: Ensemble

beforeAll(async () => {
  fabric = await loopbackFabric(3)
  const quick = ['cnxTimeout=1000', 'tickTime=500', 'initLimit=10', 'syncLimit=10']
  ensemble = await startLedBy('jbb', LEADER, teardown, { extra: quick, fabric })
})

afterAll(() => teardown.run())

async function open(port: number): Promise<Socket> {
  const socket = connect({ host: '127.0.0.1', port })
  // The server may close the connection with a reset.
  socket.on('error', () => socket.destroy())
  await once(socket, 'connect')
  return socket
}

/**
 * Sends each input on its own connection to server `sid`, and waits until the server has closed
 * them all. Java keeps some open, because it takes them for the handshake of an old server.
 */
async function sendAll(
  sid: number,
  port: number,
  all: readonly (readonly [string, Buffer])[],
): Promise<void> {
  const logged = ensemble.server(sid).child.log.length
  const sockets = await Promise.all(all.map(() => open(port)))
  const late = sleep(CLOSED_WITHIN_MS, undefined, { ref: false })
  const ends = all.map(async ([what, bytes], at) => {
    const socket = sockets[at]
    if (socket === undefined) throw new Error('no socket')
    const closed = once(socket, 'close').then(() => [])
    socket.resume()
    socket.write(bytes)
    return Promise.race([closed, late.then(() => [what])])
  })
  const kept = (await Promise.all(ends)).flat()
  for (const socket of sockets) socket.destroy()
  if (OURS === 'baton') expect(kept, `still open at server ${sid}`).toEqual([])
  expect(ensemble.server(sid).isRunning, `server ${sid} runs`).toBe(true)
  const news = ensemble.server(sid).child.log.slice(logged)
  if (OURS === 'baton') expect(news, 'a stack trace is no clear error').not.toMatch(STACK_OF_OURS)
  expect(news).toMatch(SAID_BY[OURS])
}

describe('the election port', () => {
  test('a server closes and logs election connections that send invalid bytes, and clients are not disturbed', async () => {
    const calm = await Calm.of(ensemble)
    for (const sid of [FOLLOWER, LEADER]) {
      await sendAll(sid, fabric.peerAddress(sid, sid).electionPort, ELECTION_BYTES)
    }
    await calm.end()
  })

  test('200 idle connections to the election port do not disturb the ensemble', async () => {
    const calm = await Calm.of(ensemble)
    const { electionPort } = fabric.peerAddress(LEADER, LEADER)
    const sockets = await Promise.all(Array.from({ length: IDLE_COUNT }, () => open(electionPort)))
    await sleep(1_000)
    for (const socket of sockets) socket.destroy()
    await calm.end()
  })
})

describe('the quorum port', () => {
  test('a server closes and logs quorum connections that send invalid bytes, and clients are not disturbed', async () => {
    const calm = await Calm.of(ensemble)
    // Server 9 is not a member. The id of a connected member would replace that member's
    // connection.
    await sendAll(LEADER, fabric.peerAddress(LEADER, LEADER).quorumPort, quorumBytes(LEADER, 9))
    await calm.end()
  })

  test('200 idle connections to the quorum port do not disturb the ensemble', async () => {
    const calm = await Calm.of(ensemble)
    const { quorumPort } = fabric.peerAddress(LEADER, LEADER)
    const sockets = await Promise.all(Array.from({ length: IDLE_COUNT }, () => open(quorumPort)))
    await sleep(1_000)
    for (const socket of sockets) socket.destroy()
    await calm.end()
  })
})

describe('a client of the Java follower', () => {
  const JAVA = 1
  /** Sends the requests in a new session, and returns the error code of each reply in order. */
  async function ask(all: readonly Buffer[]): Promise<readonly number[]> {
    const side = new Side(ensemble.server(JAVA).client.port)
    try {
      const link = await side.connect('a')
      link.write(Buffer.concat(all))
      const errors: number[] = []
      while (errors.length < all.length) errors.push((await link.receive())?.err ?? Number.NaN)
      return errors
    } finally {
      side.end()
    }
  }

  const request = (xid: number, type: number, body: Uint8Array = Buffer.alloc(0)): Buffer =>
    frame(Buffer.concat([encode(RequestHeader, { xid, type }), body]))

  test("a createSession request without a body does not disconnect a Java follower from Baton's leader", async () => {
    const calm = await Calm.of(ensemble)
    expect(await ask([request(1, OpCode.createSession)])).toEqual([ErrorCode.marshallingError])
    await calm.end()
  })

  test("a client that adds 1,500 auth identities does not disconnect a Java follower from Baton's leader", async () => {
    const calm = await Calm.of(ensemble)
    const proofs = Array.from({ length: 1_500 }, (_, at) => {
      const auth = Buffer.from(`user${at}:password`)
      return request(-4, OpCode.auth, encode(AuthPacket, { type: 0, scheme: 'digest', auth }))
    })
    const write = encode(DeleteRequest, { path: '/absent', version: -1 })
    const errors = await ask([...proofs, request(1, OpCode.delete, write)])
    expect(errors).toEqual([...proofs.map(() => 0), ErrorCode.noNode])
    await calm.end()
  })
})

const STACK_OF_OURS = /\.(js|ts):\d+:\d+/

/** Matches the warning that each kind of server must log. */
const SAID_BY = { baton: /"level":"warn".*127\.0\.0\.1/, apache: /WARN|ERROR/ } as const
