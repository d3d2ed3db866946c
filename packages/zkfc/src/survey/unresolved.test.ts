import { setImmediate } from 'node:timers/promises'
import { Configuration } from '@baton/hadoop'
import { NetworkError } from '@baton/runtime'
import { expect, test, vi } from 'vitest'
import { lookUpCompletedNames } from './journal-names.ts'
import { survey } from './surveyor.ts'

const IPS = ['10.0.0.1', '10.0.0.2', '10.0.0.3']
const KERBEROS = {
  'hadoop.security.authentication': 'kerberos',
  'dfs.journalnode.kerberos.principal': 'jn/_HOST@EXAMPLE.COM',
}
const PATTERN = { ...KERBEROS, 'dfs.journalnode.kerberos.principal.pattern': 'jn/*' }
const FIXED = { ...KERBEROS, 'dfs.journalnode.kerberos.principal': 'jn/all@EXAMPLE.COM' }

test.each([
  ['one name', {}, ['jn1', ...IPS.slice(1)], ['jn1', ...IPS], ['jn1']],
  ['all addresses, without Kerberos', {}, IPS, IPS, []],
  ['all addresses, with a pattern for the principal', PATTERN, IPS, IPS, []],
  ['all addresses, with a fixed principal', FIXED, IPS, IPS, []],
  ['one address, with _HOST in the principal', KERBEROS, IPS, IPS.slice(2), []],
  ['two addresses, with _HOST in the principal', KERBEROS, IPS, IPS.slice(1), IPS.slice(1)],
])(
  'the JournalNodes that count as unresolved if the lookup fails for %s',
  async (_, keys, hosts, failed, unresolved) => {
    const network = {
      resolve: async () => [IPS[0]],
      slowLookups: () => failed.map(name => ({ name, hasFailed: true })),
    }
    const sources = {
      runtime: { clock: { after: () => () => {} }, network },
      local: { conf: Configuration.fromEntries(Object.entries(keys)) },
      journal: { configured: hosts.map(host => ({ host, port: 8485 })) },
    }
    expect(await survey(sources, { unresolved: 1000 })).toEqual({ unresolved })
  },
)

const [EAST, WEST] = ['jn1.east.test.', 'jn1.west.test.']
const LOST = [`jn1 (which the NameNode looks up as "${EAST}")`]

/** Names without an answer are still being looked up, and an empty answer is a failure. */
function withSearchList(answers, options = {}) {
  const { name = 'jn1', fullName, members, listed = [], asked = new Set(), slow = [] } = options
  const resolvConf = Buffer.from(options.resolvConf ?? 'search east.test west.test\n')
  const disk = {
    stat: async () => ({ size: resolvConf.length }),
    open: async () => ({ read: async () => resolvConf, close: async () => {} }),
  }
  const resolve = async (host, { isStrict = false } = {}) => {
    asked.add(host)
    const ips = answers[host] ?? (await new Promise(() => {}))
    const isWithdrawn = isStrict && host === options.onlyRemembered
    if (ips.length === 0 || isWithdrawn) throw new NetworkError('ENOTFOUND', { host, port: 0 })
    return ips
  }
  const clock = { after: (_, run) => clearTimeout.bind(undefined, setTimeout(run)) }
  const keys = [
    ['dfs.namenode.edits.qjournals.resolution-enabled', String(members !== undefined)],
    ['hadoop.security.token.service.use_ip', 'false'],
  ]
  const network = { resolve, reverse: async () => fullName, slowLookups: () => slow }
  return {
    runtime: { clock, disk, network },
    local: { conf: Configuration.fromEntries(keys) },
    journal: { configured: [{ host: name }], journalNodes: members?.map(host => ({ host })) },
    hostsFile: { has: one => listed.includes(one) },
    searchDomains: ['east.test', 'west.test'],
  }
}

const askWithSearchList = (answers, options) =>
  survey(withSearchList(answers, options), { unresolved: 1000 })

/** Returns answers in which `name` resolves, but none of the spellings that the search list gives. */
function onlyAsItIs(name) {
  const spellings = ['.', '.east.test.', '.west.test.', '.east.test', '.west.test']
  return { [name]: IPS, ...Object.fromEntries(spellings.map(end => [name + end, []])) }
}

test.each([
  [
    'only the names without a dot resolve',
    { jn1: IPS, 'jn1.east.test': IPS, [EAST]: [], [WEST]: [], 'jn1.': [] },
    LOST,
  ],
  ['a later domain has the name', { [EAST]: [], [WEST]: IPS }, []],
  ['the known name fails, and the others get no answer', { [WEST]: [] }, LOST],
  ['all first lookups are still running', {}, []],
])('a NameNode that completes names itself is judged by them if %s', async (_, ips, unresolved) => {
  expect(await askWithSearchList(ips)).toEqual({ unresolved })
})

test.each([
  ['has an address', [], [EAST]],
  ['has lost its record', [{ name: EAST, isWithdrawn: true }], [EAST, WEST, 'jn1.']],
])('the names that are looked up if the first one %s', async (_, slow, names) => {
  const asked = new Set()
  await askWithSearchList({ [EAST]: IPS }, { asked, slow })
  expect([...asked]).toEqual(names)
})

test('a later domain counts if the name server of the first one has begun to fail', async () => {
  const slow = [{ name: EAST, hasFailed: true }]
  const ask = ips => askWithSearchList({ [EAST]: IPS, [WEST]: ips }, { slow })
  expect(await ask(IPS)).toEqual({ unresolved: [] })
  expect(await ask([])).toEqual({ unresolved: LOST })
})

test.each([
  [IPS, []],
  [[], ['jn1']],
])(
  'after a change of the search list, only the configured name counts, here with the addresses %j',
  async (ips, unresolved) => {
    const answers = { jn1: ips, [EAST]: [], [WEST]: [], 'jn1.': [] }
    const found = await askWithSearchList(answers, { resolvConf: 'search north.test\n' })
    expect(found).toEqual({ unresolved })
  },
)

test('after a change of the search list, a remembered address does not hide a withdrawn record', async () => {
  const options = { resolvConf: 'search north.test\n', onlyRemembered: 'jn1' }
  expect(await askWithSearchList(onlyAsItIs('jn1'), options)).toEqual({ unresolved: ['jn1'] })
})

test.each([
  ['no completed name has resolved yet', {}, [], []],
  ['a first lookup without the dot takes long', { 'jn1.west.test': undefined }, [], []],
  ['only the lookup without a domain fails', {}, ['jn1.'], []],
  ['/etc/hosts has a completed name without its dot', { 'jn1.east.test': IPS }, [], LOST],
  ['the name server of a completed name fails', {}, [EAST], LOST],
])(
  'the JournalNodes that count as unresolved for a NameNode that may have another search list, if %s',
  async (_, known, failed, unresolved) => {
    const answers = { ...onlyAsItIs('jn1'), ...known }
    const slow = failed.map(name => ({ name, hasFailed: true }))
    expect(await askWithSearchList(answers, { slow })).toEqual({ unresolved })
  },
)

const LOST_WITH_DOTS = ['jn1.dc1 (which the NameNode looks up as "jn1.dc1.")']

test.each([
  ['JN1.dc1.north.test', []],
  ['jn1.dc1', LOST_WITH_DOTS],
  ['jn1.dc10.north.test', LOST_WITH_DOTS],
  [undefined, LOST_WITH_DOTS],
])(
  'another search list can explain jn1.dc1 only if the full name of the host begins with it, here %s',
  async (fullName, unresolved) => {
    const found = await askWithSearchList(onlyAsItIs('jn1.dc1'), { name: 'jn1.dc1', fullName })
    expect(found).toEqual({ unresolved })
  },
)

test.each([
  ['one of them resolves', { [WEST]: IPS }, []],
  ['none of them resolves', {}, ['jn1', 'jn1.east.test', 'jn1.west.test']],
])(
  'what a controller looks up at its start after the completed names, if %s',
  async (_, known, more) => {
    const asked = new Set()
    const sources = withSearchList({ ...onlyAsItIs('jn1'), ...known }, { asked })
    lookUpCompletedNames(sources.runtime, sources)
    // All answers are at hand, so the lookups end before the next turn of the event loop.
    await setImmediate()
    expect([...asked]).toEqual([EAST, WEST, 'jn1.', ...more])
  },
)

test('the hosts file helps such a NameNode only with a completed name', async () => {
  const ask = name => askWithSearchList({ [WEST]: [] }, { listed: [name] })
  expect(await ask('jn1')).toEqual({ unresolved: LOST })
  expect(await ask(WEST)).toEqual({ unresolved: [] })
})

test('such a NameNode needs a majority of the JournalNodes for which one name stands', async () => {
  const ask = answers =>
    askWithSearchList({ jn1: IPS, ...answers }, { members: ['a.', 'b.', 'c.'] })
  expect(await ask({ 'a.': [], 'b.': IPS, 'c.': IPS })).toEqual({ unresolved: [] })
  expect(await ask({ 'a.': [], 'b.': [], 'c.': IPS })).toEqual({ unresolved: ['a.', 'b.'] })
})

test('a second, slow read of resolv.conf cannot bring back the old search list', async () => {
  const sources = withSearchList(onlyAsItIs('jn1'), { resolvConf: 'search north.test\n' })
  const { disk } = sources.runtime
  disk.open = vi.fn(() => new Promise(() => {})).mockImplementationOnce(disk.open)
  expect(await survey(sources, { unresolved: 1000 })).toEqual({ unresolved: [] })
})
