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
