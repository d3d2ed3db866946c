/** Tests the small helpers: paths, connect strings, server order, queues and digests. */
import { errorRows } from '@baton/jute'
import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { parseConnectString } from './connect-string.ts'
import { digestId } from './digest.ts'
import { HostProvider } from './core/host-provider.ts'
import { ZooKeeperError } from './index.ts'
import { Chroot, pathProblem } from './core/paths.ts'
import { RequestQueue } from './core/request-queue.ts'

describe('a path', () => {
  test('the client accepts a path that a ZooKeeper server would accept', () => {
    const fine = ['/', '/a', '/a/b', '/...', '/.x', '/a b', '/\u00e4\ud7ff\uffef', '/a.b/c-']
    for (const path of fine) expect([path, pathProblem(path)]).toEqual([path, undefined])
  })

  test('an invalid path is rejected with the reason', () => {
    const wrong: readonly (readonly [string, string])[] = [
      ['', 'is empty'],
      ['a', 'does not begin with /'],
      ['/a/', 'ends with /'],
      ['//', 'ends with /'],
      ['/a//b', 'has an empty segment'],
      ['/a/../b', 'has the relative segment ".."'],
      ['/a\u0000', 'has a forbidden character at position 2'],
      ['/\u0085', 'has a forbidden character at position 1'],
      ['/\ue000', 'has a forbidden character at position 1'],
      ['/\ufff0', 'has a forbidden character at position 1'],
    ]
    for (const [path, reason] of wrong) expect(pathProblem(path)).toBe(reason)
  })

  test('a path is unchanged after adding and removing a chroot', () => {
    const segments = fc.array(fc.stringMatching(/^[a-z]{1,3}$/), { maxLength: 4 })
    fc.assert(
      fc.property(segments, names => {
        const path = `/${names.join('/')}`
        for (const prefix of ['', '/a', '/a/b']) {
          const chroot = new Chroot(prefix)
          expect(chroot.toClient(chroot.toServer(path))).toBe(path)
        }
      }),
    )
    expect(new Chroot('/a').covers('/ab')).toBe(false)
  })
})

describe('a connect string', () => {
  test('a connect string is parsed into its servers and its chroot', () => {
    expect(parseConnectString('a:1, b ,[::1]:3/x/y')).toEqual({
      servers: [
        { host: 'a', port: 1 },
        { host: 'b', port: 2181 },
        { host: '::1', port: 3 },
      ],
      chroot: '/x/y',
    })
    expect(parseConnectString('a:1/').chroot).toBe('')
  })

  test('an invalid connect string is rejected with an error that names the faulty part', () => {
    for (const [text, words] of [
      ['', 'names no server'],
      [',', 'names no server'],
      ['a:99999', 'port 99999'],
      ['a:x', '"a:x" is not host:port'],
      ['a:1/x/', 'chroot "/x/" ends with /'],
      ['a:1/x/,b:1/x/', 'repeats its chroot after each server'],
    ] as const) {
      expect(() => parseConnectString(text)).toThrow(words)
    }
  })
})

describe('the order of servers', () => {
  const servers = ['a', 'b', 'c', 'd'].map(host => ({ host, port: 1 }))

  test('the client tries the servers in random order, each of them once per round', () => {
    const orders = new Set<string>()
    for (let seed = 0; seed < 40; seed++) {
      let state = seed
      const int = (below: number): number => (state = (state * 75 + 74) % 65_537) % below
      const hosts = new HostProvider(servers, { int, bytes: () => new Uint8Array() })
      const order = servers.map(() => hosts.next().host)
      expect(order.toSorted()).toEqual(['a', 'b', 'c', 'd'])
      orders.add(order.join(''))
    }
    expect(orders.size).toBeGreaterThan(5)
  })

  test('after all servers have failed, the client pauses for a random time between 50% and 100% of the current backoff delay', () => {
    const pause = (share: (below: number) => number): number | undefined =>
      new HostProvider(servers.slice(0, 1), { int: share, bytes: () => new Uint8Array() }).failed()
    expect([pause(() => 0), pause(below => below - 1)]).toEqual([50, 100])
  })
})

test('xids stay positive and wrap around after the largest value', () => {
  const queue = new RequestQueue(1, 1, 0x7ffffffe)
  expect([queue.nextXid(), queue.nextXid()]).toEqual([0x7fffffff, 1])
})

test('digestId produces the same id as ZooKeeper', () => {
  expect(digestId('super:test')).toBe('super:D/InIHSb7yEEbrWz8b9l71RjZJU=')
  expect(() => digestId('nobody')).toThrow('there is no colon')
})

test('every error message names the operation, the path, the error and the server', () => {
  for (const [name, code] of errorRows) {
    const context = { operation: 'getData', path: '/a', server: 's:1' }
    const { message, codeName } = new ZooKeeperError(code, context)
    expect(codeName).toBe(name)
    expect(message).toMatch(/^getData \/a: .*, server s:1$/)
    expect(message).toContain(name)
  }
})
