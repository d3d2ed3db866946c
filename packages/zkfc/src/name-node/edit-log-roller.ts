import { IpcError, NamenodeProtocol, RemoteException } from '@baton/hadoop'
import type { IpcClient, WebEndpoint } from '@baton/hadoop'
import { formatAddress } from '@baton/runtime'
import type { Address, Cancel, Clock, HttpAccess } from '@baton/runtime'
import type { ControllerReport } from '../core/controller/report.ts'
import { countRoll, decideRoll } from '../core/edit-log/roll-decision.ts'
import type { JournalNodeState, Rolls } from '../core/edit-log/roll-decision.ts'
import type { EventSender } from '../history/event-sender.ts'
import { fetchText, SAFE_MODE } from './name-node-beans.ts'
import { fetchChannels } from './journal-channels.ts'

export interface SurveyedQuorum {
  readonly journalNodes: readonly Address[]
  /** Returns the state of each JournalNode, or undefined for one that does not report it. */
  survey(
    ipc: IpcClient,
    web: HttpAccess,
    limits: { readonly limitMs: number },
  ): Promise<readonly (JournalNodeState | undefined)[]>
}

export interface EditLogRollerOptions {
  readonly clock: Clock
  readonly ipc: IpcClient
  readonly nameNode: Address
  readonly web: WebEndpoint
  readonly quorum: SurveyedQuorum
  readonly report: () => ControllerReport
  readonly events: Pick<EventSender, 'send'>
}

const SURVEY_EVERY_MS = 3_000
/**
 * A NameNode logs every request to `/jmx`. So unless a JournalNode was restarted, it is asked only
 * this often whether it skips one for another reason.
 */
const NAMENODE_EVERY_MS = 30_000
const QUERY_LIMIT_MS = 2_000
/** A standby waits as long for its roll (`dfs.ha.tail-edits.rolledits.timeout`). */
const ROLL_LIMITS = { rpcTimeoutMs: 60_000, connectTimeoutMs: QUERY_LIMIT_MS }

/** Looks for returning JournalNodes, and carries out the rolls that `decideRoll` allows. */
export class EditLogRoller {
  readonly #options: EditLogRollerOptions
  /** By the index of the JournalNode. */
  readonly #rolls = new Map<number, Rolls>()
  #nameNodeAskedMs = -Infinity
  #cancel: Cancel | undefined

  constructor(options: EditLogRollerOptions) {
    this.#options = options
  }

  start(): void {
    this.#cancel = this.#options.clock.after(SURVEY_EVERY_MS, () => {
      void this.#runOnce().then(() => this.#cancel && this.start())
    })
  }

  stop(): void {
    this.#cancel?.()
    this.#cancel = undefined
  }

  async #runOnce(): Promise<void> {
    const { clock, ipc, web, quorum, report } = this.#options
    if (report().role !== 'active') return
    const askedMs = clock.now()
    const states = await quorum.survey(ipc, web.access, { limitMs: QUERY_LIMIT_MS })
    const isRestarted = states.some(state => state?.wasRestarted)
    if (!isRestarted && askedMs < this.#nameNodeAskedMs + NAMENODE_EVERY_MS) return
    this.#nameNodeAskedMs = askedMs
    const [channels, safeMode] = await Promise.all([fetchChannels(web), fetchText(web, SAFE_MODE)])
    if (this.#cancel === undefined || channels.length !== states.length) return
    const journalNodes = states.map((state, at) => ({
      state,
      channel: channels[at],
      rolls: this.#rolls.get(at),
    }))
    const nowMs = clock.now()
    const returning = decideRoll({ report: report(), safeMode, askedMs, journalNodes }, nowMs)
    if (returning.length === 0) return
    for (const at of returning) this.#rolls.set(at, countRoll(this.#rolls.get(at), nowMs))
    await this.#roll(quorum.journalNodes.filter((_, at) => returning.includes(at)))
  }

  async #roll(returning: readonly Address[]): Promise<void> {
    const { ipc, nameNode, events } = this.#options
    const names = returning.map(formatAddress).join(' and ')
    const text = `asks its NameNode to roll the edit log, so that it writes to the JournalNode ${names} again`
    events.send({ kind: 'decision', text })
    try {
      await ipc.call(nameNode, NamenodeProtocol.rollEditLog, {}, ROLL_LIMITS)
    } catch (error) {
      if (!(error instanceof IpcError || error instanceof RemoteException)) throw error
      if (this.#cancel === undefined) return
      const why = error instanceof RemoteException ? error.shortMessage : error.message
      events.send({ kind: 'decision', text: `the request to roll the edit log failed: ${why}` })
    }
  }
}
