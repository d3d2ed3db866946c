/** The wait of `baton switchover --catch-up`. It only reads. */
import {
  hasCaughtUp,
  isCostlyLag,
  isHostSilent,
  planCatchUp,
  readCheckpointLimits,
  readTailingPeriods,
  whyNotWait,
  type CatchUpPlan,
  type Lag,
  type Preflight,
} from '@baton/diagnosis/switchover'
import type { StatusJson } from '@baton/diagnosis/status'
import { durationText, sleep } from '@baton/runtime'
import type { Tools } from '../shared/switchover/tools.ts'

/** The rate of edits is measured for this time. */
const RATE_MS = 1_000
const SAMPLE_EVERY_MS = 250
const STATUS_EVERY_MS = 5_000
const STATUS_IN_DOUBT_EVERY_MS = 1_000
const PROGRESS_EVERY_MS = 15_000

interface Sample {
  readonly atMs: number
  readonly writtenTxid: number
  readonly loadedTxid: number
}

export interface Wait {
  readonly plan: CatchUpPlan
  readonly first: Sample
}

export interface WaitResult {
  readonly waitedMs: number
  readonly isCaughtUp: boolean
}

export class CatchUp {
  readonly #tools: Tools
  readonly #ids: { readonly from: string; readonly to: string }
  readonly #target: Preflight['to']

  constructor(tools: Tools, { from, to }: Preflight) {
    this.#tools = tools
    this.#ids = { from: from.id, to: to.id }
    this.#target = to
  }

  /**
   * Returns undefined if a wait would save too little, or is not possible. It explains the latter.
   * A wait that a checkpoint outlasts ends with a larger lag, so only `isNeeded` takes that risk.
   */
  async prepare(status: StatusJson, isNeeded: boolean): Promise<Wait | undefined> {
    const { conf, watch, runtime } = this.#tools
    const { id, behindTxns, loadedTxnsPerSecond } = this.#target
    if (behindTxns !== null && !isCostlyLag(behindTxns, loadedTxnsPerSecond)) return undefined
    const objection = whyNotWait(status, this.#ids)
    if (objection !== undefined) return this.#decline(objection)
    const first = await this.#sample()
    if (first === undefined) return this.#decline('a web port does not report its last txid')
    const target = watch.queriesOf(id)
    const [keys, idleMs = 0] = await Promise.all([
      target.askKeys(),
      target.askMsSinceLoad(),
      sleep(runtime.clock, RATE_MS),
    ])
    // A site may close /conf to the caller. This host's files are then the best source.
    const valueOf = (key: string): string | undefined =>
      keys.ok ? keys.value.get(key)?.value : conf.getTrimmed(key)
    const periods = readTailingPeriods(valueOf)
    if (periods === undefined)
      return this.#decline('it asks for no new segments (dfs.ha.log-roll.period)')
    const plan = planCatchUp(this.#lagAt((await this.#sample()) ?? first, first), periods, idleMs)
    if (plan === undefined) return undefined
    if (isNeeded || !(await this.#isCheckpointDue(plan, valueOf))) return { plan, first }
    return this.#decline('its checkpoint is due, and can delay the load. --catch-up waits anyway')
  }

  /** True also while the target writes the checkpoint. */
  async #isCheckpointDue(
    { expectedWaitMs }: CatchUpPlan,
    valueOf: (key: string) => string | undefined,
  ): Promise<boolean> {
    const limits = readCheckpointLimits(valueOf)
    const last = await this.#tools.watch.queriesOf(this.#ids.to).askCheckpoint(limits.periodMs)
    if (last === undefined) return false
    return last.txnCount >= limits.txnCount || last.ageMs + expectedWaitMs >= limits.periodMs
  }

  /** Rejects if `interrupted` aborts. */
  async wait(wait: Wait, interrupted: AbortSignal): Promise<WaitResult> {
    const { io, runtime } = this.#tools
    const { id, behindTxns } = this.#target
    const startMs = runtime.clock.now()
    io.stderr(
      `Waiting until ${id} has loaded its next segment: ${describeWait(wait.plan)}. It lacks ${behindTxns ?? 'many'} edits. Ctrl-C changes nothing, and --no-catch-up skips the wait\n`,
    )
    const whyEnded = await this.#follow(wait, interrupted)
    interrupted.throwIfAborted()
    const waitedMs = Math.round(runtime.clock.now() - startMs)
    io.stderr(
      whyEnded === undefined
        ? `${id} has caught up after ${durationText(waitedMs)}\n`
        : `The wait ends after ${durationText(waitedMs)}, because ${whyEnded}\n`,
    )
    return { waitedMs, isCaughtUp: whyEnded === undefined }
  }

  /** Returns undefined when the target has caught up, or else why the wait has ended. */
  async #follow({ plan, first }: Wait, interrupted: AbortSignal): Promise<string | undefined> {
    const { io, watch, runtime } = this.#tools
    const { clock } = runtime
    const { id } = this.#target
    const startMs = clock.now()
    let [last, checkedMs, heardMs, shownMs] = [first, 0, 0, 0]
    for (;;) {
      await sleep(clock, SAMPLE_EVERY_MS, interrupted)
      interrupted.throwIfAborted()
      const sample = await this.#sample()
      const lag = this.#lagAt(sample ?? last, first)
      if (sample && hasCaughtUp(lag, sample.loadedTxid - last.loadedTxid)) return undefined
      last = sample ?? last
      const waitedMs = clock.now() - startMs
      if (waitedMs >= plan.limitMs) {
        return sample === undefined
          ? 'a web port does not report its last txid'
          : `${id} still lacks ${lag.behindTxns} edits, although its periods are over. It loads none while it writes a checkpoint, which its log would show`
      }
      if (waitedMs - shownMs >= PROGRESS_EVERY_MS) {
        shownMs = waitedMs
        const left = {
          expectedWaitMs: plan.expectedWaitMs - waitedMs,
          limitMs: plan.limitMs - waitedMs,
        }
        io.progress(`${id} lacks ${lag.behindTxns} edits. Still to wait: ${describeWait(left)}\n`)
      }
      // A silent web port is the first sign of a NameNode that is gone.
      if (waitedMs - checkedMs >= (sample ? STATUS_EVERY_MS : STATUS_IN_DOUBT_EVERY_MS)) {
        const status = await watch.poll({ isPatient: false, mayDump: false })
        checkedMs = clock.now() - startMs
        if (!isHostSilent(status, id)) heardMs = checkedMs
        const objection = whyNotWait(status, this.#ids, checkedMs - heardMs)
        if (objection !== undefined) return objection
      }
    }
  }

  #decline(why: string): undefined {
    this.#tools.io.stderr(`Not waiting for ${this.#ids.to} to catch up, because ${why}\n`)
  }

  async #sample(): Promise<Sample | undefined> {
    const { watch, runtime } = this.#tools
    const [writtenTxid, loadedTxid] = await Promise.all(
      [this.#ids.from, this.#ids.to].map(id => watch.queriesOf(id).askTxid()),
    )
    if (writtenTxid === undefined || loadedTxid === undefined) return undefined
    return { atMs: runtime.clock.now(), writtenTxid, loadedTxid }
  }

  #lagAt({ atMs, writtenTxid, loadedTxid }: Sample, first: Sample): Lag {
    return {
      behindTxns: Math.max(0, writtenTxid - loadedTxid),
      loadedTxnsPerSecond: this.#target.loadedTxnsPerSecond,
      writtenTxnsPerMs:
        Math.max(0, writtenTxid - first.writtenTxid) / Math.max(1, atMs - first.atMs),
    }
  }
}

export function describeWait({ expectedWaitMs, limitMs }: Omit<CatchUpPlan, 'leftTxns'>): string {
  const limit = `at most ${durationText(limitMs)}`
  return expectedWaitMs > 0 ? `about ${durationText(expectedWaitMs)}, ${limit}` : limit
}
