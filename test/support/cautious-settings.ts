import { readFileSync } from 'node:fs'

/**
 * Reads the manual's two blocks of cautious settings. The first keeps the lease. The path is relative
 * to the working directory, because this file also runs from a bundle.
 */
export function readCautiousSettings(): readonly Record<string, string>[] {
  const blocks = readFileSync('deploy/manual/failover.md', 'utf8').split('```xml').slice(1)
  const property = /<name>(.+)<\/name><value>(.+)<\/value>/g
  return blocks.map(text =>
    Object.fromEntries(Array.from(text.matchAll(property), m => m.slice(1))),
  )
}
