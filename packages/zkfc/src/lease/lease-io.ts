import { fetchHasUnsyncedEdits } from '@baton/hadoop'
import type { CallPorts, IpcClient, WebEndpoint } from '@baton/hadoop'
import { DiskError } from '@baton/runtime'
import type { Cancel, Runtime } from '@baton/runtime'
import type { InputBody, ProcessIdentity } from '../core/inputs-and-effects.ts'
import type { LeaseEffect, LeaseRecord, LeaseSignal } from '../core/lease/lease-messages.ts'
import type { LocalProcesses } from '../process/local-processes.ts'
import type { JournalQuorum } from './journal-quorum.ts'
import { LeaseFile } from './lease-file.ts'
import type { LeaseOffer } from './lease-znode.ts'

export interface LeaseIoOptions {
  readonly runtime: Pick<Runtime, 'clock' | 'disk' | 'logger'>
  readonly leaseMs: number
  readonly web: WebEndpoint
  readonly callPorts: CallPorts
  /** The path of the lease file. */
  readonly path: string
  readonly quorum: JournalQuorum
  readonly processes: LocalProcesses
  readonly ipc: IpcClient
  readonly step: (input: InputBody) => void
}

const RELOAD_MS = 5000

/** Performs the I/O for `core/lease/lease-keeper.ts`: requests, signals and the lease file. */
export class LeaseIo {
  readonly offer: LeaseOffer
  readonly #options: LeaseIoOptions
  readonly #file: LeaseFile
  #fileWritten: Promise<unknown> = Promise.resolve()
  #cancelReload: Cancel | undefined
  #isClosed = false
  #isCheckingFreeze = false

  constructor(options: LeaseIoOptions) {
    this.#options = options
    this.#file = new LeaseFile(options.runtime, options.path)
    this.offer = { leaseMs: options.leaseMs, quorum: options.quorum.name, marksProbes: true }
  }

  /** Reads the lease file after a restart, so that the core keeps the lease of the previous run. */
  async load(): Promise<void> {
    const { processes, step } = this.#options
    const record = await this.#readFile()
    if (record === undefined || processes.signal(record.identity, 'probe') !== 'done') return
    step({ kind: 'leaseRestored', record, isStopped: processes.isStopped(record.identity) })
  }

  /** If the disk fails, `load` is repeated, because the NameNode may be frozen. */
  async #readFile(): Promise<LeaseRecord | undefined> {
    const { runtime, path } = this.#options
    try {
      return await this.#file.read()
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      if (this.#isClosed) return undefined
      const text =
        `${path} cannot be read (${error.message}). If the NameNode was frozen before this start, ` +
        'it stays frozen until the file can be read'
      if (this.#cancelReload === undefined) runtime.logger.warn({ path }, text)
      this.#cancelReload = runtime.clock.after(RELOAD_MS, () => void this.load())
      return undefined
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#cancelReload?.()
    await this.#fileWritten
  }

  /** Writes the lease file, or deletes it if `record` is undefined. */
  record(record: LeaseRecord | undefined): void {
    const { processes, step } = this.#options
    this.#fileWritten = this.#fileWritten.then(async () => {
      if (record === undefined) return this.#file.remove()
      const { identity } = record
      const problem = processes.whyCannotFreeze(identity) ?? (await this.#file.write(record))
      step({ kind: 'leaseRecorded', ...(problem !== undefined && { problem }) })
    })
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
    const wasStopped = signal === 'stop' && processes.isStopped(identity)
    const sent = processes.signal(identity, signal)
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
    const { processes, quorum, ipc, web, callPorts, leaseMs, step } = this.#options
    if (this.#isCheckingFreeze) return
    this.#isCheckingFreeze = true
    const ports = quorum.journalNodes.map(({ port }) => port)
    const sockets = await processes.frozenSockets(effect.identity.pid, callPorts, ports)
    const journals =
      effect.hasUnsyncedEdits || sockets.hasAbandonedCalls
        ? await quorum.countWritable(ipc, web.access, { limitMs: leaseMs / 4 })
        : { answeredCount: 0, writableCount: 0 }
    this.#isCheckingFreeze = false
    step({ kind: 'freezeChecked', askedMs: effect.askedMs, check: { ...sockets, ...journals } })
  }
}
