/**
 * How clients prove who they are, and what follows from it: the login by SASL, the schemes that an
 * ACL may name, and what is asked of everybody (ZooKeeper 3.9 `AuthenticationHelper`,
 * `ProviderRegistry`, `SaslServerCallbackHandler`).
 */
import type { Property } from '@baton/runtime'
import { AuthToLocal, type ClientIdentity, type ServerIdentity } from '@baton/security'
import type { Report } from '../core/membership/server-lines.ts'
import { OWN_SCHEMES } from '../core/tree/acl.ts'
import type { AuthValues } from './server-settings.ts'

export interface AuthConfig extends AuthValues {
  /** How clients log in by SASL, known once the JAAS file was read; undefined: they cannot. */
  readonly sasl: ServerIdentity | undefined
  /** How servers log in to each other; undefined: they do not. */
  readonly peers:
    | { readonly accepts: ServerIdentity; readonly logsInAs: ClientIdentity }
    | undefined
  /** That an ACL may name. */
  readonly schemes: ReadonlySet<string>
  /** One of these must be proven before anything is served; empty: nothing must. */
  readonly enforcedSchemes: ReadonlySet<string>
  /** Names that make a super user of who logs in by SASL. */
  readonly superUsers: ReadonlySet<string>
}

/** What `authProvider.N` may name: no code is loaded. */
const PROVIDERS: ReadonlyMap<string, string> = new Map(
  ['sasl', 'digest', 'ip', 'x509'].map(scheme => [
    `org.apache.zookeeper.server.auth.${scheme}authenticationprovider`,
    scheme,
  ]),
)

/** Keys of which there may be many. */
export function isAuthListKey(key: string): boolean {
  return /^(authProvider\.|superUser(\.|$))/.test(key)
}

interface AuthDraft {
  readonly values: AuthValues
  /** Those of `isAuthListKey`. */
  readonly listed: readonly Property[]
  /** Clients may show a certificate, which says who they are. */
  readonly hasCertificates: boolean
  readonly report: Report
}

export function authOf({ values, listed, hasCertificates, report }: AuthDraft): AuthConfig {
  const schemes = new Set(OWN_SCHEMES)
  if (hasCertificates) schemes.add('x509')
  if (!values.digestEnabled) schemes.delete('digest')
  for (const { key, value, line } of listed) {
    if (!key.startsWith('authProvider.') || value === '') continue
    const scheme = PROVIDERS.get(value.toLowerCase())
    if (scheme !== undefined) schemes.add(scheme)
    else report(line, `${key}=${value}: authentication plug-ins are not offered; remove the line`)
  }
  try {
    new AuthToLocal({ rules: values.authToLocal, defaultRealm: '', isStrict: true })
  } catch (error) {
    report(0, `security.auth_to_local=${values.authToLocal}: ${(error as Error).message}`)
  }
  const enforcedSchemes = enforced(values)
  for (const scheme of enforcedSchemes) {
    if (schemes.has(scheme) && scheme !== 'world') continue
    const key = values.requireClientSasl ? 'sessionRequireClientSASLAuth' : 'enforce.auth.schemes'
    report(
      0,
      `${key}: the scheme ${scheme} is not available${scheme === 'sasl' ? SASL_REMEDY : ''}`,
    )
  }
  if (values.enforceAuth && enforcedSchemes.size === 0) {
    report(0, 'enforce.auth.enabled=true: enforce.auth.schemes must name the schemes, as sasl')
  }
  if (values.learnerRequireSasl && !values.quorumSasl) {
    report(0, 'quorum.auth.learnerRequireSasl=true needs quorum.auth.enableSasl=true')
  }
  if (values.serverRequireSasl && !values.learnerRequireSasl) {
    report(0, 'quorum.auth.serverRequireSasl=true needs quorum.auth.learnerRequireSasl=true')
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
  '; add authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider'

function enforced(values: AuthValues): ReadonlySet<string> {
  if (values.requireClientSasl) return new Set(['sasl'])
  if (!values.enforceAuth) return new Set()
  const names = values.enforceAuthSchemes.split(',').map(name => name.trim())
  return new Set(names.filter(name => name !== ''))
}
