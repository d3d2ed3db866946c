import { Configuration } from '@baton/hadoop'
import { readFile, replaceFile } from '@baton/runtime'
import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { survey } from '../survey/surveyor.ts'
import { HostsFile } from './hosts-file.ts'

const OWN = '127.0.0.1 localhost'

/** Starts a hosts file for two JournalNodes: `service` has an address, and `unknown` has none. */
async function start(path = '/etc/shared') {
  const sim = new Simulation({ seed: 1 })
  const [first, next, pod] = ['first.example.com', 'next', 'pod'].map(name => sim.host(name))
  const warnings = []
  sim.onLog = ({ message }) => warnings.push(message)
  sim.network.lookupMs = 1
  sim.network.alias('service', first)
  const { runtime } = pod.spawn('controller', () => new Promise(() => {}))
  const finish = async promise => {
    await sim.runFor(10_000)
    return promise
  }
  await finish(runtime.disk.makeDirectory('/etc'))
  await finish(replaceFile(runtime.disk, '/etc/hosts', Buffer.from(OWN)))
  const hosts = ['service', 'unknown']
  const hostsFile = new HostsFile(runtime, path, hosts)
  await finish(hostsFile.start())
  const local = { conf: Configuration.fromEntries([]) }
  const journal = { configured: hosts.map(host => ({ host, port: 8485 })) }
  const ask = () => finish(survey({ runtime, local, journal, hostsFile }, { unresolved: 2000 }))
  const read = async () =>
    new TextDecoder().decode(await finish(readFile(runtime.disk, path, 1000))).trim()
  return { sim, first, next, warnings, ask, read }
}

test('a host stays in the file while no name server answers, and does not hold up a takeover', async () => {
  const { sim, first, ask, read } = await start()
  sim.network.lookupMs = Infinity
  await sim.runFor(60_000)
  expect(await read()).toBe(`${OWN}\n${first.ip} first.example.com service`)
  expect(await ask()).toEqual({ unresolved: ['unknown'] })
})

test('a new address replaces the whole old entry', async () => {
  const { sim, next, read } = await start()
  sim.network.alias('service', next)
  await sim.runFor(6_000)
  expect(await read()).toBe(`${OWN}\n${next.ip} next service`)
})

test('an address without a full name stays out of the file', async () => {
  const { sim, next, ask, read } = await start()
  const find = sim.network.find.bind(sim.network)
  sim.network.find = name => (name === next.ip ? undefined : find(name))
  sim.network.alias('service', next)
  await sim.runFor(6_000)
  expect(await read()).toBe(OWN)
  sim.network.lookupMs = Infinity
  await sim.runFor(60_000)
  expect(await ask()).toEqual({ unresolved: ['service', 'unknown'] })
})

test('if the file cannot be written, the controller warns once, and a takeover needs the name servers', async () => {
  const { sim, warnings, ask } = await start('/missing/hosts')
  expect(warnings).toEqual([expect.stringContaining('Check BATON_NAMENODE_HOSTS_FILE')])
  sim.network.lookupMs = Infinity
  await sim.runFor(60_000)
  expect(await ask()).toEqual({ unresolved: ['service', 'unknown'] })
})
