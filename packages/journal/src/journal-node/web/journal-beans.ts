/** Builds the beans of `/jmx`, with the same names and attributes as Hadoop's JournalNode. */
import { INVALID_TXID } from '@baton/hadoop'
import type { StorageInfo } from '@baton/hadoop'
import { lagTxnCount } from '../../core/journal-node/journal-state.ts'
import { hasLeftSegment, unrepaired } from '../../core/journal-node/overwritten-segment.ts'
import type { JournalDriver } from '../journal-driver.ts'
import { PERCENTILES } from '../journal-metrics.ts'
import type { Bean, JournalNodeView } from './journal-node-view.ts'
import { processBean, rpcBean } from './process-beans.ts'

const SERVICE = 'Hadoop:service=JournalNode'

/**
 * Returns the beans that match `query`, which is a JMX `ObjectName` pattern. Returns all beans if
 * `query` is undefined.
 */
export function journalBeans(node: JournalNodeView, query: string | undefined): readonly Bean[] {
  const journals = [...node.journals.values()].filter(({ id }) => !node.unopened.has(id))
  const beans = [
    infoBean(node),
    ...processBean(node, SERVICE),
    rpcBean(node, SERVICE),
    ...journals.map(one => journalBean(node, one)),
    ...[...node.unopened].map(([id, why]) => unopenedBean(node, id, why)),
    ...journals.flatMap(one => restorationBean(node, one)),
  ]
  return beans.filter(({ name }) => query === undefined || matches(String(name), query))
}

/**
 * Returns true if a bean's name matches a JMX `ObjectName` pattern. The `key=value` properties may
 * be in any order, and a `*` in place of a property allows additional properties. The name also
 * matches if it fits the query as a plain wildcard pattern.
 */
function matches(name: string, query: string): boolean {
  if (isLike(name, query)) return true
  const [domain, properties] = splitBeanName(name)
  const [wantedDomain, wanted] = splitBeanName(query)
  const others = wanted.filter(one => one !== '*')
  if (!isLike(domain, wantedDomain)) return false
  if (others.length === wanted.length && wanted.length !== properties.length) return false
  return others.every(one => properties.some(property => isLike(property, one)))
}

function splitBeanName(name: string): readonly [string, readonly string[]] {
  const at = name.indexOf(':')
  return [name.slice(0, at), name.slice(at + 1).split(',')]
}

/**
 * Returns true if the text matches a wildcard pattern in which `*` is any text and `?` is any
 * character. A regular expression could backtrack for minutes on some patterns. This function
 * avoids that by going back only to the last `*` after a mismatch.
 */
function isLike(text: string, pattern: string): boolean {
  let at = 0
  let patternAt = 0
  let lastStar = -1
  let resumeAt = 0
  while (at < text.length) {
    const wanted = pattern[patternAt]
    if (wanted === '*') {
      lastStar = patternAt
      patternAt += 1
      resumeAt = at
    } else if (wanted === '?' || wanted === text[at]) {
      patternAt += 1
      at += 1
    } else if (lastStar >= 0) {
      patternAt = lastStar + 1
      resumeAt += 1
      at = resumeAt
    } else return false
  }
  return /^\**$/.test(pattern.slice(patternAt))
}

function infoBean(node: JournalNodeView): Bean {
  const journals = [...node.journals.values()]
  const status = [
    ...node.storedIds.map(id => [id, { Formatted: 'true' }] as const),
    ...journals.map(
      ({ id, state }) => [id, { Formatted: String(state.info !== undefined) }] as const,
    ),
  ]
  const clusters = journals.flatMap(({ state }) => state.info?.clusterID ?? [])
  const { host } = node.rpcAddress
  return {
    name: `${SERVICE},name=JournalNodeInfo`,
    modelerType: 'org.apache.hadoop.hdfs.qjournal.server.JournalNode',
    JournalsStatus: JSON.stringify(Object.fromEntries(status)),
    HostAndPort: `${host}:${node.rpcAddress.port}`,
    ClusterIds: [...new Set(clusters)],
    Version: node.options.version,
    JNStartedTimeInMillis: node.startedMs,
    StorageInfos: journals.map(({ state }) => storageInWords(state.info)),
  }
}

/** Formats the storage info in the way that Java prints a map (HDFS-16461). */
function storageInWords(info: StorageInfo | undefined): string {
  const { clusterID = '', cTime = 0, namespceID = 0, layoutVersion = 0 } = info ?? {}
  const ids = `ClusterId=${clusterID}, CreationTime=${cTime}, NamespaceId=${namespceID}`
  return `{${ids}, LayoutVersion=${layoutVersion}}`
}

function beanHead(node: JournalNodeView, type: 'Journal' | 'Restoration', id: string): Bean {
  return {
    name: `${SERVICE},name=${type}-${id}`,
    modelerType: `${type}-${id}`,
    'tag.Context': 'dfs',
    'tag.JournalId': id,
    'tag.Hostname': node.options.hostName,
  }
}

function unopenedBean(node: JournalNodeView, id: string, why: string): Bean {
  return { ...beanHead(node, 'Journal', id), WhyOutOfUse: why, OutOfUse: 1 }
}

function journalBean(node: JournalNodeView, journal: JournalDriver): Bean {
  const { id, state, metrics, outOfUse } = journal
  const { counts } = state
  const syncs: Record<string, number> = {}
  for (const { seconds, count, micros } of metrics.syncs) {
    syncs[`Syncs${seconds}sNumOps`] = count
    PERCENTILES.forEach((percent, at) => {
      syncs[`Syncs${seconds}s${percent}thPercentileLatencyMicros`] = micros[at] ?? 0
    })
  }
  const { cacheMissCount, cacheMissTxns } = metrics
  return {
    ...beanHead(node, 'Journal', id),
    ...syncs,
    RpcRequestCacheMissAmountNumMisses: cacheMissCount,
    RpcRequestCacheMissAmountAvgTxns: cacheMissCount === 0 ? 0 : cacheMissTxns / cacheMissCount,
    BatchesWritten: counts.batchesWritten,
    BatchesWrittenWhileLagging: counts.batchesWrittenWhileLagging,
    BytesServedViaRpc: metrics.bytesServedViaRpc,
    BytesWritten: counts.bytesWritten,
    NumEditLogsSynced: metrics.editLogsSynced,
    RpcEmptyResponses: metrics.rpcEmptyResponses,
    TxnsServedViaRpc: metrics.txnsServedViaRpc,
    TxnsWritten: counts.txnsWritten,
    LastWrittenTxId: state.highestWrittenTxid,
    LastPromisedEpoch: state.promisedEpoch,
    LastWriterEpoch: state.writerEpoch,
    LastJournalTimestamp: Math.round(metrics.lastJournalMs),
    // After a disk error has taken a journal out of use, it refuses the calls that carry the
    // committed txid. Its lag is then unknown, so report the reason for the failure instead.
    ...(outOfUse === undefined
      ? { CurrentLagTxns: lagTxnCount(state) }
      : { WhyOutOfUse: outOfUse }),
    OutOfUse: outOfUse === undefined ? 0 : 1,
    DiskFull: journal.isDiskFull ? 1 : 0,
    DiskHung: journal.hungDisk === undefined ? 0 : 1,
    SegmentOverwritten: unrepaired(state) === undefined ? 0 : 1,
    SegmentLeft: hasLeftSegment(state) ? 1 : 0,
    ConflictFiles: journal.storage.outsideChanges.conflictFiles.length,
    ...conflictAttributes(journal),
    LeaseProbeAgeMillis: journal.leaseProbeAgeMs,
    TicketsOverdue: node.options.kerberos?.whyOverdue() === undefined ? 0 : 1,
    WebUnprotected: node.options.isWebUnprotected === true ? 1 : 0,
    Blank: state.info === undefined && isExpected(node, journal) ? 1 : 0,
    ...(state.committedTxid === INVALID_TXID ? {} : { CommittedTxId: state.committedTxid }),
  }
}

function conflictAttributes({ conflicts }: JournalDriver): Record<string, string | number> {
  const [first] = conflicts
  if (first === undefined) return { SegmentConflict: 0 }
  const [peer, { own, ofPeer }] = first
  return {
    SegmentConflict: 1,
    ConflictSegment: own,
    ConflictPeer: peer,
    ConflictPeerSegment: ofPeer,
  }
}

/** Any request with a wrong id opens an unformatted journal, which nobody needs to repair. */
function isExpected(node: JournalNodeView, { id, missedWriteAtMs }: JournalDriver): boolean {
  return missedWriteAtMs > -Infinity || node.options.config.peers.some(one => one.journalId === id)
}

/** A bean that only Baton has. It reports the restoration of a journal whose disk was lost. */
function restorationBean(node: JournalNodeView, journal: JournalDriver): readonly Bean[] {
  const { id, restorationView: view } = journal
  if (view === undefined) return []
  const { segment, segments, txns } = view
  const where = segment === undefined ? '' : `${segment.firstTxid}-${segment.lastTxid}`
  return [
    {
      ...beanHead(node, 'Restoration', id),
      RestorationState: view.state,
      RestorationWaitsFor: view.waitsFor ?? '',
      RestorationWaitLeftMillis: Math.round(view.waitLeftMs),
      RestorationSegment: where,
      RestorationSource: segment?.from ?? '',
      RestorationSegmentBytesFetched: segment?.fetchedBytes ?? 0,
      RestorationSegmentBytes: segment?.totalBytes ?? 0,
      RestorationSegmentsFetched: segments.fetchedCount,
      RestorationSegments: segments.totalCount,
      RestorationTxnsFetched: txns.fetchedCount,
      RestorationTxns: txns.totalCount,
      RestorationBytesFetched: view.fetchedBytes,
      RestorationElapsedMillis: Math.round(view.elapsedMs),
    },
  ]
}
