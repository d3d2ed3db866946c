import { messageOf, minOf, within, type Clock, type Logger } from '@baton/runtime'
import { clientRpcAddress, type HaTarget } from '../conf/index.ts'
import { RemoteException, type IpcClient } from '../ipc/index.ts'
import { HAServiceProtocol } from '../protocol/index.ts'
import { fetchThreadDump, isLockHeld, isWebRefusal, unlessOfPeer } from '../web/index.ts'
import type { JmxFailure, WebEndpoint } from '../web/index.ts'
import { COLLECTING_SHARE, findHeapWarning, findStall, measureStuckMs } from './causes.ts'
import { STALL_CAUSES, type Stall } from './causes.ts'
import { AFTER_REFUSAL_MS, ClientProbe } from './client-probe.ts'
import { GAP_MS_MAX, isAdvancing, measureCollections, STALL_MS } from './evidence.ts'
import { measureHandlers, withCollection, withFairQueue, withNamespace } from './evidence.ts'
import type { Evidence, ResourceUse } from './evidence.ts'
import type { JvmCounters } from './jvm-counters.ts'
import { fetchHeapShare, fetchNamespaceReading, fetchPausedMs } from './stall-beans.ts'
import { fetchFairQueue, fetchIsEditLogAsync, fetchResourceUse } from './stall-beans.ts'
import { fetchRpcMetrics, fetchTop } from './stall-beans.ts'
import { readThreads } from './threads.ts'

export interface StallObserverOptions {
  readonly runtime: { readonly clock: Clock; readonly logger: Logger }
  readonly ipc: IpcClient
  readonly target: HaTarget
  readonly web: WebEndpoint
  readonly mayDump: boolean
  /** Only a program on the NameNode's host can read these. */
  readonly readCounters?: () => Promise<JvmCounters | undefined>
  readonly readResources?: () => Promise<ResourceUse | undefined>
  /** Returns since when each handler has slept that is in the middle of a call. */
  readonly findStuckHandlers?: (nowMs: number) => Promise<readonly number[] | undefined>
  /** Returns how many of a controller's own requests have got the namespace lock. */
  readonly countLockGrants?: () => number
  /** True while the NameNode's use of the processor decides how long its controller waits for it. */
  readonly isWorkMeasured?: () => boolean
  /** Lets a controller tell the cost of a dump from the NameNode's own work. */
  readonly runDump?: (dump: () => Promise<void>) => Promise<void>
}

/** Whether a NameNode serves its clients. */
export interface ServiceReport {
  readonly stall: Stall | null
  /** Says that the heap stays nearly full, or that the JVM mostly collects garbage. */
  readonly heapWarning: string | null
}

/** How often `sample` should be called. */
export const STALL_SAMPLE_MS = 2_000
/** A sample waits this long for its readings. Later ones count for the next sample. */
const PROMPT_MS = 1_000
const LATE_MS = STALL_SAMPLE_MS + PROMPT_MS
const HEAP_EVERY_MS = 10_000
/** How often FairCallQueue is read while it delays users, while it does not, and if the port has none. */
const FAIR_QUEUE_EVERY_MS = { late: 4_000, prompt: 10_000, absent: 120_000 }
/** A cause is kept for this long after its last evidence. */
const CAUSE_KEPT_MS = 20_000
/** By default, the call queue has this many places for each handler. */
const FULL_QUEUE_MIN = 100
/** With these causes the NameNode works, whether or not it answers our requests. */
const BUSY_CAUSES: ReadonlySet<string> = new Set(['fullHeap', 'garbageCollection', 'callQueue'])
const HOUR_MS = 3_600_000
const DUMPS_PER_HOUR_MAX = 10
const DUMP_LIMITS = { timeoutMs: 20_000, bytesMax: 4 * 1024 * 1024 }

/** Collects the evidence about one NameNode. No question is repeated while it is unanswered. */
export class StallObserver {
  readonly #options: StallObserverOptions
  readonly #clock: Clock
  readonly #web: WebEndpoint
  readonly #port: number
  readonly #probe: ClientProbe
  readonly #closed = new AbortController()
  readonly #pending = new Map<string, Promise<void>>()
  #evidence: Evidence = {}
  #stall: (Stall & { readonly sinceMs: number }) | undefined
  /** Set from a suspension during a stall until the samples show whether that stall goes on. */
  #interruptedMs: number | undefined
  #causeSeenMs = -Infinity
  #ticks: number | undefined
  #isEditLogAsync: boolean | undefined
  #dumpsMs: readonly number[] = []
  readonly #lastMs = { sample: -Infinity, heap: -Infinity, refusal: -Infinity, slow: -Infinity }
  #lastError = ''
  #hasFairQueue = false
  #fairQueueDueMs = -Infinity

  constructor(options: StallObserverOptions) {
    const { runtime, ipc, target, web } = options
    const address = clientRpcAddress(target.conf, target) ?? target.address
    this.#options = options
    this.#clock = runtime.clock
    this.#port = address.port
    this.#probe = new ClientProbe({
      ipc,
      address,
      clock: runtime.clock,
      isLocal: options.readCounters !== undefined,
      isPortFull: () => this.#isPortFull(),
    })
    const onRead = (_: string, failure: JmxFailure | undefined): void => this.#onRead(failure)
    this.#web = { url: web.url, access: { ...web.access, onRead }, signal: this.#closed.signal }
  }

  get report(): ServiceReport {
    const nowMs = this.#clock.now()
    const heapWarning = findHeapWarning(this.#evidence, nowMs) ?? null
    if (this.#stall === undefined || this.isStallUndecided) return { stall: null, heapWarning }
    const { sinceMs, ...stall } = this.#stall
    return { stall: { ...stall, durationMs: Math.round(nowMs - sinceMs) }, heapWarning }
  }

  /** True if the last stall was interrupted by `suspend`, and may not be over. */
  get isStallUndecided(): boolean {
    return this.#interruptedMs !== undefined
  }

  /** True if another port has answered, or the JVM's counters have moved. */
  get hasSeenLife(): boolean {
    return this.#evidence.aliveAtMs !== undefined
  }

  /** True if something that began by `atMs` may still turn out to be a stall. */
  isSuspicious(atMs: number): boolean {
    // A slow web port hints at garbage collection, unless calls are answered at once.
    const isSlow = this.#lastMs.slow >= this.#lastMs.sample && this.#probe.quickCount < 2
    const waitsSinceMs = Math.min(this.#waitsSinceMs, this.#evidence.fairQueue?.sinceMs ?? Infinity)
    return waitsSinceMs <= atMs || isSlow || this.#collectingShare(1) >= COLLECTING_SHARE
  }

  /**
   * Takes one sample and updates `report`. Of a NameNode that is not active, only the JVM is read.
   * With `mayBeBrief`, a NameNode that seems well only gets the call, which is the cheapest reading.
   */
  async sample(isActive: boolean, mayBeBrief = false): Promise<void> {
    const nowMs = this.#clock.now()
    const isOutdated =
      nowMs - Math.max(this.#lastMs.sample, this.#interruptedMs ?? -Infinity) > STALL_MS
    if (isOutdated) this.suspend()
    if (isOutdated || !isActive) this.#forgetStall()
    this.#lastMs.sample = nowMs
    const isBrief = mayBeBrief && !this.isStallUndecided && this.#seemsWell
    const isAdmitted = nowMs - this.#lastMs.refusal > AFTER_REFUSAL_MS || this.#isLate
    const mayRead = !isBrief && isAdmitted && !this.#mustKeepQuiet
    const isHeapDue = mayRead && nowMs - this.#lastMs.heap >= HEAP_EVERY_MS
    // Each request costs the NameNode processor time, which its controller could take for work.
    const isExplained = this.#stall && this.#evidence.threads && this.#probe.wait
    const isNamespaceDue = isExplained && !isAdvancing(this.#evidence) ? isHeapDue : mayRead
    const isFairQueueDue = isActive && mayRead && nowMs >= this.#fairQueueDueMs
    const readings = Promise.all([
      isFairQueueDue && this.#once('fair queue', () => this.#readFairQueue()),
      this.#isLate && this.#once('resources', () => this.#readResources(isNamespaceDue)),
      !isBrief && this.#once('collections', () => this.#readCollections(mayRead)),
      isHeapDue && this.#once('heap', () => this.#readHeap()),
      isActive && this.#once('call', () => this.#probe.call()),
      isActive && !isBrief && this.#once('handlers', () => this.#readHandlers(nowMs)),
      this.#isLate && this.#once('life', () => this.#askForLife()),
      isActive && isNamespaceDue && this.#once('namespace', () => this.#readNamespace()),
    ])
    if (!(await within(this.#clock, PROMPT_MS, readings))) this.#lastMs.slow = nowMs
    if (!isActive || this.#closed.signal.aborted) return
    const waitedMs = this.#find()?.durationMs ?? measureStuckMs(this.#evidence, this.#clock.now())
    if (waitedMs !== undefined && this.#needsDump(waitedMs)) {
      const { runDump = dump => dump() } = this.#options
      await within(
        this.#clock,
        STALL_SAMPLE_MS,
        this.#once('dump', () => runDump(() => this.#dump())),
      )
    }
    this.#conclude(this.#find())
  }

  /** Uses a dump that was taken during the present wait, which saves another one. */
  takeDump(text: string): void {
    if (!this.#isLate) return
    const [dumpedAtMs, stuckAtDumpCount] = [this.#clock.now(), this.#evidence.handlers?.count]
    this.#add({ threads: readThreads(text, this.#port), dumpedAtMs, stuckAtDumpCount })
  }

  /** Leaves no trace at the clients' port, and measures all waits anew. It does not end a stall. */
  suspend(): void {
    this.#probe.reset('destroy')
    // The JVM counts a freeze as part of the collection that it has interrupted.
    this.#add({ collections: [] })
    if (this.#stall !== undefined) this.#interruptedMs = this.#clock.now()
    this.#forgetWaits()
  }

  close(): void {
    this.#closed.abort()
    this.#forgetStall()
  }

  #forgetStall(): void {
    this.#interruptedMs = undefined
    this.#forgetWaits()
  }

  #forgetWaits(): void {
    this.#probe.reset('close')
    this.#isEditLogAsync = undefined
    this.#add({ lock: undefined, sync: undefined, handlers: undefined, namespace: [] })
    this.#add({ fairQueue: undefined, resources: [] })
    this.#conclude(undefined)
  }

  #find(): Stall | undefined {
    const evidence = { ...this.#evidence, call: this.#probe.wait }
    return findStall(evidence, this.#clock.now(), this.#stall?.sinceMs)
  }

  /** The evidence fades before a stall is over, so only a deeper cause replaces a recent one. */
  #conclude(found: Stall | undefined): void {
    if (found === undefined && this.#mayStallGoOn) return
    this.#interruptedMs = undefined
    const known = this.#stall
    const rank = ({ cause }: Stall): number => STALL_CAUSES.indexOf(cause)
    const isRecent = this.#clock.now() - this.#causeSeenMs < CAUSE_KEPT_MS
    if (found && known && isRecent && rank(found) > rank(known)) return
    this.#causeSeenMs = this.#clock.now()
    this.#stall = found && {
      ...found,
      sinceMs: known?.sinceMs ?? this.#clock.now() - found.durationMs,
    }
    if (found === undefined && !this.#isLate) {
      this.#add({ threads: undefined, rises: undefined, metrics: undefined })
    }
  }

  /** A dump halts the JVM and needs memory, so the JVM must be known not to collect garbage now. */
  #needsDump(durationMs: number): boolean {
    const nowMs = this.#clock.now()
    const { dumpedAtMs = -Infinity, collections } = this.#evidence
    const isCalm =
      nowMs - (collections?.at(-1)?.atMs ?? -Infinity) <= STALL_SAMPLE_MS &&
      [1, GAP_MS_MAX].every(spanMs => this.#collectingShare(spanMs) < COLLECTING_SHARE / 2)
    const isFirst = [dumpedAtMs, ...this.#dumpsMs].every(atMs => atMs < nowMs - durationMs)
    const isAllowed = nowMs - (this.#dumpsMs.at(-DUMPS_PER_HOUR_MAX) ?? -Infinity) > HOUR_MS
    return this.#options.mayDump && isCalm && isFirst && isAllowed
  }

  async #dump(): Promise<void> {
    this.#dumpsMs = [...this.#dumpsMs, this.#clock.now()].slice(-DUMPS_PER_HOUR_MAX)
    const text = await fetchThreadDump(this.#web, DUMP_LIMITS)
    if (text !== undefined) this.takeDump(text)
  }

  async #readCollections(mayRead: boolean): Promise<void> {
    const counters = await this.#options.readCounters?.()
    // The file of a stopped or killed JVM stays as it was.
    if (counters !== undefined && counters.ticks === this.#ticks)
      return this.#add({ collections: [] })
    // The file and the beans count differently, so their readings are never compared.
    if ((counters === undefined) !== (this.#ticks === undefined)) this.#add({ collections: [] })
    this.#ticks = counters?.ticks
    const pausedMs = counters?.pausedMs ?? (mayRead ? await fetchPausedMs(this.#web) : undefined)
    if (pausedMs === undefined) return
    this.#add(withCollection(this.#evidence, { ...counters, pausedMs, atMs: this.#clock.now() }))
  }

  async #readHandlers(nowMs: number): Promise<void> {
    const startsMs = (await this.#options.findStuckHandlers?.(nowMs)) ?? []
    this.#add({ handlers: measureHandlers(startsMs, nowMs) })
  }

  async #readResources(mayRead: boolean): Promise<void> {
    const { readResources = async () => mayRead && fetchResourceUse(this.#web) } = this.#options
    const use = await readResources()
    const { resources = [] } = this.#evidence
    if (use) this.#add({ resources: [...resources.slice(-3), { ...use, atMs: this.#clock.now() }] })
  }

  async #readFairQueue(): Promise<void> {
    const reading = await fetchFairQueue(this.#web, this.#port, this.#options.target.conf)
    const [before, atMs] = [this.#evidence.fairQueue, this.#clock.now()]
    const { late, prompt, absent } = FAIR_QUEUE_EVERY_MS
    this.#hasFairQueue ||= reading !== undefined
    const everyMs = (reading?.waitMs ?? 0) > PROMPT_MS ? late : this.#hasFairQueue ? prompt : absent
    this.#fairQueueDueMs = atMs + everyMs - PROMPT_MS
    this.#add({ fairQueue: reading && withFairQueue(before, reading, atMs) })
  }

  async #readHeap(): Promise<void> {
    this.#lastMs.heap = this.#clock.now()
    const share = await fetchHeapShare(this.#web)
    const { heapShares = [] } = this.#evidence
    if (share !== undefined) this.#add({ heapShares: [...heapShares.slice(-1), share] })
  }

  async #readNamespace(): Promise<void> {
    if (isSeenTwice(this.#evidence.sync)) {
      this.#isEditLogAsync ??= await fetchIsEditLogAsync(this.#web, this.#options.target.conf)
    }
    const last = this.#evidence.namespace?.at(-1)
    const reading = await fetchNamespaceReading(this.#web, this.#isEditLogAsync ?? true, last)
    if (reading === undefined) {
      const gapMs = this.#clock.now() - (last?.atMs ?? -Infinity)
      if (gapMs > GAP_MS_MAX) this.#add({ lock: undefined, sync: undefined, namespace: [] })
      return
    }
    // NNTop is costly. It is needed to find a cause, and to see whether any call completes.
    const top = this.#isLate ? await fetchTop(this.#web) : undefined
    const atMs = this.#clock.now()
    const counts = { callCount: top?.callCount, lockGrantCount: this.#options.countLockGrants?.() }
    this.#add(withNamespace(this.#evidence, { ...reading, ...counts, atMs }))
    if (!counts.lockGrantCount) void this.#once('lock', () => this.#watchLockQueue())
    if (top !== undefined) this.#add({ rises: top.rises })
    const isDue =
      this.#stall === undefined && atMs - this.#waitsSinceMs > STALL_MS - STALL_SAMPLE_MS
    if (isDue) this.#add({ metrics: await fetchRpcMetrics(this.#web, this.#port) })
  }

  /**
   * NNTop counts neither block reports nor most failed calls, and their queue at the lock can have the
   * same length in every sample. Between two samples it shrinks now and then, unless the lock is held.
   */
  async #watchLockQueue(): Promise<void> {
    const isInDoubt = ({ lock }: Evidence): boolean =>
      lock !== undefined && isSeenTwice(lock) && this.#clock.now() - lock.sinceMs < STALL_MS
    while (this.#stall === undefined && isInDoubt(this.#evidence)) {
      // If our own call waits too, the queue is not needed to show a stall.
      if (this.#clock.now() - (this.#probe.wait?.sinceMs ?? Infinity) > PROMPT_MS) return
      const isHeld = await isLockHeld(this.#web)
      if (isHeld === undefined) return
      if (!isHeld) this.#add({ lock: undefined })
    }
  }

  /** If the web port is silent, the service or lifeline port can show that the JVM runs. */
  async #askForLife(): Promise<void> {
    const { ipc, target, readCounters } = this.#options
    const isKnown = this.#clock.now() - (this.#evidence.aliveAtMs ?? -Infinity) < LATE_MS
    if (isKnown || readCounters || target.healthAddress.port === this.#port) return
    const limits = { connectTimeoutMs: PROMPT_MS, rpcTimeoutMs: PROMPT_MS }
    const answer = await ipc
      .poll(target.healthAddress, HAServiceProtocol.getServiceStatus, {}, limits)
      .catch((error: unknown) => error instanceof RemoteException || unlessOfPeer(error))
    if (answer) this.#add({ aliveAtMs: this.#clock.now() })
  }

  /** The length of the queue is cached, so it counts only while no call is seen to complete. */
  async #isPortFull(): Promise<boolean> {
    if (isAdvancing(this.#evidence)) return false
    if (this.#clock.now() - (this.#probe.wait?.sinceMs ?? Infinity) > STALL_MS) return true
    const metrics = await fetchRpcMetrics(this.#web, this.#port, PROMPT_MS)
    return metrics.queueLength >= FULL_QUEUE_MIN
  }

  #onRead(failure: JmxFailure | undefined): void {
    if (isWebRefusal(failure?.kind)) this.#lastMs.refusal = this.#clock.now()
    if (failure?.kind === 'closed') {
      this.#add({ heapShares: [], ...(this.#ticks === undefined && { collections: [] }) })
    } else if (failure?.kind !== 'silent') this.#add({ aliveAtMs: this.#clock.now() })
  }

  /** An error in a mere observation must not end a controller, so it is only logged. */
  #once(name: string, read: () => Promise<void>): Promise<void> {
    const warn = (error: unknown): void => {
      const text = `a stall of the NameNode may go unexplained, because the reading "${name}" failed: ${messageOf(error)}`
      if (text !== this.#lastError) this.#options.runtime.logger.warn({}, text)
      this.#lastError = text
    }
    const forget = (): void => void this.#pending.delete(name)
    const reading = this.#pending.get(name) ?? read().catch(warn).finally(forget)
    this.#pending.set(name, reading)
    return reading
  }

  #add(more: Evidence): void {
    this.#evidence = { ...this.#evidence, ...more }
  }

  #collectingShare(spanMs: number): number {
    return measureCollections(this.#evidence, { nowMs: this.#clock.now(), spanMs })?.share ?? 0
  }

  get #waitsSinceMs(): number {
    const { lock, sync } = this.#evidence
    return minOf([this.#probe.wait, lock, sync].map(wait => wait?.sinceMs ?? Infinity))
  }

  /** Under load, every reading finds some new wait, so a single sight means nothing. */
  get #lastingWaits(): readonly { readonly sinceMs: number }[] {
    const { lock, sync, handlers, fairQueue } = this.#evidence
    const fair = fairQueue?.isStall ? fairQueue : undefined
    return [this.#probe.wait, handlers, fair, ...[lock, sync].filter(isSeenTwice)].flatMap(
      wait => wait ?? [],
    )
  }

  /** A wait that the first samples after a suspension find needs time to count as a stall again. */
  get #mayStallGoOn(): boolean {
    if (this.#interruptedMs === undefined) return false
    const resumedByMs = this.#interruptedMs + GAP_MS_MAX
    // A NameNode that is merely slow stays suspicious, and must not keep the stall open.
    const graceMs = this.isSuspicious(resumedByMs) ? STALL_MS + LATE_MS : 0
    return this.#clock.now() < resumedByMs + graceMs
  }

  /** Our requests would pass for work. The waiting call shows without them when the stall ends. */
  get #mustKeepQuiet(): boolean {
    if (!this.#stall || !this.#probe.wait || this.isStallUndecided) return false
    // Without the JVM's counters, only a request can show that a dump is safe.
    const isDumpAwaited =
      this.#options.mayDump && !this.#evidence.threads && this.#ticks === undefined
    if (isDumpAwaited || BUSY_CAUSES.has(this.#stall.cause)) return false
    return this.#options.isWorkMeasured?.() === true
  }

  get #isLate(): boolean {
    return this.#lastingWaits.some(({ sinceMs }) => this.#clock.now() - sinceMs > LATE_MS)
  }

  get #seemsWell(): boolean {
    return this.#lastingWaits.length === 0 && this.#collectingShare(1) < COLLECTING_SHARE / 2
  }
}

function isSeenTwice(wait: Evidence['sync']): boolean {
  return wait !== undefined && wait.seenAtMs > wait.sinceMs
}
