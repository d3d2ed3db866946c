/** Asks the web ports of the NameNodes how each standby differs from the active one. */
import {
  fetchDataNodeList,
  fetchRunningSettings,
  fetchTailerSample,
  mayHaveRefreshedNodes,
  readStaleIntervalMs,
  type Configuration,
  type ListedDataNode,
} from '@baton/hadoop'
import { sleep } from '@baton/runtime'
import {
  findDisagreements,
  hasOnlyWithdrawn,
  listDataNodes,
  toDifferences,
} from '../../core/comparison/data-nodes.ts'
import {
  ADMITTED_HOSTS,
  compareSettings,
  unread,
  type ComparedNameNode,
  type Difference,
  type Pair,
} from '../../core/comparison/differences.ts'
import { findOverdueEdits } from '../../core/comparison/tailing.ts'
import { isActive, isBusy, isStandby, reportOf, valueOf, whyNot } from '../../core/facts/answers.ts'
import { ANSWER_WITHIN_MS, type NameNodeFacts } from '../../core/facts/facts.ts'
import type { NameNodeTools } from './ask-name-node.ts'

/** A DataNode tries every 5 s to reach a NameNode that has just started. */
const REGISTERED_WITHIN_MS = 15_000
/** Safe mode suggests a long start, but a DataNode that is missing can also keep it on for ever. */
const STARTED_WITHIN_MS = 30 * 60_000
/** A new DataNode and `dfsadmin -refreshNodes` reach the NameNodes at slightly different times. */
const CONFIRM_AFTER_MS = 3_000

type Differences = Promise<readonly Difference[]>

interface ComparisonTools extends Pick<NameNodeTools, 'web' | 'clock' | 'cache'> {
  readonly conf: Configuration
}

interface Comparison {
  readonly differences: readonly Difference[]
  /** True if the active NameNode lists DataNodes, but none that is in service. */
  readonly areAllWithdrawn: boolean
}

/** Returns for how long after its start a standby in this state may rightly lack DataNodes. */
function graceMsOf(standby: NameNodeFacts): number {
  if (isBusy(standby)) return Infinity
  return valueOf(standby.safeMode) === '' ? REGISTERED_WITHIN_MS : STARTED_WITHIN_MS
}

/**
 * Returns `nodes` with the field `differences` for each standby that runs Hadoop's NameNode. The
 * active NameNode gets `hasOnlyWithdrawnDataNodes` from the same lists of DataNodes.
 */
export async function addDifferences(
  tools: ComparisonTools,
  nodes: readonly NameNodeFacts[],
): Promise<readonly NameNodeFacts[]> {
  const [active, second] = nodes.filter(isActive)
  const { cache } = tools
  // An answer is reused only while every poll sees both NameNodes in the same state.
  const used = new Set<string>()
  const forgetUnused = (): void => cache.forget('standbyComparison', key => !used.has(key))
  const hasStandIn = nodes.some(({ software }) => software?.implementation === 'baton')
  if (active === undefined || second !== undefined || hasStandIn) {
    forgetUnused()
    return nodes
  }
  let hasOnlyWithdrawnDataNodes = false
  const compared = nodes.map(async node => {
    if (!isStandby(node)) return node
    const silent = [active, node].find(({ software }) => software?.implementation !== 'java')
    if (silent !== undefined) {
      const why = whyNot(silent.lastTxid) || 'its web port has not named its software in time'
      return {
        ...node,
        differences: [unread(`the settings and the DataNodes of ${silent.id}`, why)],
      }
    }
    const key = `${node.id} with ${active.id}, ${graceMsOf(node)}`
    used.add(key)
    const ask = () => compare(tools, active, node)
    const { differences, areAllWithdrawn } = await cache.reuseOrLast('standbyComparison', key, ask)
    hasOnlyWithdrawnDataNodes ||= areAllWithdrawn
    return { ...node, differences }
  })
  forgetUnused()
  return (await Promise.all(compared)).map(node =>
    node === active && hasOnlyWithdrawnDataNodes ? { ...node, hasOnlyWithdrawnDataNodes } : node,
  )
}

async function compare(
  tools: ComparisonTools,
  active: NameNodeFacts,
  standby: NameNodeFacts,
): Promise<Comparison> {
  const [settings, lists] = await Promise.all([
    askSettings(tools, [active, standby]),
    askDataNodes(tools, [active, standby]),
  ])
  const differences = await findDifferences(tools, [active, standby], settings, lists)
  return { differences, areAllWithdrawn: hasOnlyWithdrawn(lists?.[0] ?? []) }
}

async function findDifferences(
  tools: ComparisonTools,
  [active, standby]: Pair<NameNodeFacts>,
  settings: Pair<ComparedNameNode>,
  lists: Pair<readonly ListedDataNode[]> | undefined,
): Differences {
  const found = [
    ...compareSettings(settings),
    ...(await askTailing(tools, [active, standby], settings[1])),
  ]
  if (lists === undefined)
    return [...found, unread('the DataNodes', 'a web port did not list them')]
  if (settings.some(hasTopology) && lists.flat().some(({ rack }) => rack === undefined))
    found.push(unread('the racks', 'this release of Hadoop does not list them'))
  const disagree = (listed: typeof lists) =>
    findDisagreements(listed, [active.id, standby.id], readStaleIntervalMs(tools.conf))
  const { jvm } = settings[1]
  const mayLack = (jvm.ok ? jvm.value.uptimeMs : REGISTERED_WITHIN_MS) < graceMsOf(standby)
  const all = disagree(lists)
  const awaited = all.filter(({ kind }) => mayLack && kind === 'dataNodes')
  if (awaited.length > 0) {
    const text = `it is starting or busy, and does not hear these DataNodes now: ${listDataNodes(awaited)}`
    found.push({ kind: 'other', text, isPending: true })
  }
  const first = all.filter(({ kind }) => !mayLack || kind !== 'dataNodes')
  if (first.length === 0) return found
  await sleep(tools.clock, CONFIRM_AFTER_MS)
  const again = disagree((await askDataNodes(tools, [active, standby])) ?? lists)
  const lasting = new Set(again.map(({ text }) => text))
  return [
    ...found,
    ...toDifferences(
      first.filter(({ text }) => lasting.has(text)),
      active.id,
    ),
  ]
}

async function askTailing(
  tools: ComparisonTools,
  [active, standby]: Pair<NameNodeFacts>,
  { keys }: ComparedNameNode,
): Differences {
  if (!keys.ok || isBusy(standby) || reportOf(standby.controller) !== undefined) return []
  const webOf = ({ webUrl: url = '' }: NameNodeFacts) => ({ access: tools.web, url })
  const ask = () => fetchTailerSample(webOf(standby), [webOf(active)], ANSWER_WITHIN_MS)
  const first = await ask()
  const overdue = first && findOverdueEdits(first, keys.value)
  if (first === undefined || overdue === undefined) return []
  await sleep(tools.clock, CONFIRM_AFTER_MS)
  const { txid, fileCount } = (await ask()) ?? first
  return txid === first.txid && fileCount === first.fileCount ? [overdue] : []
}

async function askSettings(
  tools: ComparisonTools,
  pair: Pair<NameNodeFacts>,
): Promise<Pair<ComparedNameNode>> {
  const read = async ({ id, webUrl: url = '' }: NameNodeFacts) => {
    const web = { access: tools.web, url }
    return { id, web, ...(await fetchRunningSettings(web)) }
  }
  const [active, standby] = await Promise.all([read(pair[0]), read(pair[1])])
  if (!active.keys.ok || !standby.keys.ok) return [active, standby]
  const hosts = [active.keys, standby.keys].map(
    ({ value }) => value.get(ADMITTED_HOSTS)?.value ?? '',
  )
  if (hosts[0] === hosts[1]) return [active, standby]
  const refreshed = await Promise.all(
    [active, standby].map(({ web }) => mayHaveRefreshedNodes(web)),
  )
  return [active, { ...standby, mayHaveRefreshed: refreshed.includes(true) }]
}

async function askDataNodes(
  tools: ComparisonTools,
  pair: Pair<NameNodeFacts>,
): Promise<Pair<readonly ListedDataNode[]> | undefined> {
  const [active, standby] = await Promise.all(
    pair.map(({ webUrl: url = '' }) => fetchDataNodeList({ access: tools.web, url }, 'LiveNodes')),
  )
  return active && standby && [active, standby]
}

function hasTopology({ keys }: ComparedNameNode): boolean {
  return (
    keys.ok &&
    [...keys.value].some(([key, { isDefault }]) => key.startsWith('net.topology.') && !isDefault)
  )
}
