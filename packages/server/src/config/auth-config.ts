/**
 * The settings for authentication: SASL, the schemes that ACLs may use, and the schemes that every
 * client must use (ZooKeeper 3.9 `AuthenticationHelper`, `ProviderRegistry`,
 * `SaslServerCallbackHandler`).
 */
import type { Property } from '@baton/runtime'
import { AuthToLocal, type ClientIdentity, type ServerIdentity } from '@baton/security'
import type { Report } from '../core/membership/server-lines.ts'
import { OWN_SCHEMES } from '../core/tree/acl.ts'
import type { AuthValues } from './server-settings.ts'

export interface AuthConfig extends AuthValues {
  /** The server's SASL credentials from the JAAS file. If undefined, clients cannot use SASL. */
  readonly sasl: ServerIdentity | undefined
  /** The credentials for SASL between servers, or undefined if servers do not authenticate. */
  readonly peers:
    | { readonly accepts: ServerIdentity; readonly logsInAs: ClientIdentity }
    | undefined
  /** The schemes that an ACL may use. */
  readonly schemes: ReadonlySet<string>
  /** A client must authenticate with one of these schemes. If empty, nothing is required. */
  readonly enforcedSchemes: ReadonlySet<string>
  /** The SASL user names that have super user rights. */
  readonly superUsers: ReadonlySet<string>
}

/** The classes that `authProvider.N` may name, with their schemes. Baton never loads plug-ins. */
const PROVIDERS: ReadonlyMap<string, string> = new Map(
  ['sasl', 'digest', 'ip', 'x509'].map(scheme => [
    `org.apache.zookeeper.server.auth.${scheme}authenticationprovider`,
    scheme,
  ]),
)

/** Whether the key belongs to a numbered family, such as `authProvider.1` or `superUser.2`. */
export function isAuthListKey(key: string): boolean {
  return /^(authProvider\.|superUser(\.|$))/.test(key)
}

interface AuthDraft {
  readonly values: AuthValues
  /** The settings whose keys match `isAuthListKey`. */
  readonly listed: readonly Property[]
  /** Whether clients can authenticate with a TLS certificate. */
  readonly hasCertificates: boolean
  readonly report: Report
}

export function buildAuthConfig({
  values,
  listed,
  hasCertificates,
  report,
}: AuthDraft): AuthConfig {
  const schemes = new Set(OWN_SCHEMES)
  if (hasCertificates) schemes.add('x509')
  if (!values.digestEnabled) schemes.delete('digest')
  for (const { key, value, line } of listed) {
    if (!key.startsWith('authProvider.') || value === '') continue
    const scheme = PROVIDERS.get(value.toLowerCase())
    if (scheme !== undefined) schemes.add(scheme)
    else report(line, `${key}=${value}: authentication plug-ins are not supported; remove the line`)
  }
  try {
    new AuthToLocal({ rules: values.authToLocal, defaultRealm: '', isStrict: true })
  } catch (error) {
    report(
      0,
      `security.auth_to_local=${values.authToLocal}: ${(error as Error).message}`,
      'security.auth_to_local',
    )
  }
  const enforcedSchemes = enforced(values)
  for (const scheme of enforcedSchemes) {
    if (schemes.has(scheme) && scheme !== 'world') continue
    const key = values.requireClientSasl ? 'sessionRequireClientSASLAuth' : 'enforce.auth.schemes'
    const text = `${key}: the scheme ${scheme} is not available`
    if (scheme === 'sasl') report(0, `${text};`, undefined, SASL_REMEDY)
    else report(0, text)
  }
  if (values.enforceAuth && enforcedSchemes.size === 0) {
    report(
      0,
      'enforce.auth.enabled=true: enforce.auth.schemes must name at least one scheme, such as sasl',
      'enforce.auth.enabled',
    )
  }
  if (values.learnerRequireSasl && !values.quorumSasl) {
    report(
      0,
      'quorum.auth.learnerRequireSasl=true needs quorum.auth.enableSasl=true',
      'quorum.auth.learnerRequireSasl',
    )
  }
  if (values.serverRequireSasl && !values.learnerRequireSasl) {
    report(
      0,
      'quorum.auth.serverRequireSasl=true needs quorum.auth.learnerRequireSasl=true',
      'quorum.auth.serverRequireSasl',
    )
  }
  const superUsers = listed.filter(({ key }) => key.startsWith('superUser'))
  return {
    ...values,
    sasl: undefined,
    peers: undefined,
    schemes,
    enforcedSchemes,
    superUsers: new Set(superUsers.map(({ value }) => value).filter(value => value !== '')),
  }
}

const SASL_REMEDY =
  'add authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider'

function enforced(values: AuthValues): ReadonlySet<string> {
  if (values.requireClientSasl) return new Set(['sasl'])
  if (!values.enforceAuth) return new Set()
  const names = values.enforceAuthSchemes.split(',').map(name => name.trim())
  return new Set(names.filter(name => name !== ''))
}
