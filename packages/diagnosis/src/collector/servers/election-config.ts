import { ConfigurationError, type Configuration } from '@baton/hadoop'
import type { Runtime } from '@baton/runtime'
import { readZkfcConfig, type ZkfcConfig } from '@baton/zkfc'

/**
 * Reads the controllers' settings for a command. If its user may not read one of their files, the
 * result lacks `ha.zookeeper.auth` and the stores for HTTPS. Most znodes are readable without them.
 */
export async function readElectionConfig(
  conf: Configuration,
  nameservice: string,
  runtime: Runtime,
): Promise<ZkfcConfig> {
  try {
    return await readZkfcConfig(conf, nameservice, runtime)
  } catch (error) {
    const isForbidden =
      error instanceof ConfigurationError && error.details.some(({ code }) => code === 'EACCES')
    if (!isForbidden) throw error
    const reduced = conf.with([
      ['ha.zookeeper.auth', ''],
      ['dfs.http.policy', 'HTTP_ONLY'],
    ])
    return readZkfcConfig(reduced, nameservice, runtime)
  }
}
