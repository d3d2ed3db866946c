import { fetchHasUnsyncedEdits, readCallPorts } from '@baton/hadoop'
import type { CallPorts, IpcClient, WebEndpoint } from '@baton/hadoop'
import { DiskError, isMajority, parentDirectory, readFile } from '@baton/runtime'
import type { Cancel, Disk, Runtime } from '@baton/runtime'
import type { ZkfcConfig } from '../config/config.ts'
import type { Targets } from '../config/ha-service-target.ts'
import type { InputBody, ProcessIdentity } from '../core/inputs-and-effects.ts'
import type { LeaseEffect, LeaseRecord, LeaseSignal } from '../core/lease/lease-messages.ts'
import { TAKEOVER_ANSWER_MS } from '../core/readiness/takeover.ts'
import type { Facts, Wanted } from '../core/survey/facts.ts'
import { greetingFor, WATCHDOG_ROUND_MS } from '../core/lease/watchdog.ts'
import type { LocalProcesses } from '../process/local-processes.ts'
import { replaceExclusively } from '../storage/session-store.ts'
import { decodeJson, encodeJson } from '../storage/stored-json.ts'
import type { JournalQuorum } from './journal-quorum.ts'
import type { LeaseOffer } from './lease-znode.ts'
import type { LeaseProblem } from '../core/lease-faults.ts'

export interface LeaseIoOptions {
  readonly runtime: Runtime
  readonly config: ZkfcConfig
  readonly targets: Targets
  readonly web: WebEndpoint
  /** The path of the state file, without its extension. */
  readonly path: string
  readonly quorum: JournalQuorum
  readonly processes: LocalProcesses
  readonly ipc: IpcClient
  readonly survey: (wanted: Wanted) => Promise<Facts>
  readonly step: (input: InputBody) => void
}

const RELOAD_MS = 5000
/** The watchdog of an earlier run ends within this time after the controller has opened its port. */
const OLD_WATCHDOG_MS = 3 * WATCHDOG_ROUND_MS
/** SIGSTOP is repeated 40 times in a lease, in which time up to 10,000 threads can be checked. */
const THREADS_PER_SIGNAL = 256
const FILE_BYTES_MAX = 64 * 1024

/** Performs the I/O for `core/lease/lease-keeper.ts`: requests, signals and the lease file. */
export class LeaseIo {
  readonly offer: LeaseOffer
  readonly #options: LeaseIoOptions & { readonly leaseMs: number; readonly callPorts: CallPorts }
  #fileWritten: Promise<unknown> = Promise.resolve()
  #cancelReload: Cancel | undefined
  #cancelCheck: Cancel | undefined
  /** The process of a restored lease, for as long as the previous run's watchdog may freeze it. */
  #restored: ProcessIdentity | undefined
  #greeting: string | undefined
  #isPortOpen = false
  #isRemovalDeferred = false
  #isClosed = false
  #isCheckingFreeze = false

  constructor(options: LeaseIoOptions) {
    const { leaseMs } = options.config
    const callPorts = readCallPorts(options.targets.local.conf, options.targets.local)
    this.#options = { ...options, leaseMs, callPorts, path: `${options.path}.lease` }
    this.offer = { leaseMs, quorum: options.quorum.name, marksProbes: true }
  }

  /** The content of the lease znode. Unlike `offer`, it must not appear in reports. */
  get offerWithGreeting(): LeaseOffer {
    return { ...this.offer, greeting: this.#greeting }
  }

  /**
   * Reads the lease file after a restart, so that the core keeps the lease of the previous run. If
   * the disk fails, this is repeated, because the NameNode may be frozen. `aliveAtMs` is the last
   * wall-clock time at which that run is known to have been running.
   */
  async load(aliveAtMs?: number): Promise<void> {
    const { runtime, path, processes, step } = this.#options
    const bytes = await readFile(runtime.disk, path, FILE_BYTES_MAX).catch(asDiskError)
    if (bytes instanceof DiskError) {
      if (this.#isClosed) return
      const text =
        `${path} cannot be read (${bytes.message}). If the NameNode was frozen before this start, ` +
        'it stays frozen until the file can be read'
      if (this.#cancelReload === undefined) runtime.logger.warn({ path }, text)
      this.#cancelReload = runtime.clock.after(RELOAD_MS, () => void this.load(aliveAtMs))
      return
    }
    const record = decodeRecord(bytes)
    if (record === undefined || processes.signal(record.identity, 'probe') !== 'done') return
    const isStopped = processes.isStopped(record.identity)
    this.#greeting ??= greetingFor(record.identity)
    if (!this.#isPortOpen) this.#restored = record.identity
    step({ kind: 'leaseRestored', record, isStopped, aliveAtMs })
  }

  /**
   * Call this when the controller has opened its port. Until then, the watchdog of the previous run
   * may freeze the NameNode, and has nobody to tell.
   */
  awaitOldWatchdog(): void {
    const { runtime, processes, step } = this.#options
    const identity = this.#restored
    this.#isPortOpen = true
    if (identity === undefined) return
    this.#cancelCheck = runtime.clock.after(OLD_WATCHDOG_MS, () => {
      this.#restored = undefined
      if (processes.isStopped(identity)) step({ kind: 'frozenByWatchdog', identity })
      if (this.#isRemovalDeferred) this.record(undefined)
    })
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#cancelReload?.()
    this.#cancelCheck?.()
    await this.#fileWritten
  }

  /** Writes the lease file, or deletes it if `record` is undefined. */
  record(record: LeaseRecord | undefined): void {
    const { processes, step } = this.#options
    if (record !== undefined) this.#greeting = greetingFor(record.identity)
    // Without the file, the next run would not continue a NameNode that the old watchdog has frozen.
    this.#isRemovalDeferred = record === undefined && this.#restored !== undefined
    if (this.#isRemovalDeferred) return
    this.#fileWritten = this.#fileWritten.then(async () => {
      if (record === undefined) return this.#remove()
      const problem = processes.whyCannotFreeze(record.identity) ?? (await this.#write(record))
      step({ kind: 'leaseRecorded', ...(problem !== undefined && { problem }) })
    })
  }

  /** Resolves to a message if the write has failed. */
  async #write(record: LeaseRecord): Promise<LeaseProblem | undefined> {
    const { path } = this.#options
    const { disk } = this.#options.runtime
    const error = await disk
      .makeDirectory(parentDirectory(path))
      .then(() => replaceExclusively(disk, path, encodeJson(record)))
      .catch(asDiskError)
    if (!(error instanceof DiskError)) return undefined
    const remedy = 'Repair that directory, or set baton.zkfc.state-dir'
    return { cause: `${path} cannot be written (${error.message})`, remedy }
  }

  /** A failure is harmless, because a restarted controller first asks its NameNode for its state. */
  async #remove(): Promise<void> {
    const { runtime, path } = this.#options
    const error = await runtime.disk.remove(path).catch(asDiskError)
    if (!(error instanceof DiskError) || error.code === 'ENOENT') return
    runtime.logger.warn({ path }, `${path} cannot be removed (${error.message})`)
  }

  askEpochs(id: number): void {
    const { quorum, ipc, leaseMs, step } = this.#options
    // The timeout also causes a new connection to be opened. After a network outage, the old one
    // could otherwise wait a long time for TCP's next retransmission.
    quorum.probe(ipc, { limitMs: leaseMs }, (journalNode, epoch) =>
      step({ kind: 'epochAnswered', id, journalNode, epoch }),
    )
  }

  signal(identity: ProcessIdentity, signal: LeaseSignal): void {
    const { processes, step } = this.#options
    const wasStopped = signal === 'stop' && processes.isStopped(identity, THREADS_PER_SIGNAL)
    const sent = processes.signal(identity, signal)
    if (signal === 'probe' && sent === 'done') return
    step({ kind: 'signalled', signal, outcome: wasStopped && sent === 'done' ? 'stopped' : sent })
  }

  async sampleEdits(): Promise<void> {
    const { runtime, web, step } = this.#options
    const askedMs = runtime.clock.now()
    const hasUnsyncedEdits = await fetchHasUnsyncedEdits(web)
    if (hasUnsyncedEdits !== undefined) step({ kind: 'editsSampled', askedMs, hasUnsyncedEdits })
  }

  /** One check runs at a time, because it takes seconds if the NameNode has many connections. */
  async checkFreeze(effect: Extract<LeaseEffect, { kind: 'checkFreeze' }>): Promise<void> {
    const { processes, quorum, ipc, web, callPorts, leaseMs, survey, step } = this.#options
    if (this.#isCheckingFreeze) return
    this.#isCheckingFreeze = true
    const ports = quorum.journalNodes.map(({ port }) => port)
    const sockets = await processes.frozenSockets(effect.identity.pid, callPorts, ports)
    const journals =
      effect.hasUnsyncedEdits || sockets.hasAbandonedCalls
        ? await quorum.countWritable(ipc, web.access, { limitMs: leaseMs / 4 })
        : { answeredCount: 0, writableCount: 0 }
    // This can take seconds, so it must not delay a NameNode that is about to continue.
    const isUnwritable =
      sockets.hasAbandonedCalls && !isMajority(journals.writableCount, ports.length)
    const facts = effect.withPeers &&
      isUnwritable && { facts: await survey({ firstPeers: TAKEOVER_ANSWER_MS }) }
    this.#isCheckingFreeze = false
    step({
      kind: 'freezeChecked',
      askedMs: effect.askedMs,
      check: { ...sockets, ...journals },
      ...facts,
    })
  }
}

/** True if the lease file names a process that is stopped. `path` lacks the file's extension. */
export async function isLeftFrozen(
  disk: Disk,
  path: string,
  processes: LocalProcesses,
): Promise<boolean> {
  const bytes = await readFile(disk, `${path}.lease`, FILE_BYTES_MAX).catch(asDiskError)
  const record = bytes instanceof DiskError ? undefined : decodeRecord(bytes)
  return record !== undefined && processes.isStopped(record.identity)
}

function decodeRecord(bytes: Uint8Array | undefined): LeaseRecord | undefined {
  const { identity, epochs, ...stored } = decodeJson<LeaseRecord>(bytes) ?? {}
  const isIdentity = typeof identity?.pid === 'number' && typeof identity.startTicks === 'string'
  if (!isIdentity || !Array.isArray(epochs)) return undefined
  const numbers = Object.entries(stored).filter(([, value]) => typeof value === 'number')
  return { ...Object.fromEntries(numbers), identity, epochs }
}

function asDiskError(error: unknown): DiskError {
  if (error instanceof DiskError) return error
  throw error
}
