import { join } from 'node:path'
import { httpFetch, QuorumJournal, type JournalNode } from '@baton/journal'
import type { Address } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import { loopbackConfig, startTestJournalNode } from '../../../journal/test/test-journal-node.ts'

const runtime = createNodeRuntime()
const NAMESPACE = {
  buildVersion: 'b',
  unused: 0,
  blockPoolID: 'BP-1',
  softwareVersion: '3.4.3',
  storageInfo: { layoutVersion: -67, namespceID: 7, clusterID: 'c1', cTime: 0 },
}

/** Starts three JournalNodes that do not sync with each other, in the directories jn0 to jn2. */
export function startNodes(directory: string): Promise<JournalNode[]> {
  return Promise.all([0, 1, 2].map(index => startNode(directory, index)))
}

async function startNode(directory: string, index: number): Promise<JournalNode> {
  const config = loopbackConfig(join(directory, `jn${index}`))
  return startTestJournalNode({ runtime, config })
}

export function writerTo(journalNodes: readonly Address[], journalId: string): QuorumJournal {
  return new QuorumJournal({
    runtime,
    journalNodes,
    journalId,
    namespace: NAMESPACE,
    user: 'hdfs',
    transfer: httpFetch(runtime),
  })
}
