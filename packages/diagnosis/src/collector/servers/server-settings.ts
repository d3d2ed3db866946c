/** Asks the coordination service for what `baton check` compares with the configuration files. */
import { askWord, ZooKeeper, ZooKeeperError } from '@baton/client'
import {
  ignoring,
  formatAddress,
  parentDirectory,
  type Address,
  type Runtime,
} from '@baton/runtime'
import { zooKeeperAccess, type ZkfcConfig } from '@baton/zkfc'
import type { RunningServer } from '../../core/check/facts.ts'
import { ANSWER_WITHIN_MS } from '../../core/facts/facts.ts'

/**
 * Reads a ZooKeeper server's settings with the four-letter command `conf`. Returns an empty list if
 * the server gives no such answer, for example because `conf` is not in its whitelist.
 */
export async function askServerSettings(
  runtime: Runtime,
  address: Address,
): Promise<readonly RunningServer[]> {
  const answer = await askWord(runtime, address, 'conf')
  if (answer.kind !== 'text') return []
  const values = new Map(
    answer.text.split('\n').flatMap(line => {
      const [, key, value = ''] = /^([\w.]+)=(.*)$/.exec(line) ?? []
      return key === undefined ? [] : [[key, value]]
    }),
  )
  return values.has('serverId') ? [{ address: formatAddress(address), values }] : []
}

/** Lists the nameservices that have a znode. Returns undefined if the servers do not tell. */
export async function listFormattedNameservices(
  runtime: Runtime,
  config: ZkfcConfig,
): Promise<readonly string[] | undefined> {
  const zookeeper = new ZooKeeper({ runtime, ...zooKeeperAccess(config) })
  try {
    const above = parentDirectory(config.parentPath)
    const listed = zookeeper.getChildren(above, { timeoutMs: ANSWER_WITHIN_MS })
    // The status reports a missing, protected or unreachable znode.
    return (await listed.catch(ignoring(ZooKeeperError)))?.children
  } finally {
    await zookeeper.close()
  }
}
