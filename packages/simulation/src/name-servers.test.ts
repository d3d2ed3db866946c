/* Tests the runtime's memory of names, with the name servers of the simulated network. */
import { expect, test } from 'vitest'
import { Simulation } from './simulation.ts'

/** Starts a process that has resolved the name `service`, which points to the host `a`. */
async function start() {
  const sim = new Simulation({ seed: 1 })
  const [a, b, client] = ['a', 'b', 'client'].map(name => sim.host(name))
  const warnings = []
  sim.onLog = ({ message }) => warnings.push(message)
  sim.network.lookupMs = 1
  sim.network.alias('service', a)
  const { network } = client.spawn('client', () => new Promise(() => {})).runtime
  const timed = async promise => {
    const startedMs = sim.now
    let outcome
    const note = result => (outcome = { result, tookMs: Math.round(sim.now - startedMs) })
    promise.then(note, error => note(error.message))
    await sim.runUntil(() => outcome !== undefined)
    return outcome
  }
  await timed(network.resolve('service'))
  await sim.runFor(2_000)
  return { sim, a, b, network, timed, warnings }
}

test('a changed address is followed within 2 s while the name servers work', async () => {
  const { sim, b, network, timed } = await start()
  sim.network.alias('service', b)
  expect(await timed(network.resolve('service'))).toEqual({ result: [b.ip], tookMs: 1 })
  expect(network.slowLookups()).toEqual([])
})

test('a slow lookup is answered with the known address, and its late answer is used afterwards', async () => {
  const { sim, a, b, network, timed, warnings } = await start()
  sim.network.lookupMs = 5_000
  sim.network.alias('service', b)
  expect(await timed(network.resolve('service'))).toEqual({ result: [a.ip], tookMs: 100 })
  expect(await timed(network.resolve('service'))).toEqual({ result: [a.ip], tookMs: 0 })
  await sim.runFor(10_000)
  expect(await timed(network.resolve('service'))).toEqual({ result: [b.ip], tookMs: 0 })
  expect(warnings).toEqual([expect.stringMatching(/of service took 5000 ms.*resolv\.conf/)])
})

test('a strict request does not use the known address when the name servers have just fallen silent', async () => {
  const { sim, a, network, timed } = await start()
  const strict = () => timed(network.resolve('service', { isStrict: true }))
  sim.network.lookupMs = 1_200
  expect(await strict()).toEqual({ result: [a.ip], tookMs: 1_200 })
  await sim.runFor(2_000)
  sim.network.lookupMs = Infinity
  const result = 'the host name "service" does not resolve: no name server has answered'
  expect(await strict()).toEqual({ result, tookMs: 1_500 })
})

test('a name server that is merely slow fails only the first strict request', async () => {
  const { sim, a, network, timed } = await start()
  const strict = () => timed(network.resolve('service', { isStrict: true }))
  sim.network.lookupMs = 2_000
  await strict()
  await sim.runFor(5_000)
  expect(await strict()).toEqual({ result: [a.ip], tookMs: 0 })
})

test('addresses and names stay known for as long as no name server answers', async () => {
  const { sim, a, network, timed } = await start()
  await timed(network.reverse(a.ip))
  sim.network.lookupMs = Infinity
  await sim.runFor(3_600_000)
  expect(await timed(network.resolve('service'))).toEqual({ result: [a.ip], tookMs: 0 })
  expect(await timed(network.reverse(a.ip))).toEqual({ result: 'a', tookMs: 0 })
  expect(network.slowLookups()).toContainEqual(
    expect.objectContaining({ name: 'service', hasFailed: true }),
  )
})

test('a name that nobody requests is kept up to date for the next failure of the name servers', async () => {
  const { sim, b, network, timed } = await start()
  sim.network.alias('service', b)
  await sim.runFor(40_000)
  sim.network.lookupMs = Infinity
  expect((await timed(network.resolve('service'))).result).toEqual([b.ip])
})

test('the first lookup of a name does not count as time to connect, and has a limit of its own', async () => {
  const { sim, network, timed } = await start()
  const connect = host => timed(network.connect({ host, port: 1 }, { timeoutMs: 1_000 }))
  sim.network.lookupMs = 5_000
  expect((await connect('b')).result).toMatch(/ECONNREFUSED/)
  sim.network.lookupMs = Infinity
  const result = 'the host name "a" does not resolve: no name server has answered'
  expect(await connect('a')).toEqual({ result, tookMs: 6_000 })
  expect(await connect('a')).toEqual({ result, tookMs: 0 })
})
