import { assert, enterPhase, unreachable } from '@baton/runtime'
import type { Core, PhaseTable } from '@baton/runtime'
import { isSameAddress } from '../session/active-breadcrumb.ts'
import type { NodeRef } from '../inputs-and-effects.ts'
import { SILENCE_CHECK_MS } from '../lease/lease-as-fence.ts'
import { CALLED_OFF, HOST_IS_SILENT, LEASE_WAS_FIRST } from './fence-results.ts'
import type { FencingStep, MethodTraits, MethodVerdict } from './fence-results.ts'
import { FencingContext, POLL_MS } from './fencing-context.ts'
import type {
  Answered,
  Answers,
  FencingEffect,
  FencingInput,
  FencingResult,
} from './fencing-messages.ts'
import { FencingRecord } from './fencing-record.ts'
import { LeaseWait, NEW_EPOCH } from './lease-wait.ts'
import type { LeaseProgress, MethodsProgress } from './lease-wait.ts'
import { fencesNothing } from './method-names.ts'
import { OldActiveWatch } from './old-active-watch.ts'
import { awaitPrerequisites, isMet, isPrerequisite, TO_SERVE } from './prerequisites.ts'

/*
 * Leads from "we hold the lock" to "the old NameNode is fenced". The election starts the sequence,
 * checks its lock again after the request to step down, and calls it off if the lock is lost.
 *
 * 1. The gentlest sufficient step wins: the request to step down, and then the lease and the methods
 *    in the operator's order. On a host that answers, no method follows one that we have stopped.
 * 2. Evidence is fresh. A method starts only just after the old NameNode was asked again, and the
 *    successor's own readiness is asked until it acts.
 * 3. "There is no lease" differs from "we cannot take over yet", which is asked again. A successor
 *    that cannot serve acts no sooner than Hadoop's controller would.
 * 4. That deadline belongs to the takeover, not to one attempt. Every long wait is reported.
 *
 * No attempt ends by itself while our request for a new epoch is pending. The next NameNode to become
 * active would propose the same epoch, and exit.
 *
 * Methods run one at a time, or a slow power-off could hit a host whose NameNode was fenced and has
 * restarted. The lease runs beside them. A script runs even if the lease has fenced, because it may
 * do more than fence. It may also do less, so its success does not shorten the wait for a lease.
 *
 * `test/simulated/modelcheck/lease/fencing-model.ts` checks these rules.
 */
type Phase =
  | 'idle'
  | 'steppingDown'
  /** The old NameNode has not stepped down, and the election checks its lock. */
  | 'checkingLock'
  | 'readingMethods'
  /** The old host is unreachable, and our NameNode could not serve. */
  | 'holdingBack'
  /** The next method waits for fresh evidence. */
  | 'askingAgain'
  | 'runningMethod'
  /** No further method runs. */
  | 'awaitingLease'
  /** The NameNode is fenced, but a pending new epoch could still collide with our NameNode's. */
  | 'finishing'

const PHASES: PhaseTable<Phase> = {
  idle: { next: ['steppingDown'] },
  steppingDown: { next: ['checkingLock', 'idle'] },
  checkingLock: { next: ['readingMethods', 'idle'] },
  readingMethods: { next: ['holdingBack', 'idle'] },
  holdingBack: { next: ['askingAgain', 'idle'] },
  askingAgain: { next: ['holdingBack', 'runningMethod', 'awaitingLease', 'idle'] },
  runningMethod: { next: ['askingAgain', 'awaitingLease', 'finishing', 'idle'] },
  awaitingLease: { next: ['finishing', 'idle'] },
  finishing: { next: ['idle'] },
}

/** Hadoop's controller tries for this long to connect to a silent host, before it runs any method. */
export const HADOOP_CONNECT_MS = 40_000

const ANSWERS_AGAIN = 'the NameNode answers again, so the next attempt asks it to step down'

/** The reasons for which the sequence stops a method. */
const STOPS = {
  calledOff: CALLED_OFF,
  comeback: 'canceled, because the NameNode answers again',
  lease: LEASE_WAS_FIRST,
  limit:
    'killed at its time limit, because the lease had already fenced the NameNode. If it needs ' +
    'longer, set baton.fencing.shell.timeout.ms',
} as const

type Stop = keyof typeof STOPS

interface SequenceState {
  phase: Phase
  /** The id of the election's order. */
  id: number
  stepDown: { sinceMs: number; readonly limitMs: number; readonly mayStartUntilMs: number }
  breadcrumbZxid: number | undefined
  /** The lease is then of no use, because its new epoch would make our own NameNode exit. */
  isOursWriting: boolean
  /** It outlives the attempts that fail or are called off, while the breadcrumb stays the same. */
  takeover: Takeover | undefined
  methods: readonly MethodTraits[]
  nextIndex: number
  progress: MethodsProgress
  /** Why we have stopped a method of this attempt, if we have. */
  stopped: Stop | undefined
  /** The method whose processes exist. It may belong to an attempt that was called off. */
  running: Running | undefined
}

interface Takeover {
  readonly node: NodeRef
  /** The time at which Hadoop's controller would give up an unreachable host. */
  readonly deadlineMs: number
  /** `over` means that the host was unreachable, and has answered since. */
  outage: 'none' | 'lasting' | 'over'
  /** Present while the epoch cannot be raised. From this time on, a script's success counts alone. */
  giveUpMs?: number | undefined
  /** An attempt that begins after this time belongs to a new takeover. */
  forgottenMs: number
}

interface Running {
  readonly index: number
  readonly startedMs: number
  /** The first time during this method at which the lease counted as a fence. */
  fencedMs?: number
  declaredMs?: number
  stop?: Stop
}

export class FencingSequence implements Core<FencingInput, FencingEffect> {
  private readonly state: SequenceState = {
    phase: 'idle',
    id: 0,
    stepDown: { sinceMs: 0, limitMs: 0, mayStartUntilMs: 0 },
    breadcrumbZxid: undefined,
    isOursWriting: false,
    takeover: undefined,
    methods: [],
    nextIndex: 0,
    progress: 'unfinished',
    stopped: undefined,
    running: undefined,
  }
  private readonly context = new FencingContext()
  private readonly old = new OldActiveWatch(this.context)
  private readonly lease = new LeaseWait(this.context, this.old)
  private record: FencingRecord | undefined
  readonly #patienceMs: number

  /** `patienceMs` is how long a successor that cannot serve holds back. */
  constructor(patienceMs: number) {
    this.#patienceMs = patienceMs
  }

  get wakeAt(): number {
    return this.context.wakeAt
  }

  /** True while the sequence acts on a NameNode. */
  get isBusy(): boolean {
    const { phase, running } = this.state
    return running !== undefined || (phase !== 'idle' && phase !== 'checkingLock')
  }

  step(input: FencingInput, now: number): readonly FencingEffect[] {
    const effects = this.context.begin(now)
    this.#dispatch(input)
    // This loop ends, because every cycle in `PHASES` needs a new input or a later time.
    for (let before: Phase | undefined; before !== this.state.phase;) {
      before = this.state.phase
      this.#advance[before]()
    }
    return effects
  }

  // Inputs

  #dispatch(input: FencingInput): void {
    const s = this.state
    switch (input.kind) {
      case 'gracefulFence':
        this.#callOff()
        this.context.reset(input.node)
        s.id = input.id
        // Another controller has held the lock since our last attempt, even if we did not see that.
        if (input.breadcrumbZxid !== s.breadcrumbZxid) s.takeover = undefined
        s.breadcrumbZxid = input.breadcrumbZxid
        s.stepDown = {
          sinceMs: this.context.now,
          limitMs: input.limitMs,
          mayStartUntilMs: input.mayStartUntilMs,
        }
        return this.#enter('steppingDown')
      case 'runFencing':
        assert(isSameAddress(input.node, this.context.node), 'a NameNode must be asked first')
        s.id = input.id
        s.isOursWriting = input.isOursWriting === true
        this.lease.reset()
        return this.#enter('readingMethods')
      case 'abortFencing':
        return input.id === s.id ? this.#callOff() : undefined
      case 'answered':
        return this.#onAnswered(input)
      case 'methodEnded':
        return this.#onMethodEnded(input.verdict)
      case 'limitDeclared':
        assert(s.running !== undefined, 'only a running method can declare a limit')
        s.running.declaredMs = input.limitMs
        return
      case 'tick':
        return
      default:
        return unreachable(input)
    }
  }

  #onAnswered(input: Answered): void {
    const { context, old } = this
    const { request } = input
    const isAwaited = isPrerequisite(request) && !isMet(context, request)
    const last = isPrerequisite(request) ? context.answers[request] : undefined
    const hasWaited = context.onAnswered(input) > SILENCE_CHECK_MS || last?.ok === false
    old.onAnswered(input)
    this.lease.onAnswered(input)
    const hasWaitEnded = isAwaited && hasWaited && isMet(context, request)
    if (hasWaitEnded && old.wasUnreachable) old.forgetEvidence()
    const { takeover } = this.state
    if (takeover === undefined) return
    const { namespace, journal, raiseEpoch } = context.answers
    const isRefused = [namespace, journal, raiseEpoch].some(answer => answer?.ok === false)
    if (isRefused) takeover.giveUpMs ??= context.now + this.#patienceMs
    else if (journal !== undefined) takeover.giveUpMs = undefined
  }

  #onMethodEnded(verdict: MethodVerdict): void {
    const s = this.state
    assert(s.running !== undefined, 'only a running method can end')
    const { index, startedMs, stop } = s.running
    s.running = undefined
    // A method that has succeeded just before it was stopped has acted all the same.
    const ended = stop === undefined || verdict.ok ? verdict : { ...verdict, ...stoppedBy(stop) }
    this.record?.onMethodEnded(index, ended, startedMs)
    if (s.phase !== 'runningMethod') return
    const isSsh = s.methods[index]?.leasePolicy === 'replaceable'
    if (!verdict.ok) {
      s.stopped = stop ?? s.stopped
      // `sshfence` also fails if the NameNode that it has killed is back, as a standby.
      if (isSsh && stop === undefined) this.old.forgetNameNode()
      return this.#enter('askingAgain')
    }
    if (isSsh) return this.#enter('finishing')
    this.#endMethods('reportedSuccess')
  }

  // The phases. The function of the current phase runs after every input.

  readonly #advance: Readonly<Record<Phase, () => void>> = {
    idle: () => {},
    steppingDown: () => this.#stepDown(),
    checkingLock: () => {},
    readingMethods: () => this.#readMethods(),
    holdingBack: () => this.#holdBack(),
    askingAgain: () => this.#askAgain(),
    runningMethod: () => this.#superviseMethod(),
    awaitingLease: () => this.#awaitLease(),
    finishing: () => this.#finish(),
  }

  #stepDown(): void {
    const { context, old } = this
    const { stepDown } = this.state
    const answer = context.answers.stepDown
    if (answer?.ok) {
      context.emit({ kind: 'recordStepDown', node: context.node })
      return this.#end(answer)
    }
    if (answer !== undefined) {
      const isAwaited = this.#mayBeStarting(answer) && answer.isFencingHarmless !== true
      if (!isAwaited) return this.#onStepDownFailed(answer)
      if (!context.isDue(stepDown.sinceMs + POLL_MS)) return
      context.forget('stepDown')
      stepDown.sinceMs = context.now
    }
    context.sendOnce('stepDown')
    if (old.host !== 'answers') old.pollHost()
    if (this.lease.seemsExpired() && old.host === 'silent') {
      return this.#onStepDownFailed({ text: HOST_IS_SILENT, unreached: 'hostSilent' })
    }
    if (context.isDue(stepDown.sinceMs + stepDown.limitMs)) {
      this.#onStepDownFailed({ text: `no answer within ${stepDown.limitMs} ms` })
    }
  }

  /** Each further attempt of a takeover has a new session too, but is not the start of a cluster. */
  #mayBeStarting({ unreached, isStarting = false }: Answers['stepDown']): boolean {
    const { takeover, stepDown } = this.state
    const isEarly = this.context.now < stepDown.mayStartUntilMs
    return (unreached === 'portClosed' || isStarting) && takeover === undefined && isEarly
  }

  #onStepDownFailed({
    text,
    unresolved = false,
    isManual,
    unreached,
  }: Omit<FencingResult, 'ok'>): void {
    const { context, old } = this
    context.forget('stepDown')
    old.onStepDownFailed()
    this.state.takeover = this.#findTakeover()
    this.#enter('checkingLock')
    const why = { text, unresolved, ...(isManual && { isManual }), ...(unreached && { unreached }) }
    context.emit({ kind: 'fenced', id: this.state.id, ok: false, ...why })
  }

  /** Returns the takeover to which this attempt belongs. Each outage of the host begins a new one. */
  #findTakeover(): Takeover {
    const { takeover: last, stepDown } = this.state
    const { node, now } = this.context
    const { wasUnreachable } = this.old
    const forgottenMs = now + this.#patienceMs
    if (last && isSameAddress(last.node, node) && stepDown.sinceMs < last.forgottenMs) {
      if (!wasUnreachable && last.outage === 'lasting') last.outage = 'over'
      if (!wasUnreachable || last.outage === 'lasting') return { ...last, forgottenMs }
    }
    const deadlineMs = stepDown.sinceMs + this.#patienceMs
    return { node, deadlineMs, outage: wasUnreachable ? 'lasting' : 'none', forgottenMs }
  }

  #readMethods(): void {
    const { context } = this
    const { plan } = context.answers
    // The killed method of an earlier attempt may need up to two seconds to exit.
    if (this.state.running !== undefined) return
    if (plan === undefined) return context.sendOnce('plan')
    if ('ok' in plan) return this.#end(plan)
    this.state.methods = plan.methods
    this.record = new FencingRecord(context, plan)
    this.#enter('holdingBack')
  }

  #holdBack(): void {
    const { context, old } = this
    const step = this.#whyHoldBack()
    if (step === undefined) return this.#enter('askingAgain')
    if (old.comeback !== undefined || context.answers.oldState?.ok) return this.#startOver()
    old.pollHost()
    old.pollNameNode()
    this.record?.onStep(step, this.#takeover.deadlineMs)
  }

  /**
   * A short outage must not cost us the only NameNode that can serve. After the deadline the methods
   * run all the same, as in Hadoop: the JVM may have cached the names, and safe mode allows reads.
   */
  #whyHoldBack(): FencingStep | undefined {
    const { context, old } = this
    const { outage, deadlineMs } = this.#takeover
    const isGone = old.isPortClosed || context.wasSent('raiseEpoch')
    if (outage === 'none' || isGone || context.isDue(deadlineMs)) return undefined
    const lease = this.lease.read()
    const unread = lease === 'unknown' ? { waitsFor: 'the coordination service' } : undefined
    return (
      awaitPrerequisites(context, lease === 'valid' ? [...TO_SERVE, 'journal'] : TO_SERVE) ?? unread
    )
  }

  #askAgain(): void {
    const s = this.state
    const { context, old } = this
    const isSpared = s.stopped === 'comeback' || (s.stopped !== undefined && old.host === 'answers')
    if (old.comeback !== undefined || isSpared) return this.#enter('awaitingLease')
    if (s.nextIndex === s.methods.length) {
      return s.stopped === undefined ? this.#endMethods('failed') : this.#enter('awaitingLease')
    }
    if (this.#whyHoldBack() !== undefined) return this.#enter('holdingBack')
    this.#watch()
    if (s.stopped === undefined ? !old.isEvidenceFresh : old.host !== 'silent') return
    assert(s.running === undefined, 'fencing methods must run one at a time')
    s.running = { index: s.nextIndex, startedMs: context.now }
    s.nextIndex += 1
    this.#enter('runningMethod')
    context.emit({ kind: 'startMethod', index: s.running.index })
  }

  #superviseMethod(): void {
    const { running, methods, nextIndex } = this.state
    const { context, old } = this
    const method = running && methods[running.index]
    assert(running !== undefined && method !== undefined, 'a method must run in this phase')
    const hasLeaseFenced = this.#watch().kind === 'fenced'
    if (hasLeaseFenced) running.fencedMs ??= context.now
    let untilMs = running.startedMs + method.timeoutMs
    if (method.leasePolicy === 'replaceable') {
      const isLast = methods.slice(nextIndex).every(({ text }) => fencesNothing(text))
      if (old.comeback !== undefined) this.#stopMethod('comeback')
      else if (hasLeaseFenced && (isLast || old.host === 'silent')) this.#stopMethod('lease')
    } else if (running.fencedMs !== undefined) {
      const dueMs = running.fencedMs + (running.declaredMs ?? method.limitAfterLeaseMs ?? Infinity)
      if (dueMs < untilMs && context.isDue(dueMs) && hasLeaseFenced) this.#stopMethod('limit')
      if (context.now < dueMs) untilMs = Math.min(untilMs, dueMs)
    }
    if (running.stop !== undefined) return
    const step = { waitsFor: method.text, hasLeaseFenced: running.fencedMs !== undefined }
    this.record?.onStep(step, untilMs)
  }

  #awaitLease(): void {
    const { progress } = this.state
    const { context, old } = this
    const hasSucceeded = progress === 'reportedSuccess'
    const lease = this.#watch()
    if (context.isPending('raiseEpoch')) {
      // A request that is repeated after a failure belongs to the step that is reported already.
      if (context.answers.raiseEpoch === undefined) this.record?.onStep(NEW_EPOCH, Infinity)
      return
    }
    if (lease.kind === 'fenced') return this.#enter('finishing')
    if (old.comeback === 'inactive' && hasSucceeded) return this.#enter('finishing')
    if (old.comeback !== undefined || this.state.stopped === 'comeback') return this.#startOver()
    // We have stopped a method for a lease that no longer counts, so that method must run again.
    if (progress === 'unfinished' && old.host === 'answers') return this.#startOver()
    if (lease.kind === 'noLease') return this.#giveUpLease(lease.cause)
    // If the JournalNodes keep refusing this controller, a script must still count, as in Hadoop.
    const { step, untilMs = Infinity } = lease
    if (step.cause === undefined) return this.record?.onStep(step, untilMs)
    const { giveUpMs = Infinity } = this.#takeover
    const isOver = !hasSucceeded || context.isDue(giveUpMs)
    if (isOver) return this.#giveUpLease(step.cause)
    this.record?.onStep(step, giveUpMs)
  }

  #finish(): void {
    if (this.context.isPending('raiseEpoch')) return this.record?.onStep(NEW_EPOCH, Infinity)
    const { proof } = this.lease
    if (proof !== undefined) this.record?.onLeaseEnded({ ok: true, cause: proof })
    this.#end({ ok: true, text: this.record?.onEnded(true) ?? '' })
  }

  // Steps that several phases share

  get #takeover(): Takeover {
    assert(this.state.takeover !== undefined, 'a failed request to step down begins a takeover')
    return this.state.takeover
  }

  /** Keeps asking the old NameNode, and pursues its lease unless a gentler step has become possible. */
  #watch(): LeaseProgress {
    const { methods, progress, isOursWriting } = this.state
    const { old, lease } = this
    old.pollNameNode()
    if (old.wasUnreachable) old.pollHost()
    const hasEnded = old.comeback === 'inactive' || old.isPortClosed
    if (hasEnded && lease.proof !== undefined) return { kind: 'fenced' }
    const needsOperator = methods.some(method => method.leasePolicy === 'requiresOperator')
    if (needsOperator || isOursWriting || old.comeback !== undefined) return { kind: 'noLease' }
    return lease.advance(progress)
  }

  #endMethods(progress: MethodsProgress): void {
    this.state.progress = progress
    // The methods may have changed what runs on the host.
    if (this.old.host !== 'silent') this.context.forget('oldHost')
    this.#enter('awaitingLease')
  }

  #stopMethod(stop: Stop): void {
    const { running } = this.state
    if (running === undefined || running.stop !== undefined) return
    running.stop = stop
    this.context.emit({ kind: 'stopMethod' })
  }

  /** Lets the methods alone decide the attempt. */
  #giveUpLease(cause: string | undefined): void {
    if (this.state.progress === 'reportedSuccess') {
      if (cause !== undefined) this.record?.log('info', `The lease is not awaited: ${cause}`)
      return this.#enter('finishing')
    }
    if (cause !== undefined) this.record?.onLeaseEnded({ ok: false, cause })
    this.#end({ ok: false, text: this.record?.onEnded(false) ?? '' })
  }

  /** Fails the attempt, which releases the lock, so that the old NameNode may even keep its role. */
  #startOver(): void {
    if (this.#takeover.outage === 'lasting') this.#takeover.outage = 'over'
    this.record?.log('info', `Fencing was stopped: ${ANSWERS_AGAIN}`)
    this.#end({ ok: false, text: ANSWERS_AGAIN })
  }

  /** Without the lock, the old NameNode may be the rightful active one. */
  #callOff(): void {
    if (this.state.phase === 'idle') return
    this.#stopMethod('calledOff')
    if (this.context.wasSent('raiseEpoch')) this.record?.onLeaseEnded(stoppedBy('calledOff'))
    this.#becomeIdle()
  }

  #end(result: FencingResult): void {
    const s = this.state
    if (result.ok) s.takeover = undefined
    else this.#takeover.forgottenMs = this.context.now + this.#patienceMs
    this.#becomeIdle()
    this.context.emit({ kind: 'fenced', id: s.id, ...result })
  }

  #becomeIdle(): void {
    Object.assign(this.state, { nextIndex: 0, progress: 'unfinished', stopped: undefined })
    this.context.reset()
    this.old.reset()
    this.lease.reset()
    this.#enter('idle')
  }

  #enter(phase: Phase): void {
    enterPhase(PHASES, this.state, phase)
  }
}

function stoppedBy(stop: Stop) {
  const how = stop === 'limit' ? { timedOut: true } : ({ isCanceled: true } as const)
  return { ok: false, cause: STOPS[stop], ...how }
}
