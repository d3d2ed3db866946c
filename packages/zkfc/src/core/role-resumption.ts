import { sameBytes } from '@baton/runtime'
import type { ZkResult } from './inputs-and-effects.ts'
import type { StepContext } from './step-context.ts'
import { codeOf } from './zk-session.ts'
import type { SessionLender, SessionUser, ZkSession } from './zk-session.ts'

/*
 * A restarted controller takes its session up again, and keeps the role.
 *
 *   resumeSync -> resumeLock -> resumeCrumb -> resumeHold -> (proven)
 *
 * It is kept only if, after `sync`, the lock is this session's with our bytes, the breadcrumb holds
 * our bytes, and the first health verdict is healthy before the session's time-out has passed. Then
 * the NameNode is asked nothing. If it reports another state than active (it was restarted too), the
 * lock is still ours and the ordinary activation follows. In every other case the old session is
 * closed and a new one begins; the breadcrumb stays.
 *
 * Without a boot id (no `/proc`) a stored session is not taken up: nothing would tell a restart of the
 * controller from one of the host.
 */
export class RoleResumption implements SessionUser {
  phase: 'resumeSync' | 'resumeLock' | 'resumeCrumb' | 'resumeHold' = 'resumeSync'
  readonly #context: StepContext
  readonly #elector: SessionLender & { onRoleProven(): void }
  readonly #session: ZkSession
  readonly #untilMs: number

  constructor(
    context: StepContext,
    elector: SessionLender & { onRoleProven(): void },
    untilMs: number,
  ) {
    this.#context = context
    this.#elector = elector
    this.#session = elector.session
    this.#untilMs = untilMs
  }

  get deadline(): number {
    return this.phase === 'resumeHold' ? this.#untilMs : Infinity
  }

  start(): void {
    this.phase = 'resumeSync'
    this.#session.ask({ op: 'sync', path: 'lock' })
  }

  onTick(): void {
    this.#fail('the NameNode was not healthy within the session time-out')
  }

  onAnswerLost(): void {
    this.start()
  }

  onReply(result: ZkResult): void {
    switch (this.phase) {
      case 'resumeSync':
        if (!result.ok) return this.#fail(`sync failed: ${codeOf(result)}`)
        return this.#read('resumeLock', 'lock')
      case 'resumeLock':
        if (!this.#session.owns(result)) {
          return this.#fail('the old session does not hold the lock')
        }
        if (!this.#isOurData(result)) return this.#fail('the lock holds other data than ours')
        return this.#read('resumeCrumb', 'crumb')
      case 'resumeCrumb':
        if (!this.#isOurData(result)) return this.#fail('the breadcrumb is not ours')
        this.phase = 'resumeHold'
        if (this.#session.state.wanted) this.onHealthy()
        return
      default:
    }
  }

  #read(phase: 'resumeLock' | 'resumeCrumb', path: 'lock' | 'crumb'): void {
    this.phase = phase
    this.#session.ask({ op: 'getData', path })
  }

  #isOurData(result: ZkResult): boolean {
    const { ownData } = this.#elector.state
    return result.ok && sameBytes(result.data ?? new Uint8Array(0), ownData)
  }

  /** Healthy, so the election is joined. */
  onHealthy(): void {
    if (this.phase !== 'resumeHold') return
    this.#tell(true)
    this.#elector.onRoleProven()
  }

  #fail(cause: string): void {
    this.#tell(false, cause)
    this.#elector.releaseLock()
  }

  /** The server does not know the stored session any more. */
  onSessionGone(): void {
    this.#tell(false, 'it expired before this controller was back')
  }

  #tell(ok: boolean, cause?: string): void {
    const sessionId = this.#session.name
    const why = cause === undefined ? {} : { cause }
    this.#context.event({ kind: 'sessionReattach', ok, sessionId, ...why })
  }
}
