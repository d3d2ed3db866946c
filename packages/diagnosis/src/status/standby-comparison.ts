/** Asks the web ports of the NameNodes how each standby differs from the active one. */
import { fetchDataNodeList, fetchRunningSettings, readStaleIntervalMs } from '@baton/hadoop'
import { sleep } from '@baton/runtime'
import type { HaServiceTarget } from '@baton/zkfc'
import {
  compareSettings,
  findLackedDataNodes,
  listNames,
  unread,
  type Difference,
} from '../core/comparison/differences.ts'
import { isBusy, valueOf, whyNot } from '../core/status/answers.ts'
import type { NameNodeFacts } from '../core/status/facts.ts'
import type { NameNodeTools } from './ask-name-node.ts'
import { atMostEvery } from './at-most-every.ts'

/** The answers can have megabytes, so a status that is polled every second reuses them. */
const COMPARE_EVERY_MS = 30_000
/** A DataNode tries every 5 s to reach a NameNode that has just started. */
const REGISTERED_WITHIN_MS = 15_000
/** Safe mode suggests a long start, but a DataNode that is missing can also keep it on for ever. */
const STARTED_WITHIN_MS = 30 * 60_000
/** A DataNode that has just started registers with its NameNodes at slightly different times. */
const CONFIRM_AFTER_MS = 3_000

type Differences = Promise<readonly Difference[]>

/** Returns for how long after its start a standby in this state may rightly lack DataNodes. */
function graceMsOf(standby: NameNodeFacts): number {
  if (isBusy(standby)) return Infinity
  return valueOf(standby.safeMode) === '' ? REGISTERED_WITHIN_MS : STARTED_WITHIN_MS
}

export class StandbyComparison {
  readonly #tools: Pick<NameNodeTools, 'web' | 'clock' | 'lastAnswers'>
  readonly #staleIntervalMs: number
  #readers = new Map<string, () => Differences>()

  constructor(
    tools: Pick<NameNodeTools, 'web' | 'clock' | 'lastAnswers'>,
    conf: HaServiceTarget['conf'],
  ) {
    this.#tools = tools
    this.#staleIntervalMs = readStaleIntervalMs(conf)
  }

  /** Returns `nodes` with the field `differences` for each standby that runs Hadoop's NameNode. */
  async addTo(nodes: readonly NameNodeFacts[]): Promise<readonly NameNodeFacts[]> {
    const [active, second] = nodes.filter(({ status }) => valueOf(status)?.state === 'active')
    // An answer is reused only while every poll sees both NameNodes in the same state.
    const earlier = this.#readers
    this.#readers = new Map()
    const hasStandIn = nodes.some(({ software }) => software?.implementation === 'baton')
    if (active === undefined || second !== undefined || hasStandIn) return nodes
    const { clock, lastAnswers } = this.#tools
    const compared = nodes.map(async node => {
      if (valueOf(node.status)?.state !== 'standby') return node
      const silent = [active, node].find(({ software }) => software?.implementation !== 'java')
      if (silent !== undefined) {
        const why = whyNot(silent.lastTxid) ?? 'its web port does not answer'
        return {
          ...node,
          differences: [unread(`the settings and the DataNodes of ${silent.id}`, why)],
        }
      }
      const key = `comparison of ${node.id} with ${active.id}, ${graceMsOf(node)}`
      const read =
        earlier.get(key) ?? atMostEvery(clock, COMPARE_EVERY_MS, () => this.#compare(active, node))
      this.#readers.set(key, read)
      return { ...node, differences: await lastAnswers.orLast(key, read(), () => true) }
    })
    return Promise.all(compared)
  }

  async #compare(active: NameNodeFacts, standby: NameNodeFacts): Differences {
    const { web: access, clock } = this.#tools
    const read = async ({ id, webUrl: url = '' }: NameNodeFacts) => ({
      id,
      ...(await fetchRunningSettings({ access, url })),
    })
    const [ofActive, ofStandby, first] = await Promise.all([
      read(active),
      read(standby),
      this.#askLacked(active, standby),
    ])
    const settings = compareSettings([ofActive, ofStandby])
    if (first === undefined)
      return [...settings, unread('the DataNodes', 'a web port did not list them')]
    if (first.length === 0) return settings
    const uptimeMs = ofStandby.jvm.ok ? ofStandby.jvm.value.uptimeMs : REGISTERED_WITHIN_MS
    if (uptimeMs < graceMsOf(standby)) {
      // deploy/init/daemons.sh waits while it finds this text.
      const text = `it is starting or busy, and does not hear these DataNodes now: ${listNames(first)}`
      return [...settings, { kind: 'other', text }]
    }
    await sleep(clock, CONFIRM_AFTER_MS)
    const again = new Set((await this.#askLacked(active, standby)) ?? first)
    const lacked = first.filter(name => again.has(name))
    const text = `after its takeover, clients would miss the blocks on DataNodes that only ${active.id} hears: ${listNames(lacked)}`
    return lacked.length === 0 ? settings : [...settings, { kind: 'dataNodes', text }]
  }

  async #askLacked(...pair: readonly NameNodeFacts[]): Promise<readonly string[] | undefined> {
    const [active, standby] = await Promise.all(
      pair.map(({ webUrl: url = '' }) =>
        fetchDataNodeList({ access: this.#tools.web, url }, 'LiveNodes'),
      ),
    )
    return active && standby && findLackedDataNodes([active, standby], this.#staleIntervalMs)
  }
}
