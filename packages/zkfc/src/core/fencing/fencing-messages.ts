/** The inputs and effects of the fencing sequence, as plain values. */
import type { Result } from '@baton/runtime'
import type { CallOutcome, CoreEvent, Effect, Fenced, NodeRef } from '../inputs-and-effects.ts'
import type { OldHost } from '../lease/lease-as-fence.ts'
import type { LeaseAges } from '../lease/lease-expiry.ts'
import type { MethodTraits, MethodVerdict } from './fence-results.ts'

export type FencingResult = Omit<Fenced, 'kind' | 'id'>

/** The configured methods. They stay the same during an attempt, even if the files change. */
export interface FencingPlan {
  readonly methods: readonly MethodTraits[]
  readonly addressText: string
}

export interface ValidLease extends Pick<LeaseAges, 'leaseMs' | 'marksProbes'> {
  readonly kind: 'valid'
  /** The time at which this controller first saw this version of the lease, if it did. */
  readonly firstSeenMs: number | undefined
  /** True if the lease names a greeting, which a watchdog of release 0.12 does not send. */
  readonly hasGreeting: boolean
}

/** `off`: this controller uses no leases. `unknown`: ZooKeeper has not said whether there is one. */
export type LeaseAnswer =
  | ValidLease
  | { readonly kind: 'off' | 'unknown' }
  | { readonly kind: 'none'; readonly reason: string }

type ProbeAges = Pick<LeaseAges, 'probeAgesMs'>

/** The requests that the sequence can send, each with the type of its answer. */
export interface Answers {
  /** Asks the old NameNode to become a standby. */
  readonly stepDown: FencingResult & {
    readonly isUnreachable?: boolean
    /** True if it has opened its port, and rejects every call until its start is complete. */
    readonly isStarting?: boolean
    /** True if its port is closed, and its fencing methods do nothing, like `shell(/bin/true)`. */
    readonly isFencingHarmless?: boolean
  }
  readonly oldState: CallOutcome
  readonly oldHost: OldHost
  /** The answer is a result if this controller must not fence. */
  readonly plan: FencingPlan | FencingResult
  readonly lease: LeaseAnswer
  /** Whether our NameNode is ready to become active. */
  readonly ownState: Result<unknown>
  /** Whether our NameNode could resolve the names of the JournalNodes. */
  readonly names: Result<unknown>
  /** Whether the driver knows the namespace, without which it cannot raise the epoch. */
  readonly namespace: Result<unknown>
  /** `greetingAgeMs` is absent if no JournalNode of the majority has heard the lease's greeting. */
  readonly journal: Result<ProbeAges & { readonly greetingAgeMs?: number | undefined }>
  readonly raiseEpoch: Result<ProbeAges & { readonly epoch: number }>
}

export type Request = keyof Answers

export type Answered = {
  [R in Request]: { readonly kind: 'answered'; readonly request: R; readonly answer: Answers[R] }
}[Request]

/** The effects with which the election directs the sequence. */
export type FencingOrder = Extract<
  Effect,
  { kind: 'gracefulFence' | 'runFencing' | 'abortFencing' }
>

export type FencingInput =
  | FencingOrder
  | Answered
  | { readonly kind: 'methodEnded'; readonly verdict: MethodVerdict }
  /** The running script has said how long it may take once the lease has fenced. */
  | { readonly kind: 'limitDeclared'; readonly limitMs: number }
  | { readonly kind: 'tick' }

export type FencingEffect =
  | { readonly kind: 'send'; readonly request: Request; readonly node: NodeRef }
  /** The driver must not pass on the answer to a canceled request. */
  | { readonly kind: 'cancel'; readonly request: Request }
  | { readonly kind: 'startMethod'; readonly index: number }
  /** `methodEnded` follows when the method's processes have exited. */
  | { readonly kind: 'stopMethod' }
  | { readonly kind: 'recordStepDown'; readonly node: NodeRef }
  | { readonly kind: 'event'; readonly event: CoreEvent }
  | {
      readonly kind: 'log'
      readonly level: 'info' | 'warn' | 'error'
      readonly node: NodeRef
      readonly text: string
    }
  | Fenced
