import type { InputBody, ProcessIdentity } from './inputs-and-effects.ts'
import type { FailoverSettings } from './settings.ts'
import type { StepContext } from './step-context.ts'

/*
 * Which process is the active NameNode, and is it gone? Asked for before it becomes active, since only
 * what was recorded of the living one can later prove it gone, or be frozen.
 *
 * | the moment                            | why this process is the one that is active          |
 * | the lock was won                      | it answered on this very connection, and is told next |
 * | our activation is confirmed           | it answered transitionToActive a moment ago         |
 * | the role is taken up again, or a      | it answered getServiceStatus with active, on this   |
 * |   report comes while none is recorded |   very connection                                   |
 *
 * All of it only while the health connection stands that the process answered on: between its end
 * and the first answer on the next one another process may have taken the ports. A look that was
 * still under way at the end is void, what was recorded before stays good until another answers.
 * A search walks through all of /proc, so it is repeated at once only one time. Later attempts are
 * rare but never end, because the cause may pass: a child process can briefly share the socket.
 */
const QUICK_SEARCHES_MAX = 2
const SEARCH_AGAIN_MS = 30_000
const EVIDENCE_PAUSE_MS = 10

export interface ActiveProcessState {
  /** The health connection stands and the NameNode answered on it. */
  isLinked: boolean
  identity: ProcessIdentity | null
  /** Of the look that is under way; 0: none. */
  recordingId: number
  /** How often the process was looked for on this connection. */
  lookCount: number
  /** When the last search began. */
  searchedMs: number
  /** Its end is being proven. */
  proof: { readonly untilMs: number; waiting: number; retryMs: number } | null
}

export class ActiveProcess {
  readonly state: ActiveProcessState = {
    isLinked: false,
    identity: null,
    recordingId: 0,
    lookCount: 0,
    searchedMs: 0,
    proof: null,
  }
  readonly #settings: FailoverSettings
  readonly #context: StepContext

  constructor(settings: FailoverSettings, context: StepContext) {
    this.#settings = settings
    this.#context = context
  }

  /** Looks for the process, unless it is known, being looked for, or was recently not found twice. */
  record(): void {
    const s = this.state
    if (!s.isLinked || s.identity !== null || s.recordingId !== 0) return
    const { now } = this.#context
    if (s.lookCount >= QUICK_SEARCHES_MAX && now < s.searchedMs + SEARCH_AGAIN_MS) return
    s.searchedMs = now
    s.lookCount += 1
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
    // What is found from here on may be another process than the one that answered active.
    this.state.recordingId = 0
  }

  onConnectionNew(): void {
    const s = this.state
    s.isLinked = true
    // Perhaps another process: what was recorded of the former proves nothing about it.
    s.identity = null
    s.recordingId = 0
    s.lookCount = 0
  }

  /**
   * Begins to prove it gone; false where that cannot be, or would prove nothing. `isEnded`: we sent
   * the signal ourselves, so the proof will come: it is worth a wait.
   */
  prove(isEnded: boolean): boolean {
    const s = this.state
    const { sharedEditsFenced, processEvidenceMs, crumbDeleteMs } = this.#settings
    if (s.identity === null || !sharedEditsFenced || processEvidenceMs <= 0) return false
    const limitMs = isEnded ? Math.max(processEvidenceMs, crumbDeleteMs) : processEvidenceMs
    s.proof = { untilMs: this.#context.now + limitMs, waiting: 0, retryMs: Infinity }
    this.#ask()
    return true
  }

  #ask(): void {
    const { proof, identity } = this.state
    if (proof === null || identity === null) return
    proof.waiting = this.#context.nextId()
    proof.retryMs = Infinity
    this.#context.emit({ kind: 'proveGone', id: proof.waiting, identity })
  }

  stopProving(): void {
    this.state.proof = null
  }

  /** `undefined`: it is asked again, or the answer was not awaited. */
  onEvidence(input: Extract<InputBody, { kind: 'evidence' }>): 'gone' | 'unproven' | undefined {
    const { proof, identity } = this.state
    const { now } = this.#context
    if (proof === null || input.id !== proof.waiting) return undefined
    proof.waiting = 0
    const pid = identity === null ? {} : { pid: identity.pid }
    this.#context.event({ kind: 'processEvidence', verdict: input.verdict, ...pid })
    if (input.verdict === 'gone' && now < proof.untilMs) return 'gone'
    // The process may be about to end: its sockets close before the kernel has removed it.
    proof.retryMs = now + EVIDENCE_PAUSE_MS
    return input.verdict === 'alive' && proof.retryMs < proof.untilMs ? undefined : 'unproven'
  }

  onTick(): 'unproven' | undefined {
    const { proof } = this.state
    const { now } = this.#context
    if (proof === null) return undefined
    if (now >= proof.untilMs) return 'unproven'
    if (now >= proof.retryMs) this.#ask()
    return undefined
  }

  get deadline(): number {
    const { proof } = this.state
    return proof === null ? Infinity : Math.min(proof.untilMs, proof.retryMs)
  }
}
