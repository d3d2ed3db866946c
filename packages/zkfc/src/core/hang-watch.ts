import { HANG_PROOFS } from '../events.ts'
import { judgeSilence } from './hang-verdict.ts'
import type { NameNodeLook } from './hang-verdict.ts'
import type { HangInput, ProcessIdentity } from './inputs-and-effects.ts'
import { reasonToKill } from './kill-decision.ts'
import type { FailoverSettings } from './settings.ts'
import type { StepContext } from './step-context.ts'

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
const OWED = ['health', 'namespace', 'disk'] as const
type Owed = (typeof OWED)[number]

export interface HangWatchState {
  /** Since when each item has been outstanding, or Infinity if it is not. */
  owed: Record<Owed, number>
  /** The id of the pending namespace request, or 0. */
  namespaceId: number
  /** The recent samples, the oldest first. */
  looks: NameNodeLook[]
  /** The id of the pending sample, or 0. */
  lookId: number
  lookDueMs: number
  lastThoroughMs: number
  /** When the process was last seen working while something was outstanding. */
  busyMs: number
  /** The start of the silence that has been reported, or Infinity if none has. */
  toldOfMs: number
}

export interface HangWatchOwner {
  /** The process of our NameNode, if it is active and no pause forbids killing it. */
  readonly activeProcess: ProcessIdentity | null
  readonly isPaused: boolean
  /** The process has hung for `silentMs`, and is killed for `reason`. */
  onHung(reason: string, silentMs: number): void
}

const ROUTINE_INTERVAL_MS = 2000
const LOOK_INTERVAL_MS = 1000
/** A thread dump halts all threads, so an answer that is only a little late does not trigger it. */
const THOROUGH_AFTER_MS = 2000
const THOROUGH_INTERVAL_MS = 4000
/** More samples than any verdict needs. */
const LOOKS_MAX = 60

const newState = (): HangWatchState => ({
  owed: { health: Infinity, namespace: Infinity, disk: Infinity },
  namespaceId: 0,
  looks: [],
  lookId: 0,
  lookDueMs: -Infinity,
  lastThoroughMs: -Infinity,
  busyMs: -Infinity,
  toldOfMs: Infinity,
})

export class HangWatch {
  readonly state = newState()
  readonly #settings: Pick<FailoverSettings, 'hungLimitMs'>
  readonly #context: StepContext
  readonly #owner: HangWatchOwner

  constructor(
    settings: Pick<FailoverSettings, 'hungLimitMs'>,
    context: StepContext,
    owner: HangWatchOwner,
  ) {
    this.#settings = settings
    this.#context = context
    this.#owner = owner
  }

  get deadline(): number {
    const isWatched = this.#settings.hungLimitMs > 0 && this.#owner.activeProcess !== null
    return isWatched ? this.state.lookDueMs : Infinity
  }

  get #sinceMs(): number {
    return Math.min(...Object.values(this.state.owed))
  }

  /** Marks an item as outstanding. An item that is outstanding already keeps its earlier time. */
  onAsked(what: Owed): void {
    const s = this.state
    s.owed[what] = Math.min(s.owed[what], this.#context.now)
    s.lookDueMs = Math.min(s.lookDueMs, this.#context.now + LOOK_INTERVAL_MS)
  }

  onAnswered(what: Owed): void {
    const s = this.state
    s.owed[what] = Infinity
    if (what === 'namespace') s.namespaceId = 0
    if (s.toldOfMs === Infinity || this.#sinceMs <= s.toldOfMs) return
    this.#context.event({
      kind: 'silenceEnded',
      silentMs: Math.round(this.#context.now - s.toldOfMs),
    })
    s.toldOfMs = Infinity
  }

  /** Forgets all outstanding items and samples. */
  forget(): void {
    Object.assign(this.state, newState())
  }

  /** Sends a request that needs the namespace lock. Called when the NameNode reports active. */
  askNamespace(): void {
    const s = this.state
    if (this.#settings.hungLimitMs === 0 || s.namespaceId !== 0) return
    if (this.#owner.activeProcess === null) return
    s.namespaceId = this.#context.nextId()
    this.onAsked('namespace')
    this.#context.emit({ kind: 'askNamespace', id: s.namespaceId })
  }

  onTick(): void {
    const s = this.state
    const { now } = this.#context
    const identity = this.#owner.activeProcess
    if (now < this.deadline || identity === null) return
    const sinceMs = this.#sinceMs
    const verdictMs = sinceMs + this.#settings.hungLimitMs
    s.lookDueMs = now + (sinceMs === Infinity ? ROUTINE_INTERVAL_MS : LOOK_INTERVAL_MS)
    if (verdictMs > now) s.lookDueMs = Math.min(s.lookDueMs, verdictMs)
    if (s.lookId !== 0) return
    const isThorough =
      now - sinceMs >= THOROUGH_AFTER_MS && now - s.lastThoroughMs >= THOROUGH_INTERVAL_MS
    if (isThorough) s.lastThoroughMs = now
    s.lookId = this.#context.nextId()
    this.#context.emit({ kind: 'lookAtProcess', id: s.lookId, identity, isThorough })
  }

  step(input: HangInput): void {
    const s = this.state
    if (input.kind === 'namespaceAnswered') {
      if (input.id === s.namespaceId) this.onAnswered('namespace')
      return
    }
    if (input.id !== s.lookId || input.id === 0) return
    s.lookId = 0
    if (input.look !== undefined) this.#onSeen(this.#withoutHarmlessWaits(input.look))
    if (this.#sinceMs !== Infinity) this.#judge()
  }

  /**
   * One request can wait for an unrelated disk while all others are served, as `refreshNodes` does
   * for its hosts file. Such a wait counts only while the controller's own requests are stuck too.
   */
  #withoutHarmlessWaits(look: Omit<NameNodeLook, 'atMs'>): NameNodeLook {
    const { now: atMs } = this.#context
    const { health, namespace } = this.state.owed
    if (atMs - Math.min(health, namespace) >= LOOK_INTERVAL_MS) return { ...look, atMs }
    const diskWaits = look.diskWaits.filter(wait => look.requestDiskWaits?.includes(wait) !== true)
    return { ...look, atMs, diskWaits }
  }

  #onSeen(look: NameNodeLook): void {
    const s = this.state
    const before = s.looks.at(-1)?.diskWaits ?? []
    s.looks = [...s.looks.slice(1 - LOOKS_MAX), look]
    // None of the earlier disk waits is left, so they have ended.
    if (!look.diskWaits.some(wait => before.includes(wait))) this.onAnswered('disk')
    if (look.diskWaits.length > 0) this.onAsked('disk')
  }

  #judge(): void {
    const s = this.state
    const { now: nowMs } = this.#context
    const identity = this.#owner.activeProcess
    const sinceMs = this.#sinceMs
    const looks = s.looks.filter(({ atMs }) => atMs >= sinceMs)
    const verdict = judgeSilence(looks, { nowMs, sinceMs, limitMs: this.#settings.hungLimitMs })
    if (verdict.kind === 'busy') s.busyMs = nowMs
    if (identity === null || nowMs - sinceMs < this.#settings.hungLimitMs) return
    const successorLook = looks.findLast(look => look.hasSuccessor !== undefined)
    const hasSuccessor = successorLook?.hasSuccessor === true
    if (verdict.kind === 'hung' && hasSuccessor && successorLook.atMs < nowMs) {
      // The successor was ready some seconds ago. It has to be ready now, so it is asked again.
      s.lastThoroughMs = -Infinity
      s.lookDueMs = nowMs
      return
    }
    const hung = verdict.kind === 'hung' && { proof: HANG_PROOFS[verdict.how], hasSuccessor }
    const reason = reasonToKill({ isPaused: this.#owner.isPaused, ...(hung && { hung }) })
    const isEnded = reason !== undefined
    if (isEnded || s.toldOfMs === Infinity) {
      s.toldOfMs = sinceMs
      this.#context.event({
        kind: 'silenceJudged',
        verdict: verdict.kind === 'hung' ? verdict.how : verdict.kind,
        isEnded,
        of: OWED.find(what => s.owed[what] === sinceMs) ?? 'health',
        silentMs: Math.round(nowMs - sinceMs),
        pid: identity.pid,
        cpuMs: (looks.at(-1)?.cpuMs ?? 0) - (looks[0]?.cpuMs ?? 0),
        threads: looks.findLast(({ deadlock }) => deadlock !== undefined)?.deadlock ?? [],
      })
    }
    if (!isEnded) return
    this.#context.emit({ kind: 'endProcess', identity })
    this.forget()
    this.#owner.onHung(reason, nowMs - sinceMs)
  }
}
