/**
 * The Kerberos identity of a daemon (Java `SecurityUtil.login`): one principal and keytab, used for
 * both outgoing and incoming calls.
 */
import { GssError, LibGssapi, TicketKeeper } from '@baton/security'
import type { KeytabCredential, ServiceNames } from '@baton/security'
import type { GetWebTicket, Runtime } from '@baton/runtime'
import { ConfigurationError, isKerberosOn } from '../conf/index.ts'
import type { Configuration } from '../conf/index.ts'
import type { LogIn, ServerLogIn } from '../ipc/log-in.ts'
import { authToLocal, shortNameOrNone } from './auth-to-local.ts'
import { kerberosLogIn } from './kerberos-log-in.ts'
import { kerberosServerLogIn } from './kerberos-server-log-in.ts'
import { peerPrincipals, type PeerOptions } from './peer-tickets.ts'
import { ownPrincipal, type OwnIdentity } from './server-principal.ts'
import { webTickets } from './web-ticket.ts'

/** The tickets for the peers and the web ports are fetched in advance. */
export interface KerberosServiceOptions extends OwnIdentity, PeerOptions {
  readonly runtime: Pick<Runtime, 'clock' | 'network' | 'logger'>
  /**
   * If true (the default), the daemon starts even if no KDC responds, and keeps trying to log in.
   * If false, the login fails instead. Command-line tools pass false, because they cannot do
   * anything without tickets.
   */
  readonly isPatient?: boolean
}

export interface KerberosService {
  readonly credential: KeytabCredential
  /** The principal's short name according to `hadoop.security.auth_to_local`. */
  readonly shortName: string
  /** Maps another principal by the same rules. Returns undefined if no rule applies. */
  shortNameOf(principal: string): string | undefined
  /** Authenticates outgoing RPC connections. */
  readonly logIn: LogIn
  /** Authenticates outgoing HTTP requests. */
  readonly webTicket: GetWebTicket
  /** Creates the authenticator for an incoming RPC connection. */
  readonly serverLogIn: () => ServerLogIn
  /**
   * Names more services that the daemon will call, so that their tickets are fetched in advance.
   */
  expect(services: readonly ServiceNames[]): void
  /**
   * Returns the reason why the daemon can no longer authenticate, or undefined if it has tickets.
   */
  whyLockedOut(): string | undefined
  /** Says why the tickets have not been renewed in time, or returns undefined if they have. */
  whyOverdue(): string | undefined
  /** Waits for a slow KDC, which a start does not. Rejects if that KDC refuses the keytab. */
  confirmLogin(): Promise<void>
  /** Stops fetching tickets. */
  close(): void
}

/**
 * Logs the daemon in from its keytab. Returns undefined if Kerberos is off. Rejects with a
 * `ConfigurationError` that explains why the login is not possible.
 */
export async function openKerberosService(
  options: KerberosServiceOptions,
): Promise<KerberosService | undefined> {
  const { conf, runtime, keys } = options
  if (!isKerberosOn(conf)) return undefined
  try {
    const keytab = required(conf, keys.keytab, 'set it to the keytab file of this daemon')
    required(conf, keys.principal, 'set it to a principal such as nn/_HOST@EXAMPLE.COM')
    const principal = await ownPrincipal(conf, options, runtime.network)
    const gssapi = await LibGssapi.load()
    const credential = { keytab, principal: gssapi.principal(principal) }
    const { clock, logger } = runtime
    const keeper = new TicketKeeper({ gssapi, credential, clock, logger })
    const login = { conf, gssapi, logger }
    const names = authToLocal(conf, gssapi)
    const service = {
      credential,
      shortName: names.shortName(credential.principal),
      shortNameOf: (other: string) => shortNameOrNone(names, other),
      logIn: kerberosLogIn({ conf, runtime, gssapi, credential }),
      webTicket: webTickets({ conf, gssapi, credential, network: runtime.network }),
      serverLogIn: kerberosServerLogIn({ ...login, identity: credential }),
      expect: (services: readonly ServiceNames[]) => keeper.expect(services),
      whyLockedOut: () => keeper.whyLockedOut(),
      whyOverdue: () => keeper.whyOverdue(),
      confirmLogin: () => keeper.confirmLogin().catch(error => blameKeytab(options, error)),
      close: () => keeper.stop(),
    }
    await keeper.start(await peerPrincipals(options, gssapi), options.isPatient)
    return service
  } catch (error) {
    if (error instanceof RangeError) {
      const why =
        'no rule of hadoop.security.auth_to_local maps this principal to a user name; the rule DEFAULT covers'
      const text = `${error.message}: ${why} only the default realm of krb5.conf`
      throw conf.problem(keys.principal, text)
    }
    return blameKeytab(options, error)
  }
}

function blameKeytab({ conf, keys }: KerberosServiceOptions, error: unknown): never {
  if (!(error instanceof GssError)) throw error
  const { message: text } = error
  throw new ConfigurationError([{ ...conf.explain(keys.keytab, text), text, why: text }])
}

function required(conf: Configuration, key: string, what: string): string {
  const value = conf.getTrimmed(key) ?? ''
  if (value !== '') return value
  throw conf.problem(key, `required because hadoop.security.authentication is kerberos; ${what}`)
}
