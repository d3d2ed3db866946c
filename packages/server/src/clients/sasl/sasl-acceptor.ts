/**
 * Sets up SASL authentication for clients (ZooKeeper 3.9 `ZooKeeperSaslServer`,
 * `SaslServerCallbackHandler`). The section `Server` of the JAAS file selects the mechanism:
 * Kerberos if it has a principal, and otherwise DIGEST-MD5.
 */
import type { Logger, Random } from '@baton/runtime'
import { AuthToLocal, DigestMd5Acceptance, KerberosAcceptance, LibGssapi } from '@baton/security'
import type { Gssapi, SaslAcceptance } from '@baton/security'
import type { AuthConfig } from '../../config/auth-config.ts'

export interface SaslAcceptor {
  /** Starts the SASL exchange of one connection. */
  begin(): SaslAcceptance
  /** Returns the id that ACLs use for an authenticated user. */
  idOf(user: string): string
}

interface Options {
  readonly auth: AuthConfig
  readonly random: Random
  readonly logger: Logger
  /** The GSSAPI implementation. The default is the system's library. */
  readonly gssapi?: Gssapi
}

/**
 * Sets up SASL authentication for clients, or returns undefined if SASL is not configured. Rejects
 * with `GssError` or `RangeError`.
 */
export async function openSaslAcceptor(options: Options): Promise<SaslAcceptor | undefined> {
  const { auth, random, logger } = options
  const { sasl } = auth
  if (sasl === undefined) {
    // SASL is not configured. Warn if ACLs may still use the scheme `sasl`, because no client could
    // ever match such an ACL entry.
    if (auth.schemes.has('sasl')) logger.warn({}, `no client can log in by SASL: ${whyNone(auth)}`)
    return undefined
  }
  if (!auth.schemes.has('sasl')) logger.warn({}, NO_PROVIDER)
  if (sasl.kind === 'digest') {
    logger.info({}, 'clients can log in by SASL with a name and a password')
    const digest = {
      service: 'zookeeper',
      server: 'zk-sasl-md5',
      randomBytes: (count: number) => random.bytes(count),
    }
    return {
      begin: () => new DigestMd5Acceptance(sasl.passwords, digest),
      idOf: idMaker(auth, '', logger),
    }
  }
  const gssapi = options.gssapi ?? (await LibGssapi.load())
  await gssapi.checkKeytab(sasl.keytab, sasl.principal)
  const { principal = 'every principal of the keytab' } = sasl
  logger.info(
    { principal },
    `clients can log in by SASL with Kerberos; the server accepts tickets for ${principal}`,
  )
  const [, realm = ''] = gssapi.principal('somebody').split('@')
  return {
    begin: () => new KerberosAcceptance(gssapi.accept(sasl.keytab, sasl.principal)),
    idOf: idMaker(auth, realm, logger),
  }
}

const NO_PROVIDER =
  'clients can log in with SASL, but ACLs with the scheme sasl have no effect until you add' +
  ' authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider'

function whyNone({ jaasFile = '', saslSection = 'Server' }: AuthConfig): string {
  if (jaasFile !== '') return `${jaasFile} has no section "${saslSection}"`
  const flag = '-Djava.security.auth.login.config=FILE'
  return `no JAAS file is configured. Add ${flag} to SERVER_JVMFLAGS in java.env beside zoo.cfg`
}

/**
 * Returns a function that maps a principal to its ACL id: the short name from the `auth_to_local`
 * rules, followed by the host and the realm unless the configuration removes them.
 */
function idMaker(auth: AuthConfig, defaultRealm: string, logger: Logger): (user: string) => string {
  const { authToLocal: rules, removeHostFromPrincipal, removeRealmFromPrincipal } = auth
  const names = new AuthToLocal({ rules, defaultRealm, isStrict: true })
  return user => {
    const [, host = '', realm] = /^[^/@]*(\/[^/@]*)?(@[^/@]*)$/.exec(user) ?? []
    if (realm === undefined) return user
    try {
      const more = `${removeHostFromPrincipal ? '' : host}${removeRealmFromPrincipal ? '' : realm}`
      return `${names.shortName(user)}${more}`
    } catch (error) {
      if (!(error instanceof RangeError)) throw error
      logger.warn(
        { user, error: error.message },
        'no auth_to_local rule maps this principal, so ACLs use its full name',
      )
      return user
    }
  }
}
