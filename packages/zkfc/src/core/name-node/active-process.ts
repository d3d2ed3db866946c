import type { InputBody, ProcessIdentity } from '../inputs-and-effects.ts'
import type { FailoverSettings } from '../settings.ts'
import type { StepContext } from '../step-context.ts'

/*
 * Identifies the process of the active NameNode, and later proves that it is gone. The process is
 * recorded before it becomes active, because only a process that was identified while it ran can be
 * frozen or proven gone. It is recorded at these moments:
 *
 * - The lock was won. The process answered on the health connection and is activated next.
 * - The activation was confirmed. The process has just answered transitionToActive.
 * - A restarted controller resumes the role, or a report arrives while no process is recorded. The
 *   process answered getServiceStatus with `active` on the health connection.
 *
 * A process is recorded only while the health connection on which it answered is open, because
 * another process may take the ports afterwards. A search that is still running when the connection
 * ends is discarded. An earlier record stays valid until a new connection is answered.
 *
 * A search walks through all of /proc, so it is repeated at once only one time. Later attempts are
 * rare but never end, because the cause may pass: a child process can briefly share the socket.
 */
const QUICK_SEARCHES_MAX = 2
const SEARCH_AGAIN_MS = 30_000
const EVIDENCE_PAUSE_MS = 10
/** A loaded host may run the last check of a proof this much later than it is due. */
const LATE_CHECK_MS_MAX = 3000

interface Proof {
  /** The process must be gone by this time. Only a check from then on can show that it is not. */
  untilMs: number
  /** The id of the pending check, or 0. */
  waiting: number
  askedMs: number
  retryMs: number
}

interface ActiveProcessState {
  /** True if the health connection is open and the NameNode has answered on it. */
  isLinked: boolean
  identity: ProcessIdentity | null
  /** The id of the running search for the NameNode's process, or 0 if no search is running. */
  recordingId: number
  /** How often the NameNode's process was searched for since the health connection opened. */
  searchCount: number
  /** The time at which the last search for the NameNode's process began. */
  searchedMs: number
  /** Set while the controller tries to prove that the process is gone. */
  proof: Proof | null
  /** The least time that a process gets to exit. It is 0 until the controller stops. */
  patienceMs: number
}

/** True if a NameNode whose process has exited needs no fencing. */
export function provesExit({ sharedEditsFenced, processEvidenceMs }: FailoverSettings): boolean {
  return sharedEditsFenced && processEvidenceMs > 0
}

export class ActiveProcess {
  private readonly state: ActiveProcessState = {
    isLinked: false,
    identity: null,
    recordingId: 0,
    searchCount: 0,
    searchedMs: 0,
    proof: null,
    patienceMs: 0,
  }
  readonly #settings: FailoverSettings
  readonly #context: StepContext

  constructor(settings: FailoverSettings, context: StepContext) {
    this.#settings = settings
    this.#context = context
  }

  get identity(): ProcessIdentity | null {
    return this.state.identity
  }

  get isSearching(): boolean {
    return this.state.recordingId !== 0
  }

  get isProving(): boolean {
    return this.state.proof !== null
  }

  /**
   * Starts a search for the NameNode's process, unless the process is known or a search is running.
   * After two failed searches, it searches only every `SEARCH_AGAIN_MS`.
   */
  record(): void {
    const s = this.state
    if (!s.isLinked || s.identity !== null || s.recordingId !== 0) return
    const { now } = this.#context
    if (s.searchCount >= QUICK_SEARCHES_MAX && now < s.searchedMs + SEARCH_AGAIN_MS) return
    s.searchedMs = now
    s.searchCount += 1
    s.recordingId = this.#context.nextId()
    this.#context.emit({ kind: 'recordProcess', id: s.recordingId })
  }

  onRecorded(input: Extract<InputBody, { kind: 'processRecorded' }>): void {
    const s = this.state
    if (input.id !== s.recordingId || input.id === 0) return
    s.recordingId = 0
    s.identity = input.identity ?? null
  }

  onSilent(): void {
    this.state.isLinked = false
  }

  onConnectionEnded(): void {
    this.state.isLinked = false
    // Discard a running search for the NameNode's process. Now that the connection has ended, the
    // search could find a new process, and not the one that reported active.
    this.state.recordingId = 0
  }

  onConnectionNew(): void {
    const s = this.state
    s.isLinked = true
    // A new connection may lead to a restarted NameNode, so forget the recorded process.
    s.identity = null
    s.recordingId = 0
    s.searchCount = 0
  }

  /**
   * Starts checking that the NameNode's process has exited, which would make fencing unnecessary.
   * Returns false if that cannot be proven, or if the proof would not help. `wasKilled` is true if
   * this controller killed the process. The check then waits longer for the exit.
   */
  prove(wasKilled: boolean): boolean {
    const s = this.state
    const { processEvidenceMs, crumbDeleteMs } = this.#settings
    if (s.identity === null || !provesExit(this.#settings)) return false
    const limitMs = wasKilled ? Math.max(processEvidenceMs, crumbDeleteMs) : processEvidenceMs
    const { now } = this.#context
    const untilMs = now + Math.max(limitMs, s.patienceMs)
    s.proof = { untilMs, waiting: 0, askedMs: now, retryMs: Infinity }
    this.#ask(s.proof, s.identity)
    return true
  }

  /** In a planned stop, the NameNode gets as long to exit as it would get to step down. */
  onStopRequested(): void {
    const s = this.state
    s.patienceMs = this.#settings.gracefulFenceTimeoutMs
    if (s.proof === null) return
    s.proof.untilMs = Math.max(s.proof.untilMs, this.#context.now + s.patienceMs)
  }

  #ask(proof: Proof, identity: ProcessIdentity): void {
    proof.askedMs = this.#context.now
    proof.retryMs = Infinity
    proof.waiting = this.#context.nextId()
    this.#context.emit({ kind: 'proveGone', id: proof.waiting, identity })
  }

  stopProving(): void {
    this.state.proof = null
  }

  /**
   * Handles the result of checking whether the NameNode's process is gone. Returns undefined if the
   * check will be repeated, or if no such result was expected.
   */
  onEvidence(input: Extract<InputBody, { kind: 'evidence' }>): 'gone' | 'unproven' | undefined {
    const { proof, identity } = this.state
    const { now } = this.#context
    if (proof === null || input.id !== proof.waiting) return undefined
    proof.waiting = 0
    const pid = identity === null ? {} : { pid: identity.pid }
    this.#context.event({ kind: 'processEvidence', verdict: input.verdict, ...pid })
    if (input.verdict === 'gone') return 'gone'
    // A process that is exiting closes its sockets shortly before the kernel removes it. So if the
    // process still exists, check again after a short delay.
    proof.retryMs = now + EVIDENCE_PAUSE_MS
    return input.verdict === 'alive' && proof.askedMs < proof.untilMs ? undefined : 'unproven'
  }

  onTick(): 'unproven' | undefined {
    const { proof, identity } = this.state
    const { now } = this.#context
    if (proof === null || now < this.deadline) return undefined
    // Without an identity, a NameNode has answered on a new connection.
    if (identity === null || now >= proof.untilMs + LATE_CHECK_MS_MAX) return 'unproven'
    this.#ask(proof, identity)
    return undefined
  }

  get deadline(): number {
    const { proof } = this.state
    return proof === null ? Infinity : Math.min(proof.untilMs + LATE_CHECK_MS_MAX, proof.retryMs)
  }
}
