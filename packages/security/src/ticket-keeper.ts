import { GssError } from './gssapi.ts'
import type { Gssapi, KeytabCredential } from './gssapi.ts'

/** The parts of the runtime's `Clock` and `Logger` that this file needs. */
interface Surroundings {
  readonly clock: { wallTime(): number; after(delayMs: number, run: () => void): () => void }
  readonly logger: Readonly<Record<'info' | 'warn' | 'error', Log>>
}
type Log = (fields: object, message: string) => void

export interface TicketKeeperOptions extends Surroundings {
  readonly gssapi: Pick<Gssapi, 'renew'>
  readonly credential: KeytabCredential
}

const RETRY_MS_MIN = 5_000
const RETRY_MS_MAX = 60_000
const CLOCK_CHECK_INTERVAL_MS = 5_000
/** Kerberos tolerates a difference of five minutes, so smaller steps of the clock do no harm. */
const CLOCK_STEP_MS_MIN = 60_000

/**
 * Renews a daemon's Kerberos tickets in the background after half of their lifetime, so that a
 * login never waits for a KDC. While no KDC responds, the existing tickets are used until they
 * expire.
 */
export class TicketKeeper {
  readonly #options: TicketKeeperOptions
  #cancel = (): void => {}
  #lifeMs = 0
  #endsMs = 0
  /**
   * The last message that was logged about a failed renewal. An identical message is not repeated.
   */
  #lastLogged = ''

  constructor(options: TicketKeeperOptions) {
    this.#options = options
  }

  /**
   * Fetches the first Kerberos tickets for `services`. If no KDC responds and `isPatient` is true,
   * the method resolves without tickets and keeps retrying in the background. Clients can log in to
   * this process in the meantime, because accepting a login needs only the keytab. On any other
   * failure, the method rejects with a `GssError` that names the principal and the keytab.
   */
  async start(services: readonly string[], isPatient = true): Promise<void> {
    try {
      await this.#renew(services)
    } catch (error) {
      if (!(error instanceof GssError) || !error.isKdcSilent || !isPatient) throw error
      this.#onFailed(error)
    }
  }

  /** Adds services that this process may log in to, and fetches their tickets now. */
  expect(services: readonly string[]): void {
    this.#cancel()
    void this.#renew(services).catch((error: unknown) => this.#onFailed(error))
  }

  /** Returns the reason why this process cannot log in, or undefined if it has valid tickets. */
  whyLockedOut(): string | undefined {
    const { clock, credential } = this.#options
    if (clock.wallTime() < this.#endsMs) return undefined
    const what = `Kerberos tickets of ${credential.principal}`
    return this.#endsMs === 0 ? `there are no ${what} yet` : `the ${what} expired at ${this.#ends}`
  }

  stop(): void {
    this.#cancel()
    this.#cancel = () => {}
    this.#lifeMs = -1
  }

  async #renew(services?: readonly string[]): Promise<void> {
    const { gssapi, credential, clock, logger } = this.#options
    const { lifeMs, refused } = await gssapi.renew(credential, services)
    if (this.#lifeMs < 0) return
    this.#lifeMs = lifeMs
    this.#endsMs = clock.wallTime() + lifeMs
    const { principal } = credential
    for (const [service, why] of refused) {
      logger.warn({ principal, service }, `the KDC refused a ticket for ${service}: ${why}`)
    }
    const text = `the Kerberos tickets of ${principal} are valid until ${this.#ends}`
    logger.info({ principal, validUntil: this.#ends }, text)
    this.#lastLogged = ''
    this.#plan(lifeMs / 2)
  }

  get #ends(): string {
    // oxlint-disable-next-line no-restricted-globals -- only formats a time from the injected clock
    return new Date(this.#endsMs).toISOString()
  }

  /**
   * Renews the tickets after `leftMs`, or as soon as the wall clock has jumped. Timers stop while the
   * host is suspended, so the tickets could expire first. Also, MIT Kerberos adds to each login the
   * difference from the KDC's clock that it saw with the tickets. Tickets from a time with a wrong
   * clock are therefore refused once the clock is right.
   */
  #plan(leftMs: number): void {
    const { clock } = this.#options
    const pieceMs = Math.min(leftMs, CLOCK_CHECK_INTERVAL_MS)
    const expectedMs = clock.wallTime() + pieceMs
    this.#cancel = clock.after(pieceMs, () => {
      const hasJumped = Math.abs(clock.wallTime() - expectedMs) >= CLOCK_STEP_MS_MIN
      if (leftMs > pieceMs && !hasJumped) return this.#plan(leftMs - pieceMs)
      void this.#renew().catch((error: unknown) => this.#onFailed(error))
    })
  }

  #onFailed(error: unknown): void {
    if (!(error instanceof GssError)) throw error
    if (this.#lifeMs < 0) return
    const { logger, credential } = this.#options
    const why = this.whyLockedOut()
    const fields = { principal: credential.principal, error: error.message }
    const until =
      why === undefined
        ? `The current tickets expire at ${this.#ends}; after that, new connections cannot log in`
        : `Because ${why}, new connections cannot log in`
    const text = `no new Kerberos tickets: ${error.message}. ${until}`
    if (text !== this.#lastLogged) logger[why === undefined ? 'warn' : 'error'](fields, text)
    this.#lastLogged = text
    this.#plan(Math.min(Math.max(this.#lifeMs / 20, RETRY_MS_MIN), RETRY_MS_MAX))
  }
}
