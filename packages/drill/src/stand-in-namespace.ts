import { IpcClient } from '@baton/hadoop'
import { NamespaceProtocol } from '@baton/reference-namenode'
import { within, type Address, type Runtime } from '@baton/runtime'
import type { Namespace } from './node/writer.ts'

const CALL = { rpcTimeoutMs: 60_000, connectTimeoutMs: 60_000 }
/** How long the client waits for a write at least, before it tries another NameNode. */
const WRITE_WAIT_MS_MIN = 400
const NOBODY: Address = { host: '127.0.0.1', port: 0 }

/**
 * Accesses the file system of Baton's reference NameNodes over their own RPC protocol. The demo
 * runs these stand-ins in place of Hadoop's NameNodes.
 */
export function standInNamespace(
  runtime: Runtime,
  nameNodes: ReadonlyMap<string, Address>,
): Namespace {
  const client = new IpcClient(runtime, { user: 'demo' })
  const at = (id: string): Address => nameNodes.get(id) ?? NOBODY
  const { clock } = runtime
  // On a slow machine every write may take long, so the wait follows the latest answer.
  let latencyMs = 0
  return {
    makeDirectory: async (id, path) => {
      const sentAtMs = clock.now()
      const written = client.call(at(id), NamespaceProtocol.mkdir, { path }, CALL).then(
        () => {
          latencyMs = clock.now() - sentAtMs
          return true
        },
        () => false,
      )
      return (await within(clock, Math.max(WRITE_WAIT_MS_MIN, 2 * latencyMs), written)) === true
    },
    list: async (id, path) => {
      const { entries } = await client.call(at(id), NamespaceProtocol.ls, { path }, CALL)
      return new Set(entries.map(({ name }) => name))
    },
    close: () => client.close(),
  }
}
