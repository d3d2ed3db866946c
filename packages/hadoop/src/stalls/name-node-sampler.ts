/*
 * The one component that observes a NameNode. Two pure functions read what it finds:
 *
 * - The controller asks for a `sample` when it needs one, and its `judgeSilence` decides from those
 *   whether the NameNode hangs. A sample waits for no reading that only explains.
 * - `observe` adds the slower readings every 2 s, and `explain` says from all evidence why clients
 *   wait. No sample contains any of that.
 *
 * The sampler knows its own requests, and keeps their cost out of the samples, where it would pass for
 * the NameNode's work and earn patience.
 */
import { messageOf, within, type Clock, type Logger } from '@baton/runtime'
import { clientRpcAddress, type HaTarget } from '../conf/index.ts'
import { RemoteException, type IpcClient, type IpcConnection } from '../ipc/index.ts'
import { ClientProtocol, HAServiceProtocol, NamenodeProtocol } from '../protocol/index.ts'
import { fetchThreadDump, isLockHeld, isWebRefusal, sampleTxid } from '../web/index.ts'
import { unlessOfPeer, type JmxFailure, type WebEndpoint } from '../web/index.ts'
import { COLLECTING_SHARE, describeHandlers, findStall, measureStuckMs } from './causes.ts'
import { AFTER_REFUSAL_MS, ClientProbe } from './client-probe.ts'
import {
  GAP_MS_MAX,
  isAdvancing,
  measureCollections,
  measureDiskWait,
  measureHandlers,
  STALL_MS,
} from './evidence.ts'
import { withCollection, withFairQueue, withNamespace } from './evidence.ts'
import type { Evidence, NamespaceReading } from './evidence.ts'
import { explain, findLastingWait, findPace, isCollecting, isSeenTwice } from './explanation.ts'
import { LATE_MS, reportService, type Explanation, type ServiceReport } from './explanation.ts'
import { deadlockIn } from './java-threads.ts'
import { OwnCost } from './own-cost.ts'
import type { NameNodeHost, Sample } from './sample.ts'
import * as beans from './stall-beans.ts'
import { readThreads } from './threads.ts'

export interface SamplerOptions {
  readonly runtime: { readonly clock: Clock; readonly logger: Logger }
  readonly ipc: IpcClient
  readonly target: HaTarget
  readonly web: WebEndpoint
  readonly mayDump: boolean
  /** True on the NameNode's own host. */
  readonly isLocal?: boolean
}

export interface Observing {
  /** If the NameNode is not active, the sampler reads only the figures of its JVM. */
  readonly isActive: boolean
  readonly host?: NameNodeHost | undefined
  /** Takes all readings now, even of a NameNode that seems well. */
  readonly isThorough?: boolean
  /** Allows a call that the NameNode would deny to other users, and note in its audit log. */
  readonly isSuperuser?: boolean
  /** True while the NameNode's use of the processor decides how long its controller waits for it. */
  readonly isWorkMeasured?: boolean
  /** True while the JVM stands still, and will have to step down as soon as it runs. */
  readonly isStepDownNear?: boolean
}

/** How often `observe` should be called. */
export const STALL_SAMPLE_MS = 2_000
/** A sample waits this long for its readings. Later ones count for the next sample. */
const PROMPT_MS = 1_000
/** The time between two requests for the same bean, unless clients wait. Hadoop 3.4 logs each one. */
const EVERY_MS = {
  waiting: 4_000,
  working: 8_000,
  explained: 10_000,
  idle: 12_000,
  rare: 60_000,
  absent: 120_000,
}
/** A heap that is this full may soon need a warning, so it is read more often. */
const HIGH_SHARE = 0.8
/** By default, the call queue has this many places for each handler. */
const FULL_QUEUE_MIN = 100
/** The size of a call with one path. It is assumed until Hadoop's cached metrics show the real size. */
const USUAL_CALL_BYTES = 150
/** With these causes the NameNode works, whether or not it answers our requests. */
const BUSY_CAUSES: ReadonlySet<string> = new Set(['fullHeap', 'garbageCollection', 'callQueue'])
/** A JVM that wakes up for a step-down gets no thread dump and no costly request for this long. */
const SPARED_MS = 5_000
const HOUR_MS = 3_600_000
const DUMPS_PER_HOUR_MAX = 10
const DUMP_LIMITS = { timeoutMs: 20_000, bytesMax: 4 * 1024 * 1024 }

export class NameNodeSampler {
  readonly #options: SamplerOptions
  readonly #clock: Clock
  readonly #web: WebEndpoint
  readonly #port: number
  readonly #probe: ClientProbe
  readonly #cost = new OwnCost()
  readonly #closed = new AbortController()
  /** The readings by name. None is repeated while it is pending. */
  readonly #readings = new Map<string, { atMs: number; pending?: Promise<void> | undefined }>()
  readonly #lastMs = {
    answer: -Infinity,
    observed: -Infinity,
    process: -Infinity,
    refusal: -Infinity,
    silent: -Infinity,
    slow: -Infinity,
    stepDownNear: -Infinity,
  }
  readonly #lock = { grantCount: 0, askedMs: Infinity }
  #found: Evidence = {}
  #explanation: Explanation = {}
  /** The result of an attach until a sample reports it. A large JVM needs seconds for a dump. */
  #deadlock: { readonly host: NameNodeHost; readonly threads: readonly string[] } | undefined
  #ticks: number | undefined
  #isEditLogAsync: boolean | undefined
  #fairQueueEveryMs = EVERY_MS.absent
  #traffic: beans.Traffic | undefined
  #dumpsMs: readonly number[] = []
  #lastError = ''

  constructor(options: SamplerOptions) {
    const { runtime, ipc, target, web, isLocal = false } = options
    const address = clientRpcAddress(target.conf, target) ?? target.address
    this.#options = options
    this.#clock = runtime.clock
    this.#port = address.port
    const isPortFull = (): Promise<boolean> => this.#isPortFull()
    this.#probe = new ClientProbe({ ipc, address, clock: runtime.clock, isLocal, isPortFull })
    const onRead = (url: string, failure: JmxFailure | undefined): void => {
      web.access.onRead?.(url, failure)
      this.#onRead(failure)
    }
    this.#web = { url: web.url, access: { ...web.access, onRead }, signal: this.#closed.signal }
  }

  // What the controller judges

  /** Takes at most a second, because more would leave a gap in the proof of a hang. */
  async sample(
    host: NameNodeHost,
    wanted: Partial<Record<'withHandlers' | 'withTxid' | 'withThreads', boolean>>,
  ): Promise<Sample | undefined> {
    const sample = await this.#readProcess(host, wanted.withHandlers === true)
    if (sample === undefined) return undefined
    const attach = (): Promise<void> => this.#dump(host, () => this.#attach(host))
    const [ofWeb] = await Promise.all([
      wanted.withTxid && (sample.isStopped ? { isWebSilent: false } : sampleTxid(this.#web)),
      wanted.withThreads &&
        !sample.isStopped &&
        within(this.#clock, PROMPT_MS, this.#read('attach', 0, attach)),
    ])
    const deadlock = this.#deadlock?.host === host && { deadlock: this.#deadlock.threads }
    this.#deadlock = undefined
    const guard = this.#web.access.guards?.get(this.#web.url)
    return { ...sample, ...ofWeb, ...deadlock, ...(guard && { answeredMs: guard.answeredMs }) }
  }

  /** The connection for ClientProtocol that stays open while the NameNode is active. */
  get clientConnection(): IpcConnection | undefined {
    return this.#probe.connection
  }

  /**
   * Waits for the namespace lock, which `versionRequest` takes without writing to the audit log. It
   * goes to the port of the transitions. An error is an answer, unless it is a rejection for overload.
   */
  async awaitLock(): Promise<void> {
    const { ipc, target } = this.#options
    this.#lock.askedMs = this.#clock.now()
    await ipc
      .call(target.address, NamenodeProtocol.versionRequest, {}, { rpcTimeoutMs: 0 })
      .then(() => (this.#lock.grantCount += 1), unlessOfPeer)
    this.#lock.askedMs = Infinity
  }

  async #readProcess(host: NameNodeHost, withHandlers = false): Promise<Sample | undefined> {
    const sample = await host.readProcess(withHandlers)
    const nowMs = (this.#lastMs.process = this.#clock.now())
    this.#add({
      handlers: measureHandlers(sample?.stuckSinceMs ?? [], nowMs),
      disk: measureDiskWait(this.#found.disk, sample ?? {}, nowMs),
    })
    return sample && { ...sample, cpuMs: this.#cost.subtractFrom(sample.cpuMs, nowMs) }
  }

  async #attach(host: NameNodeHost): Promise<string | undefined> {
    const text = await host.attach()
    if (text !== undefined) this.#deadlock = { host, threads: deadlockIn(text) }
    return text
  }

  /** Either kind of dump explains the present wait, which saves another one. */
  async #dump(
    host: NameNodeHost | undefined,
    take: () => Promise<string | undefined>,
  ): Promise<void> {
    if (host) await this.#readProcess(host)
    this.#cost.beginDump(this.#clock.now())
    const text = await take()
    if (host) await this.#readProcess(host)
    this.#cost.endDump()
    if (text === undefined || !this.#isLate) return
    const [dumpedAtMs, stuckAtDumpCount] = [this.#clock.now(), this.#found.handlers?.count]
    this.#add({ threads: readThreads(text, this.#port), dumpedAtMs, stuckAtDumpCount })
  }

  // What only explains

  get report(): ServiceReport {
    return reportService(this.#explanation, this.#found, this.#clock.now())
  }

  /** True if the last stall was interrupted by `suspend`, and may not be over. */
  get isStallUndecided(): boolean {
    return this.#explanation.interruptedMs !== undefined
  }

  get evidence(): Evidence {
    const isWebSlow = this.#lastMs.slow >= this.#lastMs.observed && this.#probe.quickCount < 2
    return { ...this.#found, call: this.#probe.wait, isWebSlow }
  }

  /** Takes the readings that are due, and updates `report`. */
  async observe(observing: Observing): Promise<void> {
    const { isActive, host } = observing
    const nowMs = this.#clock.now()
    const lastMs = Math.max(this.#lastMs.observed, this.#explanation.interruptedMs ?? -Infinity)
    if (nowMs - lastMs > STALL_MS) this.suspend()
    if (nowMs - lastMs > STALL_MS || !isActive) this.#forget({})
    this.#lastMs.observed = nowMs
    if (observing.isStepDownNear) this.#lastMs.stepDownNear = nowMs
    const readings = Promise.all(this.#beginReadings(observing, nowMs))
    if (!(await within(this.#clock, PROMPT_MS, readings))) this.#lastMs.slow = nowMs
    if (!isActive || this.#closed.signal.aborted) return
    if (!this.#isSpared && this.#needsDump(this.#clock.now())) {
      this.#dumpsMs = [...this.#dumpsMs, this.#clock.now()].slice(-DUMPS_PER_HOUR_MAX)
      const dump = (): Promise<void> =>
        this.#dump(host, () => fetchThreadDump(this.#web, DUMP_LIMITS))
      await within(this.#clock, STALL_SAMPLE_MS, this.#read('dump', 0, dump))
    }
    this.#explanation = explain(this.#explanation, this.evidence, this.#clock.now())
    // A wait in FairCallQueue may yet prove to be a stall, which would get no second dump.
    if (!this.#explanation.stall && !this.#isLate && !this.#found.fairQueue)
      this.#add({ threads: undefined, rises: undefined })
  }

  /** Takes a thread dump on a person's request, and says where the handlers are. */
  async locateHandlers(): Promise<string | undefined> {
    const nowMs = this.#clock.now()
    if (isCollecting(this.evidence, nowMs, COLLECTING_SHARE / 2)) return undefined
    const threads = readThreads((await fetchThreadDump(this.#web, DUMP_LIMITS)) ?? '', this.#port)
    return threads && describeHandlers(threads)
  }

  /** Leaves no trace at the clients' port, and measures all waits anew. It does not end a stall. */
  suspend(): void {
    const { stall } = this.#explanation
    this.#probe.reset('destroy')
    // The JVM counts a freeze as part of the collection that it has interrupted.
    this.#add({ collections: [] })
    this.#forget(stall ? { stall, interruptedMs: this.#clock.now() } : {})
  }

  close(): void {
    this.#closed.abort()
    this.#forget({})
  }

  #forget(kept: Explanation): void {
    this.#explanation = kept
    this.#probe.reset('close')
    this.#isEditLogAsync = undefined
    this.#add({ lock: undefined, sync: undefined, handlers: undefined, fairQueue: undefined })
    this.#add({
      disk: undefined,
      namespace: [],
      resources: [],
      ...(!kept.stall && { threads: undefined }),
    })
  }

  #beginReadings(
    observing: Observing,
    nowMs: number,
  ): readonly (Promise<void> | false | undefined)[] {
    const { isActive, host } = observing
    const { evidence } = this
    const isAlert =
      observing.isThorough ||
      this.isStallUndecided ||
      findLastingWait(evidence) < Infinity ||
      nowMs - this.#lock.askedMs > PROMPT_MS ||
      isCollecting(evidence, nowMs, COLLECTING_SHARE / 2)
    const usualMs = isAlert ? 0 : EVERY_MS.waiting
    const isAdmitted = nowMs - this.#lastMs.refusal > AFTER_REFUSAL_MS || this.#isLate
    const mayAsk = isAdmitted && !(observing.isWorkMeasured && this.#mayKeepQuiet)
    const restMs = EVERY_MS[isActive ? findPace(evidence) : 'idle']
    const webMs = !mayAsk ? undefined : isAlert ? 0 : restMs
    const isExplained = this.#explanation.stall && evidence.threads && evidence.call
    const namespaceMs = mayAsk && isExplained && !isAdvancing(evidence) ? EVERY_MS.explained : webMs
    const heapShare = evidence.collections?.at(-1)?.oldShare ?? evidence.heapShares?.at(-1) ?? 0
    const heapMs = isAlert || heapShare >= HIGH_SHARE ? EVERY_MS.explained : EVERY_MS.rare
    const isUnsampled = isActive && host && nowMs - this.#lastMs.process > STALL_SAMPLE_MS
    const readResources = this.#isLate && (() => this.#readResources(host))
    const basic = [
      isUnsampled && this.#read('process', 0, async () => void (await this.#readProcess(host))),
      this.#read('collections', usualMs, () => this.#readCollections(host, webMs)),
      readResources && this.#read('resources', host ? 0 : namespaceMs, readResources),
      this.#isLate && this.#read('life', 0, () => this.#askForLife()),
      isActive && this.#read('call', 0, () => this.#probe.call()),
    ]
    if (this.#isSpared) return basic
    return [
      ...basic,
      mayAsk && this.#read('heap', heapMs, () => this.#readHeap()),
      isActive && this.#read('namespace', namespaceMs, () => this.#readNamespace(observing)),
      isActive &&
        mayAsk &&
        this.#read('fair queue', this.#fairQueueEveryMs, () => this.#readFairQueue(host)),
    ]
  }

  /** Repeats a reading after `everyMs`. An error must not end a controller, so it is only logged. */
  #read(name: string, everyMs: number | undefined, read: () => Promise<void>): Promise<void> {
    const warn = (error: unknown): void => {
      const text = `a stall of the NameNode may go unexplained, because the reading "${name}" failed: ${messageOf(error)}`
      if (text !== this.#lastError) this.#options.runtime.logger.warn({}, text)
      this.#lastError = text
    }
    const reading = this.#readings.get(name) ?? { atMs: -Infinity }
    const nowMs = this.#clock.now()
    if (everyMs === undefined || nowMs - reading.atMs < everyMs - PROMPT_MS)
      return Promise.resolve()
    this.#readings.set(name, reading)
    if (reading.pending === undefined) reading.atMs = nowMs
    return (reading.pending ??= read()
      .catch(warn)
      .finally(() => (reading.pending = undefined)))
  }

  /** A dump halts the JVM and needs memory, so the JVM must be known not to collect garbage now. */
  #needsDump(nowMs: number): boolean {
    const { evidence } = this
    const { dumpedAtMs = -Infinity, collections } = evidence
    const stall = findStall(evidence, nowMs, this.#explanation.stall?.sinceMs)
    const waitedMs = stall?.durationMs ?? measureStuckMs(evidence, nowMs)
    if (waitedMs === undefined || !this.#options.mayDump) return false
    // The counters do not show every halt. A silent JVM would take the dump when it wakes up.
    const sinceMs = nowMs - waitedMs
    if (this.#lastMs.silent > sinceMs && this.#lastMs.answer < sinceMs) return false
    const shares = [1, GAP_MS_MAX].map(
      spanMs => measureCollections(evidence, { nowMs, spanMs })?.share,
    )
    const isCalm =
      nowMs - (collections?.at(-1)?.atMs ?? -Infinity) <= STALL_SAMPLE_MS &&
      shares.every((share = 0) => share < COLLECTING_SHARE / 2)
    const isFirst = [dumpedAtMs, ...this.#dumpsMs].every(atMs => atMs < sinceMs)
    return (
      isCalm && isFirst && nowMs - (this.#dumpsMs.at(-DUMPS_PER_HOUR_MAX) ?? -Infinity) > HOUR_MS
    )
  }

  async #readCollections(host: NameNodeHost | undefined, webMs: number | undefined): Promise<void> {
    const counters = await host?.readCounters()
    // The file of a stopped or killed JVM stays as it was.
    if (counters && counters.ticks === this.#ticks) return this.#add({ collections: [] })
    // The file and the beans count differently, so their readings are never compared.
    if ((counters === undefined) !== (this.#ticks === undefined)) this.#add({ collections: [] })
    this.#ticks = counters?.ticks
    const add = (pausedMs: number | undefined): void => {
      if (pausedMs === undefined) return
      this.#add(withCollection(this.#found, { ...counters, pausedMs, atMs: this.#clock.now() }))
    }
    if (counters) add(counters.pausedMs)
    else await this.#read('pauses', webMs, () => beans.fetchPausedMs(this.#web).then(add))
  }

  async #readResources(host: NameNodeHost | undefined): Promise<void> {
    const use = await (host ? host.readResources() : beans.fetchResourceUse(this.#web))
    const { resources = [] } = this.#found
    if (use) this.#add({ resources: [...resources.slice(-3), { ...use, atMs: this.#clock.now() }] })
  }

  async #readFairQueue(host: NameNodeHost | undefined): Promise<void> {
    const { conf } = this.#options.target
    const countUnread = host && (() => this.#countUnreadCalls(host))
    const reading = await beans.fetchFairQueue(this.#web, this.#port, conf, countUnread)
    const isLate = (reading?.waitMs ?? 0) > beans.SLOW_LEVEL_MS
    if (!isLate) this.#traffic = undefined
    if (reading) this.#fairQueueEveryMs = isLate ? EVERY_MS.waiting : EVERY_MS.idle
    this.#add({
      fairQueue: reading && withFairQueue(this.#found.fairQueue, reading, this.#clock.now()),
    })
  }

  async #countUnreadCalls(host: NameNodeHost): Promise<number> {
    const unreadBytes = await host.readUnreadBytes(this.#port)
    if (!unreadBytes) return 0
    this.#traffic = await beans.fetchTraffic(this.#web, this.#port, this.#traffic)
    return unreadBytes / (this.#traffic?.callBytes ?? USUAL_CALL_BYTES)
  }

  async #readHeap(): Promise<void> {
    const share = await beans.fetchHeapShare(this.#web)
    const { heapShares = [] } = this.#found
    if (share !== undefined) this.#add({ heapShares: [...heapShares.slice(-1), share] })
  }

  async #readNamespace({ isThorough = false, isSuperuser }: Observing): Promise<void> {
    if (isSeenTwice(this.#found.sync)) {
      this.#isEditLogAsync ??= await beans.fetchIsEditLogAsync(this.#web, this.#options.target.conf)
    }
    const last = this.#found.namespace?.at(-1)
    const { grantCount } = this.#lock
    const reading = await beans.fetchNamespaceReading(this.#web, {
      last,
      syncsEveryEdit: this.#isEditLogAsync ?? true,
      isLockFree:
        grantCount > (last?.lockGrantCount ?? grantCount) &&
        !this.#isLate &&
        this.#lock.askedMs === Infinity,
    })
    if (reading === undefined) {
      const gapMs = this.#clock.now() - (last?.atMs ?? -Infinity)
      if (gapMs > GAP_MS_MAX) this.#add({ lock: undefined, sync: undefined, namespace: [] })
      return
    }
    // NNTop is costly. It is needed to find a cause, and to see whether any call completes.
    const top = this.#isLate ? await beans.fetchTop(this.#web) : undefined
    const counts = { callCount: top?.callCount, lockGrantCount: this.#lock.grantCount }
    const syncedTxid =
      isSuperuser && this.#needsSyncedTxid(reading, isThorough)
        ? await this.#askSyncedTxid()
        : undefined
    const atMs = this.#clock.now()
    this.#add(withNamespace(this.#found, { ...reading, ...counts, syncedTxid, atMs }))
    if (counts.lockGrantCount === 0) void this.#read('lock', 0, () => this.#watchLockQueue())
    // A flood that lasts soon fills NNTop's longer windows too, so its rise is kept during the stall.
    const rises = [...(this.#found.rises ?? []), ...(top?.rises ?? [])]
    this.#add({ rises: [...new Map(rises.map(rise => [rise.operation, rise])).values()] })
  }

  /**
   * An edit that the JournalNodes have confirmed may still wait for the NameNode's own disk, which a
   * controller sees in the kernel. The NameNode may audit the question, so a healthy one gets it only
   * at the beginning of a command.
   */
  #needsSyncedTxid(
    { txid, confirmedTxid }: Omit<NamespaceReading, 'atMs'>,
    isThorough: boolean,
  ): boolean {
    const { sync, namespace = [] } = this.#found
    if (this.#options.isLocal || confirmedTxid === undefined) return false
    if (confirmedTxid < (sync?.txid ?? txid)) return false
    return sync ? isThorough || isSeenTwice(sync) : isThorough && namespace.length === 0
  }

  async #askSyncedTxid(): Promise<number | undefined> {
    const { ipc, target } = this.#options
    const request = { txid: Number.MAX_SAFE_INTEGER }
    const limits = { connectTimeoutMs: STALL_SAMPLE_MS, rpcTimeoutMs: STALL_SAMPLE_MS }
    const answer = await ipc
      .poll(target.address, ClientProtocol.getEditsFromTxid, request, limits)
      .catch(unlessOfPeer)
    // Hadoop reports 0 until its first sync.
    return answer?.eventsList.syncTxid || undefined
  }

  /**
   * NNTop counts neither block reports nor most failed calls, and their queue at the lock can have the
   * same length in every sample. Between two samples it shrinks now and then, unless the lock is held.
   */
  async #watchLockQueue(): Promise<void> {
    const isInDoubt = ({ lock }: Evidence): boolean =>
      lock !== undefined && isSeenTwice(lock) && this.#clock.now() - lock.sinceMs < STALL_MS
    while (!this.#explanation.stall && isInDoubt(this.#found)) {
      // If our own call waits too, the queue is not needed to show a stall.
      if (this.#clock.now() - (this.#probe.wait?.sinceMs ?? Infinity) > PROMPT_MS) return
      const isHeld = await isLockHeld(this.#web)
      if (isHeld === undefined) return
      if (!isHeld) this.#add({ lock: undefined })
    }
  }

  /** If the web port is silent, the service or lifeline port can show that the JVM runs. */
  async #askForLife(): Promise<void> {
    const { ipc, target, isLocal } = this.#options
    const isKnown = this.#clock.now() - (this.#found.aliveAtMs ?? -Infinity) < LATE_MS
    if (isKnown || isLocal || target.healthAddress.port === this.#port) return
    const limits = { connectTimeoutMs: PROMPT_MS, rpcTimeoutMs: PROMPT_MS }
    const answer = await ipc
      .poll(target.healthAddress, HAServiceProtocol.getServiceStatus, {}, limits)
      .catch((error: unknown) => error instanceof RemoteException || unlessOfPeer(error))
    if (answer) this.#add({ aliveAtMs: this.#clock.now() })
  }

  /** The length of the queue is cached, so it counts only while no call is seen to complete. */
  async #isPortFull(): Promise<boolean> {
    if (isAdvancing(this.#found)) return false
    if (this.#clock.now() - (this.#probe.wait?.sinceMs ?? Infinity) > STALL_MS) return true
    return (await beans.fetchQueueLength(this.#web, this.#port, PROMPT_MS)) >= FULL_QUEUE_MIN
  }

  #onRead(failure: JmxFailure | undefined): void {
    if (isWebRefusal(failure?.kind)) this.#lastMs.refusal = this.#clock.now()
    if (failure?.kind === 'closed') {
      this.#add({ heapShares: [], ...(this.#ticks === undefined && { collections: [] }) })
    } else if (failure?.kind === 'silent') {
      this.#lastMs.silent = this.#clock.now()
    } else {
      this.#add({ aliveAtMs: this.#clock.now() })
      this.#lastMs.answer = this.#clock.now()
      this.#cost.countRequest()
    }
  }

  #add(more: Evidence): void {
    this.#found = { ...this.#found, ...more }
  }

  /** True if the waiting call shows without any request when the stall ends. */
  get #mayKeepQuiet(): boolean {
    const { stall } = this.#explanation
    if (!stall || !this.#probe.wait || this.isStallUndecided) return false
    // Without the JVM's counters, only a request can show that a dump is safe.
    const isDumpAwaited = this.#options.mayDump && !this.#found.threads && this.#ticks === undefined
    return !isDumpAwaited && !BUSY_CAUSES.has(stall.cause) && !isAdvancing(this.#found)
  }

  get #isSpared(): boolean {
    return this.#clock.now() - this.#lastMs.stepDownNear < SPARED_MS
  }

  get #isLate(): boolean {
    return this.#clock.now() - findLastingWait(this.evidence) > LATE_MS
  }
}
