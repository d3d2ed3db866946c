import { assert } from '@baton/runtime'
import type { Fenced, NodeRef } from '../inputs-and-effects.ts'
import type { FailoverSettings } from '../settings.ts'
import type { StepContext } from '../step-context.ts'
import { includes, nodeName } from '../session/active-breadcrumb.ts'
import type { FailoverRecord } from './failover-record.ts'
import type { Failure } from '../session/retry-backoff.ts'
import type { ZkSession } from '../session/zk-session.ts'

/**
 * When a cluster starts, the breadcrumb may name a NameNode that takes no calls yet. Hadoop's
 * controller needs some seconds longer to join the election, and tries that port twice, so it spares
 * a NameNode that is only a little late. Ours keeps asking for this long.
 */
const LATE_START_MS = 5000

type FenceVerdict =
  | { readonly kind: 'fenced' }
  | { readonly kind: 'failed'; readonly reason: Failure }

export interface OtherNameNodes {
  /** True if this NameNode has answered since ours was started, so it is not late with its start. */
  hasAnswered(id: string): boolean
}

interface FencingFacts {
  readonly breadcrumbZxid: number | undefined
  readonly isOursWriting: boolean
  readonly session: Pick<ZkSession, 'joinedMs' | 'timeoutMs'>
  readonly otherNameNodes: OtherNameNodes
}

interface FencingState {
  /** The NameNodes that still have to be fenced, in order. */
  targets: readonly NodeRef[]
  /** The id of the running fencing operation, or 0 if there is none. */
  id: number
  isGraceful: boolean
  sinceMs: number
}

/**
 * Fences the NameNodes that the breadcrumb names, one at a time (Java:
 * ActiveStandbyElector.fenceOldActive; FailoverController.tryGracefulFence).
 */
export class OldActiveFencing {
  private readonly state: FencingState = { targets: [], id: 0, isGraceful: true, sinceMs: 0 }
  readonly #settings: FailoverSettings
  readonly #context: StepContext
  readonly #record: FailoverRecord

  constructor(settings: FailoverSettings, context: StepContext, record: FailoverRecord) {
    this.#settings = settings
    this.#context = context
    this.#record = record
  }

  /** True if no NameNode is left to fence. */
  get isComplete(): boolean {
    return this.state.targets.length === 0
  }

  setTargets(targets: readonly NodeRef[]): void {
    this.state.targets = targets
  }

  /** Asks the next target to step down, or runs the fencing methods against it. */
  run(how: 'gracefulFence' | 'fence', facts: FencingFacts): void {
    const { breadcrumbZxid, isOursWriting, session, otherNameNodes } = facts
    const s = this.state
    const [node] = s.targets
    assert(node !== undefined, 'only a NameNode that the breadcrumb names may be fenced')
    const target = nodeName(node)
    const id = this.#context.nextId()
    s.id = id
    s.isGraceful = how === 'gracefulFence'
    s.sinceMs = this.#context.now
    this.#record.setOldActive(target)
    if (!s.isGraceful) return this.#context.emit({ kind: 'runFencing', id, node, isOursWriting })
    const limitMs = this.#settings.gracefulFenceTimeoutMs
    // After a start, a session from before it can hold the lock for one more timeout.
    const isStart =
      s.sinceMs < session.joinedMs + session.timeoutMs + LATE_START_MS &&
      !otherNameNodes.hasAnswered(node.namenodeId)
    // The lock is not checked between these requests, so they end long before it can expire.
    const patienceMs = Math.min(LATE_START_MS, session.timeoutMs / 2)
    const mayStartUntilMs = isStart ? s.sinceMs + patienceMs : -Infinity
    this.#context.event({ kind: 'gracefulFenceStarted', target })
    this.#context.emit({
      kind: 'gracefulFence',
      id,
      node,
      limitMs,
      breadcrumbZxid,
      mayStartUntilMs,
    })
  }

  /** Returns undefined if the result belongs to an operation that was aborted. */
  onFenced({
    id,
    ok,
    text,
    unresolved,
    lacksTickets,
    unreached,
  }: Fenced): FenceVerdict | undefined {
    const s = this.state
    const [node, ...others] = s.targets
    if (node === undefined || id !== s.id || id === 0) return undefined
    const durationMs = this.#context.now - s.sinceMs
    s.id = 0
    this.#record.add(s.isGraceful ? 'gracefulFence' : 'fencing', durationMs)
    const kind = s.isGraceful ? 'gracefulFenceEnded' : 'fencingEnded'
    this.#context.event({
      kind,
      target: nodeName(node),
      ok,
      cause: text,
      durationMs,
      ...(unreached && { unreached }),
    })
    // A NameNode that has moved is listed twice: with its address from the breadcrumb, and then
    // with its address from the configuration. Fencing of the old address is skipped if its host
    // name no longer resolves and the operator has chosen to trust the configured address.
    const isElsewhere = others[0]?.namenodeId === node.namenodeId
    const isSkipped = isElsewhere && unresolved === true && this.#settings.trustConfiguredAddress
    if (ok || isSkipped) {
      s.targets = others
      return { kind: 'fenced' }
    }
    const who = `${node.nameserviceId}/${node.namenodeId} at ${node.host}:${node.port}`
    const configured = [this.#settings.local, ...this.#settings.others]
    const hasMoved = !includes(configured, node)
    const failure = lacksTickets === true ? 'noTickets' : hasMoved ? 'oldAddress' : 'unfenced'
    return { kind: 'failed', reason: { text: `Unable to fence ${who}: ${text}`, failure } }
  }

  /** Aborts the running operation. Without the lock, the target may be the rightful active. */
  abort(): void {
    const { id } = this.state
    if (id !== 0) this.#context.emit({ kind: 'abortFencing', id })
    this.state.id = 0
  }
}
