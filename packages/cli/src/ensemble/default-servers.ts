/** Chooses the servers that `baton ensemble` asks without `--server`. */
import { formatAddress, NetworkError, type Network } from '@baton/runtime'
import { findConfiguration, type Named } from '../shared/cluster/load-configuration.ts'
import { loadNearest } from '../shared/cluster/load-nearest.ts'
import type { CliIo } from '../shared/io/cli-io.ts'

const LOCAL = { host: 'localhost', port: 2181 }
const CONNECT_TIMEOUT_MS = 2000

/** A local server comes before the installed Hadoop, which may use another ensemble. */
export async function findDefaultServers(io: CliIo, options: Named): Promise<string> {
  const { disk, network } = await io.runtime()
  const { isInstalled = false } = await findConfiguration(disk, io, options)
  const skipsInstalled = isInstalled && (await hasLocalServer(network))
  const conf = await loadNearest(io, { ...options, skipsInstalled }, () => {})
  return conf.getTrimmed('ha.zookeeper.quorum') || formatAddress(LOCAL)
}

async function hasLocalServer(network: Network): Promise<boolean> {
  try {
    const link = await network.connect(LOCAL, { timeoutMs: CONNECT_TIMEOUT_MS })
    link.destroy()
    return true
  } catch (error) {
    if (error instanceof NetworkError) return false
    throw error
  }
}
