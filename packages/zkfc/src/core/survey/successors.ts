import { sentAdvice, type TailerSample } from '@baton/hadoop'
import { fail, succeed } from '@baton/runtime'
import { provesExit } from '../name-node/active-process.ts'
import { findObstacle, knownContact, NO_FACTS } from '../readiness/readiness.ts'
import type { ServingFacts } from '../readiness/readiness.ts'
import { updateTailing } from '../readiness/tailing.ts'
import type { Tailing } from '../readiness/tailing.ts'
import {
  canTakeHandover,
  considerRivals,
  judgeTakeover,
  manualFailoverIn,
  TAKEOVER_CHECK_MS,
} from '../readiness/takeover.ts'
import type { TakeoverVerdict } from '../readiness/takeover.ts'
import type { FailoverSettings } from '../settings.ts'
import type { StepContext } from '../step-context.ts'
import type { RefusalWatch } from './refusal-watch.ts'
import type { Standing } from '../readiness/standing.ts'
import { takeoverOf } from './facts.ts'
import type { Facts, Peer, Wanted } from './facts.ts'

/** How long a check waits for the web ports before it uses their last answer. */
const WEB_MS = 400
/** A NameNode's DataNodes and txid are remembered for longer than a hung one keeps its role. */
const FACT_AGE_MS_MAX = 120_000
/** While a NameNode hangs, its successor is checked every few seconds, but logged only once. */
const LOG_AGAIN_MS = 10_000
const LATE = `no answer within ${TAKEOVER_CHECK_MS} ms`

/**
 * Applies `judgeTakeover` to surveys, for our NameNode and for the others. The DataNodes and the lag
 * come from the last survey of the web ports, because the web port of a hung NameNode does not
 * answer when the result matters most. All other facts are new.
 */
export class Successors {
  readonly #settings: FailoverSettings
  readonly #context: StepContext
  readonly #refusals: Pick<RefusalWatch, 'refusal'>
  #own: ServingFacts | undefined
  #tailing: Tailing | undefined
  readonly #seen = new Map<string, ServingFacts & { readonly atMs: number }>()
  #logged = { text: '', atMs: -Infinity }

  constructor(
    settings: FailoverSettings,
    context: StepContext,
    refusals: Pick<RefusalWatch, 'refusal'>,
  ) {
    this.#refusals = refusals
    this.#settings = settings
    this.#context = context
  }

  /** The other NameNodes, as their web ports have last described them. */
  get others(): readonly ServingFacts[] {
    return [...this.#seen.values()].filter(({ atMs }) => this.#context.now - atMs < FACT_AGE_MS_MAX)
  }

  remember({ nameNodes, tailer }: Facts, atMs: number): void {
    if (tailer !== undefined) this.#followTailer(tailer, atMs)
    if (nameNodes === undefined) return
    const known = (facts: ServingFacts) => ({ ...facts, dataNodes: knownContact(facts) })
    this.#own = known(nameNodes.own)
    // The suspicion also ends if the NameNode advances while it is not sampled, as an active one.
    if ((this.#own.lastTxid ?? 0) > (this.#tailing?.sample.txid ?? 0)) this.#tailing = undefined
    for (const facts of nameNodes.others.map(known)) {
      if (facts.safeMode !== undefined) this.#seen.set(facts.id, { ...facts, atMs })
    }
  }

  #followTailer(sample: TailerSample, atMs: number): void {
    const wasStuck = this.#tailing?.isStuck
    this.#tailing = updateTailing(this.#tailing, sample, atMs)
    if (wasStuck || !this.#tailing.isStuck) return
    const text = `its NameNode cannot load the edits after txid ${sample.txid}, ${sentAdvice('stuckTailer')}`
    this.#context.emit({ kind: 'warn', text })
  }

  get #stuckTxid(): number | undefined {
    return this.#tailing?.isStuck ? this.#tailing.sample.txid : undefined
  }

  /** What `judgeOwn` needs. After an obstacle the web ports are asked, so a repair counts at once. */
  get wanted(): Wanted {
    const own = this.#own
    const isFine =
      this.#stuckTxid === undefined &&
      own?.status?.state === 'standby' &&
      !findObstacle(own, [own, ...this.others])
    const ms = TAKEOVER_CHECK_MS
    const ofHost = { journalMajority: ms, unresolved: ms, fencing: ms, hungPath: ms }
    const ofElection = { breadcrumb: ms, blockingDisks: WEB_MS }
    return { status: ms, ...ofElection, ...ofHost, ...(!isFine && { nameNodes: WEB_MS }) }
  }

  judgeOwn(facts: Facts, controller: Standing): TakeoverVerdict {
    const { status, breadcrumb = fail(LATE), unresolved = [], fencing = {}, hungPath } = facts
    const { journalMajority: journal = fail(`no majority of the JournalNodes: ${LATE}`) } = facts
    const { local, others } = this.#settings
    // A standby reports its safe mode with its state.
    const nameNode = {
      ...NO_FACTS,
      ...this.#own,
      id: local.namenodeId,
      status,
      safeMode: undefined,
    }
    const ofHost = {
      refusal: this.#refusals.refusal,
      isReadLate: facts.breadcrumb === undefined,
      journal,
      unresolved,
      hungPath,
      stuckTxid: this.#stuckTxid,
      blockingDisks: facts.blockingDisks,
      fencing,
      mustFence: !provesExit(this.#settings),
      racesForLock:
        others.length > 1 && controller.role === 'standby' && !this.#context.isOutranked,
    }
    return judgeTakeover({ nameNode, others: this.others, controller, breadcrumb, ...ofHost }, true)
  }

  /** Returns the answer of another NameNode's controller. Without one, our observations count. */
  judgePeer(
    { id, controller, status, isManual }: Peer,
    { unresolved = [] }: Facts,
  ): TakeoverVerdict {
    if (typeof controller === 'object' && controller.takeover) return controller.takeover
    const seen = this.others.find(other => other.id === id)
    const nameNode = { ...NO_FACTS, ...seen, id, status, safeMode: undefined }
    const others = [...this.others, this.#own ?? []].flat()
    const breadcrumb = succeed([this.#settings.local.namenodeId])
    const refusal = isManual ? manualFailoverIn(id) : undefined
    return judgeTakeover({ nameNode, others, controller, breadcrumb, unresolved, refusal }, false)
  }

  /** True if another NameNode can take over from ours now. The reason is logged. */
  isAnyReady(facts: Facts, purpose: 'kill' | 'stop'): boolean {
    const { firstPeers = [] } = facts
    const failingIds = firstPeers
      .filter(one => takeoverOf(one)?.mayFailWithLock)
      .map(({ id }) => id)
    const judged = firstPeers.map(peer => {
      const takeover = considerRivals(peer.id, this.judgePeer(peer, facts), failingIds)
      return {
        id: peer.id,
        ...takeover,
        objections: this.#objectTo(peer.id, takeover, purpose, facts),
      }
    })
    const ready = judged.find(({ objections }) => objections.length === 0)
    const reasons = judged.flatMap(({ objections }) => objections).sort()
    const text = ready
      ? `${ready.id} can take over${ready.isConfirmed ? '' : ' (unconfirmed by its controller)'}`
      : `no other NameNode can take over: ${reasons.join('; ')}`
    const atMs = this.#context.now
    const isNew = text !== this.#logged.text || atMs - this.#logged.atMs > LOG_AGAIN_MS
    if (isNew) this.#context.emit({ kind: 'inform', text })
    this.#logged = { text, atMs }
    return ready !== undefined
  }

  /**
   * True if another NameNode may be waiting to replace our frozen one. If no running controller
   * answers, it is probably this host that is cut off, and keeping the lock would block them all.
   */
  mayAnyBeWaiting(facts: Facts): boolean {
    const running = (facts.firstPeers ?? []).filter(({ isDown }) => isDown !== true)
    const isCutOff =
      running.length > 0 && running.every(({ controller }) => controller === 'silent')
    return isCutOff || this.isAnyReady(facts, 'stop')
  }

  /**
   * At a stop, our NameNode steps down, so nobody fences it. A kill cannot be undone, and would leave
   * no NameNode if the takeover failed. So it needs a confirmed answer, and fencing that is known to
   * work unless this controller can prove the exit.
   */
  #objectTo(
    id: string,
    takeover: TakeoverVerdict,
    purpose: 'kill' | 'stop',
    { answering = [] }: Facts,
  ): readonly string[] {
    const { isPossible, isConfirmed, canFence, obstacles } = takeover
    const texts = obstacles.map(({ text }) => text)
    if (purpose === 'stop') return canTakeHandover(takeover) ? [] : texts
    if (!isPossible) return texts
    // A busy NameNode may hang too, unless it still answers calls, however late.
    if (takeover.isBusy && !answering.includes(id)) return [`${id} is busy`]
    if (!isConfirmed) return [`the controller of ${id} does not confirm it`]
    if (provesExit(this.#settings) || canFence === true) return []
    return [`${id} would need a fencing method, and no rehearsal has proven one`]
  }
}
