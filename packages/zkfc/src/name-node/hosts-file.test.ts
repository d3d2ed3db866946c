import { Configuration } from '@baton/hadoop'
import { readFile, replaceFile, wrapNetwork } from '@baton/runtime'
import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { survey } from '../survey/surveyor.ts'
import { HostsFile } from './hosts-file.ts'

const OWN = '127.0.0.1 localhost'
const ROOT = '/proc/7/root/etc'

/**
 * Starts a hosts file for two JournalNodes: `service` has an address, and `unknown` has none.
 * `records` replace answers of the DNS, and `files` those in /etc of the NameNode's container.
 */
async function start({ path = '/etc/shared', records = {}, files = {}, isFound = true } = {}) {
  const sim = new Simulation({ seed: 1 })
  const [first, next, pod] = ['first.example.com', 'next', 'pod'].map(name => sim.host(name))
  const warnings = []
  sim.onLog = ({ message }) => warnings.push(message)
  sim.network.lookupMs = 1
  sim.network.alias('service', first)
  const { runtime } = pod.spawn('controller', () => new Promise(() => {}))
  const { disk, network } = runtime
  const finish = async promise => {
    await sim.runFor(10_000)
    return promise
  }
  const put = (file, text) => finish(replaceFile(disk, file, Buffer.from(text)))
  await finish(disk.makeDirectory('/etc'))
  await finish(disk.makeDirectory(ROOT))
  await put('/etc/hosts', OWN)
  await put('/etc/shared', OWN)
  await finish(disk.link('/etc/shared', `${ROOT}/hosts`))
  for (const [name, text] of Object.entries({ 'host.conf': 'multi on\n', ...files })) {
    await put(`${ROOT}/${name}`, text)
  }
  const answers = wrapNetwork(network, {
    resolve: async name => records[name] ?? network.resolve(name),
    reverse: async ip => records[ip] ?? network.reverse(ip),
  })
  const hosts = ['service', 'unknown']
  const hostsFile = new HostsFile({
    runtime: { ...runtime, network: answers },
    path,
    hosts,
    nameNodePid: () => (isFound ? 7 : undefined),
  })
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
  const { sim, warnings, ask } = await start({ path: '/missing/hosts' })
  expect(warnings).toEqual([expect.stringContaining('Check BATON_NAMENODE_HOSTS_FILE')])
  sim.network.lookupMs = Infinity
  await sim.runFor(60_000)
  expect(await ask()).toEqual({ unresolved: ['service', 'unknown'] })
})

const [A, B] = ['192.0.2.1', '192.0.2.2']
const TWO = { service: [B, A], [A]: 'a', [B]: 'b', a: [A], b: [B] }

test.for([
  ['each address has a name of its own', {}, [`${A} a service`, `${B} b service`]],
  ['the addresses share a name', { [B]: 'a', a: [A, B] }, [`${A} a service`, `${B} a service`]],
  ['one address has no name', { [B]: B }, []],
  ['the name of one address does not resolve', { b: [] }, []],
  ['the name of one address belongs to another host', { b: ['192.0.2.3'] }, []],
  ['the name of one address has a further address', { b: [B, '192.0.2.3'] }, []],
  ['the name of one address is the name of both', { [B]: 'service' }, []],
])('a name has all its addresses in the file or none, if %s', async ([, changed, lines]) => {
  const { read } = await start({ records: { ...TWO, ...changed } })
  expect(await read()).toBe([OWN, ...lines].join('\n'))
})

test.for([
  ['does not resolve', { a: [] }, [`${A} a service`]],
  ['has a further address', { a: [A, B] }, [`${A} a service`]],
  ['belongs to another host', { a: [B] }, [`${A} service`]],
  ['is that of another JournalNode', { [A]: 'unknown' }, [`${A} service`]],
])('a single address is listed if its full name %s', async ([, changed, lines]) => {
  const { read } = await start({ records: { service: [A], [A]: 'a', ...changed } })
  expect(await read()).toBe([OWN, ...lines].join('\n'))
})

test.for([
  ['would read only its first line', { files: { 'host.conf': '# multi on\n' } }],
  ['has not been found', { isFound: false }],
])('a name with several addresses stays out if the NameNode %s', async ([, options]) => {
  const { read } = await start({ records: TWO, ...options })
  expect(await read()).toBe(OWN)
})

test.for([
  ['has another /etc/hosts', { files: { hosts: OWN } }, 1],
  ['asks only the DNS', { files: { 'nsswitch.conf': 'group: files\nhosts: dns # files\n' } }, 1],
  ['has not been found', { isFound: false }, 0],
])('a takeover needs the name servers if the NameNode %s', async ([, options, warningCount]) => {
  const { sim, warnings, ask } = await start(options)
  const warning = expect.stringContaining('the NameNode does not read /etc/shared')
  expect(warnings).toEqual(Array(warningCount).fill(warning))
  sim.network.lookupMs = Infinity
  await sim.runFor(60_000)
  expect(await ask()).toEqual({ unresolved: ['service', 'unknown'] })
})
