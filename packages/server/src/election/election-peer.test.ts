/** The connection between two servers: which one opens it, what it carries, and how it ends. */
import type { Connection, Runtime } from '@baton/runtime'
import { Simulation, type SimProcess } from '@baton/simulation'
import { describe, expect, test } from 'vitest'
import { encodeElectionHeader } from './election-message.ts'
import { QuorumCnxnManager } from './quorum-cnxn-manager.ts'
import type { Notification } from '../core/election/vote.ts'
import { addressOf, hostOf } from '../../test/election/election-ensemble.ts'

function vote(electionEpoch: number, config = ''): Notification {
  const fields = { leader: 1, zxid: 0, peerEpoch: 0, version: 2 }
  return { state: 'looking', electionEpoch, config, ...fields }
}

class Port {
  readonly manager: QuorumCnxnManager
  readonly rounds: number[] = []
  readonly events: string[] = []
  onConnected: (sid: number) => void = () => {}

  constructor(runtime: Runtime, sid: number, peers: readonly number[]) {
    this.manager = new QuorumCnxnManager({
      runtime,
      sid,
      electionAddress: addressOf(sid),
      peers: new Map(peers.map(peer => [peer, addressOf(peer)])),
      onMessage: (_from, { electionEpoch }) => void this.rounds.push(electionEpoch),
      onConnected: peer => {
        this.events.push(`up ${peer}`)
        this.onConnected(peer)
      },
      onDown: (peer, fault) =>
        void this.events.push(`down ${peer}${fault === 'ECONNREFUSED' ? ' refused' : ''}`),
    })
  }
}

class Ports {
  readonly sim = new Simulation({ seed: 3 })
  readonly ports = new Map<number, Port>()
  readonly processes = new Map<number, SimProcess>()

  constructor() {
    for (const sid of [1, 2]) this.sim.host(hostOf(sid))
  }

  async start(sid: number): Promise<Port> {
    const peer = sid === 1 ? 2 : 1
    let started = false
    const process = this.sim.host(hostOf(sid)).spawn('port', async runtime => {
      const port = new Port(runtime, sid, [peer])
      this.ports.set(sid, port)
      await port.manager.start()
      started = true
    })
    this.processes.set(sid, process)
    await this.sim.runUntil(() => started)
    return this.port(sid)
  }

  port(sid: number): Port {
    const port = this.ports.get(sid)
    if (port === undefined) throw new Error(`port ${sid} was not started`)
    return port
  }

  openLinks(): number {
    return [...this.sim.network.connections].filter(({ isDead }) => !isDead).length / 2
  }

  linked(): boolean {
    return [...this.ports].every(([sid, { manager }]) => manager.isConnected(3 - sid))
  }
}

describe('two servers share one connection', () => {
  for (const [name, first, second] of [
    ['the server with the larger id sends first', 2, 1],
    ['the server with the smaller id sends first', 1, 2],
  ] as const) {
    test(`two servers exchange votes over one connection if ${name}`, async () => {
      const world = new Ports()
      await world.start(1)
      await world.start(2)
      world.port(first).manager.send(second, vote(7))
      await world.sim.runUntil(() => world.port(second).rounds.length > 0, { limitMs: 100 })
      world.port(second).manager.send(first, vote(8))
      await world.sim.runFor(10_000)
      expect(world.port(second).rounds).toEqual([7])
      expect(world.port(first).rounds).toEqual([8])
      expect(world.openLinks()).toBe(1)
    })
  }

  test('only one connection remains if both servers dial at once', async () => {
    const world = new Ports()
    const [one, two] = [await world.start(1), await world.start(2)]
    one.manager.connectAll()
    two.manager.connectAll()
    one.manager.send(2, vote(1))
    two.manager.send(1, vote(2))
    await world.sim.runFor(10_000)
    expect(one.rounds.at(-1)).toBe(2)
    expect(two.rounds.at(-1)).toBe(1)
    expect(world.linked()).toBe(true)
    expect(world.openLinks()).toBe(1)
  })
})

describe('only the newest message is sent', () => {
  test('only the newest notification is queued for a peer that has not started yet', async () => {
    const world = new Ports()
    const one = await world.start(1)
    for (let round = 1; round <= 9; round++) one.manager.send(2, vote(round))
    await world.sim.runFor(3_000)
    const two = await world.start(2)
    await world.sim.runUntil(() => two.rounds.length > 0, { limitMs: 2_000 })
    expect(two.rounds).toEqual([9])
  })

  test('the last notification is sent again on a new connection', async () => {
    const world = new Ports()
    const [one, two] = [await world.start(1), await world.start(2)]
    two.manager.send(1, vote(4))
    await world.sim.runUntil(() => one.rounds.length === 1, { limitMs: 100 })
    world.sim.network.reset('s1', 's2')
    await world.sim.runUntil(() => one.rounds.length === 2, { limitMs: 1_000 })
    expect(one.rounds).toEqual([4, 4])
  })

  test('a notification that is sent while the connection is being established replaces the queued one', async () => {
    const world = new Ports()
    const [one, two] = [await world.start(1), await world.start(2)]
    two.manager.send(1, vote(4))
    await world.sim.runUntil(() => one.rounds.length === 1, { limitMs: 100 })
    two.onConnected = () => two.manager.send(1, vote(5))
    world.sim.network.reset('s1', 's2')
    await world.sim.runUntil(() => one.rounds.length === 2, { limitMs: 1_000 })
    await world.sim.runFor(1_000)
    // The message may arrive twice if both servers connect to each other at the same time.
    expect(one.rounds.slice(1)).not.toContain(4)
  })

  test('the queue for a peer that does not read stays bounded, and the peer later gets the newest notification', async () => {
    const world = new Ports()
    const [one, two] = [await world.start(1), await world.start(2)]
    two.manager.send(1, vote(1))
    await world.sim.runUntil(() => one.rounds.length === 1, { limitMs: 100 })
    world.processes.get(1)?.pause()
    const config = 'x'.repeat(50_000)
    for (let round = 2; round <= 500; round++) {
      two.manager.send(1, vote(round, config))
      await world.sim.runFor(10)
    }
    const queued = [...world.sim.network.connections].map(({ queuedBytes }) => queuedBytes)
    expect(Math.max(...queued)).toBeLessThan(2 * 1024 * 1024)
    world.processes.get(1)?.resume()
    await world.sim.runUntil(() => one.rounds.at(-1) === 500, { limitMs: 5_000 })
    expect(one.rounds.length).toBeLessThan(100)
  })
})

describe('the end of a connection', () => {
  for (const [name, dead, alive] of [
    ['the server with the larger id dies', 2, 1],
    ['the server with the smaller id dies', 1, 2],
  ] as const) {
    test(`if ${name}, the other server at once reports it as down and as refusing connections`, async () => {
      const world = new Ports()
      for (const sid of [1, 2]) await world.start(sid)
      const port = world.port(alive)
      port.manager.send(dead, vote(1))
      await world.sim.runUntil(() => world.linked(), { limitMs: 100 })
      port.events.length = 0
      world.processes.get(dead)?.kill()
      world.ports.delete(dead)
      await world.sim.runFor(20)
      expect(port.events).toEqual([`down ${dead}`, `down ${dead} refused`])
      // No message is queued, so there is no further attempt.
      await world.sim.runFor(60_000)
      expect(port.events).toHaveLength(2)
      await world.start(dead)
      world.port(dead).manager.send(alive, vote(2))
      await world.sim.runUntil(() => world.linked(), { limitMs: 100 })
    })
  }

  test('a hung peer is reported as down, but not as refusing connections', async () => {
    const world = new Ports()
    const [one, two] = [await world.start(1), await world.start(2)]
    two.manager.send(1, vote(1))
    await world.sim.runUntil(() => world.linked(), { limitMs: 100 })
    world.processes.get(2)?.pause()
    world.sim.network.reset('s1', 's2')
    await world.sim.runFor(60_000)
    expect(one.events.filter(event => event.endsWith('refused'))).toEqual([])
    world.processes.get(2)?.resume()
    await world.sim.runUntil(() => world.linked(), { limitMs: 1_000 })
    expect(world.openLinks()).toBe(1)
  })

  test('a server reconnects to a peer whose machine has lost the state of the TCP connection', async () => {
    const world = new Ports()
    const [one, two] = [await world.start(1), await world.start(2)]
    two.manager.send(1, vote(1))
    one.manager.send(2, vote(2))
    await world.sim.runUntil(() => world.linked(), { limitMs: 100 })
    world.sim.host('s1').crash()
    await world.sim.runFor(1_000)
    world.sim.host('s1').restart()
    const again = await world.start(1)
    again.manager.send(2, vote(3))
    await world.sim.runUntil(() => two.rounds.at(-1) === 3, { limitMs: 3_000 })
    await world.sim.runUntil(() => again.rounds.at(-1) === 1, { limitMs: 3_000 })
  })
})

describe('connection attempts', () => {
  test('a server keeps dialing a peer while a notification is queued, and slows down to one attempt per second', async () => {
    const world = new Ports()
    const one = await world.start(1)
    one.manager.send(2, vote(1))
    await world.sim.runFor(60_000)
    const dials = one.events.length
    expect(dials).toBeGreaterThan(55)
    expect(dials).toBeLessThan(75)
    expect(new Set(one.events)).toEqual(new Set(['down 2 refused']))
  })

  test("probing a peer's election port shows whether the peer refuses connections, and sends no notification", async () => {
    const world = new Ports()
    const one = await world.start(1)
    one.manager.probe(2)
    await world.sim.runFor(10_000)
    expect(one.events).toEqual(['down 2 refused'])
    world.sim.network.cut('s1', 's2')
    one.manager.probe(2)
    await world.sim.runFor(10_000)
    expect(one.events.at(-1)).toBe('down 2')
    world.sim.network.healAll()
    await world.start(2)
    one.manager.probe(2)
    await world.sim.runUntil(() => world.linked(), { limitMs: 1_000 })
    expect(one.events.at(-1)).toBe('up 2')
  })

  test('a peer that closes every connection at once is redialed with a backoff', async () => {
    const world = new Ports()
    let accepted = 0
    const accept = (connection: Connection): void => {
      accepted++
      connection.onData = () => {}
      connection.close('go away')
    }
    world.sim.host('s1').spawn('closer', async ({ network }) => {
      await network.listen(addressOf(1), accept)
    })
    const two = await world.start(2)
    two.manager.send(1, vote(1))
    await world.sim.runFor(30_000)
    expect(accepted).toBeLessThan(50)
  })

  test('stopping the election port ends all its connections, connection attempts and timers', async () => {
    const world = new Ports()
    const [one, two] = [await world.start(1), await world.start(2)]
    two.manager.send(1, vote(1))
    await world.sim.runUntil(() => world.linked(), { limitMs: 100 })
    let stopped = false
    void one.manager.stop().then(() => (stopped = true))
    await world.sim.runUntil(() => stopped, { limitMs: 100 })
    const events = one.events.length
    one.manager.send(2, vote(9))
    one.manager.probe(2)
    await world.sim.runFor(10_000)
    expect(one.events).toHaveLength(events)
    expect(world.openLinks()).toBe(0)
    expect(two.events.at(-1)).toBe('down 1 refused')
  })
})

test('a server that connects to the election port of a peer with a larger id sends only its header and then closes the connection', async () => {
  const world = new Ports()
  const heard: Buffer[] = []
  let ends = 0
  world.sim.host('s2').spawn('listener', async ({ network }) => {
    await network.listen(addressOf(2), connection => {
      connection.onData = bytes => void heard.push(Buffer.from(bytes))
      connection.onClose = () => void ends++
    })
  })
  const one = await world.start(1)
  one.manager.send(2, vote(1))
  await world.sim.runUntil(() => ends > 0, { limitMs: 1_000 })
  expect(Buffer.concat(heard).subarray(0, 27)).toEqual(encodeElectionHeader(1, addressOf(1)))
  await world.sim.runFor(60_000)
  // The delay starts at 10 ms and doubles up to 5 s, as long as a message is queued.
  expect(ends).toBeGreaterThan(15)
  expect(ends).toBeLessThan(25)
  expect(new Set(one.events)).toEqual(new Set(['down 2']))
})
