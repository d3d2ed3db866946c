import type { Address } from '@baton/runtime'
import type { CallOptions, IpcClient } from './ipc/ipc-client.ts'
import { RemoteException } from './ipc/ipc-error.ts'
import { CLASS_NO_SUCH_METHOD, CLASS_NO_SUCH_PROTOCOL } from './ipc/rpc-constants.ts'
import { ClientProtocol } from './protocol/client-protocol.ts'
import { HAServiceProtocol } from './protocol/ha-service-protocol.ts'
import { ProtocolMetaInfo } from './protocol/protocol-meta-info.ts'

const UNKNOWN_CALL: ReadonlySet<string> = new Set([CLASS_NO_SUCH_PROTOCOL, CLASS_NO_SUCH_METHOD])

/**
 * Returns true if an HDFS Router answers at a clients' address, and false if another server does. Only
 * a Router serves the clients' protocol without HAServiceProtocol, which a NameNode has even without HA
 * (Hadoop 3.4 `RouterRpcServer` and `NameNodeRpcServer`). Rejects if the server is silent or refuses.
 */
export async function askIsRouter(
  client: IpcClient,
  address: Address,
  options: CallOptions,
): Promise<boolean> {
  const serves = async (protocol: string): Promise<boolean> => {
    const method = ProtocolMetaInfo.getProtocolSignature
    const request = { protocol, rpcKind: 'RPC_PROTOCOL_BUFFER' } as const
    return (await client.call(address, method, request, options)).protocolSignature.length > 0
  }
  try {
    return !(await serves(HAServiceProtocol.name)) && (await serves(ClientProtocol.name))
  } catch (error) {
    // Every Router knows the question. Baton's own servers, such as the demo's NameNode, do not.
    if (error instanceof RemoteException && UNKNOWN_CALL.has(error.className)) return false
    throw error
  }
}
