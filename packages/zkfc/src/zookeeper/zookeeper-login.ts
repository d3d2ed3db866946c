import { kerberosLogin, parseConnectString, saslServerPrincipal } from '@baton/client'
import type { BeginSaslLogin } from '@baton/client'
import type { KerberosService } from '@baton/hadoop'
import { NetworkError, sleep, within } from '@baton/runtime'
import type { Runtime } from '@baton/runtime'
import { GssError, LibGssapi, TicketKeeper } from '@baton/security'
import type { InitiatorCredential, SaslLogin, ServiceNames } from '@baton/security'
import type { ZkfcConfig } from '../config/config.ts'
import { StartError } from '../config/start-error.ts'

/**
 * True if the configured ACL requires a SASL login: it has a `sasl:` entry, or it has an `auth:`
 * entry and `ha.zookeeper.auth` is not set.
 */
function asksForLogin({ acl, auth }: ZkfcConfig): boolean {
  const schemes = acl.map(({ id }) => id.scheme)
  return schemes.includes('sasl') || (schemes.includes('auth') && auth.length === 0)
}

/**
 * Adds a ZooKeeper login with a command's Kerberos ticket to `config`, if the ACL requires a
 * login and none is configured, or if the JAAS file asks for the ticket.
 * It is for commands that only read the znodes.
 */
export function withTicketLogin(
  config: ZkfcConfig,
  credential: InitiatorCredential = 'ticketCache',
): ZkfcConfig {
  const configured = config.sasl?.kerberos
  const usesTicket =
    config.sasl === undefined ? asksForLogin(config) : configured?.credential === 'ticketCache'
  return usesTicket ? { ...config, sasl: kerberosLogin({ ...configured, credential }) } : config
}

/**
 * Checks whether the controller can log in to ZooKeeper now. Returns the reason if it must first
 * wait for a KDC. Returns undefined if it can log in, or needs no login. Rejects with `StartError`
 * if the JAAS file provides neither a ticket nor a key.
 */
export async function whyNoLogin(
  config: ZkfcConfig,
  kerberos: KerberosService | undefined,
  runtime: Pick<Runtime, 'clock' | 'network' | 'random'>,
): Promise<string | undefined> {
  const [server] = parseConnectString(config.quorum).servers
  if (config.sasl === undefined) return asksForLogin(config) ? kerberos?.whyLockedOut() : undefined
  if (server === undefined) return undefined
  // Start a login and abandon it, only to fetch the ticket.
  const login = config.sasl(server, runtime)
  try {
    await login.evaluate()
    return undefined
  } catch (error) {
    const isOfNetwork = error instanceof NetworkError
    if (!isOfNetwork && !(error instanceof GssError)) throw error
    // Only a KDC that does not answer, or missing credentials, are reported here. Any other error
    // may concern only this ZooKeeper server, and is reported when the session connects.
    if (isOfNetwork || !(error.isKdcSilent || error.lacksCredential)) return undefined
    if (error.isKdcSilent) return error.message
    throw new StartError(1, `cannot log in to ZooKeeper: ${error.message}`)
  } finally {
    login.release()
  }
}

/** How often to check for tickets. */
const TICKET_POLL_MS = 1_000

/**
 * Waits until the controller has the Kerberos tickets to log in to ZooKeeper. Without this wait, a
 * missing ticket would make the start fail as if ZooKeeper were down. Rejects if `signal` aborts.
 */
export async function untilLogin(
  config: ZkfcConfig,
  kerberos: KerberosService | undefined,
  runtime: Pick<Runtime, 'clock' | 'network' | 'random' | 'logger'>,
  { signal, onWaiting }: { readonly signal: AbortSignal; readonly onWaiting: () => void },
): Promise<void> {
  let lastWarning = ''
  for (;;) {
    const attempt = whyNoLogin(config, kerberos, runtime)
    const ended = Promise.allSettled([attempt])
    while ((await within(runtime.clock, TICKET_POLL_MS, ended)) === undefined) {
      signal.throwIfAborted()
      onWaiting()
    }
    const why = await attempt
    signal.throwIfAborted()
    if (why === undefined) return
    onWaiting()
    const text = `waiting for Kerberos tickets to log in to ZooKeeper: ${why}`
    if (text !== lastWarning) runtime.logger.warn({}, text)
    lastWarning = text
    await sleep(runtime.clock, TICKET_POLL_MS)
  }
}

/**
 * Adds the ZooKeeper login to `config`. The JAAS file has priority. Without one, the controller
 * uses its keytab if Kerberos is on and the ACL requires a login.
 */
export function withZooKeeperLogin(
  config: ZkfcConfig,
  kerberos: KerberosService | undefined,
  runtime: Pick<Runtime, 'logger'>,
): ZkfcConfig {
  const begin = chooseLogin(config, kerberos)
  if (begin === undefined) return config
  return { ...config, sasl: (server, own) => patientLogin(begin(server, own), runtime) }
}

function chooseLogin(
  config: ZkfcConfig,
  kerberos: KerberosService | undefined,
): BeginSaslLogin | undefined {
  if (config.sasl !== undefined || kerberos === undefined) return config.sasl
  return asksForLogin(config) ? kerberosLogin({ credential: kerberos.credential }) : undefined
}

/**
 * Fetches Kerberos tickets for all ZooKeeper servers in advance and keeps them fresh. The
 * controller may have to connect to another server during an outage, when it cannot wait for a KDC.
 * Resolves to a keeper that the caller must stop, unless `kerberos` keeps these tickets too.
 */
export async function keepTickets(
  config: ZkfcConfig,
  kerberos: KerberosService | undefined,
  runtime: Pick<Runtime, 'clock' | 'network' | 'logger'>,
): Promise<TicketKeeper | undefined> {
  const login = chooseLogin(config, kerberos)?.kerberos
  const credential = login?.credential ?? 'ticketCache'
  if (login === undefined || credential === 'ticketCache') return undefined
  const asked = parseConnectString(config.quorum).servers.map(async server => {
    try {
      return [await saslServerPrincipal(server, runtime.network, login, runtime.clock)]
    } catch (error) {
      // Skip a ZooKeeper server whose host name does not resolve. The controller can start without
      // it.
      if (!(error instanceof NetworkError)) throw error
      return []
    }
  })
  const services: readonly ServiceNames[] = (await Promise.all(asked)).flatMap(found => found)
  const isSame =
    credential.principal === kerberos?.credential.principal &&
    credential.keytab === kerberos.credential.keytab
  if (isSame) {
    kerberos.expect(services)
    return undefined
  }
  const keeper = new TicketKeeper({ gssapi: await LibGssapi.load(), credential, ...runtime })
  await keeper.start(services)
  return keeper
}

/**
 * A SASL login to ZooKeeper that does not fail on temporary errors. The ZooKeeper client reports a
 * failed login as a refusal, which ends a start or a format. So if a ticket is missing or a DNS lookup
 * fails, this login neither resolves nor rejects. The client times out and tries the next server,
 * and by then there may be new tickets.
 */
function patientLogin(login: SaslLogin, { logger }: Pick<Runtime, 'logger'>): SaslLogin {
  const evaluate = async (challenge?: Uint8Array): Promise<Uint8Array | undefined> => {
    try {
      return await login.evaluate(challenge)
    } catch (error) {
      const isPassing =
        error instanceof NetworkError ||
        (error instanceof GssError && (error.lacksCredential || error.isKdcSilent))
      if (!isPassing) throw error
      const text = `cannot log in to ZooKeeper, and will try again: ${error.message}`
      logger.error({ error: error.message }, text)
      return new Promise(() => {})
    }
  }
  return {
    evaluate,
    get sentTicket() {
      return login.sentTicket
    },
    release: () => login.release(),
  }
}
