import { EVIDENCE_VALID_MS, isSilent } from '../lease/lease-as-fence.ts'
import { POLL_MS } from './fencing-context.ts'
import type { FencingContext } from './fencing-context.ts'
import type { Answered } from './fencing-messages.ts'

/** A silent host is checked so often that its silence is always recent. */
const SILENCE_POLL_MS = 100

interface WatchState {
  /** True if the request to step down could not connect. */
  wasUnreachable: boolean
  /** True if the host was silent while that request was pending. */
  wasSilent: boolean
  /** The time at which the NameNode last answered a request, or failed to. */
  evidenceMs: number
  /** `reachable` means that it has not received the request to step down, but now would. */
  comeback: 'reachable' | 'inactive' | undefined
}

const UNSEEN: Readonly<WatchState> = {
  wasUnreachable: false,
  wasSilent: false,
  evidenceMs: -Infinity,
  comeback: undefined,
}

/**
 * Watches the old NameNode and its host during one attempt to fence. Without this, `sshfence` would
 * wait up to 30 s for a host behind a network outage, and then kill a healthy NameNode.
 */
export class OldActiveWatch {
  private readonly state: WatchState = { ...UNSEEN }
  readonly #context: FencingContext

  constructor(context: FencingContext) {
    this.#context = context
  }

  reset(): void {
    Object.assign(this.state, UNSEEN)
  }

  get wasUnreachable(): boolean {
    return this.state.wasUnreachable || this.state.wasSilent
  }

  /** Present if a new request to step down would make fencing unnecessary. */
  get comeback(): WatchState['comeback'] {
    return this.state.comeback
  }

  /** What the last check of the host has found. Silence soon becomes `unknown` again. */
  get host(): 'silent' | 'answers' | 'unknown' {
    const { answers, now } = this.#context
    if (answers.oldHost === undefined) return 'unknown'
    if (!isSilent(answers.oldHost)) return 'answers'
    return now - answers.oldHost.atMs < EVIDENCE_VALID_MS ? 'silent' : 'unknown'
  }

  get isPortClosed(): boolean {
    return this.#context.answers.oldHost?.nameNodePort === 'refuses'
  }

  get isEvidenceFresh(): boolean {
    return this.host === 'silent' || this.#context.now - this.state.evidenceMs < EVIDENCE_VALID_MS
  }

  pollHost(): void {
    this.#context.poll('oldHost', this.host === 'answers' ? POLL_MS : SILENCE_POLL_MS)
  }

  pollNameNode(): void {
    if (this.#context.isDue(this.state.evidenceMs + POLL_MS)) this.#context.poll('oldState', 0)
  }

  /** Called when an outage has ended that may also have hidden the old host. */
  forgetEvidence(): void {
    this.#context.forget('oldHost')
    this.forgetNameNode()
  }

  /** Discards the NameNode's last answer, and the pending question. */
  forgetNameNode(): void {
    this.state.evidenceMs = -Infinity
    this.#context.forget('oldState')
  }

  onAnswered({ request, answer }: Answered): void {
    const s = this.state
    const context = this.#context
    // After a new epoch, the NameNode would exit if it stepped down.
    const canWrite = !context.wasSent('raiseEpoch')
    if (request === 'stepDown') {
      s.wasUnreachable = answer.isUnreachable === true
    } else if (request === 'oldState') {
      s.evidenceMs = context.now
      if (answer.ok && answer.state !== 'active') s.comeback = 'inactive'
      else if (answer.ok) s.comeback = this.wasUnreachable && canWrite ? 'reachable' : undefined
    } else if (request === 'oldHost' && isSilent(answer)) {
      s.wasSilent ||= context.isPending('stepDown')
      s.comeback = undefined
    } else if (request === 'oldHost' && answer.nameNodePort === 'accepts') {
      // A frozen or busy NameNode gives no answer, but its port shows that the host is back.
      if (s.wasSilent && canWrite) s.comeback ??= 'reachable'
    }
  }

  /** A failure to connect is no fresh evidence, because its last packet may be seconds old. */
  onStepDownFailed(): void {
    if (!this.wasUnreachable) this.state.evidenceMs = this.#context.now
  }
}
