import { deadlockIn, fetchProgress, fetchThreadDump, sampleTxid } from '@baton/hadoop'
import type { JvmCounters, NameNodeHost, NameNodeSampler, WebEndpoint } from '@baton/hadoop'
import type { Runtime } from '@baton/runtime'
import type { ZkfcConfig } from '../config/config.ts'
import type { Effect, InputBody, ProcessIdentity } from '../core/inputs-and-effects.ts'
import { describeFreezeProblem, NO_ATTACH_SOCKET, type FreezeProblem } from '../reports/report.ts'
import type { Facts, Wanted } from '../core/survey/facts.ts'
import type { EventSender } from '../history/event-sender.ts'
import { FREEZE_PROBLEMS } from './freeze-problems.ts'
import type { HaServiceClient } from '../name-node/ha-service-client.ts'
import type { Inspection, LocalProcesses } from './local-processes.ts'
import { SuccessorCheck } from './successor-check.ts'
import { returnsToThisHost } from './translated-address.ts'

export type ReadJvmCounters = (identity: ProcessIdentity) => Promise<JvmCounters | undefined>

export interface NameNodeProcessOptions {
  readonly runtime: Pick<Runtime, 'clock' | 'network' | 'logger' | 'exec'>
  readonly localProcesses: LocalProcesses
  readonly nameNode: HaServiceClient
  /** All RPC ports of the NameNode. Its process has to own every one of them. */
  readonly ports: readonly number[]
  readonly web: WebEndpoint
  readonly survey: (wanted: Wanted) => Promise<Facts>
  readonly config: Pick<
    ZkfcConfig,
    'leaseMs' | 'hungLimitMs' | 'healthTimeoutMs' | 'threadDumpTimeoutMs' | 'threadDumpBytesMax'
  >
  readonly events: Pick<EventSender, 'send'>
  readonly step: (input: InputBody) => void
  readonly sampler: Pick<NameNodeSampler, 'sample'>
  readonly readJvmCounters: ReadJvmCounters | undefined
}

/**
 * The delay before a failed search for the NameNode's process is repeated. It is long because a
 * search reads all open files of this user's processes.
 */
const RECHECK_MS = 30_000
/** A sample waits this long for a successor. More would leave a gap in the proof of a hang. */
const SUCCESSOR_LIMIT_MS = 1000

/** Finds, samples and kills the process of the local NameNode when the controller requests it. */
export class NameNodeProcess {
  readonly #options: NameNodeProcessOptions
  readonly #successors: SuccessorCheck
  #freezeProblem: FreezeProblem | undefined
  /**
   * The result of the last search for the NameNode's process. It is not used until the next reply
   * to a health check shows that the NameNode did not exit during the search.
   */
  #inspection: Inspection | undefined
  /** The NameNode process that answers on the current health check connection, once it is found. */
  #identity: ProcessIdentity | undefined
  #connectionCount = 0
  #checkAtMs = -Infinity
  #lastWarning = ''
  #watched: { readonly key: string; readonly pid: number; readonly host: NameNodeHost } | undefined
  #lacksAttachSocket = false
  #socketCheckAtMs = -Infinity
  #isUnsupervised = false
  #supervisionCheckAtMs = -Infinity

  constructor(options: NameNodeProcessOptions) {
    this.#options = options
    this.#successors = new SuccessorCheck(options.runtime.clock, options.survey)
  }

  /**
   * Why the controller would be unable to freeze its NameNode with SIGSTOP. Undefined if the last
   * check found no problem.
   */
  get freezeProblem(): FreezeProblem | undefined {
    return this.#freezeProblem
  }

  /** The process that was found last. After a reconnect, the NameNode may not answer for long. */
  get host(): NameNodeHost | undefined {
    return this.#watched?.host
  }

  /** The id of the process that was found last. */
  get pid(): number | undefined {
    return this.#watched?.pid
  }

  /** True if the controller may kill the NameNode, and nothing would restart it. */
  get isUnsupervised(): boolean {
    return this.#isUnsupervised
  }

  get lacksAttachSocket(): boolean {
    return this.#lacksAttachSocket
  }

  /**
   * Called when a new connection for health checks opens. The NameNode may have restarted, so its
   * process has to be found and checked again.
   */
  onConnected(): void {
    this.#connectionCount += 1
    this.#inspection = undefined
    this.#identity = undefined
    this.#checkAtMs = this.#socketCheckAtMs = this.#supervisionCheckAtMs = -Infinity
  }

  /**
   * Checks whether the controller could freeze its NameNode with SIGSTOP, so that operators learn
   * of a problem while the NameNode is still a standby. Call this after each reply to a health
   * check. The result of a check is used only after the next reply, which shows that the NameNode
   * is still running. Otherwise a NameNode that exited during the check would be reported as a
   * process that this user may not inspect.
   */
  async checkAccess(): Promise<void> {
    const { runtime, localProcesses, ports } = this.#options
    const previous = this.#inspection
    this.#inspection = undefined
    if (previous !== undefined) return this.#accept(previous)
    if (runtime.clock.now() < this.#checkAtMs) {
      void this.#checkSupervision()
      return this.#checkAttachSocket()
    }
    this.#checkAtMs = Infinity
    const connectionCount = this.#connectionCount
    const inspection = (await this.#isOnThisHost())
      ? await localProcesses.inspect(ports)
      : { problem: await this.#explainForeignAddress() }
    if (connectionCount === this.#connectionCount) this.#inspection = inspection
  }

  /** True if the health connection ends on this host, so that /proc shows the NameNode. */
  async #isOnThisHost(): Promise<boolean> {
    const { runtime, localProcesses, nameNode } = this.#options
    if (await nameNode.sharesHost(runtime.network)) return true
    const ends = nameNode.healthEnds
    if (ends === undefined) return false
    // The process was found only after a proof for this connection.
    return this.#identity !== undefined || returnsToThisHost(runtime, localProcesses, ends)
  }

  /** A process at the NameNode's ports changes only the message, and never gets a signal. */
  async #explainForeignAddress(): Promise<FreezeProblem> {
    const { localProcesses, ports } = this.#options
    const listener = await localProcesses.listener(ports)
    return listener ? FREEZE_PROBLEMS.unprovenTranslation(listener.pid) : FREEZE_PROBLEMS.otherHost
  }

  async #accept({ identity, problem }: Inspection): Promise<void> {
    const { runtime, config } = this.#options
    this.#freezeProblem = problem
    this.#identity = identity
    const host = identity && this.#watch(identity)
    if (problem !== undefined) {
      this.#checkAtMs = runtime.clock.now() + RECHECK_MS
      if (config.leaseMs === 0 && config.hungLimitMs === 0) return
      return this.#warn(
        `cannot freeze or kill the NameNode: ${describeFreezeProblem(problem)}. Until this is corrected, a ` +
          'failover needs a working fencing method if this host is lost or the NameNode hangs',
      )
    }
    if (identity === undefined) return
    if ((await host?.readProcess(false)) !== undefined) return
    this.#warn(
      `cannot watch the NameNode's process: the statistics in /proc/${identity.pid} are not ` +
        `readable. If the NameNode hangs or is busy for ${config.healthTimeoutMs} ms, it is fenced`,
    )
  }

  /** The check is repeated, because `jstack` creates the socket, and a cleaner of /tmp removes it. */
  async #checkAttachSocket(): Promise<void> {
    const { runtime, localProcesses, config } = this.#options
    const isDue = config.hungLimitMs > 0 && runtime.clock.now() >= this.#socketCheckAtMs
    if (this.#identity === undefined || !isDue) return
    this.#socketCheckAtMs = Infinity
    const isMissing = (await localProcesses.sampler?.lacksAttachSocket(this.#identity)) === true
    this.#socketCheckAtMs = runtime.clock.now() + RECHECK_MS
    if (isMissing && !this.#lacksAttachSocket) {
      runtime.logger.info({}, `${NO_ATTACH_SOCKET.cause}. To fix this, ${NO_ATTACH_SOCKET.remedy}`)
    }
    this.#lacksAttachSocket = isMissing
  }

  /** The check is repeated, because an operator may add `Restart=` to the running unit. */
  async #checkSupervision(): Promise<void> {
    const { runtime, localProcesses, config } = this.#options
    const identity = this.#identity
    if (identity === undefined || runtime.clock.now() < this.#supervisionCheckAtMs) return
    this.#supervisionCheckAtMs = runtime.clock.now() + RECHECK_MS
    const mayKill =
      this.#freezeProblem === undefined && (config.leaseMs > 0 || config.hungLimitMs > 0)
    const isAlone = mayKill && (await localProcesses.isUnsupervised?.(identity, runtime.exec))
    if (identity === this.#identity) this.#isUnsupervised = isAlone === true
  }

  #warn(text: string): void {
    if (text !== this.#lastWarning) this.#options.runtime.logger.warn({}, text)
    this.#lastWarning = text
  }

  /**
   * Identifies the NameNode's process before the NameNode is made active. The activation waits for
   * the result. To save time, a process that was already found while the NameNode was a standby is
   * not searched for again.
   */
  async record(id: number): Promise<void> {
    const { localProcesses, ports, step } = this.#options
    const shared = await this.#isOnThisHost()
    const identity = shared ? (this.#identity ?? (await localProcesses.listener(ports))) : undefined
    if (identity === undefined) this.#checkAtMs = -Infinity
    step({ kind: 'processRecorded', id, ...(identity === undefined ? {} : { identity }) })
  }

  async proveGone(id: number, identity: ProcessIdentity): Promise<void> {
    const { localProcesses, ports, step } = this.#options
    step({ kind: 'evidence', id, verdict: await localProcesses.gone(identity, ports) })
  }

  async sample(effect: Extract<Effect, { kind: 'sampleProcess' }>): Promise<void> {
    const { sampler, step } = this.#options
    const checked = effect.isThorough ? this.#successors.run(SUCCESSOR_LIMIT_MS) : undefined
    const sample = await sampler.sample(this.#watch(effect.identity), effect)
    if (sample === undefined) return step({ kind: 'processSampled', id: effect.id })
    await checked
    const facts = this.#successors.take()
    step({ kind: 'processSampled', id: effect.id, sample, ...(facts && { facts }) })
  }

  /** Returns the same object as long as the process and the health connection are the same. */
  #watch(identity: ProcessIdentity): NameNodeHost {
    const { runtime, localProcesses, readJvmCounters } = this.#options
    const key = `${identity.pid} ${identity.startTicks} ${this.#connectionCount}`
    if (this.#watched?.key === key) return this.#watched.host
    const host: NameNodeHost = {
      readProcess: async withHandlers =>
        localProcesses.sampler?.sample(identity, withHandlers, runtime.clock.now()),
      readCounters: async () => readJvmCounters?.(identity),
      readResources: async () => localProcesses.sampler?.readResources(identity),
      readUnreadBytes: async port => localProcesses.sampler?.readUnreadBytes(port),
      attach: () => this.#attach(identity),
    }
    this.#watched = { key, pid: identity.pid, host }
    return host
  }

  async #attach(identity: ProcessIdentity): Promise<string | undefined> {
    const { localProcesses, events } = this.#options
    const dump = await localProcesses.sampler?.dumpThreads(identity)
    if (dump === undefined) return undefined
    const found = 'text' in dump && deadlockIn(dump.text).length > 0 ? 'a' : 'no'
    const result = 'problem' in dump ? dump.problem : `it shows ${found} deadlock`
    const text = `asked its NameNode's JVM for a thread dump, because requests were stuck: ${result}`
    events.send({ kind: 'decision', text, isAttach: true })
    return 'text' in dump ? dump.text : undefined
  }

  /**
   * Kills the NameNode's process with SIGKILL. The signal is sent synchronously, because the
   * controller checks directly afterwards whether the process is gone.
   */
  end(identity: ProcessIdentity): void {
    const { localProcesses, events } = this.#options
    if (localProcesses.signal(identity, 'kill') !== 'refused') return
    const text = `process ${identity.pid} hangs, but this controller cannot kill it, so it has to be fenced`
    events.send({ kind: 'decision', text, isKillRefused: true })
  }

  async sampleProgress({ id, withThreads }: { id: number; withThreads?: true }): Promise<void> {
    const { web, step } = this.#options
    step({ kind: 'progressSampled', id, sample: await fetchProgress(web, withThreads) })
  }

  async checkWebPort(id: number): Promise<void> {
    const { web, step } = this.#options
    const { isWebSilent: isSilent } = await sampleTxid(web)
    const answeredMs = web.access.guards?.get(web.url)?.answeredMs
    step({ kind: 'webPortChecked', id, isSilent, answeredMs })
  }

  async dumpThreads(): Promise<void> {
    const { config, web, events } = this.#options
    const limits = { timeoutMs: config.threadDumpTimeoutMs, bytesMax: config.threadDumpBytesMax }
    const text = await fetchThreadDump(web, limits)
    if (text !== undefined) events.send({ kind: 'threadDump', text })
  }
}
