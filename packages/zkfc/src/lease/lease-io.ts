import type { ZooKeeper } from '@baton/client'
import { HAServiceProtocol } from '@baton/hadoop'
import type { IpcClient } from '@baton/hadoop'
import { CoreRunner, DiskError, sleep, unreachable, within } from '@baton/runtime'
import type { Address, Cancel, Runtime } from '@baton/runtime'
import type { HeldRole } from '../core/lease/held-role.ts'
import type { ProcessIdentity, ZkResult } from '../core/inputs-and-effects.ts'
import { LEASE_MARGIN_MS } from '../core/lease/lease-expiry.ts'
import { isSameProcess, LeaseKeeper } from '../core/lease/lease-keeper.ts'
import type {
  LeaseEffect,
  LeaseInput,
  LeaseInputBody,
  LeaseRecord,
  ReportedState,
} from '../core/lease/lease-messages.ts'
import type { LeaseReport } from '../core/controller/report.ts'
import type { EventSender } from '../history/event-sender.ts'
import { classifyCallError } from '../name-node/ha-service-client.ts'
import { fetchHasUnsyncedEdits } from '../name-node/thread-dump.ts'
import type { NameNodeWeb } from '../name-node/thread-dump.ts'
import { checkFreeze } from './check-freeze.ts'
import type { JournalQuorum } from './journal-quorum.ts'
import { LeaseFile } from './lease-file.ts'
import type { LeaseOffer, LeaseZnode } from './lease-znode.ts'
import type { LocalProcesses } from '../process/local-processes.ts'
import { submitTo } from '../zookeeper/zk-session-io.ts'
import type { BreadcrumbWrite } from '../zookeeper/zk-session-io.ts'

export interface LeaseIoOptions {
  readonly runtime: Pick<Runtime, 'clock' | 'disk' | 'logger'>
  readonly leaseMs: number
  readonly writeTimeoutMs: number
  readonly web: NameNodeWeb
  /** The path of the lease file. */
  readonly path: string
  readonly quorum: JournalQuorum
  readonly znode: LeaseZnode
  readonly processes: LocalProcesses
  readonly ipc: IpcClient
  /** The address of our own NameNode. */
  readonly own: Address
  /** The addresses of the other NameNodes. */
  readonly others: readonly Address[]
  readonly events: Pick<EventSender, 'send'>
  readonly role: () => HeldRole
  readonly isPaused: () => boolean
}

const WITHDRAW_MS_MAX = 1000
const OUTLAST_POLL_MS = 100
const RELOAD_MS = 5000
/**
 * How long an activation waits for the lease to be ready. After that, the breadcrumb is written
 * alone and the lease znode is written later.
 */
const PREPARE_MS_MAX = 1000

/** Performs the I/O for `core/lease/lease-keeper.ts`: requests, signals and the lease file. */
export class LeaseIo {
  readonly #options: LeaseIoOptions
  readonly #core: LeaseKeeper
  readonly #runner: CoreRunner<LeaseInput, LeaseEffect>
  readonly #file: LeaseFile
  #fileWritten: Promise<unknown> = Promise.resolve()
  #role: HeldRole | undefined
  #isWithdrawn = false
  #isCheckingFreeze = false
  #cancelReload: Cancel | undefined
  /**
   * The pending writes of the breadcrumb that wait until the lease is ready to be written with
   * them. Each has a timer that ends its wait.
   */
  readonly #waitingWrites = new Map<() => void, Cancel>()

  constructor(options: LeaseIoOptions) {
    const { clock } = options.runtime
    const { leaseMs, writeTimeoutMs, quorum } = options
    this.#options = options
    this.#file = new LeaseFile(options.runtime, options.path)
    this.#core = new LeaseKeeper({
      leaseMs,
      writeTimeoutMs,
      journalNodeCount: quorum.journalNodes.length,
    })
    this.#runner = new CoreRunner({
      core: this.#core,
      clock,
      carryOut: effect => this.#carryOut(effect),
      wake: () => this.#step({ kind: 'tick' }),
    })
  }

  /** True if this controller has frozen its NameNode with SIGSTOP. */
  get isFrozen(): boolean {
    return this.#core.view.phase === 'frozen'
  }

  /** True if this controller enforces a lease for its NameNode, or is still preparing one. */
  get isKeptOrPending(): boolean {
    return this.#core.canOffer || this.#isPending
  }

  get #isPending(): boolean {
    const { phase, problem } = this.#core.view
    return this.#role?.kind === 'findingProcess' || (phase === 'preparing' && problem === null)
  }

  get report(): LeaseReport {
    const { problem, isFreezeVerified } = this.#core.view
    return { ...this.#offer, problem, isFrozen: this.isFrozen && isFreezeVerified }
  }

  get #offer(): LeaseOffer {
    return { leaseMs: this.#options.leaseMs, quorum: this.#options.quorum.name, marksProbes: true }
  }

  /** Reads the lease file after a restart, and goes on enforcing the lease of the previous run. */
  async load(): Promise<void> {
    const { processes } = this.#options
    const record = await this.#readFile()
    // After a repeated attempt, the keeper may already have begun a lease of its own.
    if (this.#core.view.phase !== 'off') return
    if (record === undefined || processes.signal(record.identity, 'probe') !== 'done') return
    this.#step({ kind: 'restored', record, isStopped: processes.isStopped(record.identity) })
  }

  /** If the disk fails, `load` is repeated, because the NameNode may be frozen. */
  async #readFile(): Promise<LeaseRecord | undefined> {
    const { runtime, path } = this.#options
    try {
      return await this.#file.read()
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      if (this.#runner.isClosed) return undefined
      const text =
        `${path} cannot be read (${error.message}). If the NameNode was frozen before this start, ` +
        'it stays frozen until the file can be read'
      if (this.#cancelReload === undefined) runtime.logger.warn({ path }, text)
      this.#cancelReload = runtime.clock.after(RELOAD_MS, () => void this.load())
      return undefined
    }
  }

  /**
   * Passes the controller's current role to the lease keeper. Call this after each input that the
   * controller has handled.
   */
  follow(): void {
    const role = this.#options.role()
    const isNews = !isSameRole(role, this.#role)
    this.#role = role
    if (isNews && !this.#isWithdrawn) this.#step(role)
    else this.#sendWaitingWrites()
  }

  onBreadcrumbChanged(): void {
    this.#step({ kind: 'breadcrumbChanged' })
  }

  /**
   * Writes the breadcrumb, if possible in one transaction with the controller's lease. If this host
   * then fails during the activation, the next controller can already rely on the lease, and can
   * take over without reaching this host.
   */
  writeBreadcrumb(
    client: ZooKeeper,
    write: BreadcrumbWrite,
    reply: (result: ZkResult) => void,
  ): void {
    const { runtime, znode } = this.#options
    const send = (): void => {
      this.#waitingWrites.get(send)?.()
      this.#waitingWrites.delete(send)
      const isOffered = this.#core.canOffer && !this.#isWithdrawn
      if (isOffered) znode.writeWithBreadcrumb(client, write, this.#offer, reply)
      else submitTo(client, write, reply)
    }
    this.#waitingWrites.set(send, runtime.clock.after(PREPARE_MS_MAX, send))
    this.follow()
  }

  #sendWaitingWrites(): void {
    if (this.#isPending) return
    for (const send of [...this.#waitingWrites.keys()]) send()
  }

  /** Withdraws the lease before a planned stop that leaves the NameNode active. */
  async withdraw(): Promise<void> {
    const { runtime, znode, path } = this.#options
    this.#isWithdrawn = true
    if (this.#core.view.phase === 'off') return
    const isRemoved = await within(runtime.clock, WITHDRAW_MS_MAX, znode.withdraw())
    // A NameNode that is frozen with SIGSTOP stays frozen when the controller stops. `close` logs
    // that, so nothing is logged here.
    if (this.isFrozen) return
    if (isRemoved) return this.#step({ kind: 'released' })
    const text =
      'the lease could not be withdrawn. Start this controller again soon: until then, nothing ' +
      'freezes the NameNode if this host is cut off'
    runtime.logger.warn({ path }, text)
  }

  /**
   * Delays the stop of the controller if its NameNode did not step down. The next controller may
   * rely on our lease, so this controller must still be there to freeze the NameNode. Resolves once
   * the NameNode is not active or has exited. At the latest, it resolves when the next controller
   * has had time for graceful fencing (`gracefulMs`) and for waiting out the lease.
   */
  async outlast(gracefulMs: number): Promise<void> {
    const { runtime, leaseMs, path } = this.#options
    const { clock, logger } = runtime
    const untilMs = clock.now() + gracefulMs + leaseMs + LEASE_MARGIN_MS
    while (this.#isOwed && clock.now() < untilMs) await sleep(clock, OUTLAST_POLL_MS)
    if (!this.#isOwed || this.isFrozen) return
    const text =
      'the NameNode did not step down, and no other NameNode has taken over. Stop the NameNode, ' +
      'or start this controller again soon'
    logger.warn({ path }, text)
  }

  get #isOwed(): boolean {
    const { phase, identity } = this.#core.view
    if (phase === 'preparing' || identity === null) return false
    return this.#options.processes.signal(identity, 'probe') === 'done'
  }

  /**
   * Stops enforcing the lease. A NameNode that was frozen with SIGSTOP is not resumed, because
   * another NameNode may be active by now.
   */
  async close(): Promise<void> {
    this.#runner.close()
    this.#cancelReload?.()
    for (const cancel of this.#waitingWrites.values()) cancel()
    this.#waitingWrites.clear()
    if (this.isFrozen) this.#reportLeftFrozen()
    await this.#fileWritten
  }

  #reportLeftFrozen(): void {
    const pid = this.#core.view.identity?.pid
    const cause =
      `this controller is stopping and leaves the NameNode (process ${pid}) frozen, because ` +
      'another NameNode may be active. Start the controller again, and it will resume or kill ' +
      `the NameNode. Otherwise run \`kill -KILL ${pid}\`. Do not continue it by hand, because ` +
      'it could confirm a change and then lose it'
    this.#options.runtime.logger.error({ pid }, cause)
    this.#options.events.send({
      kind: 'decision',
      text: `leaves its NameNode (process ${pid}) frozen`,
    })
  }

  #step(input: LeaseInputBody): void {
    const { runtime, isPaused } = this.#options
    this.#runner.step({ ...input, wallMs: runtime.clock.wallTime(), isPaused: isPaused() })
    this.#sendWaitingWrites()
  }

  #carryOut(effect: LeaseEffect): void {
    const { znode, processes, quorum, ipc, leaseMs, events } = this.#options
    switch (effect.kind) {
      case 'askEpochs':
        // The timeout also causes a new connection to be opened. After a network outage, the old
        // one could otherwise wait a long time for TCP's next retransmission.
        return quorum.probe(ipc, { limitMs: leaseMs }, (journalNode, epoch) =>
          this.#step({ kind: 'epochAnswered', id: effect.id, journalNode, epoch }),
        )
      case 'askOwnState':
        return void this.#askOwnState(effect.id)
      case 'askOthers':
        return this.#options.others.forEach(address => void this.#askOther(address))
      case 'sampleEdits':
        return void this.#sampleEdits()
      case 'checkFreeze':
        return void this.#checkFreeze(effect)
      case 'checkClients':
        return void this.#checkClients(effect.identity)
      case 'record':
        this.#fileWritten = this.#fileWritten.then(() => this.#record(effect.record))
        return
      case 'renew':
        return znode.renew(effect.isOffered ? this.#offer : undefined, result =>
          this.#step({ kind: 'renewalEnded', id: effect.id, result }),
        )
      case 'signal': {
        const { identity, signal } = effect
        const wasStopped = signal === 'stop' && processes.isStopped(identity)
        const sent = processes.signal(identity, signal)
        const outcome = wasStopped && sent === 'done' ? 'stopped' : sent
        return this.#step({ kind: 'signalled', signal, outcome })
      }
      case 'report': {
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
    if (record === undefined) return this.#file.remove()
    const problem =
      this.#options.processes.whyCannotFreeze(record.identity) ?? (await this.#file.write(record))
    this.#step(problem === undefined ? { kind: 'recorded' } : { kind: 'recorded', problem })
  }

  /**
   * Queries our NameNode's state. The call has no timeout, so that the answer arrives as soon as
   * the NameNode serves requests again.
   */
  async #askOwnState(id: number): Promise<void> {
    this.#step({ kind: 'ownState', id, state: await this.#askState(this.#options.own, 0) })
  }

  async #askOther(address: Address): Promise<void> {
    const state = await this.#askState(address, this.#options.leaseMs / 2)
    if (state === 'active') this.#step({ kind: 'anotherActive' })
  }

  async #sampleEdits(): Promise<void> {
    const hasUnsyncedEdits = await fetchHasUnsyncedEdits(this.#options.web)
    if (hasUnsyncedEdits !== undefined) this.#step({ kind: 'editsSampled', hasUnsyncedEdits })
  }

  /** One check runs at a time, because it takes seconds if the NameNode has many connections. */
  async #checkFreeze(effect: Extract<LeaseEffect, { kind: 'checkFreeze' }>): Promise<void> {
    if (this.#isCheckingFreeze) return
    this.#isCheckingFreeze = true
    const check = await checkFreeze(this.#options, effect.identity, effect.hasUnsyncedEdits)
    this.#isCheckingFreeze = false
    this.#step({ kind: 'freezeChecked', askedMs: effect.askedMs, check })
  }

  async #checkClients(identity: ProcessIdentity): Promise<void> {
    const { processes, others, leaseMs } = this.#options
    const areWaiting = await processes.hasWaitingRequests(identity)
    const asked = areWaiting ? others.map(address => this.#askState(address, leaseMs / 2)) : []
    const isAnotherActive = (await Promise.all(asked)).includes('active')
    this.#step({ kind: 'clientsChecked', areWaiting, isAnotherActive })
  }

  async #askState(address: Address, rpcTimeoutMs: number): Promise<ReportedState> {
    const { ipc, leaseMs } = this.#options
    const limits = { rpcTimeoutMs, connectTimeoutMs: leaseMs / 2 }
    const outcome = await ipc
      .call(address, HAServiceProtocol.getServiceStatus, {}, limits)
      .then(({ state }) => ({ ok: true, state }) as const, classifyCallError)
    if (!outcome.ok) return 'unknown'
    return outcome.state === 'active' ? 'active' : 'inactive'
  }
}

function isSameRole(a: HeldRole, b: HeldRole | undefined): boolean {
  if (a.kind !== 'held' || b?.kind !== 'held') return a.kind === b?.kind
  return a.stage === b.stage && isSameProcess(a.identity, b.identity)
}
