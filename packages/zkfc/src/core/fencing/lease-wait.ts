import { assert } from '@baton/runtime'
import { EVIDENCE_VALID_MS, GREETING_VALID_MS, judgeLease } from '../lease/lease-as-fence.ts'
import { LEASE_MARGIN_MS, remainingLeaseMs } from '../lease/lease-expiry.ts'
import type { FencingStep } from './fence-results.ts'
import type { FencingContext } from './fencing-context.ts'
import type { Answered, ValidLease } from './fencing-messages.ts'
import type { OldActiveWatch } from './old-active-watch.ts'
import { awaitPrerequisites, TO_RAISE_EPOCH, TO_SERVE } from './prerequisites.ts'

export type LeaseProgress =
  | { readonly kind: 'fenced' }
  /** There is no lease to wait for. `cause` is absent if this controller uses none. */
  | { readonly kind: 'noLease'; readonly cause?: string }
  /** There may be a valid lease. If the step has a `cause`, we cannot take over by it yet. */
  | { readonly kind: 'waiting'; readonly step: FencingStep; readonly untilMs?: number | undefined }

/** `reportedSuccess` means that a script has, which proves nothing. */
export type MethodsProgress = 'unfinished' | 'failed' | 'reportedSuccess'

export const NEW_EPOCH: FencingStep = { waitsFor: 'the JournalNodes' }

const OBJECTIONS = {
  notKept: 'no controller keeps its lease. Start the controller on its host, or stop the NameNode',
  reachableAgain: 'its host is reachable again, so the next attempt asks it to step down',
  gone: 'its process is gone',
  onlyLinkCut:
    'its watchdog tells the JournalNodes that it is not frozen, so its controller probably hangs ' +
    'or is down. Restart that controller, or repair the link between the NameNodes',
}

interface LeaseWaitState {
  /** When the lease runs out unless it is confirmed again. This proves nothing. */
  estimateMs: number
  /** When the lease has certainly expired. That is known once the epoch has been raised. */
  expiryMs: number | undefined
  /** When the JournalNodes last answered the question for a greeting. */
  evidenceMs: number
  /** Describes the fence, once the lease has counted as one in this attempt. */
  proof: string | undefined
}

const UNREAD: Readonly<LeaseWaitState> = {
  estimateMs: Infinity,
  expiryMs: undefined,
  evidenceMs: -Infinity,
  proof: undefined,
}

/**
 * Fences a NameNode by the lease of its controller: it raises the epoch, so that this controller
 * gets no new confirmation, and waits until the last one has expired. The result is judged anew
 * after every input, because the old host may return while a method still runs.
 */
export class LeaseWait {
  private readonly state: LeaseWaitState = { ...UNREAD }
  readonly #context: FencingContext
  readonly #old: OldActiveWatch

  constructor(context: FencingContext, old: OldActiveWatch) {
    this.#context = context
    this.#old = old
  }

  reset(): void {
    Object.assign(this.state, UNREAD)
    this.#context.forget('lease')
    this.#context.forget('journal')
  }

  get proof(): string | undefined {
    return this.state.proof
  }

  /** Reads the lease until ZooKeeper has answered, and returns what is known about it. */
  read(): 'valid' | 'none' | 'off' | 'unknown' {
    const kind = this.#context.answers.lease?.kind ?? 'unknown'
    if (kind === 'unknown') this.#context.poll('lease')
    return kind
  }

  /** True if nobody has confirmed the lease for its whole time. It changes nothing. */
  seemsExpired(): boolean {
    if (this.read() === 'valid') this.#context.sendOnce('journal')
    return this.#context.isDue(this.state.estimateMs)
  }

  onAnswered({ request, answer }: Answered): void {
    const { now, answers } = this.#context
    const { lease } = answers
    if (request !== 'journal' && request !== 'raiseEpoch') return
    if (!answer.ok || lease?.kind !== 'valid') return
    if (request === 'journal') this.state.evidenceMs = now
    const renewalAgeMs = now - (lease.firstSeenMs ?? now)
    const leftMs = remainingLeaseMs({ ...lease, ...answer.value, renewalAgeMs })
    if (request === 'raiseEpoch') this.state.expiryMs = now + leftMs
    else if (leftMs < lease.leaseMs + LEASE_MARGIN_MS) this.state.estimateMs = now + leftMs
  }

  /** Takes the next step towards a fence by the lease. */
  advance(methods: MethodsProgress): LeaseProgress {
    const context = this.#context
    const { lease, oldHost: host, raiseEpoch: raised } = context.answers
    if (this.read() === 'unknown') return waitFor('the coordination service')
    if (lease?.kind === 'none') return { kind: 'noLease', cause: lease.reason }
    if (lease?.kind !== 'valid') return { kind: 'noLease' }
    const { expiryMs } = this.state
    const hasExpired = context.isDue(expiryMs ?? Infinity)
    if (hasExpired && (host?.atMs ?? Infinity) < (expiryMs ?? 0)) context.poll('oldHost', 0)
    this.#old.pollHost()
    const hasScriptSucceeded = methods === 'reportedSuccess'
    // After a script's success, Hadoop's controller would activate even an unready NameNode.
    const needed = hasScriptSucceeded ? TO_RAISE_EPOCH : [...TO_SERVE, ...TO_RAISE_EPOCH]
    const hasActed = expiryMs !== undefined || context.isPending('raiseEpoch')
    const unmet = hasActed ? undefined : awaitPrerequisites(context, needed)
    const greeting = this.#findGreeting(lease)
    const verdict = judgeLease({
      nowMs: context.now,
      host,
      wasUnreachable: this.#old.wasUnreachable && !context.wasSent('raiseEpoch'),
      haveMethodsEnded: methods !== 'unfinished',
      hasScriptSucceeded,
      expiryMs,
      greeting,
    })
    switch (verdict) {
      case 'wait':
        if (hasExpired && greeting === 'unknown' && !hasScriptSucceeded) {
          return { kind: 'waiting', step: awaitPrerequisites(context, ['journal']) ?? NEW_EPOCH }
        }
        return waitFor('the lease to expire', expiryMs)
      case 'raiseEpoch':
        return { kind: 'waiting', step: this.#raiseEpoch(unmet) }
      case 'fenced':
        assert(
          raised?.ok === true && hasExpired,
          'a lease counts only after a new epoch and its expiry',
        )
        this.state.proof = `epoch ${raised.value.epoch} keeps it from writing, and its lease has expired, so it is frozen or down`
        return { kind: 'fenced' }
      default:
        return { kind: 'noLease', cause: OBJECTIONS[verdict] }
    }
  }

  /** Keeps asking for the watchdog's greeting, because the old controller may hang at any time. */
  #findGreeting({ hasGreeting }: ValidLease): 'heard' | 'none' | 'unknown' {
    const context = this.#context
    const { journal } = context.answers
    // Hadoop's JournalNodes report neither probes nor greetings.
    const areHadoops = journal?.ok && journal.value.probeAgesMs.every(ms => ms === undefined)
    if (!hasGreeting || areHadoops) return 'none'
    context.poll('journal')
    if (!journal?.ok) return 'unknown'
    if ((journal.value.greetingAgeMs ?? Infinity) < GREETING_VALID_MS) return 'heard'
    return context.now - this.state.evidenceMs < EVIDENCE_VALID_MS ? 'none' : 'unknown'
  }

  /** Sends the request if no prerequisite is `unmet`. A failure is reported until a try succeeds. */
  #raiseEpoch(unmet: FencingStep | undefined): FencingStep {
    const last = this.#context.answers.raiseEpoch
    if (unmet === undefined) this.#context.poll('raiseEpoch')
    return last?.ok === false ? { ...NEW_EPOCH, cause: last.reason } : (unmet ?? NEW_EPOCH)
  }
}

function waitFor(waitsFor: string, untilMs?: number): LeaseProgress {
  return { kind: 'waiting', step: { waitsFor }, untilMs }
}
