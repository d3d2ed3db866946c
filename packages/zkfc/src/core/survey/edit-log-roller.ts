import { formatAddress } from '@baton/runtime'
import { countRoll, decideRoll } from '../edit-log/roll-decision.ts'
import type { Rolls } from '../edit-log/roll-decision.ts'
import type { Called } from '../inputs-and-effects.ts'
import type { StepContext } from '../step-context.ts'
import type { Standing } from '../readiness/standing.ts'
import { QUERY_MS } from './facts.ts'
import type { Facts, Surveyed, Wanted } from './facts.ts'
import type { Surveys } from './surveys.ts'

/**
 * A restart of a JournalNode ends the connection of the lease probes. So while those connections last
 * and all was well, a round sends no request. Otherwise it asks the web port of every JournalNode.
 */
const EVERY_MS = 5_000
/**
 * A NameNode logs every request to `/jmx`. So unless a JournalNode was restarted, it is asked only
 * this often whether it skips one for another reason.
 */
const NAMENODE_EVERY_MS = 30_000

/** Looks for returning JournalNodes, and starts the rolls that `decideRoll` allows. */
export class EditLogRoller {
  readonly #context: StepContext
  readonly #surveys: Surveys
  /** By the index of the JournalNode. */
  readonly #rolls = new Map<number, Rolls>()
  #nameNodeDueMs = -Infinity
  /** When the last survey began, if it has shown that no JournalNode is silent or restarted. */
  #wellMs = -Infinity
  #rollId: number | undefined

  constructor(context: StepContext, surveys: Surveys) {
    this.#context = context
    this.#surveys = surveys
  }

  askLater({ role }: Standing): void {
    this.#surveys.ask('roll', role === 'active' ? { journalConnectedMs: QUERY_MS } : {}, EVERY_MS)
  }

  onSurveyed({ facts, askedMs }: Surveyed, report: Standing): void {
    const { now } = this.#context
    const { journalNodes: found = [], editLog } = facts
    if (facts.journalNodes !== undefined) {
      this.#wellMs = found.every(({ state }) => state?.wasRestarted === false) ? askedMs : -Infinity
    }
    if (editLog === undefined) {
      const wanted = report.role === 'active' && this.#wantedAfter(facts)
      return wanted ? this.#surveys.ask('roll', wanted) : this.askLater(report)
    }
    this.#nameNodeDueMs = askedMs + NAMENODE_EVERY_MS
    const journalNodes = found.map(({ state }, at) => ({
      state,
      channel: editLog.channels[at],
      rolls: this.#rolls.get(at),
    }))
    const returning = decideRoll({ report, safeMode: editLog.safeMode, askedMs, journalNodes }, now)
    if (returning.length === 0) return this.askLater(report)
    for (const at of returning) this.#rolls.set(at, countRoll(this.#rolls.get(at), now))
    const names = found.flatMap((one, at) =>
      returning.includes(at) ? formatAddress(one.address) : [],
    )
    const text = `asks its NameNode to roll the edit log, so that it writes to the JournalNode ${names.join(' and ')} again`
    this.#context.event({ kind: 'decision', text })
    this.#rollId = this.#context.nextId()
    this.#context.emit({ kind: 'rollEditLog', id: this.#rollId })
  }

  /** Returns the facts that this round needs next, if any. */
  #wantedAfter({ journalNodes = [], journalConnectedMs }: Facts): Wanted | undefined {
    const isDue = this.#context.now >= this.#nameNodeDueMs
    if (isDue || journalNodes.some(({ state }) => state?.wasRestarted)) {
      return { journalNodes: QUERY_MS, editLog: QUERY_MS }
    }
    const mayHaveRestarted = journalConnectedMs !== undefined && journalConnectedMs >= this.#wellMs
    return mayHaveRestarted ? { journalNodes: QUERY_MS } : undefined
  }

  onCalled({ id, outcome }: Called, standing: Standing): void {
    if (id !== this.#rollId) return
    this.askLater(standing)
    if (outcome.ok) return
    const text = `the request to roll the edit log failed: ${outcome.text}`
    this.#context.event({ kind: 'decision', text })
  }
}
