/**
 * Checks ACLs with the schemes world, auth, digest, ip, sasl, x509 and super (ZooKeeper 3.9
 * `ZooKeeperServer.checkACL`, `PrepRequestProcessor.fixupACL`, `auth/*`). A connection has a list
 * of ids, and a znode has a list of permissions and ids. ACLs are not inherited. An empty ACL
 * allows everything.
 */
import { createHash } from 'node:crypto'
import type { ACL, ClientInfo, Id } from '@baton/jute'
import { isX500Name } from '@baton/security'
import { ipv4Bytes, ipv6Groups } from '@baton/runtime'

export const SUPER_ID: Id = { scheme: 'super', id: '' }

interface Scheme {
  /** Whether the id is valid in an ACL entry. */
  isValid(id: string): boolean
  /** Whether a connection's id matches the id of an ACL entry. */
  matches(own: string, named: string): boolean
  /**
   * True if an id of this scheme identifies a user. When a client sets an ACL with the scheme
   * `auth`, that entry is replaced by the client's ids of such schemes.
   */
  readonly isIdentity: boolean
}

const schemes: Readonly<Record<string, Scheme>> = {
  world: { isValid: id => id === 'anyone', matches: () => false, isIdentity: false },
  ip: { isValid: id => parseRange(id) !== undefined, matches: matchesIp, isIdentity: false },
  digest: {
    // Java's `split` drops empty strings at the end, so trailing colons do not count.
    isValid: id => id.replace(/:+$/, '').split(':').length === 2,
    matches: (own, named) => own === named,
    isIdentity: true,
  },
  sasl: {
    // The id is a Kerberos principal, or a user name without a realm.
    isValid: id => !id.includes('@') || /^[^/@]*(\/[^/@]*)?@[^/@]*$/.test(id),
    matches: (own, named) => own === 'super' || own === named,
    isIdentity: true,
  },
  x509: { isValid: isX500Name, matches: (own, named) => own === named, isIdentity: true },
  super: { isValid: () => false, matches: () => false, isIdentity: false },
}

function schemeOf(name: string): Scheme | undefined {
  return Object.hasOwn(schemes, name) ? schemes[name] : undefined
}

/** The schemes that are enabled by default. The configuration can add others. */
export const OWN_SCHEMES: ReadonlySet<string> = new Set(['world', 'ip', 'digest'])

/**
 * The space that is left in a txn for ACL entries. An entry with the scheme `auth` expands to one
 * entry per identity of the client, which could make the txn too large.
 */
export interface AclRoom {
  bytes: number
}

/** The size of an ACL entry on the wire, without its id. */
const ACL_BYTES = 18

/** The settings that affect ACL checks. */
export interface AclRules {
  /** Whether all ACL checks are skipped. */
  readonly skipAcl: boolean
  /** The schemes that an ACL may use. An entry with any other scheme grants nothing. */
  readonly aclSchemes: ReadonlySet<string>
}

/** Whether the ACL gives at least one of `ids` at least one of the permission bits in `perm`. */
export function permits(
  list: readonly ACL[],
  perm: number,
  ids: readonly Id[],
  offered: AclRules['aclSchemes'],
): boolean {
  if (list.length === 0) return true
  if (ids.some(id => id.scheme === 'super')) return true
  return list.some(({ perms, id }) => (perms & perm) !== 0 && holds(ids, id, offered))
}

function holds(ids: readonly Id[], named: Id, offered: AclRules['aclSchemes']): boolean {
  if (named.scheme === 'world' && named.id === 'anyone') return true
  const scheme = schemeOf(named.scheme)
  if (scheme === undefined || !offered.has(named.scheme)) return false
  return ids.some(own => own.scheme === named.scheme && scheme.matches(own.id, named.id))
}

/**
 * Returns the ACL that a write actually sets: duplicates are removed, and `auth` is replaced by the
 * client's authenticated ids. Returns undefined if the ACL is empty, has an unknown scheme or a
 * malformed id, uses `auth` without an authenticated id, or expands beyond `room`.
 */
export function fixupAcl(
  list: readonly ACL[] | null,
  ids: readonly Id[],
  room: AclRoom,
  offered: ReadonlySet<string> = OWN_SCHEMES,
): readonly ACL[] | undefined {
  if (list === null || list.length === 0) return undefined
  const fixed: ACL[] = []
  for (const acl of list.length === 1 ? list : unique(list)) {
    const expanded =
      acl.id.scheme === 'auth'
        ? expandAuth(
            acl,
            ids.filter(({ scheme }) => offered.has(scheme)),
            room,
          )
        : validated(acl, offered)
    if (expanded.length === 0 || room.bytes < 0) return undefined
    for (const one of expanded) fixed.push(one)
  }
  return fixed
}

function unique(list: readonly ACL[]): Iterable<ACL> {
  const keyOf = ({ perms, id }: ACL): string => JSON.stringify([perms, id.scheme, id.id])
  return new Map(list.map(acl => [keyOf(acl), acl])).values()
}

function validated(acl: ACL, offered: ReadonlySet<string>): readonly ACL[] {
  if (!offered.has(acl.id.scheme)) return []
  return schemeOf(acl.id.scheme)?.isValid(acl.id.id) === true ? [acl] : []
}

function expandAuth(acl: ACL, ids: readonly Id[], room: AclRoom): readonly ACL[] {
  const identities = ids.filter(id => schemeOf(id.scheme)?.isIdentity === true)
  for (const { id } of identities) room.bytes -= ACL_BYTES + Buffer.byteLength(id)
  return identities.map(id => ({ perms: acl.perms, id }))
}

/** Masks the hashes of digest ids, as getACL does for a client without the ADMIN permission. */
export function maskAcl(list: readonly ACL[]): readonly ACL[] {
  return list.map(({ perms, id }) => {
    if (id.scheme !== 'digest') return { perms, id }
    return { perms, id: { scheme: id.scheme, id: `${userOf(id.id)}:x` } }
  })
}

function userOf(id: string): string {
  const at = id.indexOf(':')
  return at < 0 ? id : id.slice(0, at)
}

/** Returns the `ip` id that every connection has. An IPv4-mapped IPv6 address counts as IPv4. */
export function ipId(remoteHost: string): Id {
  const mapped = /^::ffff:(\d+\.\d+\.\d+\.\d+)$/i.exec(remoteHost)
  return { scheme: 'ip', id: mapped?.[1] ?? remoteHost }
}

/** Converts `user:password` to `user:base64(hash(user:password))`. */
export function digestId(userAndPassword: string, algorithm = 'sha1'): string {
  const hash = createHash(algorithm).update(userAndPassword).digest('base64')
  return `${userOf(userAndPassword)}:${hash}`
}

/** The values of the keys `DigestAuthenticationProvider.*`. */
interface DigestOptions {
  readonly superDigest?: string | undefined
  /** The name of the hash algorithm, as `createHash` expects it. */
  readonly algorithm?: string
}

/** Returns the ids that the credentials prove, or undefined if authentication fails. */
export function authenticate(
  scheme: string,
  auth: Uint8Array,
  { superDigest, algorithm }: DigestOptions = {},
): readonly Id[] | undefined {
  if (scheme !== 'digest') return undefined
  const id = digestId(Buffer.from(auth).toString('utf8'), algorithm)
  const own: Id = { scheme: 'digest', id }
  return id === superDigest ? [SUPER_ID, own] : [own]
}

/** Returns the scheme and the user name of each id, without password hashes. */
export function whoAmI(ids: readonly Id[]): readonly ClientInfo[] {
  return ids.map(({ scheme, id }) => ({
    authScheme: scheme,
    user: scheme === 'digest' ? userOf(id) : id,
  }))
}

interface Range {
  readonly bytes: readonly number[]
  readonly bits: number
}

/** Parses `address` or `address/bits`, for IPv4 or IPv6. */
function parseRange(text: string): Range | undefined {
  const [address, bits, ...rest] = text.split('/')
  const bytes = parseIp(address ?? '')
  if (bytes === undefined || rest.length > 0) return undefined
  if (bits === undefined) return { bytes, bits: bytes.length * 8 }
  if (!/^\d{1,3}$/.test(bits) || Number(bits) > bytes.length * 8) return undefined
  return { bytes, bits: Number(bits) }
}

function matchesIp(own: string, named: string): boolean {
  const address = parseIp(own)
  const range = parseRange(named)
  if (address === undefined || range === undefined) return false
  if (address.length !== range.bytes.length) return false
  return range.bytes.every((byte, i) => {
    const bits = Math.min(Math.max(range.bits - i * 8, 0), 8)
    const mask = (0xff00 >> bits) & 0xff
    return (byte & mask) === ((address[i] as number) & mask)
  })
}

/** Returns the bytes of an IP address. An IPv6 address with an embedded IPv4 part is refused. */
function parseIp(text: string): readonly number[] | undefined {
  if (text.includes('.')) return ipv4Bytes(text)
  return ipv6Groups(text)?.flatMap(group => [group >> 8, group & 0xff])
}
