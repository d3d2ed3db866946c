import type { IpcClient, NamespaceInfo } from '@baton/hadoop'
import {
  CoreRunner,
  DiskError,
  parentDirectory,
  readFile,
  sleep,
  unreachable,
  within,
} from '@baton/runtime'
import type { Address, Runtime } from '@baton/runtime'
import { isReadyStandby, statusOf } from './ha-service-client.ts'
import { decodeJson, encodeJson } from '../stored-json.ts'
import type { HeldRole } from '../core/held-role.ts'
import { LeaseKeeper } from '../core/lease-keeper.ts'
import type { LeaseEffect, LeaseInput, LeaseInputBody, LeaseRecord } from '../core/lease-keeper.ts'
import { DRIFT_MS_MAX } from '../fencing/lease-fence.ts'
import type { LeaseReport } from '../report.ts'
import type { EventSender } from './event-sender.ts'
import type { LeaseZnode } from './lease-znode.ts'
import type { LocalProcesses } from './local-processes.ts'
import { replaceExclusively } from './session-store.ts'

/** The epochs of the JournalNodes that hold the shared edits; the program hands it in. */
export interface JournalQuorum {
  readonly journalNodes: readonly Address[]
  /** Alike wherever the same JournalNodes are configured. */
  readonly name: string
  ask(
    ipc: IpcClient,
    limits: { readonly limitMs: number },
    onTold: (at: number, epoch: number) => void,
  ): void
  /** Rejects with an `Error` that says why there is no majority. */
  raise(
    ipc: IpcClient,
    namespace: NamespaceInfo,
    limits: {
      readonly limitMs: number
      readonly newEpochLimitMs: number
      readonly signal: AbortSignal
    },
  ): Promise<number>
}

export interface LeaseIoOptions {
  readonly runtime: Pick<Runtime, 'clock' | 'disk' | 'logger'>
  readonly leaseMs: number
  readonly namenodeId: string
  /** Of the file that a restart of this controller finds. */
  readonly path: string
  readonly quorum: JournalQuorum
  readonly znode: LeaseZnode
  readonly processes: LocalProcesses
  readonly ipc: IpcClient
  /** Of our own NameNode. */
  readonly own: Address
  /** The other NameNodes. */
  readonly others: readonly Address[]
  readonly events: Pick<EventSender, 'send'>
}

const FILE_BYTES_MAX = 64 * 1024
/** A JournalNode answers behind its disk; what comes later proves nothing any more. */
const ANSWER_MS_MAX = 10_000
const WITHDRAW_MS_MAX = 1000
const OUTLAST_LOOK_MS = 100
/** Of the questions to JournalNodes, one in so many goes to the other NameNodes, too. */
const OTHERS_EVERY = 4

/** The driver of `core/lease-keeper.ts`. */
export class LeaseIo {
  readonly #options: LeaseIoOptions
  readonly #core: LeaseKeeper
  readonly #runner: CoreRunner<LeaseInput, LeaseEffect>
  #written: Promise<unknown> = Promise.resolve()
  #role: HeldRole['kind'] | undefined
  #questionCount = 0
  #isWithdrawn = false

  constructor(options: LeaseIoOptions) {
    const { clock } = options.runtime
    const { leaseMs, quorum } = options
    this.#options = options
    this.#core = new LeaseKeeper({ leaseMs, journalNodeCount: quorum.journalNodes.length })
    this.#runner = new CoreRunner({
      core: this.#core,
      clock,
      carryOut: effect => this.#carryOut(effect),
      wake: () => this.#step({ kind: 'tick' }),
    })
  }

  /** Its NameNode stands still because we stopped it. */
  get isFrozen(): boolean {
    return this.#core.state.phase === 'frozen'
  }

  get report(): LeaseReport {
    const { leaseMs, quorum } = this.#options
    const { phase, problem } = this.#core.state
    const { isFrozen } = this
    return { leaseMs, quorum: quorum.name, problem: phase === 'off' ? null : problem, isFrozen }
  }

  /** Takes up what the run before had promised. */
  async load(): Promise<void> {
    const { runtime, path, processes } = this.#options
    try {
      const record = decodeRecord(await readFile(runtime.disk, path, FILE_BYTES_MAX))
      if (record === undefined || processes.signal(record.identity, 'probe') !== 'done') return
      this.#step({ kind: 'restored', record, isStopped: processes.isStopped(record.identity) })
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      const text = `${path} cannot be read (${error.message}): a NameNode that was frozen before this start stays so`
      runtime.logger.warn({ path }, text)
    }
  }

  /** After each step of the controller's core. */
  follow(role: HeldRole): void {
    // The keeper knows whether a held role is news; of the rest it hears once.
    if (this.#isWithdrawn || (role.kind !== 'held' && role.kind === this.#role)) return
    this.#role = role.kind
    this.#step(role)
  }

  /** Before a planned stop that leaves the NameNode active: from then on nothing is promised. */
  async withdraw(): Promise<void> {
    const { runtime, znode, namenodeId, path } = this.#options
    this.#isWithdrawn = true
    if (this.#core.state.phase === 'off') return
    const isRemoved = await within(runtime.clock, WITHDRAW_MS_MAX, znode.remove(namenodeId))
    if (isRemoved && !this.isFrozen) return this.#step({ kind: 'released' })
    const text =
      'the promise for the case that this host is cut off could not be withdrawn: start this ' +
      `controller again soon, which finds in ${path} what it has to keep`
    runtime.logger.warn({ path }, text)
  }

  /**
   * After a hand-over in which the NameNode did not step down, the next controller may rely on the
   * promise. Resolves once nothing is left to keep, or when that one has had its time: `gracefulMs` for
   * its own request to step down, and then what it waits for the promise.
   */
  async outlast(gracefulMs: number): Promise<void> {
    const { runtime, leaseMs, path } = this.#options
    const { clock, logger } = runtime
    const untilMs = clock.now() + gracefulMs + leaseMs + DRIFT_MS_MAX
    while (this.#isOwed && clock.now() < untilMs) await sleep(clock, OUTLAST_LOOK_MS)
    if (!this.#isOwed) return
    const text =
      'its NameNode did not step down, and no other has taken over: stop that NameNode, or start ' +
      `this controller again soon, which finds in ${path} what it has to keep`
    logger.warn({ path }, text)
  }

  get #isOwed(): boolean {
    const { phase, identity } = this.#core.state
    if (phase === 'asking' || identity === null) return false
    return this.#options.processes.signal(identity, 'probe') === 'done'
  }

  /** Nothing is frozen or thawed any more. */
  async close(): Promise<void> {
    this.#runner.close()
    await this.#written
  }

  #step(input: LeaseInputBody): void {
    this.#runner.step({ ...input, wallMs: this.#options.runtime.clock.wallTime() })
  }

  #carryOut(effect: LeaseEffect): void {
    const { znode, processes, quorum, ipc, leaseMs, namenodeId, events } = this.#options
    switch (effect.kind) {
      case 'askEpochs':
        this.#questionCount += 1
        if (this.#questionCount % OTHERS_EVERY === 1) this.#askOthers()
        return quorum.ask(ipc, { limitMs: ANSWER_MS_MAX }, (journalNode, epoch) =>
          this.#step({ kind: 'epochTold', id: effect.id, journalNode, epoch }),
        )
      case 'askOwnState':
        return void this.#askOwnState(effect.id)
      case 'record':
        this.#written = this.#written.then(() => this.#record(effect.record))
        return
      case 'promise': {
        const promise = { leaseMs, quorum: quorum.name }
        return znode.write(namenodeId, effect.sessionId, promise, (outcome, text) =>
          this.#step({ kind: 'promised', id: effect.id, outcome, text }),
        )
      }
      case 'signal': {
        const outcome = processes.signal(effect.identity, effect.signal)
        return this.#step({ kind: 'signalled', signal: effect.signal, outcome })
      }
      case 'told': {
        const { what, text, durationMs } = effect
        const cause = text === '' ? {} : { cause: text }
        const took = durationMs === 0 ? {} : { durationMs }
        return events.send({ kind: 'leaseChanged', what, ...cause, ...took })
      }
      default:
        return unreachable(effect)
    }
  }

  async #record(record: LeaseRecord | undefined): Promise<void> {
    const { runtime, path, processes } = this.#options
    const { disk } = runtime
    try {
      if (record === undefined) return await disk.remove(path)
      const probed = processes.signal(record.identity, 'probe')
      if (probed !== 'done') {
        const text =
          probed === 'gone'
            ? 'its process has ended'
            : 'its process cannot be stopped by this controller, which runs as another user'
        return this.#step({ kind: 'recorded', ok: false, text })
      }
      await disk.makeDirectory(parentDirectory(path))
      await replaceExclusively(disk, path, encodeJson(record))
      this.#step({ kind: 'recorded', ok: true, text: '' })
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      if (record === undefined) return
      const text = `${path} cannot be written (${error.message})`
      this.#step({ kind: 'recorded', ok: false, text })
    }
  }

  async #askOwnState(id: number): Promise<void> {
    const { ipc, own, leaseMs } = this.#options
    const status = await statusOf(ipc, own, leaseMs / 4)
    this.#step({ kind: 'ownState', id, isInactive: status && status.state !== 'active' })
  }

  #askOthers(): void {
    const { ipc, others } = this.#options
    for (const address of others) {
      void statusOf(ipc, address, ANSWER_MS_MAX).then(status => {
        if (isReadyStandby(status) || status?.state === 'active') this.#step({ kind: 'otherReady' })
      })
    }
  }
}

/** undefined: there is none, or none of ours. */
function decodeRecord(bytes: Uint8Array | undefined): LeaseRecord | undefined {
  const { identity, epochs, isActivating } = decodeJson<LeaseRecord>(bytes) ?? {}
  if (typeof identity?.pid !== 'number' || typeof identity.startTicks !== 'string') return undefined
  if (!Array.isArray(epochs)) return undefined
  return { identity, epochs, ...(isActivating === true ? { isActivating } : {}) }
}
