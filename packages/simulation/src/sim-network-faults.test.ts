import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { Recorder, rejectionCode } from '../../../test/support/acceptance/world.ts'

interface Link {
  readonly sim: Simulation
  readonly atA: Recorder
  readonly atB: Recorder
}

async function link(seed: number): Promise<Link> {
  const sim = new Simulation({ seed })
  let atA: Recorder | undefined
  let atB: Recorder | undefined
  sim.host('b').spawn('server', async ({ network }) => {
    await network.listen({ host: '0.0.0.0', port: 1 }, connection => {
      atB ??= new Recorder(connection)
    })
  })
  sim.host('a').spawn('client', async ({ network, clock }) => {
    await new Promise<void>(resolve => {
      clock.after(5, resolve)
    })
    atA = new Recorder(await network.connect({ host: 'b', port: 1 }, { timeoutMs: 1_000 }))
  })
  await sim.runUntil(() => atA !== undefined && atB !== undefined)
  return { sim, atA: atA as unknown as Recorder, atB: atB as unknown as Recorder }
}

async function connect(sim: Simulation, timeoutMs: number): Promise<string> {
  let code: string | undefined
  sim.host('a').spawn('prober', async ({ network }) => {
    const made = network.connect({ host: 'b', port: 1 }, { timeoutMs })
    code = await rejectionCode(made.then(connection => connection.close()))
  })
  await sim.runUntil(() => code !== undefined)
  return code as unknown as string
}

test('a cut link holds back data in both directions, and delivers the data in order when the link is restored', async () => {
  const { sim, atA, atB } = await link(1)
  sim.network.cut('a', 'b')
  for (let byte = 0; byte < 20; byte++) atA.connection.send(Uint8Array.of(byte))
  atB.connection.send(Uint8Array.of(99))
  await sim.runFor(10_000)
  expect([atA.bytes, atB.bytes, atA.causes, atB.causes]).toEqual([[], [], [], []])
  sim.network.heal('a', 'b')
  await sim.runFor(1_000)
  expect(atB.bytes).toEqual(Array.from({ length: 20 }, (_, byte) => byte))
  expect(atA.bytes).toEqual([99])
})

test('a link that is cut in one direction still delivers data in the other direction', async () => {
  const { sim, atA, atB } = await link(2)
  sim.network.cut('a', 'b', { oneWay: true })
  atA.connection.send(Uint8Array.of(1))
  atB.connection.send(Uint8Array.of(2))
  await sim.runFor(1_000)
  expect(atB.bytes).toEqual([])
  expect(atA.bytes).toEqual([2])
  expect(await connect(sim, 500)).toBe('ETIMEDOUT')
  sim.network.healAll()
  sim.network.cut('b', 'a', { oneWay: true })
  expect(await connect(sim, 500)).toBe('ETIMEDOUT')
})

test('a connection attempt over a cut link succeeds if the link is restored before the attempt times out', async () => {
  const { sim } = await link(3)
  sim.network.isolate('b')
  sim.schedule(sim.now + 2_000, () => sim.network.healAll())
  expect(await connect(sim, 10_000)).toBe('resolved')
})

test('after a partition, only hosts in the same group can communicate', async () => {
  const { sim } = await link(4)
  sim.host('c')
  sim.network.partition([['a'], ['b', 'c']])
  expect(await connect(sim, 100)).toBe('ETIMEDOUT')
  expect(sim.network.blocked(sim.host('b'), sim.host('c'))).toBe(false)
  expect(sim.network.blocked(sim.host('c'), sim.host('a'))).toBe(true)
})

test('if a link stays cut for longer than the TCP timeout, a connection is reset only at the end that sent data', async () => {
  const { sim, atA, atB } = await link(5)
  sim.network.tcpTimeoutMs = 20_000
  sim.network.cut('a', 'b')
  atA.connection.send(Uint8Array.of(1))
  await sim.runFor(30_000)
  expect(atA.causes).toEqual([{ kind: 'reset', reason: 'ETIMEDOUT' }])
  expect(atB.causes).toEqual([])
  sim.network.healAll()
  atB.connection.send(Uint8Array.of(2))
  await sim.runFor(1_000)
  expect(atB.causes).toEqual([{ kind: 'reset', reason: 'ECONNRESET' }])
})

test('a forgotten connection carries nothing and stays open, while new connections succeed', async () => {
  const { sim, atA, atB } = await link(6)
  sim.network.forget('a', 'b')
  sim.network.healAll()
  atA.connection.send(Uint8Array.of(1))
  atB.connection.send(Uint8Array.of(2))
  await sim.runFor(60_000)
  expect([atA.bytes, atB.bytes, atA.causes, atB.causes]).toEqual([[], [], [], []])
  expect(await connect(sim, 500)).toBe('resolved')
})

test('an injected reset breaks both ends of a connection at once', async () => {
  const { sim, atA, atB } = await link(6)
  sim.network.reset('b', 'a')
  await sim.runFor(1)
  expect([atA.causes[0]?.kind, atB.causes[0]?.kind]).toEqual(['reset', 'reset'])
})

test('packet loss delays data, but never reorders or drops bytes of an open connection', async () => {
  let slowest = 0
  for (let seed = 100; seed < 120; seed++) {
    const { sim, atA, atB } = await link(seed)
    sim.network.setDefault({ loss: 0.3 })
    const start = sim.now
    for (let byte = 0; byte < 100; byte++) atA.connection.send(Uint8Array.of(byte))
    await sim.runUntil(() => atB.bytes.length === 100 || atB.causes.length > 0)
    slowest = Math.max(slowest, sim.now - start)
    expect(atB.bytes).toEqual(Array.from({ length: atB.bytes.length }, (_, byte) => byte))
    if (atB.causes.length > 0) expect(atB.causes[0]?.kind).toBe('reset')
  }
  expect(slowest).toBeGreaterThan(200)
})

test('a host without power sends no packets, so new connections to it time out and existing connections hang', async () => {
  const { sim, atA } = await link(7)
  sim.host('b').crash()
  atA.connection.send(Uint8Array.of(1))
  await sim.runFor(10_000)
  expect(atA.causes).toEqual([])
  expect(await connect(sim, 500)).toBe('ETIMEDOUT')
})

test('a host that has restarted resets connections from before the restart, and refuses new connections', async () => {
  const { sim, atA } = await link(8)
  sim.host('b').crash()
  atA.connection.send(Uint8Array.of(1))
  await sim.runFor(1_000)
  sim.host('b').restart()
  await sim.runFor(1_000)
  expect(atA.causes).toEqual([{ kind: 'reset', reason: 'ECONNRESET' }])
  expect(await connect(sim, 500)).toBe('ECONNREFUSED')
})

test('if a peer is killed while the link is cut, the other process notices when it first sends over the restored link', async () => {
  const { sim, atA } = await link(9)
  sim.network.cut('a', 'b')
  sim.host('b').processes[0]?.kill()
  await sim.runFor(1_000)
  sim.network.healAll()
  await sim.runFor(1_000)
  expect(atA.causes).toEqual([])
  atA.connection.send(Uint8Array.of(1))
  await sim.runFor(1_000)
  expect(atA.causes[0]?.kind).toBe('reset')
})

test("a listener on loopback is unreachable at the host's IP address, and vice versa", async () => {
  const sim = new Simulation({ seed: 10 })
  const codes: string[] = []
  sim.host('a').spawn('p', async ({ network }) => {
    const inside = await network.listen({ host: '127.0.0.1', port: 1 }, () => {})
    await network.listen({ host: 'a', port: 2 }, () => {})
    for (const [host, port] of [
      ['localhost', 1],
      ['a', 1],
      ['a', 2],
      ['127.0.0.1', 2],
    ] as const) {
      codes.push(await rejectionCode(network.connect({ host, port }, { timeoutMs: 100 })))
    }
    await inside.close()
  })
  await sim.runUntil(() => codes.length === 4)
  expect(codes).toEqual(['resolved', 'ECONNREFUSED', 'resolved', 'ECONNREFUSED'])
})

test('simulated host names resolve to IP addresses, and the addresses resolve back to the names', async () => {
  const sim = new Simulation({ seed: 11 })
  sim.host('nn1')
  sim.network.alias('nameservice', 'nn1')
  const found: unknown[] = []
  sim.host('a').spawn('p', async ({ network }) => {
    found.push(await network.resolve('nn1'), await network.resolve('nameservice'))
    found.push(await network.reverse('10.0.0.1'), await network.reverse('127.0.0.1'))
  })
  await sim.runFor(10)
  expect(found).toEqual([['10.0.0.1'], ['10.0.0.1'], 'nn1', 'localhost'])
})

/**
 * Injects random faults while both ends send, and checks that each receives a prefix of the data.
 */
async function storm(seed: number): Promise<{ readonly whole: boolean; readonly reset: boolean }> {
  const { sim, atA, atB } = await link(seed)
  const random = sim.random.fork('storm')
  const ends = [atA, atB] as const
  const sent = [0, 0]
  sim.network.setDefault({ maxMs: 30, loss: random.pick([0, 0.1]) })
  sim.network.splitChance = 0.5
  for (let step = 0; step < 60; step++) {
    const from = random.int(2)
    const faults: readonly (() => void)[] = [
      () => sim.network.cut('a', 'b', { oneWay: true }),
      () => sim.network.cut('b', 'a', { oneWay: true }),
      () => sim.network.healAll(),
      () => ends[from]?.connection.pause(),
      () => ends[from]?.connection.resume(),
      () => sim.host(random.pick(['a', 'b'])).processes[0]?.stall(random.int(500)),
    ]
    if (random.chance(0.3)) random.pick(faults)()
    const bytes = random.int(200)
    const start = sent[from] as number
    const open = ends[from]?.causes.length === 0
    ends[from]?.connection.send(Uint8Array.from({ length: bytes }, (_, at) => (start + at) % 256))
    if (open) sent[from] = start + bytes
    await sim.runFor(random.int(100))
  }
  sim.network.healAll()
  for (const end of ends) end.connection.resume()
  await sim.runFor(120_000)
  for (const [index, end] of ends.entries()) {
    const expected = Array.from({ length: end.bytes.length }, (_, at) => at % 256)
    expect(end.bytes, `seed ${seed}`).toEqual(expected)
    expect(end.bytes.length).toBeLessThanOrEqual(sent[1 - index] as number)
  }
  const reset = ends.some(end => end.causes.length > 0)
  const whole = atB.bytes.length === sent[0] && atA.bytes.length === sent[1]
  expect(whole || reset, `seed ${seed}: bytes are missing in a live stream`).toBe(true)
  return { whole, reset }
}

test('random link cuts, process pauses and packet loss never cause a connection to skip bytes', async () => {
  let wholeCount = 0
  for (let seed = 1_000; seed < 1_060; seed++) {
    if ((await storm(seed)).whole) wholeCount++
  }
  expect(wholeCount).toBeGreaterThan(40)
})
