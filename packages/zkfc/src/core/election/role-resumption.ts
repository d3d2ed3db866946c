import { enterPhase } from '@baton/runtime'
import type { PhaseTable } from '@baton/runtime'
import type { ZkResult } from '../inputs-and-effects.ts'
import type { HealthMonitor } from '../name-node/health-monitor.ts'
import type { StepContext } from '../step-context.ts'
import type { Outcome, SessionUser } from '../session/session-user.ts'
import { codeOf } from '../session/zk-results.ts'
import type { ZkSession } from '../session/zk-session.ts'

type Phase = 'resumeLock' | 'resumeCrumb' | 'resumeHold'

/** After a lost connection, the checks begin again with `resumeLock`. */
const PHASES: PhaseTable<Phase> = {
  resumeLock: { next: ['resumeCrumb', 'resumeLock'] },
  resumeCrumb: { next: ['resumeHold', 'resumeLock'] },
  /** The znodes are ours, and the controller waits until it finds its NameNode healthy. */
  resumeHold: { next: ['resumeLock'] },
}

const WAIT_AGAIN_MS = 1000

interface Parts {
  readonly context: StepContext
  readonly session: ZkSession
  readonly health: Pick<HealthMonitor, 'awaitsFirstVerdict'>
}

/*
 * Lets a restarted controller reattach to its stored session and keep the active role.
 *
 * The role is kept only if all of this holds after a `sync`: the session owns the lock, the lock
 * and the breadcrumb contain our data, and the NameNode is found healthy. A busy NameNode gets the
 * ordinary health timeout for that. An active NameNode then gets no call. If it reports another
 * state, because it was restarted too, an ordinary activation follows under the same lock. In every
 * other case the controller closes the old session, keeps the breadcrumb and opens a new session.
 *
 * A stored session is not used without a boot id from `/proc`, because a restart of the controller
 * could not be distinguished from a reboot of the host.
 */
export class RoleResumption implements SessionUser {
  private readonly state: { phase: Phase } = { phase: 'resumeLock' }
  readonly #context: StepContext
  readonly #session: ZkSession
  readonly #health: Parts['health']
  #untilMs: number

  constructor(parts: Parts, untilMs: number) {
    this.#context = parts.context
    this.#session = parts.session
    this.#health = parts.health
    this.#untilMs = untilMs
  }

  get phase(): string {
    return this.#session.isSyncing ? 'resumeSync' : this.state.phase
  }

  get deadline(): number {
    return this.state.phase === 'resumeHold' ? this.#untilMs : Infinity
  }

  start(): undefined {
    enterPhase(PHASES, this.state, 'resumeLock')
    this.#session.verifyLock()
  }

  onDeadline(): Outcome | undefined {
    if (!this.#health.awaitsFirstVerdict) {
      return this.#fail('the NameNode was not found healthy in time')
    }
    this.#untilMs = this.#context.now + WAIT_AGAIN_MS
    return undefined
  }

  onReplyLost(): undefined {
    this.start()
  }

  onReply(result: ZkResult): Outcome | undefined {
    const session = this.#session
    switch (this.state.phase) {
      case 'resumeLock':
        if (session.isSyncing) return this.#fail(`sync failed: ${codeOf(result)}`)
        if (!session.owns(result)) return this.#fail('the old session does not hold the lock')
        if (session.hasOwnData(result)) return this.#readBreadcrumb()
        return this.#fail('the data of the lock was not written by this controller')
      case 'resumeCrumb':
        if (!session.hasOwnData(result)) {
          return this.#fail('the breadcrumb was not written by this controller')
        }
        enterPhase(PHASES, this.state, 'resumeHold')
        return session.isWanted ? this.onJoined() : undefined
      case 'resumeHold':
        return undefined
    }
  }

  #readBreadcrumb(): undefined {
    enterPhase(PHASES, this.state, 'resumeCrumb')
    this.#session.ask({ op: 'getData', path: 'crumb' })
  }

  /** Called when the restarted controller has found its NameNode healthy and joins the election. */
  onJoined(): Outcome | undefined {
    if (this.state.phase !== 'resumeHold') return undefined
    this.#report(true)
    return { kind: 'resumed' }
  }

  /** Called when ZooKeeper has expired the stored session. */
  onSessionGone(): void {
    this.#report(false, 'it expired before this controller had restarted')
  }

  #fail(cause: string): Outcome {
    this.#report(false, cause)
    return { kind: 'release' }
  }

  #report(ok: boolean, cause?: string): void {
    const sessionId = this.#session.name
    const why = cause === undefined ? {} : { cause }
    this.#context.event({ kind: 'sessionReattach', ok, sessionId, ...why })
  }
}
