import * as crypto from 'node:crypto'

/**
 * Hashes `first`, and then repeatedly hashes the previous digest followed by `suffix`, for a total
 * of `times` iterations. Java's key stores use several hundred thousand iterations per password.
 */
export function repeatedDigest(
  algorithm: string,
  first: Uint8Array,
  times: number,
  suffix: Uint8Array = new Uint8Array(),
): Buffer {
  const { hash } = crypto
  const once = (bytes: Uint8Array): string =>
    // Use `crypto.hash` if it is available (Node 20.12 or later), because it is several times
    // faster than `createHash`.
    hash === undefined
      ? crypto
          .createHash(algorithm)
          .update(bytes)
          .digest('latin1' as 'hex')
      : hash(algorithm, bytes, 'latin1' as 'hex')
  let digest = once(first)
  const next = Buffer.concat([Buffer.alloc(digest.length), suffix])
  for (let left = times - 1; left > 0; left--) {
    next.write(digest, 0, 'latin1')
    digest = once(next)
  }
  return Buffer.from(digest, 'latin1')
}
