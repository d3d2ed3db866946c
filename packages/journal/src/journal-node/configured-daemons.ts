/** Reads what the site files say about the NameNodes and JournalNodes that may call a JournalNode. */
import type { Configuration } from '@baton/hadoop'

const NAMENODE_ADDRESS =
  /^dfs\.namenode\.(?:rpc|servicerpc|lifeline\.rpc|https?)-(?:address|bind-host)(?:\.|$)/
const HOST_OF_ADDRESS = /^\[(.*)\]|^([^:]*)/
const HOST_OF_PRINCIPAL = /\/([^/@]+)/

/** Returns the hosts in the addresses of all NameNodes, in lowercase. */
export function nameNodeHosts(conf: Configuration, keys = NAMENODE_ADDRESS): readonly string[] {
  return valuesOf(conf, keys).flatMap(address => {
    const [, bracketed, plain = ''] = HOST_OF_ADDRESS.exec(address) ?? []
    return (bracketed ?? plain).toLowerCase() || []
  })
}

/** Returns the principals of one kind of daemon in all nameservices, perhaps with `_HOST`. */
export function configuredPrincipals(
  conf: Configuration,
  kind: 'namenode' | 'journalnode',
): readonly string[] {
  const keys = String.raw`^dfs\.${kind}\.kerberos\.principal(?!\.pattern)(?:\.|$)`
  return valuesOf(conf, new RegExp(keys))
}

/** Returns the service names of the NameNodes' and JournalNodes' principals, as `serviceOf` does. */
export function daemonServices(conf: Configuration): ReadonlySet<string> {
  const kinds = ['namenode', 'journalnode'] as const
  return new Set(kinds.flatMap(kind => configuredPrincipals(conf, kind)).map(serviceOf))
}

/** Returns `nn/` for `nn/HOST@REALM`, and `hdfs@` for `hdfs@REALM`. */
export function serviceOf(principal: string): string {
  return /^[^/@]*[/@]/.exec(principal)?.[0] ?? `${principal}@`
}

/** Returns `host` for `nn/HOST@REALM`, and undefined for a personal principal such as `ann@REALM`. */
export function hostOfPrincipal(principal: string): string | undefined {
  return HOST_OF_PRINCIPAL.exec(principal)?.[1]?.toLowerCase()
}

function valuesOf(conf: Configuration, keys: RegExp): readonly string[] {
  return [...conf.keys()].filter(key => keys.test(key)).flatMap(key => conf.getTrimmed(key) || [])
}
