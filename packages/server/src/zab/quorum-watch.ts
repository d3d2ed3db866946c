/**
 * Logs when this server starts to serve. If it has had no leader for a while, it logs a warning
 * with what is known about each unreachable server.
 */
import { formatAddress } from '@baton/runtime'
import type { Cancel, Clock, Logger } from '@baton/runtime'
import type { Advice } from '../core/membership/list-advice.ts'
import type { AbsentPeer } from '../election/quorum-cnxn-manager.ts'

export interface QuorumWatchOptions {
  readonly clock: Clock
  readonly logger: Logger
  readonly serverCount: () => number
  /** Returns the servers that have not answered in this election, or have disconnected since. */
  readonly absent: () => readonly AbsentPeer[]
  /**
   * Returns the servers that are looking but do not vote. Either their data directory was empty, or
   * they are not voters in the configuration that still applies.
   */
  readonly abstaining: () => readonly number[]
  /** True if any server is known to have data. */
  readonly knowsHistory: () => boolean
  /** Returns advice if the servers' configurations differ. */
  readonly advice: () => Advice | undefined
  readonly isDiskHung: () => boolean
}

const CHECK_EVERY_MS = 1_000
const FIRST_AFTER_MS = 5_000
const AGAIN_AFTER_MS = 60_000

const WORDS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'refuses connections (does it run?)',
  ENOTFOUND: 'does not resolve (check its server.N line)',
  ETIMEDOUT: 'does not answer (check that the host is up and that no firewall blocks the port)',
}

const HUNG = 'the disk of this server does not answer, so the others may have a leader without it'
const NEW =
  'cannot vote. A server has no vote if it is new in the list, or if it has no data while others do (start ' +
  'all servers; a server without a vote follows as soon as there is a leader)'
/** The warning if all servers are connected, but those with data are not a majority. */
const LOST =
  'started without data, and the servers with data are too few to elect a leader. Their ' +
  'logs say whether they need servers of an earlier list. If the missing data is lost for ' +
  'good, create an empty file `initialize` in dataDir on enough empty servers to form a ' +
  'majority with the others, and restart those empty servers while the others run'
/** The warning if no server has data and `db.autocreate=false` is set. */
const EMPTY =
  'started without data and cannot vote, because a disk may have been lost (start all ' +
  'servers; if the ensemble is new, create an empty file `initialize` in dataDir on each ' +
  'server and restart them)'

function describeAbsence({ fault, tlsFault }: AbsentPeer): string {
  if (tlsFault !== undefined) return `fails the TLS handshake: ${tlsFault}`
  return fault === undefined ? 'has not answered in this election' : (WORDS[fault] ?? fault)
}

export class QuorumWatch {
  readonly #options: QuorumWatchOptions
  #servesSince: number | undefined
  #lostAt: number
  #warnAt: number
  #cancel: Cancel

  constructor(options: QuorumWatchOptions) {
    this.#options = options
    const { clock } = options
    this.#lostAt = clock.now()
    this.#warnAt = this.#lostAt + FIRST_AFTER_MS
    this.#cancel = clock.every(CHECK_EVERY_MS, () => this.#check())
  }

  onServing(
    fields: { readonly role: string; readonly epoch: number; readonly leader: number },
    advice?: Advice,
  ): void {
    const { clock, logger } = this.#options
    this.#servesSince = clock.now()
    logger.info(fields, 'serving clients')
    if (advice !== undefined) logger[advice.isDue ? 'warn' : 'info']({}, advice.text)
  }

  onNotServing(): void {
    const nowMs = this.#options.clock.now()
    this.#servesSince = undefined
    this.#lostAt = nowMs
    this.#warnAt = nowMs + FIRST_AFTER_MS
  }

  stop(): void {
    this.#cancel()
  }

  #check(): void {
    const { clock, logger, absent } = this.#options
    const serverCount = this.#options.serverCount()
    const nowMs = clock.now()
    if (this.#servesSince !== undefined || nowMs < this.#warnAt) return
    this.#warnAt = nowMs + AGAIN_AFTER_MS
    const seconds = Math.round((nowMs - this.#lostAt) / 1_000)
    const missing = absent()
    const heard = serverCount - missing.length
    const faults = missing.map(
      peer => `server ${peer.sid} at ${formatAddress(peer.address)} ${describeAbsence(peer)}`,
    )
    if (this.#options.isDiskHung()) faults.push(HUNG)
    const blank = this.#options.abstaining()
    const areLost = missing.length === 0 && 2 * blank.length >= serverCount
    const why = this.#options.knowsHistory() ? (areLost ? LOST : NEW) : EMPTY
    const noun = blank.length === 1 ? 'server' : 'servers'
    if (blank.length > 0) faults.push(`${noun} ${blank.join(' and ')} ${why}`)
    const advice = this.#options.advice()
    if (advice !== undefined) faults.push(advice.text)
    const known = faults.length === 0 ? '' : `: ${faults.join('; ')}`
    logger.warn(
      { heard, serverCount },
      `no working leader for ${seconds} s; ${heard} of ${serverCount} servers reachable${known}`,
    )
  }
}
