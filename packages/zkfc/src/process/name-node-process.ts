import { fetchProgress, fetchThreadDump, sampleTxid, type WebEndpoint } from '@baton/hadoop'
import { within, type Runtime } from '@baton/runtime'
import type { ZkfcConfig } from '../config/config.ts'
import type { Effect, InputBody, ProcessIdentity } from '../core/inputs-and-effects.ts'
import {
  describeFreezeProblem,
  NO_ATTACH_SOCKET,
  type FreezeProblem,
} from '../core/controller/report.ts'
import type { Facts, Wanted } from '../core/survey/facts.ts'
import type { EventSender } from '../history/event-sender.ts'
import { FREEZE_PROBLEMS } from './freeze-problems.ts'
import { deadlockIn } from './java-deadlock.ts'
import type { HaServiceClient } from '../name-node/ha-service-client.ts'
import type { Inspection, LocalProcesses } from './local-processes.ts'
import { SuccessorCheck } from './successor-check.ts'

export interface NameNodeProcessOptions {
  readonly runtime: Pick<Runtime, 'clock' | 'network' | 'logger'>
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
  /** Gets each dump that was taken in search of a deadlock. */
  readonly onDump?: (text: string) => void
}

/**
 * The delay before a failed search for the NameNode's process is repeated. It is long because a
 * search reads all open files of this user's processes.
 */
const RECHECK_MS = 30_000
/** A sample waits this long for a successor or a dump. More would leave a gap in the proof of a hang. */
const SAMPLE_LIMIT_MS = 1000
/** A dump that takes more time or CPU time may have met the NameNode's own work, so it counts. */
const DUMP_MS_MAX = 2000
/** This share of a CPU counts even during a dump, so that a barely busy NameNode stays busy. */
const COUNTED_SHARE = 0.1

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
  #isDumping = false
  /** The result of a thread dump until a sample reports it. A large JVM needs seconds for a dump. */
  #deadlock: readonly string[] | undefined
  /** The CPU time of the dumps that have explained stalls, and the total before a running one. */
  #dumpsCpuMs = 0
  #beforeDump: { readonly atMs: number; readonly cpuMs: number } | undefined
  #lacksAttachSocket = false
  #socketCheckAtMs = -Infinity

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

  get identity(): ProcessIdentity | undefined {
    return this.#identity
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
    this.#deadlock = undefined
    this.#checkAtMs = this.#socketCheckAtMs = -Infinity
  }

  /**
   * Checks whether the controller could freeze its NameNode with SIGSTOP, so that operators learn
   * of a problem while the NameNode is still a standby. Call this after each reply to a health
   * check. The result of a check is used only after the next reply, which shows that the NameNode
   * is still running. Otherwise a NameNode that exited during the check would be reported as a
   * process that this user may not inspect.
   */
  async checkAccess(): Promise<void> {
    const { runtime, localProcesses, nameNode, ports } = this.#options
    const previous = this.#inspection
    this.#inspection = undefined
    if (previous !== undefined) return this.#accept(previous)
    if (runtime.clock.now() < this.#checkAtMs) return this.#checkAttachSocket()
    this.#checkAtMs = Infinity
    const connectionCount = this.#connectionCount
    const inspection = (await nameNode.sharesHost(runtime.network))
      ? await localProcesses.inspect(ports)
      : { problem: FREEZE_PROBLEMS.otherHost }
    if (connectionCount === this.#connectionCount) this.#inspection = inspection
  }

  async #accept({ identity, problem }: Inspection): Promise<void> {
    const { runtime, localProcesses, config } = this.#options
    this.#freezeProblem = problem
    this.#identity = identity
    if (problem !== undefined) {
      this.#checkAtMs = runtime.clock.now() + RECHECK_MS
      if (config.leaseMs === 0 && config.hungLimitMs === 0) return
      return this.#warn(
        `cannot freeze or kill the NameNode: ${describeFreezeProblem(problem)}. Until this is corrected, a ` +
          'failover needs a working fencing method if this host is lost or the NameNode hangs',
      )
    }
    if (identity === undefined) return
    if ((await localProcesses.sample?.(identity, false)) !== undefined) return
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
    const isMissing = (await localProcesses.lacksAttachSocket?.(this.#identity)) === true
    this.#socketCheckAtMs = runtime.clock.now() + RECHECK_MS
    if (isMissing && !this.#lacksAttachSocket) {
      runtime.logger.info({}, `${NO_ATTACH_SOCKET.cause}. To fix this, ${NO_ATTACH_SOCKET.remedy}`)
    }
    this.#lacksAttachSocket = isMissing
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
    const { runtime, nameNode, localProcesses, ports, step } = this.#options
    const shared = await nameNode.sharesHost(runtime.network)
    const identity = shared ? (this.#identity ?? (await localProcesses.listener(ports))) : undefined
    if (identity === undefined) this.#checkAtMs = -Infinity
    step({ kind: 'processRecorded', id, ...(identity === undefined ? {} : { identity }) })
  }

  async proveGone(id: number, identity: ProcessIdentity): Promise<void> {
    const { localProcesses, ports, step } = this.#options
    step({ kind: 'evidence', id, verdict: await localProcesses.gone(identity, ports) })
  }

  async sample(effect: Extract<Effect, { kind: 'sampleProcess' }>): Promise<void> {
    const { id, identity, isThorough, withThreads, withHandlers, withTxid } = effect
    const { runtime, localProcesses, web, step } = this.#options
    const checked = isThorough ? this.#successors.run(SAMPLE_LIMIT_MS) : undefined
    const sample = await localProcesses.sample?.(identity, withHandlers)
    if (sample === undefined) return step({ kind: 'processSampled', id })
    const cpuMs = sample.cpuMs - this.#uncountedMs(sample.cpuMs)
    const [ofWeb] = await Promise.all([
      withTxid && (sample.isStopped ? { isWebSilent: false } : sampleTxid(web)),
      withThreads && !sample.isStopped
        ? within(runtime.clock, SAMPLE_LIMIT_MS, this.#findDeadlock(identity))
        : undefined,
    ])
    const deadlock = this.#deadlock
    this.#deadlock = undefined
    const more = { cpuMs, ...ofWeb, ...(deadlock && { deadlock }) }
    await checked
    const facts = this.#successors.take()
    step({ kind: 'processSampled', id, sample: { ...sample, ...more }, ...(facts && { facts }) })
  }

  /** Keeps the CPU time of `dump` out of the samples, where it would pass for work and earn patience. */
  async runUncounted(identity: ProcessIdentity, dump: () => Promise<void>): Promise<void> {
    const read = async (): Promise<number | undefined> =>
      (await this.#options.localProcesses.sample?.(identity, false))?.cpuMs
    this.#beforeDump = {
      cpuMs: (await read()) ?? Infinity,
      atMs: this.#options.runtime.clock.now(),
    }
    try {
      await dump()
    } finally {
      this.#dumpsCpuMs = this.#uncountedMs((await read()) ?? 0)
      this.#beforeDump = undefined
    }
  }

  #uncountedMs(cpuMs: number): number {
    if (this.#beforeDump === undefined) return this.#dumpsCpuMs
    const tookMs = this.#options.runtime.clock.now() - this.#beforeDump.atMs
    const costMs = Math.max(0, Math.round(cpuMs - this.#beforeDump.cpuMs - tookMs * COUNTED_SHARE))
    return this.#dumpsCpuMs + (Math.max(tookMs, costMs) > DUMP_MS_MAX ? 0 : costMs)
  }

  /** Takes a thread dump, and records the attach. Each dump halts all threads, so none may pile up. */
  async #findDeadlock(identity: ProcessIdentity): Promise<void> {
    const { localProcesses, events } = this.#options
    if (this.#isDumping) return
    this.#isDumping = true
    const dump = await localProcesses.dumpThreads?.(identity)
    this.#isDumping = false
    if (dump === undefined) return
    const deadlock = 'text' in dump ? deadlockIn(dump.text) : undefined
    const result =
      'problem' in dump ? dump.problem : `it shows ${deadlock?.length ? 'a' : 'no'} deadlock`
    const text = `asked its NameNode's JVM for a thread dump, because requests were stuck: ${result}`
    events.send({ kind: 'decision', text, isAttach: true })
    this.#deadlock = deadlock
    if ('text' in dump) this.#options.onDump?.(dump.text)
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
    step({ kind: 'webPortChecked', id, isSilent: (await sampleTxid(web)).isWebSilent })
  }

  async dumpThreads(): Promise<void> {
    const { config, web, events } = this.#options
    const limits = { timeoutMs: config.threadDumpTimeoutMs, bytesMax: config.threadDumpBytesMax }
    const text = await fetchThreadDump(web, limits)
    if (text !== undefined) events.send({ kind: 'threadDump', text })
  }
}
