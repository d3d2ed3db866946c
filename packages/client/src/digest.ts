import { createHash } from 'node:crypto'

/**
 * Returns the ACL id for the `digest` credentials `user:password`, which is
 * `user:base64(sha1(user:password))` (ZooKeeper `DigestAuthenticationProvider.generateDigest`).
 */
export function digestId(credentials: string): string {
  const colon = credentials.indexOf(':')
  if (colon < 0) throw new RangeError('digest credentials are user:password; there is no colon')
  const hash = createHash('sha1').update(credentials).digest('base64')
  return `${credentials.slice(0, colon)}:${hash}`
}
