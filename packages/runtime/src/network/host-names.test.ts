import { expect, test } from 'vitest'
import { HostNames } from './host-names.ts'

test('after the answer "no such name", only a strict request fails, and a new address is followed', async () => {
  let nowMs = 0
  let zone = { host: ['192.0.2.1'], '192.0.2.1': ['host'] }
  const warnings = []
  const clock = { now: () => nowMs, after: () => () => {}, every: () => () => {} }
  const logger = { warn: (_fields, text) => warnings.push(text) }
  const lookUp = async name => ({ found: zone[name] ?? [], hasFailed: false })
  const names = new HostNames({ clock, logger }, lookUp)
  const ask = async () => {
    nowMs += 60_000
    const strict = await names.resolve('host', { isStrict: true }).catch(error => error.code)
    return [strict, await names.resolveToConnect('host'), await names.reverse('192.0.2.1')].join()
  }
  expect(await ask()).toBe('192.0.2.1,192.0.2.1,host')
  zone = {}
  await ask()
  expect(await ask()).toBe('ENOTFOUND,192.0.2.1,host')
  expect(names.slowLookups()).toMatchObject([{ isWithdrawn: true }, { isWithdrawn: true }])
  expect(warnings).toEqual([expect.stringContaining('host no longer resolves')])
  zone = { host: ['192.0.2.2'] }
  expect(await ask()).toBe('192.0.2.2,192.0.2.2,host')
})

test("the answers of nss-myhostname replace neither this host's address nor its name, but a new address does", async () => {
  let [nowMs, zone] = [0, {}]
  const clock = { now: () => nowMs, after: () => () => {}, every: () => () => {} }
  const names = new HostNames({ clock }, async name => ({
    found: zone[name],
    hasFailed: false,
    isOwnName: [name, zone[name][0]].includes('nn1'),
  }))
  const ask = async (ips, hostName) => {
    nowMs += 60_000
    zone = { nn1: ips, '192.0.2.1': [hostName] }
    return [await names.resolve('nn1'), await names.reverse('192.0.2.1')].join()
  }
  expect(await ask(['192.0.2.1'], 'nn1.a.test')).toBe('192.0.2.1,nn1.a.test')
  expect(await ask(['fe80::1', '172.17.0.1', '192.0.2.1'], 'nn1')).toBe('192.0.2.1,nn1.a.test')
  expect(await ask(['192.0.2.2'], 'nn1.b.test')).toBe('192.0.2.2,nn1.b.test')
})

test.for([
  { after: 'a long outage', failureCount: 2, idleMs: 2_000, isRefused: true },
  { after: 'a single quick failure', failureCount: 1, idleMs: 2_000, isRefused: false },
  { after: 'an outage that may be long over', failureCount: 2, idleMs: 20_000, isRefused: false },
])(
  'a strict request allows for the failures that a JVM remembers, after $after',
  async ({ failureCount, idleMs, isRefused }) => {
    let [nowMs, found] = [0, ['192.0.2.1']]
    const clock = { now: () => nowMs, after: () => () => {}, every: () => () => {} }
    const lookUp = async () => ({ found, hasFailed: false })
    const names = new HostNames({ clock, logger: { warn() {} } }, lookUp)
    const askAfter = ms => {
      nowMs += ms
      return names.resolve('host', { isStrict: true }).catch(error => error.code)
    }
    await askAfter(0)
    found = []
    for (let count = 0; count < failureCount; count++) await askAfter(2_000)
    found = ['192.0.2.1']
    expect(await askAfter(idleMs)).toEqual(isRefused ? 'ENOTFOUND' : found)
    expect(await askAfter(9_000)).toEqual(isRefused ? 'ENOTFOUND' : found)
    expect(await askAfter(1_000)).toEqual(found)
  },
)
