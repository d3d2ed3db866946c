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
