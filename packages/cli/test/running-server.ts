import { createNodeRuntime } from '@baton/runtime/node'
import { parseZooCfg, startServer as start, type ServerConfig } from '@baton/server'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

export interface RunningServer {
  /** The client address as `host:port`. */
  readonly address: string
  readonly directory: string
  stop(): Promise<void>
}

/**
 * Starts a coordination server on a free loopback port, with a temporary data directory. `sasl` has
 * the users that may log in, and `more` has further lines of zoo.cfg.
 */
export async function startServer(
  sasl?: ServerConfig['auth']['sasl'],
  more: readonly string[] = [],
  jvmFlags: readonly (readonly [string, string])[] = [],
): Promise<RunningServer> {
  const directory = await mkdtemp(join(tmpdir(), 'baton-cli-server-'))
  const lines = [`dataDir=${directory}`, 'clientPort=0', 'clientPortAddress=127.0.0.1', ...more]
  const parsed = parseZooCfg(`tickTime=2000\n${lines.join('\n')}\n`, 'zoo.cfg', { jvmFlags })
  const config = { ...parsed, auth: { ...parsed.auth, sasl } }
  const server = await start({ runtime: createNodeRuntime(), config })
  return {
    address: `127.0.0.1:${server.clientAddress.port}`,
    directory,
    stop: async () => {
      await server.stop()
      await rm(directory, { recursive: true })
    },
  }
}
