/**
 * Determines the names that a Hadoop daemon passes to the system's resolver. By default, that is the
 * configured name. With `hadoop.security.token.service.use_ip=false`, Hadoop applies the search list
 * itself, and ends each name with a dot (Hadoop 3.4.3 `SecurityUtil.QualifiedHostResolver`). Such a
 * name matches an entry of /etc/hosts only if that has the dot too.
 */
import { DiskError, isIpLiteral, readFile, type Disk } from '@baton/runtime'
import type { Configuration } from './configuration.ts'

const RESOLV_CONF_BYTES_MAX = 1024 * 1024

/** True if Hadoop completes host names itself, and keeps an IP address instead of its host name. */
export function qualifiesNames(conf: Configuration): boolean {
  return !conf.getBoolean('hadoop.security.token.service.use_ip', true)
}

/**
 * Returns the domains with which Hadoop completes a name, or undefined if it leaves that to the
 * system's resolver. The variable `LOCALDOMAIN` replaces the list in /etc/resolv.conf.
 */
export async function readSearchDomains(
  conf: Configuration,
  disk: Disk,
): Promise<readonly string[] | undefined> {
  if (!qualifiesNames(conf)) return undefined
  const list = conf.environment('LOCALDOMAIN') || (await readSearchLine(disk))
  return list.split(/\s+/).flatMap(domain => domain.replace(/^\.|\.$/g, '') || [])
}

/** A JVM reads the search list once, and does without a file that it cannot read. */
export async function readSearchLine(disk: Disk): Promise<string> {
  const bytes = await readFile(disk, '/etc/resolv.conf', RESOLV_CONF_BYTES_MAX).catch(
    (error: unknown) => {
      if (!(error instanceof DiskError)) throw error
      return undefined
    },
  )
  const lines = new TextDecoder()
    .decode(bytes)
    .matchAll(/^[ \t]*(?:search|domain)[ \t]([^#;\n]*)/gm)
  const [, last = ''] = [...lines].at(-1) ?? []
  return last
}

/** Returns the names that Hadoop looks up for `host`, in their order, until one of them resolves. */
export function namesToLookUp(
  host: string,
  searchDomains: readonly string[] | undefined,
): readonly string[] {
  const isFinal = isIpLiteral(host) || host.endsWith('.') || host.toLowerCase() === 'localhost'
  if (searchDomains === undefined || isFinal) return [host]
  const completed = searchDomains.map(domain => `${host}.${domain}.`)
  if (host.includes('.')) return [`${host}.`, ...completed]
  // Without a search list, older releases of Hadoop use this host's domain, as the resolver does.
  return completed.length > 0 ? [...completed, `${host}.`] : [`${host}.`, host]
}
