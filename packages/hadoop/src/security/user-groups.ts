/**
 * Looks up and remembers the groups of users (Hadoop 3.4.3 `Groups`).
 *
 * An answer is used for `hadoop.security.groups.cache.secs`, and the next request then looks the user
 * up again. If that lookup finds nothing or is slow, the request gets the previous answer. A deleted
 * account looks like a user directory that is down, so an answer expires after ten times the cache
 * period, as in Hadoop.
 */
import { within, type Cancel, type Clock, type Exec, type Logger } from '@baton/runtime'
import type { ValuesOf } from '@baton/runtime/settings'
import type { Configuration } from '../conf/index.ts'
import { hasHiddenMembers, isShellMapping, readStaticGroups } from '../conf/group-mapping.ts'
import { GROUP_KEYS } from '../conf/hadoop-settings.ts'
import { lookUpUnixGroups, type UnixGroups } from './unix-groups.ts'

const PERIODS_UNTIL_EXPIRY = 10
/** How long a request waits for a lookup before it takes the previous answer. */
const FRESH_ANSWER_MS = 1_000
/** The limit of a lookup if the site sets none. A hung `id` would prevent all later lookups. */
const LOOKUP_MS_MAX = 60_000
const RENEW_EVERY_MS_MAX = 60_000

const { timeoutMs: TIMEOUT_KEY, ...CACHE_KEYS } = GROUP_KEYS

export interface GroupSource {
  readonly conf: Configuration
  readonly runtime: {
    readonly clock: Clock
    readonly exec: Pick<Exec, 'run'>
    readonly logger: Logger
  }
  /** The environment variables. `PATH` is used to find `id`. */
  readonly env: Readonly<Record<string, string | undefined>>
}

export interface MembershipOptions {
  /**
   * If true, the user is looked up again unless the remembered answer makes them a member. Set it if
   * a no refuses a call, because an answer from a short outage of the directory can lack groups.
   */
  readonly rechecksNo?: boolean
}

interface Entry {
  /** The last answer that had a group. */
  answer?: { readonly groups: ReadonlySet<string>; readonly atMs: number }
  /** The result of the last lookup. */
  lastKind?: UnixGroups['kind']
  /** Until this time, a request starts no lookup. */
  quietUntilMs: number
  running?: { readonly startedMs: number; readonly ended: Promise<void> } | undefined
}

export class UserGroups {
  readonly #source: GroupSource
  readonly #keys: ValuesOf<typeof CACHE_KEYS>
  readonly #timeoutMs: number
  readonly #staticGroups: ReadonlyMap<string, ReadonlySet<string>>
  readonly #entries = new Map<string, Entry>()
  #stopRenewing: Cancel | undefined
  #isRenewing = false

  /** Throws `ConfigurationError` if a setting is invalid. */
  constructor(source: GroupSource) {
    this.#source = source
    this.#keys = source.conf.readAll(CACHE_KEYS)
    this.#timeoutMs = isShellMapping(source.conf) ? source.conf.read(TIMEOUT_KEY) : 0
    this.#staticGroups = readStaticGroups(source.conf)
  }

  /**
   * Returns whether the user is in one of `wanted`, or undefined if that is not known. It is not
   * known if the lookup has failed, or if the site's mapping may know more members than this host.
   */
  async isInAny(
    user: string,
    wanted: readonly string[],
    { rechecksNo = false }: MembershipOptions = {},
  ): Promise<boolean | undefined> {
    if (wanted.length === 0) return false
    const fixed = this.#staticGroups.get(user)
    if (fixed !== undefined) return wanted.some(group => fixed.has(group))
    const entry = this.#entryOf(user)
    if (rechecksNo && !this.#hasAny(this.#remembered(entry) ?? [], wanted))
      entry.quietUntilMs = -Infinity
    const groups = await this.#groupsOf(user, entry)
    if (groups === undefined) return undefined
    if (this.#hasAny(groups, wanted)) return true
    return wanted.some(group => hasHiddenMembers(this.#source.conf, group)) ? undefined : false
  }

  #hasAny(groups: Iterable<string>, wanted: readonly string[]): boolean {
    const { conf } = this.#source
    const names = [...groups].flatMap(name => (isShellMapping(conf) ? name.split(' ') : name))
    return names.some(name => wanted.includes(name))
  }

  async #groupsOf(user: string, entry: Entry): Promise<ReadonlySet<string> | undefined> {
    const { clock } = this.#source.runtime
    if (clock.now() >= entry.quietUntilMs) {
      const { startedMs, ended } = entry.running ?? this.#start(user, entry)
      const requested = ended.then(() => this.#stayQuiet(entry))
      const leftMs = startedMs + FRESH_ANSWER_MS - clock.now()
      if (this.#remembered(entry) === undefined) await requested
      else if (!this.#keys.reloadsInBackground && leftMs > 0) await within(clock, leftMs, requested)
    }
    return this.#remembered(entry) ?? (entry.lastKind === 'none' ? new Set() : undefined)
  }

  #remembered({ answer }: Entry): ReadonlySet<string> | undefined {
    if (answer === undefined) return undefined
    const ageMs = this.#source.runtime.clock.now() - answer.atMs
    return ageMs < PERIODS_UNTIL_EXPIRY * this.#keys.cacheMs ? answer.groups : undefined
  }

  #stayQuiet(entry: Entry): void {
    const { cacheMs, negativeCacheMs } = this.#keys
    const quietMs = { found: cacheMs, none: negativeCacheMs, failed: 0 }[entry.lastKind ?? 'failed']
    entry.quietUntilMs = this.#source.runtime.clock.now() + quietMs
  }

  #entryOf(user: string): Entry {
    const entry = this.#entries.get(user) ?? { quietUntilMs: -Infinity }
    this.#entries.set(user, entry)
    const intervalMs = Math.min(this.#keys.cacheMs, RENEW_EVERY_MS_MAX)
    this.#stopRenewing ??= this.#source.runtime.clock.every(intervalMs, () => void this.#renew(), {
      inBackground: true,
    })
    return entry
  }

  #start(user: string, entry: Entry): NonNullable<Entry['running']> {
    const { runtime, env } = this.#source
    const { clock, exec } = runtime
    const startedMs = clock.now()
    const timeoutMs = this.#timeoutMs > 0 ? this.#timeoutMs : LOOKUP_MS_MAX
    const ended = lookUpUnixGroups(user, { exec, path: env['PATH'], timeoutMs }).then(result => {
      entry.running = undefined
      if (result.kind === 'found') entry.answer = { groups: result.groups, atMs: clock.now() }
      this.#warnOfTrouble(user, entry, result, Math.round(clock.now() - startedMs))
      entry.lastKind = result.kind
    })
    entry.running = { startedMs, ended }
    return entry.running
  }

  /**
   * Keeps the answers from expiring while the user directory works, and forgets expired ones. A caller
   * is checked only when it connects, and a busy NameNode keeps its connection for days. Its next
   * connection would otherwise find no answer to fall back on.
   *
   * These lookups do not replace the lookup of a request. A directory that is down can also give an
   * incomplete answer, which would then be used for a whole period.
   */
  async #renew(): Promise<void> {
    if (this.#isRenewing) return
    this.#isRenewing = true
    const { clock } = this.#source.runtime
    for (const [user, entry] of this.#entries) {
      if (entry.running !== undefined || clock.now() < entry.quietUntilMs) continue
      if (this.#remembered(entry) === undefined) this.#entries.delete(user)
      else if (clock.now() - (entry.answer?.atMs ?? 0) >= this.#keys.cacheMs) {
        await this.#start(user, entry).ended
      }
    }
    this.#isRenewing = false
  }

  #warnOfTrouble(user: string, entry: Entry, result: UnixGroups, tookMs: number): void {
    const warn = (what: string): void =>
      this.#source.runtime.logger.warn(
        { user, tookMs },
        `the lookup of the groups of ${user} ${what}. Check this host's user directory, such as LDAP or SSSD`,
      )
    if (result.kind === 'found') {
      if (tookMs > this.#keys.warnAfterMs) warn(`took ${tookMs} ms`)
    } else if (result.kind !== entry.lastKind) {
      const what = result.kind === 'failed' ? `failed (${result.why})` : 'found no group'
      if (this.#remembered(entry) !== undefined) warn(`${what}, so the previous answer is used`)
      else if (result.kind === 'failed') warn(what)
    }
  }
}
