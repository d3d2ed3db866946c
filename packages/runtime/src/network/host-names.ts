/**
 * Remembers what the name servers have answered, so that a failover does not depend on them. With
 * glibc's defaults, each lookup takes 5 s while the first name server is dead. That is longer than
 * most of Baton's time limits, and the name server may well be on the host that has just failed.
 *
 * A request starts a lookup unless the answer is younger than 2 s, so a changed address is followed
 * while the name servers work. If the lookup is slow or gets no answer, the request gets the previous answer, and
 * the lookup continues in the background. A name has at most one lookup at a time.
 *
 * Only another address replaces a known one, as in ZooKeeper. "No such name" does not, because
 * stopped name servers give that answer too if nsswitch.conf names a source after `dns`.
 */
import type { Cancel, Clock } from '../time/clock.ts'
import { isIpLiteral, withoutLeadingZeros } from './ip-literal.ts'
import type { Logger } from '../logging/logger.ts'
import { NetworkError, type ResolveOptions, type SlowLookup } from './network.ts'
import { within } from '../time/waiting.ts'

/**
 * Looks up the IP addresses of a host name, or the host name of an IP address. `previous` says how
 * the previous lookup of this name went. The function never rejects.
 */
export type LookUp = (name: string, previous: 'none' | 'quick' | 'slow') => Promise<LookupResult>

export interface LookupResult {
  /** The addresses, or the host name. The list is empty if the lookup found nothing. */
  readonly found: readonly string[]
  /** True if no name server answered. An answer that the name does not exist is no failure. */
  readonly hasFailed: boolean
  /** True if the answer came only after a silent name server was left. */
  readonly hasLeftServer?: boolean
  /** True if the question or the answer is the name that the kernel has for this host. */
  readonly isOwnName?: boolean
}

interface Entry {
  /** The last answer that was not empty, if any. It is undefined until the first lookup has ended. */
  found?: readonly string[]
  last?: Omit<SlowLookup, 'name'> & { readonly endedMs: number }
  /** The start of the first of the latest lookups, if they have all found nothing. */
  emptySinceMs?: number | undefined
  /** Until this time, a JVM on this host may remember that its own lookup has found nothing. */
  missedUntilMs?: number
  running?: { readonly startedMs: number; readonly ended: Promise<unknown> } | undefined
}

/** How long a request waits for a lookup before it takes the previous answer. */
const FRESH_ANSWER_MS = 100
/** How long a strict request waits. That suffices to leave one silent name server. */
const STRICT_ANSWER_MS = 1_500
/** A lookup that takes this long has waited for a name server, even on an overloaded host. */
const SLOW_LOOKUP_MS = 3_000
/** A lookup that has run for this long counts as failed. glibc tries its second server after 5 s. */
const FAILED_LOOKUP_MS = 6_000
/** A JVM repeats no failed lookup for this long (`networkaddress.cache.negative.ttl`). */
const JAVA_REMEMBERS_MS = 10_000
/** An answer is used for this long without a new lookup. Each Kerberos login needs three. */
const PAUSE_MS = 2_000
/** Names that nobody requests are looked up again after this time, one in each `PAUSE_MS`. */
const REFRESH_MS = 30_000
const WARN_EVERY_MS = 60_000
/** Servers look up their clients' addresses, so the number of remembered names needs a limit. */
const NAMES_MAX = 4_096

export class HostNames {
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #lookUp: LookUp
  /** The name that was requested longest ago comes first. */
  readonly #entries = new Map<string, Entry>()
  #warnedMs = -Infinity
  #stopRefreshing: Cancel | undefined

  constructor(
    { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
    lookUp: LookUp,
  ) {
    this.#clock = clock
    this.#logger = logger
    this.#lookUp = lookUp
  }

  /** Implements `Network.resolve`. */
  async resolve(
    host: string,
    { isStrict = false }: ResolveOptions = {},
  ): Promise<readonly string[]> {
    if (isIpLiteral(host)) return [withoutLeadingZeros(host)]
    const entry = await this.#request(host, Infinity, isStrict ? STRICT_ANSWER_MS : FRESH_ANSWER_MS)
    const hasFallenSilent = entry.running !== undefined && paceOf(entry) === 'quick'
    if (isStrict && hasFallenSilent) throw unresolved(host, true)
    const mayBeMissed = this.#clock.now() < (entry.missedUntilMs ?? -Infinity)
    if (isStrict && (entry.last?.isWithdrawn === true || mayBeMissed)) throw unresolved(host, false)
    return addressesIn(host, entry)
  }

  /** Like `resolve`, but gives up a first lookup when it counts as failed. */
  async resolveToConnect(host: string): Promise<readonly string[]> {
    if (isIpLiteral(host)) return [withoutLeadingZeros(host)]
    return addressesIn(host, await this.#request(host, FAILED_LOOKUP_MS))
  }

  /** Implements `Network.reverse`. */
  async reverse(ip: string): Promise<string> {
    return (isIpLiteral(ip) ? (await this.#request(ip, Infinity)).found?.[0] : undefined) ?? ip
  }

  /** Implements `Network.slowLookups`. */
  slowLookups(): readonly SlowLookup[] {
    return [...this.#entries].flatMap(([name, { last, running }]) => {
      const runningMs = running === undefined ? 0 : this.#clock.now() - running.startedMs
      const tookMs = Math.max(runningMs, last?.tookMs ?? 0)
      const hasFailed = last?.hasFailed === true || runningMs >= FAILED_LOOKUP_MS
      const isServerSlow = last?.isServerSlow === true || runningMs >= SLOW_LOOKUP_MS
      const isWithdrawn = last?.isWithdrawn === true
      return hasFailed || isWithdrawn || tookMs >= FRESH_ANSWER_MS
        ? [{ name, tookMs, hasFailed, isServerSlow, isWithdrawn }]
        : []
    })
  }

  /** `firstWaitMs` limits the wait if there is no previous answer. It counts from the lookup's start. */
  async #request(name: string, firstWaitMs: number, freshMs = FRESH_ANSWER_MS): Promise<Entry> {
    const entry = this.#entryOf(name)
    const nowMs = this.#clock.now()
    const wasSlow = paceOf(entry) === 'slow'
    const isRecent = nowMs - (entry.last?.endedMs ?? -Infinity) < PAUSE_MS
    if (isRecent && (wasSlow || hasAnswer(name, entry))) return entry
    const { startedMs, ended } = entry.running ?? this.#start(name, entry)
    const waitMs = wasSlow ? 0 : hasAnswer(name, entry) ? freshMs : firstWaitMs
    const leftMs = startedMs + waitMs - nowMs
    if (leftMs === Infinity) await ended
    else if (leftMs > 0) await within(this.#clock, leftMs, ended)
    return entry
  }

  #entryOf(name: string): Entry {
    const entry = this.#entries.get(name) ?? {}
    this.#entries.delete(name)
    this.#entries.set(name, entry)
    const [oldest] = this.#entries.keys()
    if (this.#entries.size > NAMES_MAX && oldest !== undefined) this.#entries.delete(oldest)
    this.#stopRefreshing ??= this.#clock.every(PAUSE_MS, () => this.#refreshOldest(), {
      inBackground: true,
    })
    return entry
  }

  #start(name: string, entry: Entry): NonNullable<Entry['running']> {
    const startedMs = this.#clock.now()
    const ended = this.#lookUp(name, paceOf(entry)).then(result => {
      const { found, hasFailed, hasLeftServer } = result
      const endedMs = this.#clock.now()
      entry.running = undefined
      const tookMs = endedMs - startedMs
      const isServerSlow = hasLeftServer === true || tookMs >= SLOW_LOOKUP_MS
      entry.found = chooseAnswer(name, entry.found ?? [], result)
      const isWithdrawn = !hasFailed && found.length < entry.found.length
      if (isWithdrawn && entry.last?.isWithdrawn !== true) this.#warnOfWithdrawal(name, entry.found)
      if (found.length === 0) entry.emptySinceMs ??= startedMs
      else endOutage(entry, startedMs, tookMs)
      entry.last = { endedMs, tookMs, hasFailed, isServerSlow, isWithdrawn }
      this.#warnIfSlow(name, entry)
    })
    entry.running = { startedMs, ended }
    return entry.running
  }

  /** Keeps the answers recent for the day on which they are needed, and notices a dead name server. */
  #refreshOldest(): void {
    let oldest: readonly [string, Entry] | undefined
    let oldestMs = this.#clock.now() - REFRESH_MS
    for (const [name, entry] of this.#entries) {
      if (entry.running !== undefined || entry.last === undefined || entry.last.endedMs > oldestMs)
        continue
      oldest = [name, entry]
      oldestMs = entry.last.endedMs
    }
    if (oldest !== undefined) this.#start(oldest[0], oldest[1])
  }

  #warnOfWithdrawal(name: string, known: readonly string[]): void {
    // The addresses of clients lose their names all the time.
    if (isIpLiteral(name)) return
    this.#logger.warn(
      { host: name },
      `${name} no longer resolves, so this process goes on using ${known.join(' and ')}. ` +
        'Unless that host was removed, check the name servers in /etc/resolv.conf',
    )
  }

  #warnIfSlow(name: string, { last, found = [] }: Entry): void {
    if (last === undefined || last.endedMs - this.#warnedMs < WARN_EVERY_MS) return
    const isLost = last.hasFailed && found.length > 0
    if (!last.isServerSlow && !isLost) return
    this.#warnedMs = last.endedMs
    const tookMs = Math.round(last.tookMs)
    const what = last.hasFailed ? 'got no answer from a name server' : `took ${tookMs} ms`
    this.#logger.warn(
      { host: name, tookMs },
      `the lookup of ${name} ${what}. This process uses the addresses that it already knows, ` +
        'but NameNodes and their clients wait for each lookup. Check the name servers in /etc/resolv.conf',
    )
  }
}

/**
 * While the name servers are down, Red Hat's source `myhostname` answers for this host. It gives the
 * addresses of all interfaces, and for each address the kernel's name, which may lack the domain.
 * A controller would then call its NameNode at a wrong address, or with a wrong principal.
 */
function chooseAnswer(
  name: string,
  known: readonly string[],
  { found, isOwnName = false }: LookupResult,
): readonly string[] {
  if (found.length === 0) return known
  if (!isOwnName || known.length === 0) return found
  return isIpLiteral(name) || known.every(ip => found.includes(ip)) ? known : found
}

/**
 * Notes how long a JVM may still fail after a lookup has succeeded again. Nobody is kept waiting for a
 * mere guess: a single quick failure is no outage, and neither is the time in which we asked nothing.
 */
function endOutage(entry: Entry, startedMs: number, tookMs: number): void {
  const { last, emptySinceMs = Infinity } = entry
  entry.emptySinceMs = undefined
  if (last === undefined || last.endedMs - emptySinceMs < PAUSE_MS) return
  entry.missedUntilMs = Math.min(startedMs, last.endedMs + PAUSE_MS) + tookMs + JAVA_REMEMBERS_MS
}

function paceOf({ last }: Entry): 'none' | 'quick' | 'slow' {
  if (last === undefined) return 'none'
  // Otherwise every strict request would take a name server that is merely slow for a silent one.
  return last.isServerSlow || last.tookMs >= STRICT_ANSWER_MS ? 'slow' : 'quick'
}

/** An IP address often has no name, but a host name without an address is of no use. */
function hasAnswer(name: string, { found }: Entry): boolean {
  return found !== undefined && (found.length > 0 || isIpLiteral(name))
}

function addressesIn(host: string, { found = [], last, running }: Entry): readonly string[] {
  if (found.length > 0) return found
  throw unresolved(host, last?.hasFailed ?? running !== undefined)
}

/** Returns the error for a host name that has no address. */
export function unresolved(host: string, hasFailed: boolean): NetworkError {
  const why = hasFailed ? ': no name server has answered' : ''
  const message = `the host name "${host}" does not resolve${why}`
  return new NetworkError('ENOTFOUND', { host, port: 0 }, message)
}
