import { formatAddress, parseAddress, sameAddress } from '@baton/runtime'
import fc from 'fast-check'
import { expect, test } from 'vitest'

test('parseAddress parses host:port, bracketed IPv6 addresses and a default port', () => {
  expect(parseAddress(' nn1.example.com:8020 ')).toEqual({ host: 'nn1.example.com', port: 8020 })
  expect(parseAddress('[::1]:2181')).toEqual({ host: '::1', port: 2181 })
  expect(parseAddress('zk1', 2181)).toEqual({ host: 'zk1', port: 2181 })
})

test('the numbers of an IPv4 address are decimal, as in Java', () => {
  expect(parseAddress('192.000.002.010:8485').host).toBe('192.0.2.10')
})

test('parseAddress rejects an invalid address with a readable message', () => {
  expect(() => parseAddress('nn1')).toThrow('"nn1" names no port: expected host:port')
  expect(() => parseAddress('nn1:65536')).toThrow('out of range 0-65535')
  for (const text of ['', ':1', 'a b:1', 'a:b', '::1:2181', '[::1']) {
    expect(() => parseAddress(text), text).toThrow(RangeError)
  }
})

test('a formatted address parses back to itself', () => {
  const host = fc.oneof(fc.domain(), fc.ipV4(), fc.ipV6())
  fc.assert(
    fc.property(host, fc.integer({ min: 0, max: 65_535 }), (name, port) => {
      const address = { host: name, port }
      expect(sameAddress(parseAddress(formatAddress(address)), address)).toBe(true)
    }),
  )
})
