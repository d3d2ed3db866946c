/**
 * Completes the name of a service on a host. In all protocols of Hadoop and ZooKeeper, Java takes the
 * realm from `[domain_realm]`, or else the default realm, and ignores a realm in the name
 * (`PrincipalName` with `KRB_NT_SRV_HST`).
 *
 * Baton also tries the name as it is given. A site may rely on that name if its Java programs read
 * another krb5.conf, or if none of them calls the service.
 */
import type { Gssapi, ServiceNames } from './gssapi.ts'

type Krb5Conf = Pick<Gssapi, 'readSetting'>

/**
 * Returns the principals to try for `name`, such as `HTTP/host`. `canonicalHost` is the result of
 * the host's reverse lookup, which completes a host name that lacks its domain.
 */
export function serviceNames(krb5: Krb5Conf, name: string, canonicalHost = ''): ServiceNames {
  const [, service, given, givenRealm] = /^([^/@]+)\/([^/@]+)(?:@(.+))?$/.exec(name) ?? []
  if (given === undefined) return name
  const host = completeHost(krb5, given.toLowerCase(), canonicalHost.toLowerCase())
  const defaultRealm = krb5.readSetting?.('libdefaults', 'default_realm')
  const realm = findMappedRealm(krb5, host) ?? defaultRealm
  if (realm === undefined) return name
  const ofJava = `${service}/${host}@${realm}`
  const asGiven = `${service}/${given}@${givenRealm ?? defaultRealm ?? realm}`
  if (ofJava === asGiven) return ofJava
  // A login that works in the given realm must not wait for the KDCs of another one.
  return (givenRealm ?? realm) === realm ? [ofJava, asGiven] : [asGiven, ofJava]
}

/** Moves the names in the realm of `principal` to the front. The caller needs its KDCs anyway. */
export function realmFirst(names: readonly string[], principal = ''): readonly string[] {
  const [, realm] = principal.split('@')
  return [...new Set([...names.filter(name => name.split('@')[1] === realm), ...names])]
}

/** False if krb5.conf forbids the reverse lookup that completes a host name. */
export function completesHostNames(krb5: Krb5Conf): boolean {
  const setting = krb5.readSetting?.('libdefaults', 'dns_canonicalize_hostname') ?? ''
  return !/^(?:false|no)$/i.test(setting)
}

function completeHost(krb5: Krb5Conf, host: string, canonicalHost: string): string {
  if (!completesHostNames(krb5)) return host
  return (canonicalHost.startsWith(`${host}.`) ? canonicalHost : host).replace(/\.$/, '')
}

/** Looks `a.b.c` up as `a.b.c`, `.b.c`, `b.c`, `.c` and `c`. Like Java, it never asks DNS. */
function findMappedRealm(krb5: Krb5Conf, host: string): string | undefined {
  for (let rest = host; rest !== ''; rest = rest.replace(/^(?:\.|[^.]+)/, '')) {
    const realm = krb5.readSetting?.('domain_realm', rest)
    if (realm !== undefined) return realm
  }
  return undefined
}
