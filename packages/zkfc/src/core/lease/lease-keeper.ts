import { assert, Effects, enterPhase, unreachable } from '@baton/runtime'
import type { Core, PhaseTable } from '@baton/runtime'
import type { RoleStage } from './held-role.ts'
import type { ProcessIdentity } from '../inputs-and-effects.ts'
import { reasonToKill } from '../kill-decision.ts'
import type { FrozenFacts } from '../kill-decision.ts'
import {
  isRaisedAtMost,
  isUnchangedAtMajority,
  majorityEpoch,
  newerEpochAtMajority,
} from './lease-epochs.ts'
import { LEASE_MARGIN_MS } from './lease-expiry.ts'
import type { Epochs } from './lease-epochs.ts'
import type {
  LeaseEffect,
  LeaseInput,
  LeaseInputBody,
  LeaseNews,
  LeaseRecord,
  LeaseSignal,
  RenewalResult,
  ReportedState,
  SignalOutcome,
} from './lease-messages.ts'
import { showsWrite, whenSafeToContinue } from './unsynced-edits.ts'
import type { FreezeCheck } from './unsynced-edits.ts'
import { addCheck } from './waiting-clients.ts'
import type { WaitingClients } from './waiting-clients.ts'

/*
 * Keeps the lease of an active NameNode. The lease is this controller's guarantee to freeze its
 * NameNode with SIGSTOP before another NameNode can take over without a fencing method. The
 * controller that takes over (the successor) runs `src/lease/lease-fence.ts`: it takes the lock,
 * raises the epoch at a majority of the JournalNodes, and then waits until the lease has expired.
 *
 * The controller keeps asking the JournalNodes and ZooKeeper whether a successor is taking over.
 * In this file, "evidence" is an answer which shows that none is. Each such answer lets the
 * NameNode run for one lease time, counted from when the request was *sent*. There are two kinds of
 * evidence, so that restarting only ZooKeeper or only the JournalNodes does not freeze the
 * NameNode:
 *
 * - A majority of the JournalNodes reports an unchanged epoch. Any two majorities share a
 *   JournalNode, so once a successor has raised the epoch, every majority shows that.
 * - A renewal succeeds: a write to the lease znode is committed, and reads after it show that no
 *   other controller holds the lock or has written the breadcrumb. During a takeover, at least one
 *   of those znodes always names the successor. A ping or a read alone would prove nothing, because
 *   a ZooKeeper server that is cut off from its ensemble still answers both.
 *
 * After a restart or a long stall of the controller, the lease has already run out. Meanwhile the
 * NameNode may have stepped down, or even become active again with a newer epoch, and once it is
 * frozen it cannot report that. So in this case the controller first asks the NameNode. It freezes
 * the NameNode if that reports active, or stays silent for half a lease time, because a successor
 * may be relying on the lease. A silent NameNode is left running only if the takeover is over and
 * did without the lease (see `Takeover`). Also, a newer epoch may be our own NameNode's.
 * It counts as a sign of a successor only after new evidence has confirmed which epoch is ours.
 */
export interface LeaseSettings {
  /**
   * The lease time: how long the active NameNode may keep running after the JournalNodes or
   * ZooKeeper last confirmed that no other controller is taking over.
   */
  readonly leaseMs: number
  /** How long the NameNode waits for the JournalNodes to confirm a write before it exits. */
  readonly writeTimeoutMs: number
  readonly journalNodeCount: number
}

type LeasePhase = 'off' | 'preparing' | 'kept' | 'frozen' | 'killing'

/** From every phase, the keeper returns to `off` when the NameNode has stepped down or exited. */
const PHASES: PhaseTable<LeasePhase> = {
  /** The NameNode is not active. A restarted controller goes on with the lease of its last run. */
  off: { next: ['preparing', 'kept'] },
  /** The keeper reads the epochs and writes the lease file. No lease is offered yet. */
  preparing: { next: ['preparing', 'kept'] },
  /** The NameNode runs, and the keeper collects evidence. */
  kept: { next: ['preparing', 'frozen'] },
  /** The lease ran out. The NameNode gets SIGCONT on new evidence, if `unsynced-edits.ts` allows it. */
  frozen: { next: ['kept', 'killing'] },
  /** `kill-decision.ts` has found a reason to kill the frozen NameNode. */
  killing: { next: [] },
}

/**
 * The steps of the proof that another NameNode has replaced ours without relying on the lease. Ours
 * has then stepped down or was fenced, and is not frozen however long it takes to say so.
 *
 * A successor that relies on the lease raises the epoch before it writes the breadcrumb, and its
 * NameNode raises it again to become active. So the lease was not used if the epoch is unchanged
 * after the breadcrumb has moved, or has risen only once after another NameNode has become active.
 */
type Takeover = 'unknown' | 'breadcrumbMoved' | 'anotherActive' | 'withoutLease'

export interface LeaseState {
  phase: LeasePhase
  identity: ProcessIdentity | null
  /**
   * How far the controller had got in making our NameNode active, at the last moment at which it
   * held the election lock.
   */
  stage: RoleStage
  holdsLock: boolean
  /**
   * True if the NameNode was seen active, and the controller has been running without a stall or a
   * restart since then.
   */
  isKnownActive: boolean
  /**
   * True if the controller must query the NameNode's state again, and wait for the answer until
   * `answerDueMs`, before it may freeze the NameNode with SIGSTOP.
   */
  mustAskFirst: boolean
  answerDueMs: number
  takeover: Takeover
  /** The id of the pending request for the NameNode's state, or 0. */
  ownStateId: number

  /**
   * The time from which the lease is counted. It is the time at which the controller sent the
   * latest request whose answer confirmed that no other controller was taking over.
   */
  evidenceMs: number
  /**
   * The time at which the controller next asks the JournalNodes for their promised epochs, to
   * confirm that no other controller is taking over.
   */
  roundMs: number
  /** The latest requests to the JournalNodes for their promised epochs, with the answers so far. */
  probes: Probe[]
  /** The promised epoch that each JournalNode reported last. */
  epochs: (number | null)[]
  /**
   * The JournalNodes' promised epochs from a time when no other controller was taking over. Later
   * answers are compared with these epochs to detect a takeover.
   */
  baseline: Epochs
  /**
   * True if `baseline` was confirmed after our NameNode became active. If so, a higher promised
   * epoch proves that another NameNode is taking over.
   */
  isBaselineProof: boolean

  renewal: Renewal | null
  /**
   * The time at which the last successful write of the lease znode was sent. It is -Infinity if the
   * znode may be out of date and has to be written again.
   */
  renewedMs: number
  /** The earliest time at which the lease znode may be written again to renew the lease. */
  renewMs: number
  /**
   * True if the lease znode may have been written. Another controller may then rely on it, so the
   * NameNode must be frozen in time even if later writes of the znode fail.
   */
  wasOffered: boolean
  isRecording: boolean

  frozenMs: number
  /** True if the controller has seen that the NameNode's process really stopped after SIGSTOP. */
  isFreezeVerified: boolean
  /**
   * True if the last SIGSTOP failed to stop the NameNode. The controller then offers no lease,
   * because the lease is a guarantee to stop the NameNode in time.
   */
  hasFreezeFailed: boolean
  /** The time at which SIGSTOP or SIGKILL is sent to the NameNode again. */
  signalMs: number
  waitingClients: WaitingClients | null
  /** True if the NameNode was seen with edits that the JournalNodes had not confirmed. */
  hasUnsyncedEdits: boolean
  check: FreezeCheck | null
  /** When the first evidence since the freeze arrived, or Infinity. */
  heldBackSinceMs: number
  killReason: string

  lastId: number
  /**
   * The wall clock minus the monotonic clock at the previous step. A sudden increase of this
   * difference shows that the host was suspended.
   */
  wallAheadMs: number | null
  /**
   * The reason why this controller cannot guarantee to freeze its NameNode in time (offer a lease).
   * It is empty if the controller does offer a lease, and null if that is not known yet.
   */
  problem: string | null
}

interface Probe {
  readonly id: number
  readonly sentMs: number
  readonly epochs: (number | null)[]
}

interface Renewal {
  readonly id: number
  readonly sentMs: number
  /**
   * The JournalNodes' promised epochs as known when this write of the lease znode was sent. They
   * become the baseline for later comparisons if the renewal succeeds.
   */
  readonly epochs: Epochs
}

/**
 * How many rounds of epoch requests to the JournalNodes are remembered. An answer to an older round
 * comes too late to extend the lease.
 */
const PROBES_MAX = 8
const WALL_JUMP_MS_MAX = 1000
const PREPARE_AGAIN_MS = 5000
/** The lease znode is written at least this often, which restores it if somebody has deleted it. */
const RENEWAL_INTERVAL_MS = 30_000
/**
 * A restarted controller has this long to confirm that no other controller is taking over. If it
 * cannot, it freezes its active NameNode with SIGSTOP.
 */
const RESTORED_GRACE_MS = 500

const NO_EVIDENCE =
  'the lease ran out, because neither the JournalNodes nor the coordination service renewed it'

function initialState(): LeaseState {
  return {
    phase: 'off',
    identity: null,
    stage: 'active',
    holdsLock: false,
    isKnownActive: false,
    mustAskFirst: false,
    answerDueMs: -Infinity,
    takeover: 'unknown',
    ownStateId: 0,
    evidenceMs: -Infinity,
    roundMs: Infinity,
    probes: [],
    epochs: [],
    baseline: [],
    isBaselineProof: false,
    renewal: null,
    renewedMs: -Infinity,
    renewMs: -Infinity,
    wasOffered: false,
    isRecording: false,
    frozenMs: -Infinity,
    isFreezeVerified: false,
    hasFreezeFailed: false,
    signalMs: Infinity,
    waitingClients: null,
    hasUnsyncedEdits: false,
    check: null,
    heldBackSinceMs: Infinity,
    killReason: '',
    lastId: 0,
    wallAheadMs: null,
    problem: null,
  }
}

export class LeaseKeeper implements Core<LeaseInput, LeaseEffect> {
  private readonly state = initialState()
  readonly #settings: LeaseSettings
  readonly #effects = new Effects<LeaseEffect>()
  #now = 0
  #isPaused = false

  constructor(settings: LeaseSettings) {
    this.#settings = settings
  }

  get wakeAt(): number {
    const { roundMs, signalMs } = this.state
    return Math.min(roundMs, signalMs, this.#freezeAtMs, this.#renewAtMs)
  }

  /** What the driver needs to know for its reports and at a stop. */
  get view(): Readonly<Pick<LeaseState, 'phase' | 'identity' | 'problem' | 'isFreezeVerified'>> {
    const { phase, identity, problem, isFreezeVerified } = this.state
    return { phase, identity, problem, isFreezeVerified }
  }

  /**
   * True if this controller may write the lease znode. The znode is a guarantee to freeze the
   * NameNode with SIGSTOP before another takes over, so the controller must be able to do that.
   */
  get canOffer(): boolean {
    const { phase, hasFreezeFailed } = this.state
    return (phase === 'kept' || phase === 'frozen') && !hasFreezeFailed
  }

  step(input: LeaseInput, now: number): readonly LeaseEffect[] {
    const effects = this.#effects.begin()
    this.#now = now
    this.#isPaused = input.isPaused
    this.#noticeSuspension(input.wallMs - now)
    this.#noticeStall()
    this.#on(input)
    this.#advance()
    return effects
  }

  #on(input: LeaseInputBody): void {
    switch (input.kind) {
      case 'tick':
      case 'findingProcess':
        return
      case 'lockLost':
        this.state.holdsLock = false
        return
      case 'held':
        return this.#onHeld(input.identity, input.stage)
      case 'released':
        return this.#release('it is not active')
      case 'restored':
        return this.#onRestored(input.record, input.isStopped)
      case 'recorded':
        return this.#onRecorded(input.problem)
      case 'breadcrumbChanged':
        return this.#renewSoon()
      case 'epochAnswered':
        return this.#onEpochAnswered(input)
      case 'renewalEnded':
        return this.#onRenewalEnded(input.id, input.result)
      case 'ownState':
        return this.#onOwnState(input.id, input.state)
      case 'anotherActive':
        return this.#advanceTakeover('breadcrumbMoved', 'anotherActive')
      case 'editsSampled':
        return this.#onEditsSampled(input.hasUnsyncedEdits)
      case 'freezeChecked':
        return this.#onFreezeChecked(input.askedMs, input.check)
      case 'clientsChecked':
        return this.#onClientsChecked(input)
      case 'signalled':
        return this.#onSignalled(input.signal, input.outcome)
      default:
        return unreachable(input)
    }
  }

  /**
   * Runs after each input, and performs the actions that are due, such as freezing the NameNode.
   */
  #advance(): void {
    const s = this.state
    if (this.#now >= this.#freezeAtMs) this.#freeze()
    if (s.phase === 'frozen') this.#killIfJustified({})
    if (this.#now >= s.signalMs) this.#signal(s.phase === 'killing' ? 'kill' : 'stop')
    if (this.#now >= s.roundMs) this.#startRound()
    if (this.#now >= this.#renewAtMs) this.#renew()
  }

  // The methods below detect that the controller itself did not run for a while.

  /**
   * Detects that the host was suspended. The monotonic clock stands still during a suspension, so
   * the wall clock appears to jump ahead. The lease is measured on the monotonic clock and may have
   * run out unnoticed. The controller therefore treats it as expired, and ignores the answers to
   * requests from before the suspension.
   */
  #noticeSuspension(aheadMs: number): void {
    const s = this.state
    const hasJumped = s.wallAheadMs !== null && aheadMs > s.wallAheadMs + WALL_JUMP_MS_MAX
    s.wallAheadMs = aheadMs
    if (!hasJumped) return
    s.evidenceMs = -Infinity
    this.#dropRequests()
  }

  /**
   * Detects that this controller was stalled for longer than the lease time. It then missed the
   * moment to freeze its NameNode with SIGSTOP, and the roles may have changed since. So the
   * controller forgets what it knew of the NameNode's state, and queries it before any freeze.
   */
  #noticeStall(): void {
    const s = this.state
    const lapsedMs = s.evidenceMs + this.#settings.leaseMs + LEASE_MARGIN_MS
    if (s.phase !== 'kept') return
    // After another stall during the wait, the NameNode's answer may have arrived and be unread.
    if (s.mustAskFirst && this.#now > s.roundMs + this.#intervalMs / 2) this.#waitForAnswer()
    if (s.mustAskFirst || this.#now <= lapsedMs) return
    s.answerDueMs = this.#now + this.#answerWaitMs
    s.mustAskFirst = true
    s.isKnownActive = false
    s.isBaselineProof = false
    s.ownStateId = 0
    s.roundMs = this.#now
    this.#dropRequests()
  }

  #dropRequests(): void {
    this.state.probes = []
    this.state.renewal = null
  }

  // The methods below start the lease when our NameNode takes the active role, and end it again.

  #onHeld(identity: ProcessIdentity, stage: RoleStage): void {
    const s = this.state
    if (s.identity === null || !isSameProcess(s.identity, identity)) {
      this.#reset()
      enterPhase(PHASES, s, 'preparing')
      s.identity = identity
      s.epochs = this.#noEpochs()
      s.roundMs = this.#now
    }
    if (s.phase === 'killing') return
    s.stage = stage
    s.holdsLock = true
    s.takeover = 'unknown'
    // The controller's lease is valid for only one version of the breadcrumb. The breadcrumb may
    // have been rewritten since the last renewal, so renew the lease.
    this.#renewSoon()
    if (stage === 'active') return this.#onSeenActive()
    s.isKnownActive = false
    s.isBaselineProof = false
  }

  /**
   * Called when our NameNode is seen active. It may have raised the epoch on the JournalNodes when
   * it became active, so the epochs that they reported earlier may be out of date. The controller
   * discards those epochs and asks the JournalNodes again at once.
   */
  #onSeenActive(): void {
    const s = this.state
    if (s.isKnownActive) return
    s.isKnownActive = true
    s.epochs = this.#noEpochs()
    s.roundMs = this.#now
    this.#dropRequests()
  }

  #onRestored({ identity, epochs, frozenInWriteAt }: LeaseRecord, isStopped: boolean): void {
    const s = this.state
    enterPhase(PHASES, s, 'kept')
    s.identity = identity
    s.wasOffered = true
    s.epochs = this.#noEpochs()
    // Use the epochs from the lease file only if the number of JournalNodes is still the same. The
    // configuration may have changed since the file was written.
    s.baseline = epochs.length === s.epochs.length ? epochs : this.#noEpochs()
    s.evidenceMs = this.#now - this.#freezeAfterMs + RESTORED_GRACE_MS
    s.roundMs = this.#now
    s.mustAskFirst = !isStopped
    this.#waitForAnswer()
    if (!isStopped) return
    s.hasUnsyncedEdits = frozenInWriteAt !== undefined
    const frozenMs = (frozenInWriteAt ?? Infinity) - (s.wallAheadMs ?? 0)
    this.#freeze(Math.min(frozenMs, this.#now))
  }

  #onRecorded(problem: string | undefined): void {
    const s = this.state
    if (!s.isRecording) return
    s.isRecording = false
    if (problem !== undefined) return this.#prepareAgainLater(problem)
    // No other controller can rely on the lease before the lease znode is written. So it is safe to
    // count the lease time from now.
    enterPhase(PHASES, s, 'kept')
    s.evidenceMs = this.#now
  }

  #prepareAgainLater(problem: string): void {
    const s = this.state
    if (s.phase === 'frozen') this.#thaw('no other controller can rely on its lease')
    enterPhase(PHASES, s, 'preparing')
    s.epochs = this.#noEpochs()
    s.roundMs = this.#now + PREPARE_AGAIN_MS
    this.#dropRequests()
    this.#reportStanding(problem)
  }

  #release(reason: string): void {
    if (this.state.phase === 'frozen') this.#thaw(reason)
    this.#forget()
  }

  #forget(): void {
    if (this.state.phase === 'off') return
    this.#reset()
    this.#effects.emit({ kind: 'record', record: undefined })
  }

  #reset(): void {
    const { lastId, wallAheadMs } = this.state
    Object.assign(this.state, initialState(), { lastId, wallAheadMs })
  }

  #setBaseline(epochs: Epochs): void {
    this.state.baseline = epochs
    this.#record()
  }

  #record(): void {
    const {
      identity,
      baseline: epochs,
      phase,
      hasUnsyncedEdits,
      frozenMs,
      wallAheadMs,
    } = this.state
    assert(
      identity !== null,
      'the process of the NameNode must be known before its epochs are stored',
    )
    const write = phase === 'frozen' &&
      hasUnsyncedEdits && { frozenInWriteAt: Math.round(frozenMs + (wallAheadMs ?? 0)) }
    this.#effects.emit({ kind: 'record', record: { identity, epochs, ...write } })
  }

  // The methods below extend the lease. They ask the JournalNodes and ZooKeeper to confirm that no
  // other controller is taking over.

  #startRound(): void {
    const s = this.state
    const id = this.#nextId()
    const probe = { id, sentMs: this.#now, epochs: this.#noEpochs() }
    s.probes = [...s.probes.slice(1 - PROBES_MAX), probe]
    s.roundMs = this.#now + this.#intervalMs
    this.#effects.emit({ kind: 'askEpochs', id })
    if (s.phase === 'frozen' && s.identity !== null) {
      const { identity, hasUnsyncedEdits } = s
      this.#effects.emit({ kind: 'checkFreeze', identity, hasUnsyncedEdits, askedMs: this.#now })
      this.#effects.emit({ kind: 'checkClients', identity: s.identity })
    }
    if (s.phase !== 'kept') return
    if (s.takeover === 'breadcrumbMoved') this.#effects.emit({ kind: 'askOthers' })
    // Schedule one more round of requests just before the NameNode would be frozen with SIGSTOP. If
    // the NameNode has stepped down by then, that round shows it, and no freeze is needed.
    const lastChanceMs = this.#freezeAtMs - this.#settings.leaseMs / 32
    if (lastChanceMs > this.#now) s.roundMs = Math.min(s.roundMs, lastChanceMs)
    const isStateInDoubt = s.mustAskFirst || (s.stage === 'active' && !s.isKnownActive)
    if (!isStateInDoubt && this.#now < this.#evidenceOldMs) return
    this.#askOwnState()
    // A frozen NameNode cannot say whether it has unsynced edits, so ask while it still runs.
    this.#effects.emit({ kind: 'sampleEdits' })
  }

  #onEpochAnswered(input: Extract<LeaseInputBody, { kind: 'epochAnswered' }>): void {
    const s = this.state
    const probe = s.probes.find(({ id }) => id === input.id)
    if (probe === undefined) return
    probe.epochs[input.journalNode] = input.epoch
    s.epochs[input.journalNode] = input.epoch
    if (s.phase === 'preparing') return this.#recordFirstBaseline()
    this.#concludeTakeover(probe.epochs)
    if (!isUnchangedAtMajority(s.baseline, probe.epochs)) return
    s.isBaselineProof = s.isKnownActive
    this.#onEvidence(probe.sentMs)
  }

  /**
   * Stores the first promised epochs that the JournalNodes report as the baseline, with which later
   * epochs are compared. This is safe because our lease znode has not been written yet. So no other
   * controller can have raised these epochs in a takeover that relies on our lease.
   */
  #recordFirstBaseline(): void {
    const s = this.state
    if (s.isRecording || majorityEpoch(s.epochs) === undefined) return
    s.isRecording = true
    s.isBaselineProof = s.isKnownActive
    this.#setBaseline([...s.epochs])
  }

  #renewSoon(): void {
    const s = this.state
    s.renewal = null
    s.renewedMs = -Infinity
    s.renewMs = -Infinity
  }

  /** The time at which the controller next renews its lease by writing the lease znode. */
  get #renewAtMs(): number {
    const s = this.state
    const isGuarding = s.phase === 'kept' || s.phase === 'frozen'
    if (!isGuarding || s.stage === 'writingBreadcrumb') return Infinity
    // A busy ZooKeeper may answer late. So while a renewal of the lease is pending, no second one
    // is sent until an answer to the first would be too late to extend the lease.
    const earliestMs = s.renewal === null ? s.renewMs : s.renewal.sentMs + this.#freezeAfterMs
    const hasNewEpochs = s.epochs.some((epoch, at) => epoch !== null && epoch !== s.baseline[at])
    const neededMs = Math.min(this.#evidenceOldMs, s.renewedMs + RENEWAL_INTERVAL_MS)
    return hasNewEpochs ? earliestMs : Math.max(earliestMs, neededMs)
  }

  #renew(): void {
    const s = this.state
    const id = this.#nextId()
    s.renewal = { id, sentMs: this.#now, epochs: [...s.epochs] }
    s.renewMs = this.#now + this.#intervalMs
    this.#effects.emit({ kind: 'renew', id, isOffered: this.canOffer })
  }

  #onRenewalEnded(id: number, result: RenewalResult): void {
    const s = this.state
    const { renewal } = s
    if (renewal?.id !== id) return
    s.renewal = null
    switch (result.outcome) {
      case 'renewed':
        return this.#onRenewed(renewal)
      case 'replaced':
        this.#advanceTakeover('unknown', 'breadcrumbMoved')
        return this.#killIfJustified({ successorId: result.successorId })
      case 'refused':
        if (s.wasOffered) return this.#reportStanding(result.problem)
        return this.#prepareAgainLater(result.problem)
      case 'unknown':
        return
      default:
        return unreachable(result)
    }
  }

  #onRenewed({ sentMs, epochs }: Renewal): void {
    const s = this.state
    s.renewedMs = sentMs
    s.takeover = 'unknown'
    s.wasOffered = true
    // The successful renewal shows that no other controller was taking over. So no other controller
    // had raised the JournalNodes' epochs that were known when the renewal was sent. Those epochs
    // become the baseline for later comparisons.
    const merged = epochs.map((epoch, at) => epoch ?? s.baseline[at] ?? null)
    if (merged.some((epoch, at) => epoch !== s.baseline[at])) this.#setBaseline(merged)
    if (majorityEpoch(epochs) !== undefined) s.isBaselineProof = s.isKnownActive
    // Our NameNode raised the JournalNodes' epoch when it became active, but the stored epochs
    // (`baseline`) are still the old ones. Until they are updated, the JournalNodes' answers look
    // like a takeover and cannot extend the lease. Only a successful write of the lease znode
    // updates them, so write that znode again at once.
    else if (s.isKnownActive && !s.isBaselineProof) s.renewMs = this.#now
    this.#onEvidence(sentMs)
    if (!s.hasFreezeFailed) this.#reportStanding('')
  }

  #onEvidence(sentMs: number): void {
    const s = this.state
    s.evidenceMs = Math.max(s.evidenceMs, sentMs)
    // An answer extends the lease from the time at which its request was sent. Ignore the answer if
    // it took so long that this extension has already run out.
    if (this.#now >= sentMs + this.#freezeAfterMs) return
    s.mustAskFirst = false
    s.waitingClients = null
    if (s.phase !== 'frozen') s.hasUnsyncedEdits = false
    else if (sentMs >= s.frozenMs) {
      s.heldBackSinceMs = Math.min(s.heldBackSinceMs, this.#now)
      if (this.#whenSafe === 'now') this.#thaw('it was not replaced')
    }
  }

  // The methods below find out whether the NameNode was frozen in the middle of a write.

  #onEditsSampled(hasUnsyncedEdits: boolean): void {
    if (this.state.phase === 'kept') this.state.hasUnsyncedEdits = hasUnsyncedEdits
    else if (hasUnsyncedEdits) this.#onFrozenInWrite()
  }

  #onFreezeChecked(askedMs: number, check: FreezeCheck): void {
    const s = this.state
    if (s.phase !== 'frozen' || askedMs < s.frozenMs) return
    s.check = check
    // A NameNode that is becoming active calls the JournalNodes too, but has accepted no change.
    const isWriting = s.stage === 'active' && showsWrite(check, this.#settings.journalNodeCount)
    if (isWriting) this.#onFrozenInWrite()
  }

  #onFrozenInWrite(): void {
    const s = this.state
    if (s.phase !== 'frozen' || s.hasUnsyncedEdits) return
    s.hasUnsyncedEdits = true
    this.#record()
  }

  get #whenSafe(): ReturnType<typeof whenSafeToContinue> {
    const { hasUnsyncedEdits, check, frozenMs, heldBackSinceMs } = this.state
    const outageMs = this.#now - frozenMs + this.#freezeAfterMs
    const heldBackMs = this.#now - heldBackSinceMs
    return whenSafeToContinue({ ...this.#settings, hasUnsyncedEdits, check, outageMs, heldBackMs })
  }

  // The methods below ask our NameNode for its HA state, so that a standby is not frozen.

  #askOwnState(): void {
    const s = this.state
    if (s.ownStateId !== 0) return
    s.ownStateId = this.#nextId()
    this.#effects.emit({ kind: 'askOwnState', id: s.ownStateId })
  }

  #waitForAnswer(): void {
    const s = this.state
    s.answerDueMs = Math.max(s.answerDueMs, this.#now + this.#answerWaitMs)
  }

  #onOwnState(id: number, state: ReportedState): void {
    const s = this.state
    if (id !== s.ownStateId) return
    s.ownStateId = 0
    // A request that fails, for example at the login, says nothing about the NameNode.
    if (state === 'unknown') return this.#waitForAnswer()
    if (state === 'active') {
      s.mustAskFirst = false
      s.takeover = 'unknown'
    }
    if (s.stage === 'active') {
      if (state === 'active') this.#onSeenActive()
      if (state === 'inactive') this.#release('it is not active')
    } else if (state === 'inactive' && !s.holdsLock && s.phase === 'kept') {
      // The controller lost the lock while it was making the NameNode active. The NameNode is not
      // active now, but may still carry out a pending transitionToActive, so the lease is kept. A
      // standby must not be frozen with SIGSTOP, so query the state again before a freeze.
      s.mustAskFirst = true
      s.answerDueMs = Infinity
    }
  }

  /** Only epochs that are requested after this step can conclude the proof, so it asks again. */
  #advanceTakeover(from: Takeover, to: Takeover): void {
    const s = this.state
    if (s.phase !== 'kept' || s.isKnownActive || s.takeover !== from) return
    s.takeover = to
    s.probes = []
    s.roundMs = this.#now
  }

  #concludeTakeover(epochs: Epochs): void {
    const s = this.state
    if (s.takeover === 'unknown') return
    const raiseCount = s.takeover === 'anotherActive' ? 1 : 0
    if (isRaisedAtMost(raiseCount, s.baseline, epochs)) s.takeover = 'withoutLease'
  }

  // The methods below freeze (SIGSTOP), resume (SIGCONT) and kill (SIGKILL) the NameNode.

  #freeze(sinceMs = this.#now): void {
    const s = this.state
    enterPhase(PHASES, s, 'frozen')
    s.frozenMs = sinceMs
    s.check = null
    s.heldBackSinceMs = Infinity
    s.isFreezeVerified = false
    s.waitingClients = null
    s.roundMs = this.#now
    this.#signal('stop')
    if (s.hasUnsyncedEdits) this.#record()
  }

  #thaw(reason: string): void {
    const s = this.state
    enterPhase(PHASES, s, 'kept')
    s.signalMs = Infinity
    this.#signal('continue')
    if (s.hasUnsyncedEdits) this.#record()
    s.hasUnsyncedEdits = false
    if (s.isFreezeVerified) this.#report('thawed', reason, this.#frozenForMs)
  }

  #onClientsChecked(input: Extract<LeaseInputBody, { kind: 'clientsChecked' }>): void {
    const s = this.state
    if (s.phase !== 'frozen') return
    const check = { nowMs: this.#now, gapMsMax: this.#settings.leaseMs }
    s.waitingClients = input.areWaiting ? addCheck(s.waitingClients, check) : null
    if (s.waitingClients === null) return
    const waitingMs = this.#now - s.waitingClients.sinceMs
    this.#killIfJustified({ clients: { waitingMs, isAnotherActive: input.isAnotherActive } })
  }

  /**
   * Kills the NameNode, which is frozen with SIGSTOP, if `reasonToKill` finds a reason. `news`
   * holds facts that were just learned. They are not stored, because they may soon be out of date.
   */
  #killIfJustified(news: FrozenFacts): void {
    const s = this.state
    if (s.phase !== 'frozen') return
    const newerEpoch = s.isBaselineProof ? newerEpochAtMajority(s.baseline, s.epochs) : undefined
    const frozen = { ...news, newerEpoch, cannotContinue: this.#whenSafe === 'never' }
    const reason = reasonToKill({ isPaused: this.#isPaused, frozen })
    if (reason === undefined) return
    enterPhase(PHASES, s, 'killing')
    s.killReason = reason
    s.roundMs = Infinity
    this.#dropRequests()
    this.#signal('kill')
  }

  /**
   * Sends a signal to the NameNode. SIGSTOP is repeated for as long as the NameNode has to stay
   * frozen, because any other program could send SIGCONT.
   */
  #signal(signal: LeaseSignal): void {
    const s = this.state
    assert(s.identity !== null, 'the process of the NameNode must be known before a signal is sent')
    if (signal !== 'continue') s.signalMs = this.#now + this.#settings.leaseMs / 40
    this.#effects.emit({ kind: 'signal', signal, identity: s.identity })
  }

  #onSignalled(signal: LeaseSignal, outcome: SignalOutcome): void {
    const s = this.state
    if (s.phase === 'off') return
    if (outcome === 'gone') return this.#forget()
    if (outcome === 'refused') {
      return this.#onFreezeFailed('this controller is no longer allowed to send it signals')
    }
    if (signal === 'stop' && s.phase === 'frozen') return this.#onStopSent(outcome === 'stopped')
    if (signal !== 'kill') return
    this.#report('ended', s.killReason, this.#frozenForMs)
    this.#forget()
  }

  #onStopSent(wasStopped: boolean): void {
    const s = this.state
    if (wasStopped && !s.isFreezeVerified) {
      s.isFreezeVerified = true
      s.hasFreezeFailed = false
      this.#report('frozen', NO_EVIDENCE, Math.round(this.#now - s.evidenceMs))
    } else if (!wasStopped && s.isFreezeVerified) {
      this.#report('frozen', 'another program had continued it, so it was frozen again')
    } else if (!wasStopped && this.#frozenForMs >= this.#settings.leaseMs) {
      this.#onFreezeFailed('it keeps running after SIGSTOP')
    }
  }

  #onFreezeFailed(cause: string): void {
    const s = this.state
    if (s.hasFreezeFailed) return
    s.hasFreezeFailed = true
    this.#renewSoon()
    this.#reportStanding(
      `the NameNode (process ${s.identity?.pid}) could not be frozen, because ${cause}. If another ` +
        'NameNode is active, stop this one now. Run `baton check` on this host to find the cause',
    )
  }

  // The methods below report events about the lease and compute its deadlines.

  /**
   * Emits an event when the controller starts or stops offering its lease, or when the reason
   * changes. `problem` says why no lease is offered, and is empty if one is offered.
   */
  #reportStanding(problem: string): void {
    if (problem === this.state.problem) return
    this.state.problem = problem
    this.#report(problem === '' ? 'kept' : 'problem', problem)
  }

  #report(what: LeaseNews, text: string, durationMs = 0): void {
    this.#effects.emit({ kind: 'report', what, text, durationMs })
  }

  #nextId(): number {
    return (this.state.lastId += 1)
  }

  #noEpochs(): (number | null)[] {
    return new Array<null>(this.#settings.journalNodeCount).fill(null)
  }

  get #intervalMs(): number {
    return this.#settings.leaseMs / 4
  }

  /**
   * The time by which an answer from the JournalNodes should normally have extended the lease. If
   * nothing has extended it by then, the controller renews the lease through ZooKeeper.
   */
  get #evidenceOldMs(): number {
    return this.state.evidenceMs + 1.5 * this.#intervalMs
  }

  /**
   * How long the NameNode may run after the last confirmation that no other controller is taking
   * over. It is then frozen with SIGSTOP. This is only 7/8 of the lease time, so that the freeze is
   * still in time if the timer fires late.
   */
  get #freezeAfterMs(): number {
    return (this.#settings.leaseMs * 7) / 8
  }

  /** How long a controller that was stalled or restarted waits for the state of its NameNode. */
  get #answerWaitMs(): number {
    return this.#settings.leaseMs / 2
  }

  get #freezeAtMs(): number {
    const s = this.state
    if (s.phase !== 'kept' || s.takeover === 'withoutLease') return Infinity
    const expiryMs = s.evidenceMs + this.#freezeAfterMs
    return s.mustAskFirst ? Math.max(expiryMs, s.answerDueMs) : expiryMs
  }

  get #frozenForMs(): number {
    return Math.round(this.#now - this.state.frozenMs)
  }
}

export function isSameProcess(a: ProcessIdentity, b: ProcessIdentity): boolean {
  return a.pid === b.pid && a.startTicks === b.startTicks && a.bootId === b.bootId
}
