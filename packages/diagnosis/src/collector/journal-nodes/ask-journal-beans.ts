/** Reads the values of a journal that only the JournalNode's `/jmx` has. */
import { journalNodeBean, journalNodeSoftware, parseJournalBean } from '@baton/hadoop'
import type { HttpAccess } from '@baton/runtime'
import type { Namespace } from '../../core/facts/facts.ts'
import type { JournalBeans } from '../../core/status/evidence/journal-faults.ts'
import { NotInAnswer } from '../answer-of.ts'
import { askBean } from '../ask-bean.ts'

export async function askJournalBeans(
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
