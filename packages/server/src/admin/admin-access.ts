/**
 * Access control and rate limits for the commands `snapshot` and `restore` (ZooKeeper 3.9
 * `Commands`). A client authenticates with the header `Authorization: <scheme> <credentials>`. It
 * must be the super user, or the ACL of the root znode must give it all permissions by name.
 *
 * Unlike in ZooKeeper, `world:anyone` on the root is not enough, because a snapshot also contains
 * znodes that other ACLs protect. The client's IP address comes from the connection, never from a
 * header (CVE-2024-51504).
 */
import { Perms } from '@baton/jute'
import type { Id } from '@baton/jute'
import type { ServerConfig } from '../config/config.ts'
import { authenticate, ipId, permits } from '../core/tree/acl.ts'
import type { DataTree } from '../core/tree/data-tree.ts'

export interface Refusal {
  readonly status: 401 | 403
  readonly error: string
}

const NOT_AUTHORIZED =
  'Not authorized: log in as the super user (DigestAuthenticationProvider.superDigest), or as a user' +
  ' to whom the ACL of / gives all permissions'
const EACH_RIGHT = [Perms.read, Perms.write, Perms.create, Perms.delete, Perms.admin]

/** Returns a 401 or 403 refusal, or undefined if the client is authorized. */
export function checkAccess(
  { header, host }: { readonly header: string | undefined; readonly host: string },
  config: Pick<ServerConfig, 'auth' | 'superDigest' | 'skipAcl'>,
  tree: DataTree,
): Refusal | undefined {
  if (header === undefined) return { status: 401, error: 'Auth info is missing for the command' }
  const ids = authenticateHeader(header, host, config)
  if (ids === undefined) return { status: 401, error: 'Not authenticated' }
  if (config.skipAcl || ids.some(({ scheme }) => scheme === 'super')) return undefined
  const named = (tree.get('/')?.acl.list ?? []).filter(({ id }) => id.scheme !== 'world')
  // The client needs all permissions, but `permits` is satisfied by any one bit of a mask. So each
  // permission is checked separately (ZOOKEEPER-4964).
  const { schemes } = config.auth
  const hasAll = EACH_RIGHT.every(right => permits(named, right, ids, schemes))
  return named.length > 0 && hasAll ? undefined : { status: 403, error: NOT_AUTHORIZED }
}

function authenticateHeader(
  header: string,
  host: string,
  { auth, superDigest }: Pick<ServerConfig, 'auth' | 'superDigest'>,
): readonly Id[] | undefined {
  const [scheme = '', proof, ...more] = header.split(' ')
  if (more.length > 0) return undefined
  if (scheme === 'ip') return [ipId(host)]
  if (proof === undefined || !auth.schemes.has(scheme)) return undefined
  return authenticate(scheme, Buffer.from(proof), { superDigest, algorithm: auth.digestAlgorithm })
}

/**
 * A rate limit that allows one call per interval. The AdminServer applies it to the commands
 * `snapshot` and `restore`, because they are expensive.
 */
export class RateLimit {
  readonly #intervalMs: number
  #allowedFromMs = Number.NEGATIVE_INFINITY

  constructor(intervalMs: number) {
    this.#intervalMs = intervalMs
  }

  /**
   * Returns true and records the call if the rate limit allows it. Returns false if the last
   * allowed call was less than one interval ago.
   */
  take(nowMs: number): boolean {
    if (nowMs < this.#allowedFromMs) return false
    this.#allowedFromMs = nowMs + this.#intervalMs
    return true
  }
}
