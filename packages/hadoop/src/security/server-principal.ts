/**
 * Determines the Kerberos principal that a Hadoop RPC server must have (Java
 * `SaslRpcClient.getServerPrincipal`). The server advertises its name, and the client requests a
 * ticket only if that name matches the configuration.
 */
import type { Network } from '@baton/runtime'
import { addressOf, configuredHostName, type Configuration } from '../conf/index.ts'
import { ClientProtocol, InterQJournalProtocol, QJournalProtocol } from '../protocol/index.ts'
import { CLASS_ARGUMENT, SaslError, type JavaPattern } from '@baton/security'
import { globPattern } from './glob-pattern.ts'

const NAMENODE = {
  principal: 'dfs.namenode.kerberos.principal',
  /**
   * The configuration key for a glob pattern that the NameNode's principal must match. Hadoop looks
   * for such a pattern under the principal's key plus `.pattern`. Its haadmin and ZKFC first copy
   * the NameNode's principal to `hadoop.security.service.user.name.key`, so for them the pattern's
   * key is derived from that key. Baton reads the same key.
   */
  pattern: 'hadoop.security.service.user.name.key.pattern',
}
export const JOURNALNODE = {
  principal: 'dfs.journalnode.kerberos.principal',
  pattern: 'dfs.journalnode.kerberos.principal.pattern',
}
/** The pattern of applications. With its default, they reach the clusters of other realms too. */
const CLIENT_PATTERN = 'dfs.namenode.kerberos.principal.pattern'
const JOURNAL_PROTOCOLS: ReadonlySet<string> = new Set([
  QJournalProtocol.name,
  InterQJournalProtocol.name,
])

/**
 * Returns the configuration keys that name the principal of the server of `protocol`. A NameNode
 * and its controller share one principal.
 */
function principalKeys(protocol: string): typeof NAMENODE {
  return JOURNAL_PROTOCOLS.has(protocol) ? JOURNALNODE : NAMENODE
}

export interface ServerNames {
  /** The name that the server advertises, without a realm, such as `nn/host`. */
  readonly advertised: string
  /** The advertised name with the realm of its host, and then with the default realm if that differs. */
  readonly withRealm: readonly string[]
  /** The canonical host name of the server's address. */
  readonly hostName: string
}

/**
 * Returns the principals that the server may have, for which the client requests a ticket. Throws
 * `SaslError` if the name that the server advertised does not match the configuration.
 */
export function serverPrincipals(
  conf: Configuration,
  protocol: string,
  names: ServerNames,
): readonly string[] {
  const keys = principalKeys(protocol)
  const configured = conf.get(keys.principal) ?? ''
  const expected = principalAt(configured, names.hostName)
  const [ofHost = ''] = names.withRealm
  const pattern = conf.get(keys.pattern)
  if (pattern !== undefined && pattern !== '') {
    const glob = compileGlob(keys.pattern, pattern)
    const matching = names.withRealm.filter(name => glob.matches(name))
    if (matching.length > 0) return configuredFirst(matching, expected)
    throw invalid(`${ofHost}, doesn't match the pattern: ${pattern}`)
  }
  // The server advertises its principal without a realm. If that name matches the configured
  // principal, use the configured principal, which includes the realm.
  const found = expected.startsWith(`${names.advertised}@`) ? [expected] : []
  if (protocol === ClientProtocol.name && ofHost !== expected) {
    const glob = compileGlob(CLIENT_PATTERN, conf.get(CLIENT_PATTERN) ?? '*')
    if (glob.matches(ofHost)) return [...found, ofHost]
  }
  if (configured === '') {
    const what = "Failed to specify server's Kerberos principal name"
    throw new SaslError(CLASS_ARGUMENT, `${what}: ${keys.principal} is not set`)
  }
  if (!/^[^/@]+\/[^/@]+/.test(expected)) {
    const what = 'Kerberos principal name does NOT have the expected hostname part'
    throw new SaslError(CLASS_ARGUMENT, `${what}: ${expected}`)
  }
  if (found.length > 0) return found
  throw invalid(`${ofHost}, expecting: ${expected}`)
}

/** Moves the principal that the site files name to the front, if it is one of `names`. */
export function configuredFirst(names: readonly string[], configured: string): readonly string[] {
  return names.includes(configured) ? [...new Set([configured, ...names])] : names
}

/**
 * Returns a server's principal from the configuration alone, without contacting the server. Returns
 * undefined if no principal or only a pattern is configured.
 */
export function configuredPrincipal(
  conf: Configuration,
  protocol: string,
  hostName: string,
): string | undefined {
  const configured = conf.getTrimmed(principalKeys(protocol).principal) ?? ''
  return configured === '' ? undefined : principalAt(configured, hostName)
}

/**
 * The configuration keys for a daemon's keytab and principal, and the host name that replaces
 * `_HOST` in that principal.
 */
export interface OwnIdentity {
  readonly keys: { readonly keytab: string; readonly principal: string }
  readonly host: string
}

const NAMENODE_ADDRESS = 'dfs.namenode.rpc-address'

/**
 * Returns the Kerberos identity of a NameNode, which its failover controller also uses. The host
 * name that replaces `_HOST` comes from the RPC address, even if a service RPC address is set. In
 * `conf`, this NameNode's suffixed keys must already be copied to the plain keys (`promoteKeys`).
 */
export function nameNodeIdentity(conf: Configuration): OwnIdentity {
  const address = addressOf(conf, NAMENODE_ADDRESS)
  if (address === undefined) throw conf.problem(NAMENODE_ADDRESS, 'required for the Kerberos login')
  const keytab = 'dfs.namenode.keytab.file'
  return { keys: { keytab, principal: NAMENODE.principal }, host: address.host }
}

/** Returns the principal as which a daemon logs in, or an empty string if none is configured. */
export async function ownPrincipal(
  conf: Configuration,
  { keys, host }: OwnIdentity,
  network: Pick<Network, 'resolve' | 'reverse'>,
): Promise<string> {
  return principalAt(
    conf.getTrimmed(keys.principal) ?? '',
    await configuredHostName({ host }, network),
  )
}

function compileGlob(key: string, glob: string): JavaPattern {
  try {
    return globPattern(glob)
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error
    throw new SaslError(CLASS_ARGUMENT, `${key} = "${glob}": ${error.message}`)
  }
}

function invalid(what: string): SaslError {
  return new SaslError(CLASS_ARGUMENT, `Server has invalid Kerberos principal: ${what}`)
}

/**
 * Replaces `_HOST` in a principal of the form `nn/_HOST@REALM`. Other forms are returned unchanged.
 */
export function principalAt(principal: string, hostName: string): string {
  const [service, host, realm, ...more] = principal.split(/[/@]/)
  if (host !== '_HOST' || realm === undefined || more.length > 0) return principal
  return `${service}/${hostName.toLowerCase()}@${realm}`
}
