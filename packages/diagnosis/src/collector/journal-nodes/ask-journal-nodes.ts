/**
 * Queries the JournalNodes. Txids come from QJournalProtocol, because Hadoop's values in `/jmx` are
 * up to ten seconds old, and a JournalNode would seem to lack edits that it has.
 */
import {
  QJournalProtocol,
  RemoteException,
  type IpcClient,
  journalNodeBean,
  journalNodeSoftware,
  parseJournalBean,
} from '@baton/hadoop'
import type { Configuration } from '@baton/hadoop'
import { wholeManifest, withNameService, type JournalPeers } from '@baton/journal'
import {
  formatAddress,
  maxOf,
  sleep,
  type Address,
  type Clock,
  type HttpAccess,
  type Software,
} from '@baton/runtime'
import { toAnswer, CALL_LIMITS, NotWorking, NotInAnswer } from '../answer-of.ts'
import type { JournalNodeFacts, Namespace } from '../../core/facts/facts.ts'
import { valueOf } from '../../core/facts/answers.ts'
import {
  agreeOnNamespaces,
  chooseNamespace,
  judgeJournalNodes,
  type JournalBeans,
} from '../../core/status/evidence/journal-faults.ts'
import { faultsOf, JOURNAL_FAULTS } from '../../core/standing/journal-node.ts'
import type {
  JournalSample,
  SampledJournalNode,
} from '../../core/status/evidence/journal-faults.ts'
import { askBean } from '../ask-bean.ts'

export interface JournalTools {
  readonly client: IpcClient
  readonly web: HttpAccess
  readonly clock: Clock
  readonly conf: Configuration
}

/** The queries of the NameNodes, which run at the same time as those of the JournalNodes. */
export interface PendingWriter {
  /** `isInDoubt` asks for the namespace ids too, which costs the NameNodes more. */
  readonly askNamespaces: (isInDoubt: boolean) => Promise<readonly Namespace[]>
  readonly isActive: Promise<boolean>
}

const NOT_FORMATTED = 'org.apache.hadoop.hdfs.qjournal.protocol.JournalNotFormattedException'
const FORBIDDEN = /AccessControl|Authorization/
/** An edit reaches all working JournalNodes within this time. */
const CATCH_UP_MS = 500

export async function askJournalNodes(
  tools: JournalTools,
  peers: JournalPeers,
  writer: PendingWriter,
): Promise<readonly JournalNodeFacts[]> {
  const sample = async (at: Address) => {
    const asked = await askOne(tools, at, peers)
    return { at, address: formatAddress(at), first: asked.last, ...asked }
  }
  const nodes = await Promise.all(peers.all.map(sample))
  const namespace = chooseNamespace(nodes, await writer.askNamespaces(!agreeOnNamespaces(nodes)))
  const judged = judgeJournalNodes(nodes, { namespace, isActive: true })
  const suspects = new Set(judged.filter(mayBePassing).map(({ address }) => address))
  if (suspects.size === 0) return judged
  // A JournalNode may seem to lag only because it answered a moment before the others, and it may
  // have answered in the middle of a failover. So query it again, after the NameNodes have answered.
  const [isActive] = await Promise.all([writer.isActive, sleep(tools.clock, CATCH_UP_MS)])
  const again = nodes.map(async node =>
    suspects.has(node.address) ? { ...node, ...(await askOne(tools, node.at, peers)) } : node,
  )
  return judgeJournalNodes(await Promise.all(again), { namespace, isActive })
}

function mayBePassing(node: JournalNodeFacts): boolean {
  const needsWriter = faultsOf(node).some(fault => !JOURNAL_FAULTS[fault].refusesNewWriter)
  return needsWriter || valueOf(node.answer)?.isBehind === true
}

async function askOne(
  tools: JournalTools,
  address: Address,
  peers: JournalPeers,
): Promise<Pick<SampledJournalNode, 'last' | 'software'>> {
  const named = withNameService(tools.conf, peers)
  if (!named.ok) return { last: { kind: 'withheld', cause: 'notAsked', why: named.reason } }
  let software: Software | undefined
  const asked = askJournal(tools, address, named.value).catch((error: unknown) => {
    if (!(error instanceof RemoteException) || FORBIDDEN.test(error.className)) throw error
    // Without a journal, a JournalNode does not name its web port, so only the error identifies it.
    if (!error.fatal)
      software = { implementation: error.hasHadoopStack ? 'java' : 'baton', version: null }
    if (error.className === NOT_FORMATTED) return null
    // The JournalNode answers but accepts no edits, for example because its disk has failed.
    throw new NotWorking(error.shortMessage)
  })
  const last = await toAnswer(asked)
  return { last, software }
}

async function askJournal(
  { client, web }: JournalTools,
  address: Address,
  { journalId, nameServiceId }: JournalPeers,
): Promise<JournalSample> {
  const request = { jid: { identifier: journalId }, ...(nameServiceId && { nameServiceId }) }
  const { getJournalState, getEditLogManifest } = QJournalProtocol
  const [state, { logs, committedTxnId: committedTxid = 0 }] = await Promise.all([
    client.call(address, getJournalState, { ...request, wantsLeaseProbeAge: true }, CALL_LIMITS),
    // Hadoop's JournalNode reads its whole open segment for this, in one of its five handlers.
    wholeManifest((sinceTxId, inProgressOk) =>
      client.poll(
        address,
        getEditLogManifest,
        { ...request, sinceTxId, inProgressOk, newestCount: 1 },
        CALL_LIMITS,
      ),
    ),
  ])
  const lastTxid = Math.max(0, maxOf(logs.map(({ endTxId }) => endTxId)))
  const scheme = state.fromURL?.startsWith('https:') === true ? 'https' : 'http'
  const url = `${scheme}://${formatAddress({ host: address.host, port: state.httpPort })}`
  return {
    lastTxid,
    epoch: state.lastPromisedEpoch,
    reportsLeaseProbes: state.leaseProbeAgeMs !== undefined,
    committedTxid,
    isDiskHung: state.hungDisk !== undefined,
    isInProgress: logs.some(log => log.isInProgress === true && log.endTxId === lastTxid),
    webUrl: url,
    beans: await toAnswer(askJournalBeans(web, url, journalId)),
  }
}

async function askJournalBeans(
  access: HttpAccess,
  web: string,
  journalId: string,
): Promise<JournalBeans> {
  const ask = (name: string): ReturnType<typeof askBean> =>
    askBean({ access, url: web }, journalNodeBean(name))
  const [info, journal] = await Promise.all([ask('JournalNodeInfo'), ask(`Journal-${journalId}`)])
  const values = parseJournalBean(journal)
  if (!values.hasMetrics) throw new NotInAnswer('its metrics do not include LastWrittenTxId')
  return { ...values, namespaces: namespacesIn(info), software: journalNodeSoftware(info) }
}

/** Older releases of Hadoop lack `StorageInfos` (HDFS-16461), and still older ones `ClusterIds`. */
function namespacesIn(info: Readonly<Record<string, unknown>>): readonly Namespace[] {
  const list = (name: string): readonly string[] => [info[name] ?? []].flat().map(String)
  const whole = list('StorageInfos').flatMap(text => {
    const clusterId = /ClusterId=([^,}]+)/.exec(text)?.[1]
    const namespaceId = Number(/NamespaceId=(-?\d+)/.exec(text)?.[1] ?? 0)
    return clusterId === undefined || namespaceId === 0 ? [] : { clusterId, namespaceId }
  })
  if (whole.length > 0) return whole
  return list('ClusterIds').map(clusterId => ({ clusterId, namespaceId: undefined }))
}
