import { assert, enterPhase } from '@baton/runtime'
import type { PhaseTable } from '@baton/runtime'
import { sentAdvice } from '@baton/hadoop'
import type { ProcessIdentity } from '../inputs-and-effects.ts'
import { reasonToKillFrozen } from '../kill-decision.ts'
import type { SuccessionFacts } from '../kill-decision.ts'
import type { FailoverSettings } from '../settings.ts'
import type { StepContext } from '../step-context.ts'
import type { LeaseInput, LeaseSignal } from './lease-messages.ts'
import { isSafeToContinue, showsAnsweredWrite, showsWrite } from './unsynced-edits.ts'
import type { FreezeCheck, FreezeFacts } from './unsynced-edits.ts'
import type { LeaseProblem } from '../lease-faults.ts'

export type LeaseSettings = Pick<FailoverSettings, 'leaseMs' | 'writeTxnsMs' | 'journalNodeCount'>

type Phase = 'running' | 'frozen' | 'killing'

const PHASES: PhaseTable<Phase> = {
  running: { next: ['frozen'] },
  frozen: { next: ['running', 'killing'] },
  /** `kill-decision.ts` has found a reason to kill the frozen NameNode. */
  killing: { next: [] },
}

interface FreezerState {
  phase: Phase
  /** The process that the lease covers. Null if the controller keeps no lease. */
  identity: ProcessIdentity | null
  frozenMs: number
  /** `stopped`: the process was seen stopped after the last freeze. `failed`: it cannot be frozen. */
  effect: 'unseen' | 'stopped' | 'failed'
  /** The time at which SIGSTOP or SIGKILL is sent again. */
  signalMs: number
  /** True if the NameNode was seen with edits that the JournalNodes had not confirmed. */
  hasUnsyncedEdits: boolean
  /** The earliest time at which such edits can have begun to wait. */
  writeSinceMs: number
  /**
   * When another program first continued the frozen NameNode, if no write was waiting then. That
   * happens at the end of a suspension, and a write that begins there has its whole timeout.
   */
  continuedMs: number | null
  check: FreezeCheck | null
  /** Infinity until a confirmation since the freeze. Then the last time without a ready successor. */
  heldBackSinceMs: number
  isByWatchdog: boolean
  killReason: string
}

const initialState = (identity: ProcessIdentity | null): FreezerState => ({
  phase: 'running',
  identity,
  frozenMs: -Infinity,
  effect: 'unseen',
  signalMs: Infinity,
  hasUnsyncedEdits: false,
  writeSinceMs: -Infinity,
  continuedMs: null,
  check: null,
  heldBackSinceMs: Infinity,
  isByWatchdog: false,
  killReason: '',
})

const RAN_OUT =
  'the lease ran out, because neither the JournalNodes nor the coordination service renewed it'
const BY_WATCHDOG =
  'the watchdog froze it, because this controller did not run in time and its host was cut off'

/** `problem` says why the NameNode cannot be frozen. */
type FreezerNews =
  | { readonly kind: 'gone' }
  | { readonly kind: 'failed'; readonly problem: LeaseProblem }

/** Freezes (SIGSTOP), continues (SIGCONT) and kills the NameNode, and checks the result. */
export class Freezer {
  private readonly state = initialState(null)
  readonly #settings: LeaseSettings
  readonly #context: StepContext

  constructor(settings: LeaseSettings, context: StepContext) {
    this.#settings = settings
    this.#context = context
  }

  get identity(): ProcessIdentity | null {
    return this.state.identity
  }

  get phase(): Phase {
    return this.state.phase
  }

  get frozenMs(): number {
    return this.state.frozenMs
  }

  /** For the lease file: the wall-clock time of a freeze in the middle of a write. */
  get frozenInWriteAt(): number | undefined {
    const { phase, hasUnsyncedEdits, writeSinceMs } = this.state
    if (phase === 'running' || !hasUnsyncedEdits) return undefined
    return Math.round(writeSinceMs + this.#assumedWaitMs + this.#context.wallAheadMs)
  }

  /** How long a write is assumed to have waited before a freeze, if the controller did not run. */
  get #assumedWaitMs(): number {
    return Math.min((this.#settings.leaseMs * 7) / 8, this.#settings.writeTxnsMs / 4)
  }

  get isVerifiedFrozen(): boolean {
    return this.state.phase === 'frozen' && this.state.effect === 'stopped'
  }

  get hasFailed(): boolean {
    return this.state.effect === 'failed'
  }

  get deadline(): number {
    return this.state.signalMs
  }

  /** Turns to another process, or to none. */
  cover(identity: ProcessIdentity | null): void {
    Object.assign(this.state, initialState(identity))
  }

  /** Repeats the signal for as long as it must hold, because any program can send SIGCONT. */
  advance(): void {
    const s = this.state
    if (this.#context.now >= s.signalMs) this.#signal(s.phase === 'killing' ? 'kill' : 'stop')
  }

  /** Checks that the process still exists, or inspects its sockets while it is frozen. */
  inspect(): void {
    const { phase, identity, hasUnsyncedEdits, heldBackSinceMs } = this.state
    if (phase === 'running') this.#signal('probe')
    if (phase !== 'frozen' || identity === null) return
    const askedMs = this.#context.now
    const withPeers = heldBackSinceMs < Infinity && !hasUnsyncedEdits
    this.#context.emit({ kind: 'checkFreeze', identity, hasUnsyncedEdits, withPeers, askedMs })
  }

  /** `frozenInWriteAt` is from the lease file, if an earlier run has frozen the NameNode. */
  freeze(frozenInWriteAt = Infinity): void {
    const s = this.state
    const { now, wallAheadMs } = this.#context
    enterPhase(PHASES, s, 'frozen')
    s.frozenMs = Math.min(now, frozenInWriteAt - wallAheadMs)
    const hasWatched = now - s.writeSinceMs <= this.#settings.leaseMs
    if (!hasWatched) s.writeSinceMs = s.frozenMs - this.#assumedWaitMs
    s.hasUnsyncedEdits ||= frozenInWriteAt !== Infinity
    s.continuedMs = null
    s.check = null
    s.heldBackSinceMs = Infinity
    this.#signal('stop')
  }

  /**
   * Dates the present freeze back, because this controller did not see it begin. A write may have
   * been waiting since `connectedMs`, the last time at which the host is known to have been connected.
   */
  backdate(connectedMs: number): void {
    this.state.writeSinceMs = Math.min(this.state.writeSinceMs, connectedMs)
  }

  creditWatchdog(): void {
    this.state.isByWatchdog = true
  }

  /** Returns true if the confirmation is newer than the freeze, and the NameNode's edits are safe. */
  onConfirmed(askedMs: number): boolean {
    const s = this.state
    this.onEditsSampled({ askedMs, hasUnsyncedEdits: false })
    if (s.phase !== 'frozen' || askedMs < s.frozenMs) return false
    s.heldBackSinceMs = Math.min(s.heldBackSinceMs, this.#context.now)
    return isSafeToContinue(this.#facts)
  }

  onEditsSampled(sample: { readonly askedMs: number; readonly hasUnsyncedEdits: boolean }): void {
    const s = this.state
    if (!sample.hasUnsyncedEdits && s.phase !== 'running') return
    s.hasUnsyncedEdits = sample.hasUnsyncedEdits
    if (!s.hasUnsyncedEdits) s.writeSinceMs = Math.max(s.writeSinceMs, sample.askedMs)
  }

  onChecked(
    { askedMs, check }: Extract<LeaseInput, { kind: 'freezeChecked' }>,
    isActivating: boolean,
  ): void {
    const s = this.state
    if (s.phase !== 'frozen' || askedMs < s.frozenMs) return
    s.check = check
    if (check.hasSuccessor !== true) s.heldBackSinceMs = Math.max(s.heldBackSinceMs, askedMs)
    // A NameNode that is becoming active calls the JournalNodes too, but has accepted no change.
    s.hasUnsyncedEdits ||= !isActivating && showsWrite(check, this.#settings.journalNodeCount)
  }

  get #facts(): FreezeFacts {
    const { hasUnsyncedEdits, check, writeSinceMs, continuedMs, heldBackSinceMs } = this.state
    const { writeTxnsMs: writeTimeoutMs, journalNodeCount } = this.#settings
    const { now } = this.#context
    return {
      hasUnsyncedEdits,
      check,
      outageMs: now - writeSinceMs,
      writeWaitMs: now - (continuedMs ?? writeSinceMs),
      heldBackMs: now - heldBackSinceMs,
      writeTimeoutMs,
      journalNodeCount,
    }
  }

  thaw(cause: string): void {
    const s = this.state
    enterPhase(PHASES, s, 'running')
    s.signalMs = Infinity
    s.hasUnsyncedEdits = false
    s.isByWatchdog = false
    s.writeSinceMs = this.#context.now
    this.#signal('continue')
    if (s.effect !== 'stopped') return
    s.effect = 'unseen'
    this.#report('thawed', cause, s.frozenMs)
  }

  /** Kills a frozen NameNode if `kill-decision.ts` finds a reason in these facts and our own. */
  killIfJustified(succession: SuccessionFacts): void {
    const { phase, frozenMs } = this.state
    if (phase !== 'frozen') return
    const nowMs = this.#context.now
    const reason = reasonToKillFrozen({ ...succession, ...this.#facts, frozenMs, nowMs })
    if (reason === undefined) return
    enterPhase(PHASES, this.state, 'killing')
    this.state.killReason = reason
    this.#signal('kill')
  }

  /** `confirmedMs` is the time from which the lease was counted, for the event. */
  onSignalled(
    { signal, outcome }: Extract<LeaseInput, { kind: 'signalled' }>,
    confirmedMs: number,
  ): FreezerNews | undefined {
    const s = this.state
    if (s.identity === null) return undefined
    if (outcome === 'gone') return { kind: 'gone' }
    if (signal === 'probe') return undefined
    if (outcome === 'refused') {
      return this.#fail('this controller is no longer allowed to send it signals')
    }
    if (signal === 'kill') {
      this.#report('ended', s.killReason, s.frozenMs)
      return { kind: 'gone' }
    }
    if (signal !== 'stop' || s.phase !== 'frozen') return undefined
    // The check of all threads blocks the controller, on a starved host for longer than the interval.
    // Without this, the next check would be due at once, and no answer would ever be read.
    s.signalMs = this.#context.now + this.#settings.leaseMs / 40
    if (outcome === 'stopped') {
      const cause = s.isByWatchdog ? BY_WATCHDOG : RAN_OUT
      if (s.effect !== 'stopped') this.#report('frozen', cause, confirmedMs)
      s.effect = 'stopped'
    } else if (s.effect === 'stopped') {
      this.#onContinuedByOther()
    } else if (this.#context.now >= s.frozenMs + this.#settings.leaseMs) {
      return this.#fail('it keeps running after SIGSTOP')
    }
    return undefined
  }

  #onContinuedByOther(): void {
    const s = this.state
    const { journalNodeCount, leaseMs } = this.#settings
    if (
      s.check !== null &&
      (!s.hasUnsyncedEdits || showsAnsweredWrite(s.check, journalNodeCount))
    ) {
      s.continuedMs ??= this.#context.now - leaseMs / 40
    }
    this.#report(
      'frozen',
      'another program had continued it or is killing it, so it was frozen again',
    )
  }

  #fail(cause: string): FreezerNews | undefined {
    if (this.hasFailed) return undefined
    this.state.effect = 'failed'
    const problem = {
      cause: `the NameNode (process ${this.identity?.pid}) could not be frozen, because ${cause}`,
      remedy: sentAdvice('unfrozen'),
    }
    return { kind: 'failed', problem }
  }

  #signal(signal: LeaseSignal): void {
    const { identity } = this.state
    assert(identity !== null, 'the process of the NameNode must be known before a signal is sent')
    const isRepeated = signal === 'stop' || signal === 'kill'
    if (isRepeated) this.state.signalMs = this.#context.now + this.#settings.leaseMs / 40
    this.#context.emit({ kind: 'signal', signal, identity })
  }

  #report(what: 'frozen' | 'thawed' | 'ended', cause: string, sinceMs = -Infinity): void {
    const durationMs = Math.round(this.#context.now - sinceMs)
    const took = durationMs > 0 && durationMs < Infinity ? { durationMs } : {}
    this.#context.event({ kind: 'leaseChanged', what, cause, ...took })
  }
}
