/**
 * Lets a poll use what an earlier one has read. The first poll of a watch finds
 * nothing here, so a command that must not act on an old answer creates a new watch.
 */
import type { BeanAnswer, BeanQuery } from '@baton/hadoop'
import type { Clock } from '@baton/runtime'
import type { Answer } from '../core/facts/facts.ts'

/** For how long repeated polls reuse each fact that is expensive to read. */
const REUSE_MS = {
  /** Asking systemd starts a program. */
  units: 2_000,
  /** The tables of this host grow with the nameservices, whose polls share one reading. */
  listeners: 250,
  portOwners: 500,
  localNameNodes: Infinity,
  /** The list of DataNodes can be large. */
  dataNodes: 5_000,
  /** The controllers' events are large, and change little during an outage. */
  lastActive: 5_000,
  exitDuringScript: 5_000,
  /** By default, a NameNode caches its metrics for this time. */
  loadSpeed: 10_000,
  /** The settings and the DataNodes of two NameNodes can have megabytes. */
  standbyComparison: 30_000,
  treeComparison: 30_000,
  /** The proof opens sessions, which are writes. */
  sameLeader: 30_000,
  fencingRehearsal: 60_000,
  sshKey: 60_000,
  isManual: 60_000,
  storage: 60_000,
  /** A namespace changes only while its NameNode is stopped, which a poll rarely misses. */
  namespace: 60_000,
  namespaceId: 60_000,
  /** The names in a NameNode's list of JournalNodes change only with a restart. */
  journalNodeNames: Infinity,
  /** The last answers of a NameNode's web port, which count until it gives others or closes. */
  webPort: Infinity,
} as const

/**
 * For how long the console reuses the attributes of a NameNode, because Hadoop 3.4 logs every request.
 * The state and the health come by RPC in every poll.
 */
const ATTRIBUTE_REUSE_MS: Readonly<Record<string, number>> = {
  JournalTransactionInfo: 5_000,
  Safemode: 10_000,
  FsLockQueueLength: 15_000,
  LiveNodes: 15_000,
  DeadNodes: 15_000,
  NumStaleDataNodes: 15_000,
  NumLiveDataNodes: 30_000,
  BlocksTotal: 30_000,
  PendingDataNodeMessageCount: 30_000,
  NameJournalStatus: 60_000,
  Version: 60_000,
  LastCheckpointTime: 60_000,
  TransactionsSinceLastCheckpoint: 60_000,
}

/** How long a poll waits for a new answer before the previous one stands in. */
const SHORT_MS = 300
/** An answer older than this never stands in. */
const STAND_IN_MS_MAX = 5_000

type Fact = keyof typeof REUSE_MS
type Shelf = Map<string, { readonly found: unknown; readonly untilMs: number }>

export class AnswerCache {
  readonly #clock: Pick<Clock, 'now' | 'after'>
  readonly #shelves = new Map<Fact | 'bean' | 'standIn', Shelf>()
  #nameNodeStates: string | undefined

  constructor(clock: Pick<Clock, 'now' | 'after'>) {
    this.#clock = clock
  }

  /** Returns the recent result of `ask`, even if that is still on its way, or else asks. */
  reuse<T>(fact: Fact, key: string, ask: () => Promise<T>): Promise<T> {
    const known = this.peek<T>(fact, key)
    if (known !== undefined) return known
    const untilMs = this.#clock.now() + REUSE_MS[fact]
    const found = ask()
    this.#shelf(fact).set(key, { found, untilMs })
    return found
  }

  /** Like `reuse`, but the previous answer stands in for a slow one. */
  reuseOrLast<T>(fact: Fact, key: string, ask: () => Promise<T>): Promise<T> {
    return this.orLast(`${fact} ${key}`, this.reuse(fact, key, ask))
  }

  peek<T>(fact: Fact, key: string): Promise<T> | undefined {
    return this.#find(this.#shelf(fact), key)
  }

  forget(fact: Fact, isOutdated: (key: string) => boolean): void {
    const shelf = this.#shelf(fact)
    for (const key of shelf.keys()) if (isOutdated(key)) shelf.delete(key)
  }

  /**
   * Resolves with the result of `asked`. If that is slow, the previous answer stands in, provided
   * that `mayStandIn` accepts it. Otherwise a lost host would delay the status of all other daemons.
   */
  async orLast<T>(key: string, asked: Promise<T>, mayStandIn = (_last: T) => true): Promise<T> {
    const shelf = this.#shelf('standIn')
    const last = this.#find<{ readonly value: T }>(shelf, key)
    const newest = asked.then(value => {
      shelf.set(key, { found: { value }, untilMs: this.#clock.now() + STAND_IN_MS_MAX })
      return value
    })
    if (last === undefined || !mayStandIn(last.value)) return newest
    const short = new Promise<T>(resolve => {
      this.#clock.after(SHORT_MS, () => resolve(last.value))
    })
    return Promise.race([newest, short])
  }

  /** Like `orLast`, but only a failure stands in, because a successful answer may be outdated. */
  orLastSilence<T>(key: string, asked: Promise<Answer<T>>): Promise<Answer<T>> {
    return this.orLast(key, asked, ({ kind }) => kind !== 'answered')
  }

  /** Reuses an attribute of a NameNode's `/jmx`. A failure is never reused. */
  async reuseBean(
    url: string,
    { name, attribute = '' }: BeanQuery,
    ask: () => Promise<BeanAnswer>,
  ): Promise<BeanAnswer> {
    const shelf = this.#shelf('bean')
    const key = `${url} ${name} ${attribute}`
    const known = this.#find<BeanAnswer>(shelf, key)
    if (known !== undefined) return known
    const askedMs = this.#clock.now()
    const found = await ask()
    const value = found.bean?.[attribute]
    // A queue at the lock has to be followed, to see whether it moves.
    const isLasting = attribute === 'FsLockQueueLength' ? value === 0 : value !== undefined
    const reuseMs = isLasting ? (ATTRIBUTE_REUSE_MS[attribute] ?? 0) : 0
    shelf.set(key, { found, untilMs: askedMs + reuseMs })
    return found
  }

  /**
   * Forgets all attributes if the NameNodes' states have changed, also those that are on their way.
   * Returns true if there were any.
   */
  followNameNodes(states: unknown): boolean {
    const now = JSON.stringify(states)
    const hasChanged = now !== (this.#nameNodeStates ?? now)
    this.#nameNodeStates = now
    return hasChanged && this.#shelves.delete('bean')
  }

  #shelf(name: Fact | 'bean' | 'standIn'): Shelf {
    const shelf: Shelf = this.#shelves.get(name) ?? new Map()
    this.#shelves.set(name, shelf)
    return shelf
  }

  #find<T>(shelf: Shelf, key: string): T | undefined {
    const nowMs = this.#clock.now()
    for (const [one, { untilMs }] of shelf) if (nowMs >= untilMs) shelf.delete(one)
    return shelf.get(key)?.found as T | undefined
  }
}
