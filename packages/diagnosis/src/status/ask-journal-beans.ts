/** Reads the values of a journal that only the JournalNode's `/jmx` has. */
import { journalNodeBean, journalNodeSoftware } from '@baton/hadoop'
import type { HttpAccess } from '@baton/runtime'
import type { Namespace } from '../core/status/facts/facts.ts'
import type { JournalBeans } from '../core/status/evidence/journal-faults.ts'
import { NotInAnswer } from './answer-of.ts'
import { askBean } from './ask-bean.ts'

export async function askJournalBeans(
  access: HttpAccess,
  web: string,
  journalId: string,
): Promise<JournalBeans> {
  const ask = (name: string): ReturnType<typeof askBean> =>
    askBean({ access, url: web }, journalNodeBean(name))
  const [info, journal] = await Promise.all([ask('JournalNodeInfo'), ask(`Journal-${journalId}`)])
  const numberOf = (name: string): number => {
    const value = journal[name]
    if (typeof value !== 'number') throw new NotInAnswer(`its metrics do not include ${name}`)
    return value
  }
  return {
    namespaces: namespacesIn(info),
    software: journalNodeSoftware(info),
    lastWrittenTxid: numberOf('LastWrittenTxId'),
    batchCount: numberOf('BatchesWritten'),
    writerEpoch: numberOf('LastWriterEpoch'),
    lagCount: Number(journal['CurrentLagTxns'] ?? 0),
    isDiskFull: journal['DiskFull'] === 1,
    isOverwritten: journal['SegmentOverwritten'] === 1,
    hasLeftSegment: journal['SegmentLeft'] === 1,
    conflictFileCount: Number(journal['ConflictFiles'] ?? 0),
    ...(journal['SegmentConflict'] === 1 && {
      conflict: {
        own: String(journal['ConflictSegment']),
        peer: String(journal['ConflictPeer']),
        ofPeer: String(journal['ConflictPeerSegment']),
      },
    }),
    areTicketsOverdue: journal['TicketsOverdue'] === 1,
    isWebUnprotected: journal['WebUnprotected'] === 1,
  }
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
