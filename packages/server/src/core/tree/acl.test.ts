import { CREATOR_ALL_ACL, OPEN_ACL_UNSAFE } from '@baton/jute'
import type { ACL, Id } from '@baton/jute'
import { describe, expect, test } from 'vitest'
import { AclCache } from './acl-cache.ts'
import {
  authenticate,
  digestId,
  fixupAcl,
  ipId,
  maskAcl,
  OWN_SCHEMES,
  permits,
  SUPER_ID,
  whoAmI,
} from './acl.ts'

const READ = 1
const WRITE = 2
const acl = (perms: number, scheme: string, id: string): ACL => ({ perms, id: { scheme, id } })
const bob = { scheme: 'digest', id: digestId('bob:secret') }
const local = ipId('127.0.0.1')
const may = (
  list: readonly ACL[],
  perm: number,
  ids: readonly Id[],
  offered = OWN_SCHEMES,
): boolean => permits(list, perm, ids, offered)

test('the digest id of a user and password equals that of ZooKeeper', () => {
  expect(bob.id).toBe('bob:fyVmFCwVbTJYrznoSu1koqYEYF0=')
})

describe('permits', () => {
  test('an empty ACL allows everything, and a client with the id super passes every ACL', () => {
    expect(may([], WRITE, [])).toBe(true)
    expect(may([acl(READ, 'digest', 'x:y')], WRITE, [SUPER_ID])).toBe(true)
  })

  test('world:anyone matches every client, but grants only its own permissions', () => {
    expect(may([acl(READ, 'world', 'anyone')], READ, [])).toBe(true)
    expect(may([acl(READ, 'world', 'anyone')], WRITE, [])).toBe(false)
    expect(may([acl(READ, 'world', 'else')], READ, [local])).toBe(false)
  })

  test('a digest id must match exactly, and an unknown scheme never matches', () => {
    expect(may([acl(READ, 'digest', bob.id)], READ, [local, bob])).toBe(true)
    expect(may([acl(READ, 'digest', 'bob:x')], READ, [bob])).toBe(false)
    expect(may([acl(READ, 'constructor', 'x')], READ, [{ scheme: 'constructor', id: 'x' }])).toBe(
      false,
    )
  })

  test('a SASL id must match exactly, except that the user super matches every id', () => {
    const list = [acl(READ, 'sasl', 'nn')]
    const sees = (id: string): boolean =>
      may(list, READ, [{ scheme: 'sasl', id }], new Set(['sasl']))
    expect(['nn', 'super', 'nn/host', 'alice'].map(sees)).toEqual([true, true, false, false])
  })

  test('an entry grants nothing if its scheme is not enabled', () => {
    for (const [scheme, id] of [
      ['sasl', 'nn'],
      ['x509', 'CN=nn'],
      ['digest', bob.id],
    ] as const) {
      const sees = (schemes: string[]): boolean =>
        may([acl(READ, scheme, id)], READ, [{ scheme, id }], new Set(schemes))
      expect([sees(['ip']), sees(['ip', scheme])], scheme).toEqual([false, true])
    }
  })

  test.each([
    ['127.0.0.1', '127.0.0.1', true],
    ['127.0.0.1', '127.0.0.0/8', true],
    ['128.0.0.1', '127.0.0.0/8', false],
    ['10.1.2.255', '10.1.2.128/25', true],
    ['10.1.2.127', '10.1.2.128/25', false],
    ['10.1.2.3', '0.0.0.0/0', true],
    ['::1', '127.0.0.1', false],
    ['2001:db8::1', '2001:db8::/32', true],
    ['2001:db9::1', '2001:db8::/32', false],
    ['::1', '0:0:0:0:0:0:0:1', true],
  ])('whether the IP address %s matches the ACL entry %s is %s', (own, named, expected) => {
    expect(may([acl(READ, 'ip', named)], READ, [ipId(own)])).toBe(expected)
  })
})

describe('fixupAcl', () => {
  test('a new ACL may use the scheme sasl only if that scheme is enabled', () => {
    const offered = new Set(['world', 'sasl'])
    const isTaken = (id: string, schemes?: Set<string>): boolean =>
      fixupAcl([acl(READ, 'sasl', id)], [], ROOM, schemes) !== undefined
    expect([isTaken('nn'), isTaken('nn', offered)]).toEqual([false, true])
    expect([isTaken('nn/host@R', offered), isTaken('nn/a/b@R', offered)]).toEqual([true, false])
  })

  const ROOM = { bytes: 1_000 }

  test('an ACL entry with the scheme auth expands to every identity of the client except its IP address', () => {
    expect(fixupAcl(CREATOR_ALL_ACL, [local, bob], ROOM)).toEqual([{ perms: 31, id: bob }])
    expect(fixupAcl(CREATOR_ALL_ACL, [local], ROOM)).toBeUndefined()
    expect(fixupAcl(CREATOR_ALL_ACL, [SUPER_ID], ROOM)).toBeUndefined()
  })

  test('an ACL is refused if expanding the scheme auth would make the txn too large', () => {
    const room = { bytes: 2 * (18 + bob.id.length) }
    const lists = [1, 2, 3].map(() => fixupAcl(CREATOR_ALL_ACL, [bob], room))
    expect(lists.map(list => list?.length)).toEqual([1, 1, undefined])
  })

  test('duplicate entries are removed from a new ACL', () => {
    expect(fixupAcl([...OPEN_ACL_UNSAFE, ...OPEN_ACL_UNSAFE], [], ROOM)).toEqual(OPEN_ACL_UNSAFE)
  })

  test.each([
    ['a null list', null],
    ['an empty list', []],
    ['an unknown scheme', [acl(1, 'nobody', 'x')]],
    ['a world id other than "anyone"', [acl(1, 'world', 'somebody')]],
    ['an entry with the scheme "super"', [acl(31, 'super', '')]],
    ['a digest id without a colon', [acl(1, 'digest', 'bob')]],
    ['a digest id without a password', [acl(1, 'digest', 'bob:')]],
    ['a digest id with two colons', [acl(1, 'digest', 'a:b:c')]],
    ['an IPv4 address with a part above 255', [acl(1, 'ip', '1.2.3.400')]],
    ['an IPv4 prefix of more than 32 bits', [acl(1, 'ip', '1.2.3.4/33')]],
    ['a malformed IPv6 address', [acl(1, 'ip', '1::2::3')]],
    ['one invalid entry after a valid one', [...OPEN_ACL_UNSAFE, acl(1, 'nobody', 'x')]],
  ])('an invalid ACL is refused: %s', (_, list) => {
    expect(fixupAcl(list, [bob], ROOM)).toBeUndefined()
  })
})

test('masking an ACL hides the hashes of digest ids and nothing else', () => {
  expect(maskAcl([acl(1, 'digest', 'bob:hash'), acl(2, 'world', 'anyone')])).toEqual([
    acl(1, 'digest', 'bob:x'),
    acl(2, 'world', 'anyone'),
  ])
})

test('digest authentication gives the client its digest id, and also the id super if the digest equals superDigest', () => {
  expect(authenticate('digest', Buffer.from('bob:secret'))).toEqual([bob])
  expect(authenticate('digest', Buffer.from('bob:secret'), { superDigest: bob.id })).toEqual([
    SUPER_ID,
    bob,
  ])
  expect(authenticate('kerberos', Buffer.from('x'))).toBeUndefined()
  expect(whoAmI([local, bob])).toEqual([
    { authScheme: 'ip', user: '127.0.0.1' },
    { authScheme: 'digest', user: 'bob' },
  ])
})

test('an IPv4-mapped IPv6 address counts as the IPv4 address', () => {
  expect(ipId('::ffff:10.0.0.7')).toEqual({ scheme: 'ip', id: '10.0.0.7' })
  expect(ipId('::1').id).toBe('::1')
})

describe('the ACL cache', () => {
  test('equal ACLs share one entry, which is removed after its last use', () => {
    const cache = new AclCache()
    const one = cache.acquire([acl(1, 'world', 'anyone')])
    const two = cache.acquire([acl(1, 'world', 'anyone')])
    expect(two).toBe(one)
    cache.release(one)
    expect(cache.rows().length).toBe(1)
    cache.release(two)
    expect(cache.rows().length).toBe(0)
    expect(cache.acquire([acl(1, 'world', 'anyone')]).id).toBe(2)
    expect(cache.acquire(null).id).toBe(-1)
  })

  test('a znode denies all access if its ACL number is missing from the ACL table of the snapshot', () => {
    const cache = new AclCache()
    const unknown = cache.acquireById(7)
    expect(may(unknown.list, 31, [bob])).toBe(false)
    expect(cache.acquire([acl(1, 'world', 'anyone')]).id).toBe(8)
    expect(cache.rows().length).toBe(1)
    cache.release(unknown)
    expect(cache.rows().length).toBe(1)
  })
})
