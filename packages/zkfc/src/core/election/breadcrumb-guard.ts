import type { ZkResult } from '../inputs-and-effects.ts'
import type { StepContext } from '../step-context.ts'
import type { ZkSession } from './zk-session.ts'

/**
 * The delay before a deleted breadcrumb is written again. `zkfc -formatZK -force` deletes the
 * znodes one by one, and fails if one of them reappears at once.
 */
const RESTORE_AFTER_MS = 500

interface Duty {
  readonly step: 'watch' | 'restore'
  /** The id of the pending request, or 0. */
  readonly id: number
  readonly dueMs: number
}

/**
 * Watches the breadcrumb while our NameNode is active, and writes it again if somebody deletes it.
 * Without the breadcrumb, the next controller would not fence our NameNode. Creating it is safe
 * even if this controller has just lost the lock. If the next controller has already written its
 * own breadcrumb, our `create` fails. Otherwise that controller reads ours and fences our NameNode.
 */
export class BreadcrumbGuard {
  /** `duty` is null while the breadcrumb is not guarded. */
  private readonly state: { duty: Duty | null } = { duty: null }
  readonly #context: StepContext
  readonly #session: ZkSession

  constructor(context: StepContext, session: ZkSession) {
    this.#context = context
    this.#session = session
  }

  get deadline(): number {
    return this.state.duty?.dueMs ?? Infinity
  }

  /** Runs after every input. `isNeeded` says that our active NameNode holds the role undisputed. */
  advance(isNeeded: boolean): void {
    const { duty } = this.state
    if (!isNeeded) this.state.duty = null
    else if (duty === null) this.#send('watch')
    else if (this.#context.now >= duty.dueMs) this.#send(duty.step)
  }

  /** Called when the watch has fired. `advance` sets it again. */
  onChanged(): void {
    // Our own `create` fires the watch before its reply arrives.
    const { duty } = this.state
    if (duty?.step === 'watch' || duty?.id === 0) this.state.duty = null
  }

  onReply(id: number, result: ZkResult): void {
    const { duty } = this.state
    if (duty?.id !== id) return
    if (duty.step === 'restore' && result.ok) {
      this.#context.event({ kind: 'breadcrumbWritten', cause: 'another client had deleted it' })
      return this.#send('watch')
    }
    const isMissing = duty.step === 'watch' && !result.ok && result.error === 'noNode'
    const dueMs = result.ok ? Infinity : this.#context.now + RESTORE_AFTER_MS
    this.state.duty = { step: isMissing ? 'restore' : 'watch', id: 0, dueMs }
  }

  #send(step: Duty['step']): void {
    const { handle, ownData: data } = this.#session
    const id = this.#context.nextId()
    this.state.duty = { step, id, dueMs: Infinity }
    const operation =
      step === 'watch'
        ? ({ op: 'exists', path: 'crumb', watch: true } as const)
        : ({ op: 'create', path: 'crumb', data } as const)
    this.#context.emit({ kind: 'zk', handle, id, operation })
  }
}
