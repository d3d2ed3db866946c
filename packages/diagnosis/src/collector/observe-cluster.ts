/** Fills an `Observation` for a command that stops a daemon or a host. It changes nothing. */
import { DATANODE_KEYS, fetchDataNodeList, fetchText, nameNodeAttribute } from '@baton/hadoop'
import {
  commandCompleter,
  OBSERVER_KEYS,
  promoteKeys,
  readBean,
  type WebEndpoint,
} from '@baton/hadoop'
import { assert } from '@baton/runtime'
import { hidesState } from '../core/standing/name-node.ts'
import { peerAddressOf } from '../core/status/evidence/server-lists.ts'
import { allJournalNodes, allServers, stateOf, valueOf } from '../core/facts/answers.ts'
import type {
  CoordinationServerFacts,
  NameNodeFacts,
  NameserviceFacts,
} from '../core/facts/facts.ts'
import {
  txidOf,
  type JournalReading,
  type Observation,
  type StopFacts,
} from '../core/facts/observation.ts'
import { askRollingUpgrade } from './name-nodes/ask-name-node.ts'
import type { NameserviceWatch, StallQuery } from './nameservice-watch.ts'
import { locate } from './hosts/shared-hosts.ts'
import type { StopTools } from './journal-nodes/journal-metrics.ts'
import { findOtherJournals } from './journal-nodes/other-journals.ts'
import { readJournal, type JournalSource } from './journal-nodes/read-journal.ts'
import { findSingleNameNodes } from './name-nodes/single-name-nodes.ts'
import { reconcile } from '../core/status/evidence/reconcile.ts'
import { describeObserver } from '../core/standing/observer-commands.ts'

export interface ObserveOptions extends Omit<StopTools, 'web'> {
  readonly stalls?: StallQuery | undefined
  /** Also asks whether HDFS is being upgraded, which may wait for the NameNode's lock. */
  readonly asksForUpgrade?: boolean
  /** An observation that has just ended. A txid that has grown since then proves a write. */
  readonly before?: Observation | undefined
}

const STATE = nameNodeAttribute('NameNodeStatus', 'State')
const UPGRADE_WITHIN_MS = 20_000
/** With more DataNodes than this, no host has the last one, and their names are not looked up. */
const DATANODE_COUNT_MAX = 20
const MISSED_HEARTBEATS_MAX = 3

/**
 * The journals are read after all other facts, so that the answer rests on their newest state. The
 * watches must be new, because a used one may repeat an earlier answer.
 */
export async function observeCluster(
  watches: readonly NameserviceWatch[],
  options: ObserveOptions,
): Promise<Observation> {
  const [first] = watches
  assert(first !== undefined, 'a cluster has a nameservice')
  const tools = { ...options, web: first.web }
  const all = await Promise.all(watches.map(watch => watch.observe(options.stalls)))
  const answered = all.flatMap(allJournalNodes).filter(one => valueOf(one.answer))
  const webUrls = new Map(answered.map(({ address, answer }) => [address, valueOf(answer)?.webUrl]))
  const nameservices = await Promise.all(
    all.map((facts, at) => addStopFacts(tools, facts, watches[at]?.journalId, webUrls)),
  )
  const journals = nameservices.flatMap(({ journal }) => journal ?? [])
  return {
    nameservices,
    singleNameNodes: await findSingleNameNodes(tools),
    ...(await findOtherJournals(tools, journals, webUrls)),
  }
}

async function addStopFacts(
  tools: StopTools & ObserveOptions,
  answers: NameserviceFacts,
  journalId: string | undefined,
  webUrls: JournalSource['webUrls'],
): Promise<StopFacts> {
  const facts = await markHost(tools, reconcile(answers))
  const nameNodes = await Promise.all(
    facts.nameNodes.map(async (node, at) => {
      // `reconcile` may take the health from the controller, but a stop needs the NameNode's own answer.
      const { health } = answers.nameNodes[at] ?? node
      return addObserver(tools, facts, { ...node, ...(await askWebPort(tools, node)), health })
    }),
  )
  const active = nameNodes.find(node => stateOf(node) === 'active')
  const named = allJournalNodes(answers).map(called => ({ address: called.address, called }))
  const [journal, liveDataNodes] = await Promise.all([
    journalId === undefined
      ? undefined
      : readJournal(tools, { id: journalId, named, writerUrl: active?.webUrl, webUrls }),
    active && listDataNodes(tools, active),
  ])
  const own = promoteKeys(tools.conf, facts.nameservice, nameNodes[0]?.id ?? '')
  const isOnNfs = /^(?:file:)?\//.test(own.getTrimmed('dfs.namenode.shared.edits.dir') ?? '')
  return {
    ...facts,
    nameNodes,
    journal: journal && addEarlierTxids(tools, facts, journal),
    lacksSharedEdits: journal === undefined && !isOnNfs,
    liveDataNodes,
  }
}

/** Sets `isHere` for the NameNodes and the coordination servers. */
async function markHost(tools: StopTools, facts: NameserviceFacts): Promise<NameserviceFacts> {
  // A server is also known by the address in its own line.
  const spell = (server: CoordinationServerFacts) => [
    server.address,
    peerAddressOf(server) ?? server.address,
  ]
  const { isHere } = await locate(tools, [
    ...facts.nameNodes.map(({ address }) => address),
    ...allServers(facts).flatMap(spell),
  ])
  const mark = (servers: readonly CoordinationServerFacts[] = []) =>
    servers.map(server => ({ ...server, isHere: spell(server).some(isHere) }))
  return {
    ...facts,
    nameNodes: facts.nameNodes.map(node => ({ ...node, isHere: isHere(node.address) })),
    coordinationServers: mark(facts.coordinationServers),
    furtherServers: mark(facts.furtherServers),
  }
}

function addObserver(
  { conf }: StopTools,
  { nameservice }: NameserviceFacts,
  node: NameNodeFacts,
): NameNodeFacts {
  if (stateOf(node) !== 'observer') return node
  const startsAsObserver = conf.read(OBSERVER_KEYS.startsAsObserver)
  return {
    ...node,
    observer: describeObserver(node, startsAsObserver, commandCompleter(conf, nameservice)),
  }
}

function addEarlierTxids(
  { before }: ObserveOptions,
  { nameservice }: NameserviceFacts,
  journal: JournalReading,
): JournalReading {
  const earlier = before?.nameservices.find(one => one.nameservice === nameservice)?.journal?.seats
  const seats = journal.seats.map(seat => {
    const same = earlier?.find(({ address }) => address === seat.address)
    return { ...seat, earlierTxid: same && txidOf(same) }
  })
  return { ...journal, seats }
}

async function askWebPort(
  { web: access, asksForUpgrade = false }: StopTools & ObserveOptions,
  node: NameNodeFacts,
): Promise<Pick<NameNodeFacts, 'webState' | 'isUpgrading'>> {
  if (node.webUrl === undefined) return {}
  const web = { access, url: node.webUrl }
  const webState = hidesState(node) ? await fetchText(web, STATE) : undefined
  const isActive = stateOf({ ...node, webState }) === 'active'
  return { webState, isUpgrading: asksForUpgrade && isActive && (await askIsUpgrading(web)) }
}

/** If `/jmx` is closed, `baton adopt` still sees most upgrades in this host's storage directories. */
async function askIsUpgrading(web: WebEndpoint): Promise<boolean> {
  const finalized = nameNodeAttribute('NameNodeInfo', 'UpgradeFinalized')
  const [{ bean }, rollingSinceMs] = await Promise.all([
    readBean(web, finalized, UPGRADE_WITHIN_MS),
    askRollingUpgrade(web, UPGRADE_WITHIN_MS),
  ])
  return bean?.[finalized.attribute] === false || rollingSinceMs !== undefined
}

/** A NameNode calls a DataNode live for ten minutes after its end, so the heartbeats decide. */
export async function listDataNodes(
  tools: StopTools,
  { webUrl: url, dataNodes }: NameNodeFacts,
): Promise<StopFacts['liveDataNodes']> {
  if (url === undefined || (dataNodes?.heardCount ?? 0) > DATANODE_COUNT_MAX) return undefined
  const live = await fetchDataNodeList({ access: tools.web, url }, 'LiveNodes')
  if (live === undefined) return undefined
  const silentMsMax = MISSED_HEARTBEATS_MAX * tools.conf.read(DATANODE_KEYS.heartbeatIntervalMs)
  const names = live
    .filter(one => !one.isRetired && one.silentMs <= silentMsMax)
    .map(one => one.name)
  if (names.length > DATANODE_COUNT_MAX) return undefined
  const { isHere } = await locate(tools, names)
  return names.map(name => ({ isHere: isHere(name) }))
}
