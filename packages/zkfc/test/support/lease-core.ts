import type { Effect, InputBody, ProcessIdentity } from '../../src/core/inputs-and-effects.ts'
import type { LeaseSettings } from '../../src/core/lease/freezer.ts'
import { LeaseKeeper } from '../../src/core/lease/lease-keeper.ts'
import type { RoleFacts } from '../../src/core/lease/lease-keeper.ts'
import type { LeaseInput } from '../../src/core/lease/lease-messages.ts'
import { OfferedLease } from '../../src/core/lease/offered-lease.ts'
import { ObservedState } from '../../src/core/name-node/observed-state.ts'
import { StepContext } from '../../src/core/step-context.ts'

type Input = LeaseInput | Extract<InputBody, { kind: 'tick' | 'called' | 'zkReplied' }>

/**
 * The components of the controller's core that keep the lease, without the election and the health
 * monitor. A test plays those by setting `role` and by calling `observed` and `znode`.
 */
export class LeaseCore {
  readonly context = new StepContext()
  readonly observed = new ObservedState(this.context)
  readonly session = {
    handle: 1,
    isConnected: true,
    reserveRequest: (): number => this.context.nextId(),
    awaits: (): boolean => this.session.isConnected,
  }
  readonly breadcrumb = {
    ownZxid: undefined as number | undefined,
    adopt: (zxid: number): void => void (this.breadcrumb.ownZxid = zxid),
  }
  readonly znode: OfferedLease
  readonly keeper: LeaseKeeper
  role: RoleFacts = { holdsRole: false, stage: undefined, isWithdrawing: false }

  constructor(
    settings: LeaseSettings,
    identity: ProcessIdentity,
    process = { identity, isSearching: false },
  ) {
    const { context, observed, breadcrumb } = this
    const znode = new OfferedLease(settings.leaseMs, context, this.session)
    this.znode = znode
    const health = { isRejecting: false }
    this.keeper = new LeaseKeeper(settings, {
      context,
      observed,
      health,
      znode,
      process,
      breadcrumb,
    })
  }

  get wakeAt(): number {
    return this.keeper.deadline(this.role)
  }

  /** Runs `act` as `ZkFailoverController` handles an input, and returns the effects. */
  step(time: { now: number; wallMs: number; dueMs: number }, act: () => void): readonly Effect[] {
    const effects = this.context.begin(time.now, time, time.dueMs)
    this.keeper.beforeInput()
    act()
    this.keeper.advance(this.role)
    this.keeper.assertInvariant(this.role)
    return effects
  }

  dispatch(input: Input): void {
    if (input.kind === 'tick') return
    if (input.kind === 'zkReplied') return this.znode.onZkReply(input.id, input.result)
    if (input.kind !== 'called') return this.keeper.step(input)
    const askedMs = this.observed.endQuery(input.id)
    if (askedMs === undefined) return
    const { outcome } = input
    if (outcome.ok && outcome.state !== undefined) this.observed.onAnswer(outcome.state, askedMs)
    this.keeper.onQueryEnded(outcome)
  }
}
