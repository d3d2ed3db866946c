import { sameBytes } from '@baton/runtime'
import type { ZkResult } from '../inputs-and-effects.ts'
import type { StepContext } from '../step-context.ts'
import { codeOf } from './zk-session.ts'
import type { SessionLender, SessionUser, ZkSession } from './zk-session.ts'

/*
 * Lets a restarted controller reattach to its stored session and keep the active role.
 *
 *   resumeSync -> resumeLock -> resumeCrumb -> resumeHold -> (proven)
 *
 * The role is kept only if all of this holds after a `sync`: the session owns the lock, the lock
 * and the breadcrumb contain our data, and the NameNode is found healthy within the session
 * timeout. An active NameNode then gets no call. If it reports another state, because it was
 * restarted too, an ordinary activation follows under the same lock. In every other case the
 * controller closes the old session, keeps the breadcrumb and opens a new session.
 *
 * A stored session is not used without a boot id from `/proc`, because a restart of the controller
 * could not be distinguished from a reboot of the host.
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
        if (!this.#isOurData(result))
          return this.#fail('the data of the lock was not written by this controller')
        return this.#read('resumeCrumb', 'crumb')
      case 'resumeCrumb':
        if (!this.#isOurData(result))
          return this.#fail('the breadcrumb was not written by this controller')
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

  /** Called when the restarted controller has found its NameNode healthy and joins the election. */
  onHealthy(): void {
    if (this.phase !== 'resumeHold') return
    this.#report(true)
    this.#elector.onRoleProven()
  }

  #fail(cause: string): void {
    this.#report(false, cause)
    this.#elector.releaseLock()
  }

  /** Called when ZooKeeper has expired the stored session. */
  onSessionGone(): void {
    this.#report(false, 'it expired before this controller had restarted')
  }

  #report(ok: boolean, cause?: string): void {
    const sessionId = this.#session.name
    const why = cause === undefined ? {} : { cause }
    this.#context.event({ kind: 'sessionReattach', ok, sessionId, ...why })
  }
}
