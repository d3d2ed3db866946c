import { isWebRefusal, WEB_REFUSAL_ADVICE } from '@baton/hadoop'
import type { JmxFailure, WebRefusal } from '@baton/hadoop'
import type { Runtime } from '@baton/runtime'
import type { ZkFailoverController } from '../core/controller/zk-failover-controller.ts'
import { LEASE_ADVICE, type LeaseFault } from '../core/lease-faults.ts'
import type { JournalQuorum } from '../lease/journal-quorum.ts'

interface Fault {
  readonly kind: LeaseFault | WebRefusal
  readonly text: string
}

export interface ProtectionSources {
  readonly runtime: Pick<Runtime, 'clock' | 'logger'>
  readonly core: Pick<ZkFailoverController, 'election' | 'lease' | 'nameNode'>
  readonly journal: Pick<JournalQuorum, 'whyNoMajority'> | undefined
  /** False if the lease is turned off, or if it is already reported that no signal would work. */
  readonly expectsLease: () => boolean
  readonly hungPath: () => string | undefined
}

/** A lease normally begins within a second. By this time, a disk that hangs has been noticed. */
const LEASE_BEGINS_MS_MAX = 10_000
/**
 * A refusal is reported for this long after the controller has last looked. The rarest regular read
 * comes every 35 s, but some reads end with the controller's role.
 */
const REFUSAL_KEPT_MS = 60_000
const JOURNAL = 'the JournalNodes'
const ADVICE = { ...LEASE_ADVICE, ...WEB_REFUSAL_ADVICE }

/**
 * Remembers why protections are off, and logs each change. The core and the readers of `/jmx` treat
 * a refusal like an answer that has not come yet, so they report nothing.
 */
export class ProtectionWatch {
  readonly #sources: ProtectionSources
  readonly #faults = new Map<string, Fault>()
  #withoutLeaseSinceMs = Infinity
  /** When each web port has last refused a read, by the subject of its fault. */
  readonly #refusedAtMs = new Map<string, number>()
  /** The JournalNodes are called at the start, and then only for an active NameNode or a standby. */
  #watchedJournalAtMs: number

  constructor(sources: ProtectionSources) {
    this.#sources = sources
    this.#watchedJournalAtMs = sources.runtime.clock.now()
  }

  /** Returns the faults as they are now. It is also called at each tick, for the log. */
  check(): readonly Fault[] {
    const { runtime, core, journal, expectsLease } = this.#sources
    const { isRefusal = false, text = '' } = journal?.whyNoMajority() ?? {}
    const refusal = `the JournalNodes refuse the controller, so it can neither begin a lease nor take over by one, and rolls no edit log: ${text}`
    const nowMs = runtime.clock.now()
    const isActive = core.election.isActive || core.nameNode.reported === 'active'
    if (isActive || core.election.role === 'standby') this.#watchedJournalAtMs = nowMs
    if (nowMs - this.#watchedJournalAtMs > REFUSAL_KEPT_MS) this.#forget(JOURNAL)
    else this.set(JOURNAL, isRefusal ? { kind: 'journalRefusal', text: refusal } : undefined)
    for (const [subject, atMs] of this.#refusedAtMs) {
      if (nowMs - atMs > REFUSAL_KEPT_MS) this.#forget(subject)
    }
    const isWaiting = isActive && core.lease.report.problem === null && expectsLease()
    this.#withoutLeaseSinceMs = isWaiting ? Math.min(this.#withoutLeaseSinceMs, nowMs) : Infinity
    const isLate = nowMs - this.#withoutLeaseSinceMs > LEASE_BEGINS_MS_MAX && !isRefusal
    this.set('the start of the lease', isLate ? this.#explainDelay(text) : undefined)
    return [...this.#faults.values()]
  }

  /** Follows the steps by which a lease begins. The core reports a step that fails outright. */
  #explainDelay(journalFailure: string): Fault {
    const { core, hungPath } = this.#sources
    const path = hungPath()
    const steps: readonly (readonly [boolean, LeaseFault, string])[] = [
      [!core.election.isActive, 'unconfirmedLease', 'the controller does not hold the lock'],
      [core.lease.identity === null, 'unknownProcess', "the NameNode's process was not found"],
      [journalFailure !== '', 'journalSilence', `too few JournalNodes answer: ${journalFailure}`],
      [path !== undefined, 'stateDisk', `a write to ${path} hangs`],
    ]
    const [, kind = 'unconfirmedLease', why = 'the coordination service has not confirmed it'] =
      steps.find(([isStuck]) => isStuck) ?? []
    return { kind, text: `the lease has not begun, because ${why}` }
  }

  onRead(origin: string, failure: JmxFailure | undefined): void {
    const subject = `${origin}/jmx`
    const text =
      `the controller cannot read ${subject} (${failure?.detail}). Without /jmx, it sees neither` +
      ' DataNodes nor progress, gives up a long activation, hands no role over, and rolls no edit log'
    // A daemon that is down has no fault of this kind, but one that is slow may still have it.
    if (failure?.kind === 'silent') return
    if (!isWebRefusal(failure?.kind)) return this.set(subject, undefined)
    this.#refusedAtMs.set(subject, this.#sources.runtime.clock.now())
    this.set(subject, { kind: failure.kind, text })
  }

  #forget(subject: string): void {
    if (!this.#faults.delete(subject)) return
    const text = `the problem with ${subject} is no longer reported, because no recent request has met it`
    this.#sources.runtime.logger.info({}, text)
  }

  set(subject: string, fault: Fault | undefined): void {
    const { logger } = this.#sources.runtime
    const known = this.#faults.get(subject)
    if (fault === undefined) this.#faults.delete(subject)
    else this.#faults.set(subject, fault)
    if (fault?.kind === known?.kind) return
    if (fault === undefined) logger.info({}, `the problem with ${subject} has ended`)
    else logger.warn({}, `${fault.text}. To fix this, ${ADVICE[fault.kind]}`)
  }
}
