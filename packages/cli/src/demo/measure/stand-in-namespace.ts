import { IpcClient } from '@baton/hadoop'
import { NamespaceProtocol } from '@baton/reference-namenode'
import type { Address, Runtime } from '@baton/runtime'
import type { Namespace } from './writer.ts'

const WRITE = { rpcTimeoutMs: 400, connectTimeoutMs: 400 }
const LIST = { rpcTimeoutMs: 10_000, connectTimeoutMs: 1_000 }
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
  return {
    makeDirectory: (id, path) =>
      client.call(at(id), NamespaceProtocol.mkdir, { path }, WRITE).then(
        () => true,
        () => false,
      ),
    list: async (id, path) => {
      const { entries } = await client.call(at(id), NamespaceProtocol.ls, { path }, LIST)
      return new Set(entries.map(({ name }) => name))
    },
    close: () => client.close(),
  }
}
