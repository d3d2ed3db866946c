/*
 * Finds out beforehand whether our standby would refuse to become active. Its controller then stays
 * out of the election, because every use of the lock disturbs the other NameNode: it is asked to
 * step down, it is fenced, or its own controller sends it to standby.
 *
 * | refusal (Hadoop 3.4.3)                               | how the controller knows it            |
 * | automatic failover is off (`checkHaStateChange`)     | `/conf`, or a refused transition       |
 * | a service ACL now denies new connections             | it opens one                           |
 * | another namespace, so `newEpoch` makes it exit       | `versionRequest` to every NameNode     |
 *
 * The health check meets the other refusals, so `candidacy.ts` needs no help with them: a NameNode
 * that is starting, has no HA or is an observer, a caller who is no superuser, and safe mode with
 * `dfs.ha.nn.not-become-active-in-safemode`.
 *
 * All queries only read. They follow the NameNode's first answer, so a takeover never waits for
 * them. A fact that is unknown is no refusal, and is asked again. The facts belong to one process.
 * They are forgotten when it stops responding. After a mere reconnect, which an overload causes all
 * the time, they count until the next survey replaces them.
 */
import type { ServiceState } from '@baton/hadoop'
import type { Obstacle } from '../readiness/readiness.ts'
import { manualFailoverIn } from '../readiness/takeover.ts'
import type { StepContext } from '../step-context.ts'
import { QUERY_MS } from './facts.ts'
import type { Membership, Surveyed } from './facts.ts'
import type { Surveys } from './surveys.ts'

const EVERY_MS = 10_000
/** A takeover may be waiting for the repair of the ACL. */
const DENIED_EVERY_MS = 1_000

interface Known {
  /** A survey from before this time may describe an earlier process. */
  readonly sinceMs: number
  isSurveyed: boolean
  isManual?: boolean | undefined
  denial?: string | undefined
  /** The last answer of each NameNode, by id. A silent NameNode keeps its answer. */
  readonly members: Map<string, Membership>
}

const nothingKnown = (sinceMs: number): Known => ({
  sinceMs,
  isSurveyed: false,
  members: new Map(),
})

export class RefusalWatch {
  readonly #id: string
  readonly #otherIds: readonly string[]
  readonly #context: StepContext
  readonly #surveys: Pick<Surveys, 'ask'>
  #known = nothingKnown(-Infinity)
  #dueMs = -Infinity
  /** The time of a reconnect that no survey has followed yet. */
  #reconnectedMs: number | undefined
  #hasBegun = false
  #isStandby = false
  #reported: string | undefined

  constructor(
    ids: { readonly own: string; readonly others: readonly string[] },
    context: StepContext,
    surveys: Pick<Surveys, 'ask'>,
  ) {
    this.#id = ids.own
    this.#otherIds = ids.others
    this.#context = context
    this.#surveys = surveys
  }

  /** Why our NameNode would refuse. An active NameNode needs no transition, so it has no refusal. */
  get refusal(): Obstacle | undefined {
    const { isManual, denial } = this.#known
    if (!this.#isStandby) return undefined
    if (isManual) return manualFailoverIn(this.#id)
    if (denial) return { kind: 'rights', text: `${this.#id} denies its controller: ${denial}` }
    return this.#findOtherNamespace()
  }

  /** Why the controller must not begin to contend now. The first survey takes at most `QUERY_MS`. */
  get objection(): string | undefined {
    const isAwaited = this.#hasBegun && this.#isStandby && !this.#known.isSurveyed
    return isAwaited ? `the controller of ${this.#id} is still checking it` : this.refusal?.text
  }

  /** True if this NameNode has answered since ours was started. */
  hasAnswered(id: string): boolean {
    return this.#known.members.get(id)?.namespace !== undefined
  }

  /**
   * An active NameNode has the namespace of the shared edits. All others must differ from ours,
   * because the address of a single one may have passed to another cluster.
   */
  #findOtherNamespace(): Obstacle | undefined {
    const { members } = this.#known
    const activeId = this.#otherIds.find(id => members.get(id)?.isActive)
    if (activeId === undefined || !this.#compareNamespaces().every(is => is === false)) return
    const [own, other] = [this.#id, activeId].map(id => members.get(id)?.namespace)
    const text = `${this.#id} has another namespace (${own}) than the active ${activeId} (${other})`
    return { kind: 'namespace', text }
  }

  /** Says for each other NameNode whether it has our namespace, if that is known. */
  #compareNamespaces(): readonly (boolean | undefined)[] {
    const [own, ...others] = [this.#id, ...this.#otherIds].map(
      id => this.#known.members.get(id)?.namespace,
    )
    return others.map(other => (own && other ? other === own : undefined))
  }

  get deadline(): number {
    return this.#known.denial && this.#dueMs > this.#context.now ? this.#dueMs : Infinity
  }

  /** Is called after every input, so that the check of a denial does not wait for a health check. */
  advance(): void {
    if (this.#known.denial) this.#askIfDue()
  }

  begin(): void {
    this.#hasBegun = true
  }

  onConnected(): void {
    this.#reconnectedMs ??= this.#context.now
  }

  onSilent(): void {
    this.#known = nothingKnown(this.#context.now)
  }

  onStatus(state: ServiceState): void {
    this.#isStandby = state === 'standby'
    this.#askIfDue()
    this.#report()
  }

  /** Called when our NameNode has refused a transition, because automatic failover is off in it. */
  onRefusedAsManual(): void {
    this.#known.isManual = true
    this.#report()
  }

  onSurveyed({ facts, askedMs }: Surveyed): void {
    if (askedMs < this.#known.sinceMs) return
    if (askedMs >= (this.#reconnectedMs ?? Infinity)) {
      this.#known = nothingKnown(askedMs)
      this.#reconnectedMs = undefined
    }
    const known = this.#known
    known.isSurveyed = true
    const wasDenied = (facts.denial ?? known.denial) !== undefined
    this.#dueMs = askedMs + (wasDenied ? DENIED_EVERY_MS : EVERY_MS)
    known.isManual ??= facts.isManual
    known.denial = facts.denial
    for (const member of facts.members ?? []) known.members.set(member.id, member)
    this.#report()
  }

  /** The setting and the namespace last as long as the process. An ACL can be refreshed. */
  #askIfDue(): void {
    const isNew = this.#reconnectedMs !== undefined
    if (!this.#hasBegun || !this.#isStandby || (!isNew && this.#context.now < this.#dueMs)) return
    // The other queries could wait for a silent port, and so delay the end of a denial.
    if (!isNew && this.#known.denial) return this.#surveys.ask('refusal', { denial: QUERY_MS })
    const hasOurNamespace = !isNew && this.#compareNamespaces().includes(true)
    this.#surveys.ask('refusal', {
      denial: QUERY_MS,
      ...((isNew || this.#known.isManual === undefined) && { isManual: QUERY_MS }),
      ...(!hasOurNamespace && { members: QUERY_MS, breadcrumb: QUERY_MS }),
    })
  }

  #report(): void {
    if (!this.#known.isSurveyed && this.refusal === undefined) return
    const refusal = this.refusal?.text
    if (refusal !== undefined && refusal !== this.#reported) {
      const text = `stays out of the election, because its NameNode could not become active: ${refusal}`
      this.#context.event({ kind: 'decision', text, refusal })
    }
    this.#reported = refusal
  }
}
