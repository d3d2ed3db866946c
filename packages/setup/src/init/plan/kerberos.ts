/** What a cluster with Kerberos needs for its new daemons, following deploy/manual/security.md. */
import { isIpLiteral, type Configuration } from '@baton/hadoop'
import type { Roles } from './layout.ts'
import type { Problems } from './problems.ts'
import { appendProperties, EMPTY_SITE } from './site-xml.ts'
import { ownValue, readSite, textFile, type Keys, type Site } from './site.ts'

const PRINCIPAL = 'dfs.namenode.kerberos.principal'
const KEYTAB = 'dfs.namenode.keytab.file'
const JOURNAL_PRINCIPAL = 'dfs.journalnode.kerberos.principal'
const JOURNAL_KEYTAB = 'dfs.journalnode.keytab.file'
const WEB_KEYTABS = [
  'dfs.web.authentication.kerberos.keytab',
  'hadoop.http.authentication.kerberos.keytab',
]
const SERVER_KEYTAB = '/etc/baton/zookeeper.keytab'
const AUTHORIZATION = 'hadoop.security.authorization'
const POLICY_FILE = 'hadoop-policy.xml'
const ACL = 'ha.zookeeper.acl'

export const KERBEROS_ZOO_CFG = `# Clients can log in with Kerberos, and the servers must.
authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
kerberos.removeHostFromPrincipal=true
kerberos.removeRealmFromPrincipal=true
quorum.auth.enableSasl=true
quorum.auth.learnerRequireSasl=true
quorum.auth.serverRequireSasl=true
quorum.auth.kerberos.servicePrincipal=zookeeper/_HOST
`

export const JAVA_ENV = 'SERVER_JVMFLAGS="-Djava.security.auth.login.config=/etc/baton/jaas.conf"\n'

export interface Login {
  readonly principal: string
  readonly keytab: string
}

export interface NeededPrincipal extends Login {
  readonly host: string
  /** The account that must be able to read the keytab. */
  readonly reader: string
}

/** The JournalNodes log in like the NameNodes, so the rules for user names need no change. */
export function kerberosKeys(
  conf: Configuration,
  { hosts, servers }: Roles,
  problems: Problems,
): Keys {
  const refuse = (key: string, why: string, remedy?: string): void =>
    problems.add(conf.problem(key, why, remedy))
  const literal = hosts.find(host => isIpLiteral(host))
  if (literal !== undefined) problems.add(`Kerberos needs the full name of the host ${literal}`)
  const [, service] = /^([^/@]+)\/_HOST@[^/@]+$/.exec(ownValue(conf, PRINCIPAL)) ?? []
  if (service === undefined)
    refuse(PRINCIPAL, 'must fit both NameNodes:', 'write it as NAME/_HOST@REALM')
  if (!ownValue(conf, KEYTAB).startsWith('/'))
    refuse(KEYTAB, "set it to the absolute path of the NameNode's keytab")
  if (servers.length === 0 && ownValue(conf, ACL) === '') {
    refuse(
      ACL,
      'everybody could take the lock.',
      `Give an ACL that your ZooKeeper understands, such as -D ${ACL}=sasl:${service ?? 'NAME'}:rwcda`,
    )
  }
  return new Map([
    [JOURNAL_PRINCIPAL, ownValue(conf, PRINCIPAL)],
    [JOURNAL_KEYTAB, ownValue(conf, KEYTAB)],
    // Otherwise Hadoop's JournalNodes, to which the site may return, admit everybody with a ticket.
    [AUTHORIZATION, 'true'],
    [ACL, `sasl:${service}:rwcda`],
  ])
}

export function authorizes({ conf }: Site): boolean {
  return conf.getBoolean(AUTHORIZATION, false)
}

/** If the new keys turn authorization on, makes sure that its ACLs admit everybody, as before. */
export async function withOpenPolicy(old: Site, site: Site): Promise<Site> {
  if (authorizes(old) || !authorizes(site)) return site
  const { conf, files } = site
  const limit = [...conf.keys()].find(
    key => /^security\..*\.(?:acl|hosts|blocked)$/.test(key) && !/^\*?$/.test(ownValue(conf, key)),
  )
  if (limit !== undefined) {
    throw conf.problem(
      limit,
      'has no effect today, and could lock users out.',
      `Set ${AUTHORIZATION} in core-site.xml yourself: true protects the JournalNodes`,
    )
  }
  if (files.has(POLICY_FILE)) return site
  const policy = appendProperties(EMPTY_SITE, [['security.service.authorization.default.acl', '*']])
  return readSite(site, new Map(files).set(POLICY_FILE, textFile(policy)))
}

export function nameNodeLogin(conf: Configuration, host: string): Login {
  return {
    principal: ownValue(conf, PRINCIPAL).replace('_HOST', host),
    keytab: ownValue(conf, KEYTAB),
  }
}

function principalOf(conf: Configuration, name: string): string {
  return ownValue(conf, PRINCIPAL).replace(/^[^@]*/, name)
}

export function neededPrincipals(
  conf: Configuration,
  { hosts, nameNodes, journalNodes, servers }: Roles,
  account: string,
): readonly NeededPrincipal[] {
  const all = hosts.flatMap(host => {
    const journal = {
      principal: ownValue(conf, JOURNAL_PRINCIPAL).replace('_HOST', host),
      keytab: ownValue(conf, JOURNAL_KEYTAB),
    }
    const daemons = [
      ...(nameNodes.includes(host) ? [nameNodeLogin(conf, host)] : []),
      ...(journalNodes.includes(host) ? [journal] : []),
    ]
    const named = WEB_KEYTABS.map(key => ownValue(conf, key)).filter(path => path !== '')
    const webKeytabs =
      named.length > 0 && daemons.length > 0 ? named : daemons.map(({ keytab }) => keytab)
    const web = webKeytabs.map(keytab => ({ principal: principalOf(conf, `HTTP/${host}`), keytab }))
    const server = { principal: principalOf(conf, `zookeeper/${host}`), keytab: SERVER_KEYTAB }
    return [
      ...[...daemons, ...web].map(login => ({ host, ...login, reader: account })),
      ...(servers.includes(host) ? [{ host, ...server, reader: 'baton' }] : []),
    ]
  })
  return [...new Map(all.map(one => [JSON.stringify(one), one])).values()]
}

export function jaasFile(conf: Configuration, host: string): string {
  const section = (name: string): string => `${name} {
  com.sun.security.auth.module.Krb5LoginModule required
  useKeyTab=true storeKey=true keyTab="${SERVER_KEYTAB}"
  principal="${principalOf(conf, `zookeeper/${host}`)}";
};
`
  return ['Server', 'QuorumServer', 'QuorumLearner'].map(section).join('')
}
