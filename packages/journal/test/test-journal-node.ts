/** The way in which all tests run a JournalNode in their own process, real or simulated. */
import { Configuration } from '@baton/hadoop'
import { silentLogger } from '@baton/runtime'
import { nodeHttp } from '@baton/runtime/node'
import { httpFetch, JournalNode, readJournalNodeConfig } from '../src/index.ts'

/** Returns a JournalNode that is not started yet. `options` need `runtime` and `config`. */
export function createTestJournalNode({ hostName = 'host', ...options }): JournalNode {
  return new JournalNode({
    startHttp: nodeHttp(silentLogger),
    fetch: httpFetch(options.runtime),
    lockText: `1@${hostName}`,
    hostName,
    version: '0.0.0',
    user: 'hdfs',
    localAddresses: [],
    ...options,
  })
}

export async function startTestJournalNode(options): Promise<JournalNode> {
  const node = createTestJournalNode(options)
  await node.start()
  return node
}

/** Configures a JournalNode on loopback ports that the kernel chooses when it starts. */
export function loopbackConfig(directory: string, entries = []) {
  const conf = Configuration.fromEntries([
    ['dfs.journalnode.edits.dir', directory],
    ['dfs.journalnode.rpc-address', '127.0.0.1:0'],
    ['dfs.journalnode.http-address', '127.0.0.1:0'],
    ...entries,
  ])
  return readJournalNodeConfig(conf)
}
