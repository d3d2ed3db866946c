import { HANG_PROOFS } from '../events.ts'
import { judgeSilence } from './hang-verdict.ts'
import type { NameNodeLook } from './hang-verdict.ts'
import type { HangInput, ProcessIdentity } from './inputs-and-effects.ts'
import { reasonToKill } from './kill-decision.ts'
import type { FailoverSettings } from './settings.ts'
import type { StepContext } from './step-context.ts'

/*
 * Watches the process of our active NameNode, and has it ended once it is proven to hang
 * (`hang-verdict.ts`): whoever is gone needs no fence.
 *
 * | it owes    | since                                                                            |
 * | health     | the health monitor asked                                                         |
 * | namespace  | it was asked for what needs the lock of the namespace. Threads that block each   |
 * |            | other there leave health well for as long as a thread is free to answer it, or   |
 * |            | for ever where that has a port of its own (`dfs.namenode.lifeline.rpc-address`)  |
 * | disk       | a thread was first seen in the wait for a disk in which it still is. Edits are   |
 * |            | written by a thread of their own, so a dead disk keeps nobody from answering     |
 *
 * | the oldest is owed for    | this watch                                                        |
 * | no time                   | looks at the process every two seconds                            |
 * | a second                  | looks at the process each second                                  |
 * | the limit, and it hangs   | says why, and ends the process, if another NameNode is ready: one |
 * |                           | that was stopped may go on                                        |
 * | the limit, and it works   | says so, once. The health monitor does not take it for dead       |
 *
 * Only the process is ended that was recorded while it answered active, by pid and start time; not in a
 * pause, and not where this controller froze it itself. One that was killed and waits for a dead disk counts
 * as gone once each thread that is left has SIGKILL pending: none of them will ever run its program again.
 *
 * A deadlock is what the virtual machine says itself, by the protocol of `jstack`, since `/stacks` does not
 * name who holds the lock of the namespace. Each list of threads halts them all for some ms, so it is asked
 * for only where an answer is owed for 2 s, and then every 4 s.
 *
 * A shorter `ha.health-monitor.rpc-timeout.ms` than Hadoop's 45 s is taken at its word: a proof then has to
 * come in four fifths of it.
 */
const OWED = ['health', 'namespace', 'disk'] as const
type Owed = (typeof OWED)[number]

export interface HangWatchState {
  /** Since when it owes each; Infinity: it does not. */
  owed: Record<Owed, number>
  /** Of the question about the namespace; 0: none is out. */
  namespaceId: number
  /** The oldest first. */
  looks: NameNodeLook[]
  /** Of the look that is under way. */
  lookId: number
  lookDueMs: number
  lastThoroughMs: number
  /** When it was last seen at work while it owed something. */
  busyMs: number
  /** Since when it owed that of which people were told; Infinity: they were not. */
  toldOfMs: number
}

export interface HangWatchOwner {
  /** The process of a NameNode that is active, and that no pause keeps from being ended. */
  readonly activeProcess: ProcessIdentity | null
  readonly isPaused: boolean
  /** The process has hung for `silentMs`, and is killed for `reason`. */
  onHung(reason: string, silentMs: number): void
}

const ROUTINE_INTERVAL_MS = 2000
const LOOK_INTERVAL_MS = 1000
/** To list its threads halts them all, so it is not done for every answer that takes a moment. */
const THOROUGH_AFTER_MS = 2000
const THOROUGH_INTERVAL_MS = 4000
/** More than a verdict is made from. */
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

  /** What it owes already it owes for longer. */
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

  /** The NameNode owes no answer to what was asked so far. */
  forget(): void {
    Object.assign(this.state, newState())
  }

  /** The NameNode says that it is active. */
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
    // The process waits for something else by now: the earlier wait has ended.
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
