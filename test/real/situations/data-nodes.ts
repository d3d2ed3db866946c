import { userInfo } from 'node:os'
import { IpcClient, IpcError } from '@baton/hadoop'
import { NamespaceProtocol } from '@baton/reference-namenode'
import type { Address } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'

const NAMES = ['dn1', 'dn2', 'dn3']
const HEARTBEAT_EVERY_MS = 500

/**
 * Imitates three DataNodes, which send heartbeats to the reference NameNodes that `reachable`
 * returns. Returns the function that stops them.
 */
export function startDataNodes(reachable: () => readonly Address[]): () => void {
  const client = new IpcClient(createNodeRuntime(), { user: userInfo().username })
  const send = (to: Address, name: string): Promise<unknown> =>
    client
      .call(to, NamespaceProtocol.sendHeartbeat, { name }, { rpcTimeoutMs: 5_000 })
      .catch((error: unknown) => {
        // A DataNode keeps trying while its NameNode is down.
        if (!(error instanceof IpcError)) throw error
      })
  const timer = setInterval(() => {
    for (const to of reachable()) for (const name of NAMES) void send(to, name)
  }, HEARTBEAT_EVERY_MS)
  return () => {
    clearInterval(timer)
    client.close()
  }
}
