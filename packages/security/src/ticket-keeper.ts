import { GssError } from './gssapi.ts'
import type { Gssapi, KeytabCredential, ServiceNames } from './gssapi.ts'

/** The parts of the runtime's `Clock` and `Logger` that this file needs. */
interface Surroundings {
  readonly clock: { wallTime(): number; after(delayMs: number, run: () => void): () => void }
  readonly logger: Readonly<Record<'info' | 'warn' | 'error', Log>>
}
type Log = (fields: object, message: string) => void

export interface TicketKeeperOptions extends Surroundings {
  readonly gssapi: Pick<Gssapi, 'renew' | 'watchReplacements'>
  readonly credential: KeytabCredential
}

/** A KDC that works rejects an outdated keytab within this time, which then ends the start. */
const START_WAIT_MS = 2_000
/** A renewal that runs for this long is reported like one that has failed. */
const OVERDUE_MS = 30_000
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
  /** Cancels the only timer, which either starts the next renewal or watches the running one. */
  #cancel = (): void => {}
  #first: Promise<void> | undefined
  /** The services that the next renewal adds. `Gssapi` remembers those of earlier renewals. */
  #newServices: readonly ServiceNames[] = []
  #lifeMs = 0
  #endsMs = 0
  /** The last message about an overdue renewal. An identical message is not logged again. */
  #overdue: string | undefined

  constructor(options: TicketKeeperOptions) {
    this.#options = options
    options.gssapi.watchReplacements?.(options.credential, (service, error) =>
      this.#onReplacement(service, error),
    )
  }

  /**
   * Fetches the first Kerberos tickets for `services`. If `isPatient` is true, the method does not
   * wait for a slow or silent KDC, and continues in the background. Clients can log in to this
   * process in the meantime, because accepting a login needs only the keytab. On any other failure,
   * the method rejects with a `GssError` that names the principal and the keytab.
   */
  async start(services: readonly ServiceNames[], isPatient = true): Promise<void> {
    if (!isPatient) return this.#renew(services)
    const first = this.#logInFirst(services).catch((error: unknown) => {
      if (!(error instanceof GssError) || !error.isKdcSilent) throw error
      this.#onFailed(error)
    })
    this.#first = first
    await new Promise<void>((resolve, reject) => {
      const cancel = this.#options.clock.after(START_WAIT_MS, resolve)
      void first.then(resolve, reject).finally(cancel)
    })
    void first.catch((error: unknown) => this.#onFailed(error))
  }

  /** Waits for the first attempt, and rejects as `start` would have with a quicker KDC. */
  async confirmLogin(): Promise<void> {
    await this.#first
  }

  /** Says why the tickets have not been renewed in time, or returns undefined if they have. */
  whyOverdue(): string | undefined {
    return this.#overdue
  }

  /** Adds services that this process may log in to, and fetches their tickets now. */
  expect(services: readonly ServiceNames[]): void {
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

  /**
   * Logs in before it fetches the tickets for `services`, so that a connection waits only for its
   * own ticket. While the first KDC is down, each ticket takes a second, and all of them together
   * would outlast the session of a restarting controller.
   */
  async #logInFirst(services: readonly ServiceNames[]): Promise<void> {
    const login = this.#renew()
    this.#newServices = services
    await login
    if (this.#newServices.length > 0 && this.#lifeMs >= 0) await this.#renew()
  }

  async #renew(more: readonly ServiceNames[] = []): Promise<void> {
    const services = [...this.#newServices, ...more]
    this.#newServices = []
    const { gssapi, credential, clock, logger } = this.#options
    const onOverdue = (): void => {
      if (this.#overdue === undefined) this.#report(`the KDCs take over ${OVERDUE_MS / 1000} s`)
    }
    this.#cancel()
    this.#cancel = clock.after(OVERDUE_MS, onOverdue)
    const { lifeMs, refused } = await gssapi.renew(credential, services).finally(this.#cancel)
    if (this.#lifeMs < 0) return
    this.#lifeMs = lifeMs
    this.#endsMs = clock.wallTime() + lifeMs
    const { principal } = credential
    for (const [service, why] of refused) {
      logger.warn({ principal, service }, `the KDC refused a ticket for ${service}: ${why}`)
    }
    const text = `the Kerberos tickets of ${principal} are valid until ${this.#ends}`
    logger.info({ principal, validUntil: this.#ends }, text)
    this.#overdue = undefined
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
    this.#cancel()
    this.#cancel = clock.after(pieceMs, () => {
      const hasJumped = Math.abs(clock.wallTime() - expectedMs) >= CLOCK_STEP_MS_MIN
      if (leftMs > pieceMs && !hasJumped) return this.#plan(leftMs - pieceMs)
      void this.#renew().catch((error: unknown) => this.#onFailed(error))
    })
  }

  #onReplacement(service: string, error: GssError | undefined): void {
    const { logger, credential } = this.#options
    const fields = { principal: credential.principal, service }
    const what = `${service} did not accept a Kerberos ticket`
    if (error === undefined) logger.info(fields, `${what}, so a new one was fetched`)
    else logger.warn(fields, `${what}, and no new one could be fetched: ${error.message}`)
  }

  #onFailed(error: unknown): void {
    if (!(error instanceof GssError)) throw error
    if (this.#lifeMs < 0) return
    this.#report(error.message)
    this.#plan(Math.min(Math.max(this.#lifeMs / 20, RETRY_MS_MIN), RETRY_MS_MAX))
  }

  #report(cause: string): void {
    const { logger, credential } = this.#options
    const why = this.whyLockedOut()
    const fields = { principal: credential.principal, error: cause }
    const until =
      why === undefined
        ? `The current tickets expire at ${this.#ends}; after that, new connections cannot log in`
        : `Because ${why}, new connections cannot log in`
    const text = `no new Kerberos tickets: ${cause}. ${until}`
    if (text !== this.#overdue) logger[why === undefined ? 'warn' : 'error'](fields, text)
    this.#overdue = text
  }
}
