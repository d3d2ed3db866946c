import { join } from 'node:path'
import { Configuration } from '@baton/hadoop'
import { httpFetch, JournalNode, QuorumJournal, readJournalNodeConfig } from '@baton/journal'
import { silentLogger } from '@baton/runtime'
import type { Address } from '@baton/runtime'
import { createNodeRuntime, nodeHttp } from '@baton/runtime/node'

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
  const conf = Configuration.fromEntries([
    ['dfs.journalnode.edits.dir', join(directory, `jn${index}`)],
    ['dfs.journalnode.rpc-address', '127.0.0.1:0'],
    ['dfs.journalnode.http-address', '127.0.0.1:0'],
  ])
  const node = new JournalNode({
    runtime,
    config: readJournalNodeConfig(conf),
    startHttp: nodeHttp(silentLogger),
    fetch: httpFetch(runtime),
    lockText: '1@host',
    hostName: 'host',
    version: '0.0.0',
    user: 'hdfs',
    localAddresses: [],
  })
  await node.start()
  return node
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
