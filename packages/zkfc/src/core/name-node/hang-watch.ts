import { HANG_PROOFS } from '../events.ts'
import { judgeSilence } from './hang-verdict.ts'
import type { NameNodeSample } from './hang-verdict.ts'
import type { HangInput, ProcessIdentity } from '../inputs-and-effects.ts'
import { reasonToKill } from '../kill-decision.ts'
import type { FailoverSettings } from '../settings.ts'
import type { StepContext } from '../step-context.ts'

/*
 * Watches the process of our active NameNode, and has it killed once it is proven to hang
 * (`hang-verdict.ts`). A process that is gone needs no fencing. Three things can be outstanding:
 *
 * - `health`: a call from the health monitor.
 * - `namespace`: a request that needs the namespace lock. A deadlock on that lock does not affect
 *   the health calls while a handler thread is free, and never affects them if they have their own
 *   port (`dfs.namenode.lifeline.rpc-address`).
 * - `disk`: a thread's wait for a disk. Edits are written by a separate thread, so the NameNode
 *   still answers when its disk is dead.
 *
 * The process is sampled every two seconds, and every second while something is outstanding. When
 * the limit has passed, a hung process is killed, but only if another NameNode is ready to take
 * over: a stopped process may still continue. A busy process is reported once, and the health
 * monitor does not treat it as dead.
 *
 * Only the process that was recorded while it reported active is killed, identified by its pid and
 * start time. It is not killed during a pause, or while this controller has frozen it. A killed
 * process that waits for a dead disk counts as gone once all remaining threads have SIGKILL
 * pending, because none of them can run user code again.
 *
 * Deadlocks are reported by the JVM through the attach protocol that `jstack` uses, because
 * `/stacks` does not name the holder of the namespace lock. A thread dump halts all threads for
 * some milliseconds, so it is taken only after 2 s without an answer, and then every 4 s.
 *
 * If `ha.health-monitor.rpc-timeout.ms` is shorter than Hadoop's default of 45 s, it still applies:
 * a hang then has to be proven within four fifths of it.
 */
const OUTSTANDING = ['health', 'namespace', 'disk'] as const
type Outstanding = (typeof OUTSTANDING)[number]

interface HangWatchState {
  /**
   * The time since which each kind of request or disk wait has been pending, or Infinity if it is
   * not.
   */
  outstanding: Record<Outstanding, number>
  /**
   * The id of the pending request that tests the NameNode's namespace lock, or 0 if there is none.
   */
  namespaceId: number
  /** The recent samples, the oldest first. */
  samples: NameNodeSample[]
  /**
   * The id of the pending request for a sample of the NameNode's process, or 0 if there is none.
   */
  sampleId: number
  sampleDueMs: number
  lastThoroughMs: number
  /**
   * The time at which the NameNode's process was last seen working while a request or a disk wait
   * was pending.
   */
  busyMs: number
  /**
   * The time at which the NameNode stopped answering, if that has already been reported. Otherwise
   * Infinity.
   */
  reportedSinceMs: number
}

/** What the watch needs to know about the election. */
export interface HangFacts {
  /** True if our NameNode holds the active role, and a failover could follow a kill at once. */
  readonly canFailOver: boolean
  readonly isPaused: boolean
}

/** A NameNode that has hung for `silentMs` and was killed. `reason` describes the hang. */
export interface Hang {
  readonly reason: string
  readonly silentMs: number
}

const ROUTINE_INTERVAL_MS = 2000
const SAMPLE_INTERVAL_MS = 1000
/**
 * How long a request must be unanswered before a thread dump is taken. A dump halts all threads of
 * the NameNode, so a slightly late answer must not trigger one.
 */
const THOROUGH_AFTER_MS = 2000
const THOROUGH_INTERVAL_MS = 4000
/** How many samples of the process are kept. This is more than any hang verdict needs. */
const SAMPLES_MAX = 60

const newState = (): HangWatchState => ({
  outstanding: { health: Infinity, namespace: Infinity, disk: Infinity },
  namespaceId: 0,
  samples: [],
  sampleId: 0,
  sampleDueMs: -Infinity,
  lastThoroughMs: -Infinity,
  busyMs: -Infinity,
  reportedSinceMs: Infinity,
})

export class HangWatch {
  private readonly state = newState()
  readonly #settings: Pick<FailoverSettings, 'hungLimitMs'>
  readonly #context: StepContext

  constructor(settings: Pick<FailoverSettings, 'hungLimitMs'>, context: StepContext) {
    this.#settings = settings
    this.#context = context
  }

  /** `target` is the process that may be killed if it hangs, or null if there is none. */
  deadline(target: ProcessIdentity | null): number {
    const isWatched = this.#settings.hungLimitMs > 0 && target !== null
    return isWatched ? this.state.sampleDueMs : Infinity
  }

  get busyMs(): number {
    return this.state.busyMs
  }

  get #sinceMs(): number {
    return Math.min(...Object.values(this.state.outstanding))
  }

  /**
   * Records when a request to the NameNode, or a wait for a disk, began. If one of the same kind is
   * already pending, the earlier start time is kept.
   */
  onAsked(what: Outstanding): void {
    const s = this.state
    s.outstanding[what] = Math.min(s.outstanding[what], this.#context.now)
    s.sampleDueMs = Math.min(s.sampleDueMs, this.#context.now + SAMPLE_INTERVAL_MS)
  }

  onAnswered(what: Outstanding): void {
    const s = this.state
    s.outstanding[what] = Infinity
    if (what === 'namespace') s.namespaceId = 0
    if (s.reportedSinceMs === Infinity || this.#sinceMs <= s.reportedSinceMs) return
    this.#context.event({
      kind: 'silenceEnded',
      silentMs: Math.round(this.#context.now - s.reportedSinceMs),
    })
    s.reportedSinceMs = Infinity
  }

  /** Forgets all pending requests, disk waits and samples of the NameNode's process. */
  forget(): void {
    Object.assign(this.state, newState())
  }

  /** Sends a request that needs the namespace lock. Called when the NameNode reports active. */
  askNamespace(): void {
    const s = this.state
    if (this.#settings.hungLimitMs === 0 || s.namespaceId !== 0) return
    s.namespaceId = this.#context.nextId()
    this.onAsked('namespace')
    this.#context.emit({ kind: 'askNamespace', id: s.namespaceId })
  }

  onTick(identity: ProcessIdentity | null): void {
    const s = this.state
    const { now } = this.#context
    if (now < this.deadline(identity) || identity === null) return
    const sinceMs = this.#sinceMs
    const verdictMs = sinceMs + this.#settings.hungLimitMs
    s.sampleDueMs = now + (sinceMs === Infinity ? ROUTINE_INTERVAL_MS : SAMPLE_INTERVAL_MS)
    if (verdictMs > now) s.sampleDueMs = Math.min(s.sampleDueMs, verdictMs)
    if (s.sampleId !== 0) return
    const isThorough =
      now - sinceMs >= THOROUGH_AFTER_MS && now - s.lastThoroughMs >= THOROUGH_INTERVAL_MS
    if (isThorough) s.lastThoroughMs = now
    s.sampleId = this.#context.nextId()
    this.#context.emit({ kind: 'sampleProcess', id: s.sampleId, identity, isThorough })
  }

  step(input: HangInput, target: ProcessIdentity | null, isPaused: boolean): Hang | undefined {
    const s = this.state
    if (input.kind === 'namespaceAnswered') {
      if (input.id === s.namespaceId) this.onAnswered('namespace')
      return undefined
    }
    if (input.id !== s.sampleId || input.id === 0) return undefined
    s.sampleId = 0
    if (input.sample !== undefined) this.#onSeen(this.#withoutHarmlessWaits(input.sample))
    return this.#sinceMs === Infinity ? undefined : this.#judge(target, isPaused)
  }

  /**
   * Removes harmless disk waits from a sample of the NameNode's process. One RPC can wait for an
   * unrelated disk while all other RPCs are served. For example, `refreshNodes` reads a hosts file.
   * Such a wait counts as a sign of a hang only while the controller's own requests are stuck too.
   */
  #withoutHarmlessWaits(sample: Omit<NameNodeSample, 'atMs'>): NameNodeSample {
    const { now: atMs } = this.#context
    const { health, namespace } = this.state.outstanding
    if (atMs - Math.min(health, namespace) >= SAMPLE_INTERVAL_MS) return { ...sample, atMs }
    const diskWaits = sample.diskWaits.filter(
      wait => sample.requestDiskWaits?.includes(wait) !== true,
    )
    return { ...sample, atMs, diskWaits }
  }

  #onSeen(sample: NameNodeSample): void {
    const s = this.state
    const before = s.samples.at(-1)?.diskWaits ?? []
    s.samples = [...s.samples.slice(1 - SAMPLES_MAX), sample]
    // If this sample has none of the disk waits from the previous sample, the disk has responded.
    if (!sample.diskWaits.some(wait => before.includes(wait))) this.onAnswered('disk')
    if (sample.diskWaits.length > 0) this.onAsked('disk')
  }

  #judge(identity: ProcessIdentity | null, isPaused: boolean): Hang | undefined {
    const s = this.state
    const { now: nowMs } = this.#context
    const sinceMs = this.#sinceMs
    const samples = s.samples.filter(({ atMs }) => atMs >= sinceMs)
    const verdict = judgeSilence(samples, { nowMs, sinceMs, limitMs: this.#settings.hungLimitMs })
    if (verdict.kind === 'busy') s.busyMs = nowMs
    if (identity === null || nowMs - sinceMs < this.#settings.hungLimitMs) return undefined
    const successorSample = samples.findLast(sample => sample.hasSuccessor !== undefined)
    const hasSuccessor = successorSample?.hasSuccessor === true
    if (verdict.kind === 'hung' && hasSuccessor && successorSample.atMs < nowMs) {
      // A hung NameNode is killed only if a standby is ready to take over at that moment. The last
      // check of the standby is some seconds old. So take another sample now, which includes a new
      // check of the standby.
      s.lastThoroughMs = -Infinity
      s.sampleDueMs = nowMs
      return undefined
    }
    const hung = verdict.kind === 'hung' && { proof: HANG_PROOFS[verdict.how], hasSuccessor }
    const reason = reasonToKill({ isPaused, ...(hung && { hung }) })
    const isKilled = reason !== undefined
    if (isKilled || s.reportedSinceMs === Infinity) {
      s.reportedSinceMs = sinceMs
      this.#context.event({
        kind: 'silenceJudged',
        verdict: verdict.kind === 'hung' ? verdict.how : verdict.kind,
        isEnded: isKilled,
        of: OUTSTANDING.find(what => s.outstanding[what] === sinceMs) ?? 'health',
        silentMs: Math.round(nowMs - sinceMs),
        pid: identity.pid,
        cpuMs: (samples.at(-1)?.cpuMs ?? 0) - (samples[0]?.cpuMs ?? 0),
        threads: samples.findLast(({ deadlock }) => deadlock !== undefined)?.deadlock ?? [],
      })
    }
    if (!isKilled) return undefined
    this.#context.emit({ kind: 'killProcess', identity })
    this.forget()
    return { reason, silentMs: nowMs - sinceMs }
  }
}
