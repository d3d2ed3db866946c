import type { Disk } from '@baton/runtime'
import type { ServerConfig } from '../../src/config/config.ts'
import { readMyId, withMyId } from '../../src/config/my-id.ts'

/**
 * Reads `myid` and completes the configuration of a member of an ensemble. Throws `ConfigError` if
 * the file is missing or invalid, and passes disk errors on.
 */
export async function resolveQuorum(disk: Disk, config: ServerConfig): Promise<ServerConfig> {
  const myId = await readMyId(disk, config)
  return myId === undefined ? config : withMyId(config, myId)
}
