import { kerberosLogin, parseConnectString, saslServerPrincipal } from '@baton/client'
import type { BeginSaslLogin } from '@baton/client'
import type { KerberosService } from '@baton/hadoop'
import { NetworkError, sleep } from '@baton/runtime'
import type { Cancel, Runtime } from '@baton/runtime'
import { GssError, LibGssapi, TicketKeeper } from '@baton/security'
import type { SaslLogin } from '@baton/security'
import type { ZkfcConfig } from '../config.ts'
import { StartError } from '../drivers/start-checks.ts'

/**
 * Whether the ACL of the controllers' znodes asks for a login: it names `sasl:`, or whoever made
 * them, and no other way to be known is configured.
 */
function asksForLogin({ acl, auth }: ZkfcConfig): boolean {
  const schemes = acl.map(({ id }) => id.scheme)
  return schemes.includes('sasl') || (schemes.includes('auth') && auth.length === 0)
}

/** For those who only look at the znodes of a cluster with Kerberos: the ticket of whoever runs this. */
export function withTicketLogin(config: ZkfcConfig): ZkfcConfig {
  if (config.sasl !== undefined || !asksForLogin(config)) return config
  return { ...config, sasl: kerberosLogin() }
}

/**
 * Why no login to ZooKeeper can begin before a KDC answers; undefined where it can, or is not asked
 * for. Rejects with a `StartError` where a JAAS file has neither ticket nor key for it.
 */
export async function whyNoLogin(
  config: ZkfcConfig,
  kerberos: KerberosService | undefined,
  runtime: Pick<Runtime, 'network' | 'random'>,
): Promise<string | undefined> {
  const [server] = parseConnectString(config.quorum).servers
  if (config.sasl === undefined) return asksForLogin(config) ? kerberos?.whyLockedOut() : undefined
  if (server === undefined) return undefined
  // Begun and given up: the ticket is there afterwards.
  const login = config.sasl(server, runtime)
  try {
    await login.evaluate()
    return undefined
  } catch (error) {
    const isOfNetwork = error instanceof NetworkError
    if (!isOfNetwork && !(error instanceof GssError)) throw error
    // What else is wrong may be so of this server alone, and the session tells.
    if (isOfNetwork || !(error.isKdcSilent || error.lacksCredential)) return undefined
    if (error.isKdcSilent) return error.message
    throw new StartError(1, `cannot log in to ZooKeeper: ${error.message}`)
  } finally {
    login.release()
  }
}

/** How soon the start goes on once there are tickets. */
const TICKET_LOOK_MS = 1_000

/**
 * Without Kerberos tickets a start would end as if ZooKeeper were away: so this waits until a login can
 * begin. Rejects when `signal` aborts.
 */
export async function untilLogin(
  config: ZkfcConfig,
  kerberos: KerberosService | undefined,
  runtime: Pick<Runtime, 'clock' | 'network' | 'random' | 'logger'>,
  signal: AbortSignal,
): Promise<void> {
  let told = ''
  for (;;) {
    const why = await whyNoLogin(config, kerberos, runtime)
    signal.throwIfAborted()
    if (why === undefined) return
    const text = `waits for Kerberos tickets, to log in to ZooKeeper: ${why}`
    if (text !== told) runtime.logger.warn({}, text)
    told = text
    await sleep(runtime.clock, TICKET_LOOK_MS)
  }
}

/**
 * The controller logs in to ZooKeeper as its JAAS file says, else, with Kerberos on, with its keytab
 * where that is asked for.
 */
export function withZooKeeperLogin(
  config: ZkfcConfig,
  kerberos: KerberosService | undefined,
  runtime: Pick<Runtime, 'logger'>,
): ZkfcConfig {
  const begin = loginOf(config, kerberos)
  if (begin === undefined) return config
  return { ...config, sasl: (server, own) => new PatientLogin(begin(server, own), runtime) }
}

function loginOf(
  config: ZkfcConfig,
  kerberos: KerberosService | undefined,
): BeginSaslLogin | undefined {
  if (config.sasl !== undefined || kerberos === undefined) return config.sasl
  return asksForLogin(config) ? kerberosLogin({ credential: kerberos.credential }) : undefined
}

/**
 * Has tickets for every ZooKeeper server fetched ahead: another one may be met only in an outage,
 * when no KDC may be waited for. Until the call of what it resolves with.
 */
export async function keepTickets(
  config: ZkfcConfig,
  kerberos: KerberosService | undefined,
  runtime: Pick<Runtime, 'clock' | 'network' | 'logger'>,
): Promise<Cancel> {
  const login = loginOf(config, kerberos)?.kerberos
  const credential = login?.credential ?? 'ticketCache'
  if (login === undefined || credential === 'ticketCache') return () => {}
  const services: string[] = []
  for (const server of parseConnectString(config.quorum).servers) {
    try {
      services.push(await saslServerPrincipal(server, runtime.network, login))
    } catch (error) {
      // A server whose host has no name any more is not needed for a start.
      if (!(error instanceof NetworkError)) throw error
    }
  }
  const isSame =
    credential.principal === kerberos?.credential.principal &&
    credential.keytab === kerberos.credential.keytab
  if (isSame) {
    kerberos.expect(services)
    return () => {}
  }
  const keeper = new TicketKeeper({ gssapi: await LibGssapi.load(), credential, ...runtime })
  await keeper.start(services)
  return () => keeper.stop()
}

/**
 * The client takes a login that fails for final, and the controller ends with it. For want of a
 * ticket, or of an answer about a host's name, nobody has to end: this login does not come back, so that the next server is tried, and by
 * then there may be new tickets.
 */
class PatientLogin implements SaslLogin {
  readonly #login: SaslLogin
  readonly #runtime: Pick<Runtime, 'logger'>

  constructor(login: SaslLogin, runtime: Pick<Runtime, 'logger'>) {
    this.#login = login
    this.#runtime = runtime
  }

  async evaluate(challenge?: Uint8Array): Promise<Uint8Array | undefined> {
    try {
      return await this.#login.evaluate(challenge)
    } catch (error) {
      const isPassing =
        error instanceof NetworkError ||
        (error instanceof GssError && (error.lacksCredential || error.isKdcSilent))
      if (!isPassing) throw error
      const text = `cannot log in to ZooKeeper, and tries again: ${error.message}`
      this.#runtime.logger.error({ error: error.message }, text)
      return new Promise(() => {})
    }
  }

  release(): void {
    this.#login.release()
  }
}
