/**
 * Clients write and read through a series of elections. When a leader dies, any prefix of the
 * forwarded requests may be in the next leader's history. In every case, each write is submitted
 * once, replies are correct and in order, zxids never decrease, and no session is lost.
 */
import { ErrorCode, OpCode, Reader, ReplyHeader, Xid } from '@baton/jute'
import type { Random } from '@baton/runtime'
import { expect, test } from 'vitest'
import type { Request } from '../core/requests/request.ts'
import type { RawClient } from '../../test/support/raw-client.ts'
import { createBody, readBody, withServing } from '../../test/support/serving-world.ts'
import type { ServingWorld } from '../../test/support/serving-world.ts'

const CLIENTS = 4
const WRITES = 20
const ELECTIONS = 12

interface Counts {
  proven: number
  lost: number
  reconnects: number
  keptThrough: number
}

/** Simulates a series of leaders, each of which commits forwarded requests and then dies. */
class Leaders {
  readonly world: ServingWorld
  readonly random: Random
  readonly counts: Counts
  readonly submitted = new Set<string>()
  #forwarded: Request[] = []

  constructor(world: ServingWorld, random: Random, counts: Counts) {
    this.world = world
    this.random = random
    this.counts = counts
  }

  begin(): void {
    this.#forwarded = []
    this.world.follow({
      onSubmit: request => {
        const { sessionId, xid, type } = request
        const key = `${sessionId} ${xid} ${type}`
        expect(this.submitted.has(key), `${key} is submitted once`).toBe(false)
        this.submitted.add(key)
        this.#forwarded.push(request)
      },
    })
  }

  /** Lets the current leader take one step. */
  commitSome(): void {
    for (let count = this.random.int(3); count > 0; count--) {
      const request = this.#forwarded.shift()
      if (request !== undefined) this.world.answer(request)
    }
  }

  /** Delivers the txns that survived into the next leader's history, before that leader serves. */
  async fail(): Promise<void> {
    const { world, random, counts } = this
    world.server.suspend('the leader is gone')
    const forwarded = this.#forwarded.filter(({ type }) => type !== OpCode.sync)
    const provenCount = random.int(forwarded.length + 1)
    await world.sleep(random.int(4) === 0 ? 1500 : random.int(400))
    for (const request of forwarded.slice(0, provenCount)) {
      world.deliver(world.txnOf(request))
      counts.proven++
    }
    counts.lost += forwarded.length - provenCount
  }
}

/** A client that creates its znodes one after another, and reads each one back. */
class Worker {
  readonly #world: ServingWorld
  readonly #name: string
  readonly #counts: Counts
  readonly #random: Random
  #client: RawClient | undefined
  #sessionId = 0n
  #password: Uint8Array = new Uint8Array(16)
  #lastZxid = 0
  #xid = 0

  constructor(world: ServingWorld, name: string, random: Random, counts: Counts) {
    this.#world = world
    this.#name = name
    this.#random = random
    this.#counts = counts
  }

  async run(): Promise<void> {
    for (let at = 0; at < WRITES;) {
      const path = `/${this.#name}-${at}`
      // Pipeline a write, a read and a ping.
      const answers = await this.#ask([
        [OpCode.create, createBody(path)],
        [OpCode.exists, readBody(path)],
        [OpCode.ping, Buffer.alloc(0)],
      ])
      const [write, look] = answers
      // A write with an unknown outcome is retried. nodeExists then shows that it had succeeded.
      if (write === undefined) continue
      expect([ErrorCode.ok, ErrorCode.nodeExists]).toContain(write)
      if (look !== undefined) expect(look, `${path} is there after its write`).toBe(ErrorCode.ok)
      at++
      await this.#world.sleep(this.#random.int(40))
    }
  }

  /** Whether the client is still connected. */
  get isConnected(): boolean {
    return this.#client?.closed === false
  }

  /** Returns the result codes of the replies that have arrived. */
  async #ask(requests: readonly (readonly [number, Buffer])[]): Promise<number[]> {
    const client = await this.#connection()
    const xids = requests.map(([type, body]) => {
      const xid = type === OpCode.ping ? Xid.ping : ++this.#xid
      client.send(type, body, xid)
      return xid
    })
    const codes: number[] = []
    for (const xid of xids) {
      const payload = await client.next()
      if (payload === undefined) break
      const reply = ReplyHeader.read(new Reader(payload))
      expect(reply.xid, 'answers come in order').toBe(xid)
      expect(reply.zxid, 'time does not go back').toBeGreaterThanOrEqual(this.#lastZxid)
      this.#lastZxid = reply.zxid
      codes.push(reply.err)
    }
    return codes
  }

  async #connection(): Promise<RawClient> {
    while (this.#client === undefined || this.#client.closed) {
      const [sessionId, password] = [this.#sessionId, this.#password]
      const lastZxidSeen = this.#lastZxid
      const client = await this.#world.session({ sessionId, password, lastZxidSeen })
      if (client.sessionId === 0n) {
        expect(client.timeoutMs === 0 && client.closed, 'closed, never expired').toBe(true)
        expect(client.wasAnswered, 'no session is lost').toBe(false)
        await this.#world.sleep(50)
        continue
      }
      if (sessionId !== 0n) {
        expect(client.sessionId).toBe(sessionId)
        this.#counts.reconnects++
      }
      this.#client = client
      this.#sessionId = client.sessionId
      this.#password = client.password
    }
    return this.#client
  }
}

const SEEDS = Array.from({ length: import.meta.env.MODE === 'full' ? 20 : 2 }, (_, at) => at + 1)

async function storm(seed: number, counts: Counts): Promise<void> {
  await withServing(
    async world => {
      const { random } = world.client
      const leaders = new Leaders(world, random, counts)
      const workers = Array.from(
        { length: CLIENTS },
        (_, at) => new Worker(world, `w${at}`, random, counts),
      )
      let runningCount = CLIENTS
      const failures: unknown[] = []
      for (const worker of workers) {
        const ended = worker.run().catch((error: unknown) => failures.push(error))
        void ended.then(() => runningCount--)
      }
      for (let elections = 0; runningCount > 0; elections++) {
        leaders.begin()
        const isLast = elections >= ELECTIONS
        for (let at = 0; runningCount > 0 && (isLast || at < 15); at++) {
          leaders.commitSome()
          await world.sleep(5 + random.int(20))
        }
        if (isLast) break
        const connected = workers.filter(({ isConnected }) => isConnected)
        await leaders.fail()
        counts.keptThrough += connected.filter(({ isConnected }) => isConnected).length
      }
      expect(failures).toEqual([])
      const made = [...(world.server.tree.get('/')?.childNames() ?? [])]
      expect(made.filter(name => name.startsWith('w'))).toHaveLength(CLIENTS * WRITES)
      expect(world.server.sessions.size).toBe(CLIENTS)
    },
    { seed },
  )
}

test('elections at random times neither duplicate nor lose a write, and lose no session', async () => {
  const counts: Counts = { proven: 0, lost: 0, reconnects: 0, keptThrough: 0 }
  for (const seed of SEEDS) {
    await storm(seed, counts).catch((error: unknown) => {
      throw new Error(`seed ${seed}`, { cause: error })
    })
  }
  expect(counts.proven).toBeGreaterThan(SEEDS.length * 2)
  expect(counts.lost).toBeGreaterThan(SEEDS.length * 2)
  expect(counts.reconnects).toBeGreaterThan(SEEDS.length * 2)
  expect(counts.keptThrough).toBeGreaterThan(SEEDS.length * 2)
})
