/** ProtocolMetaInfoPB, version 1, with which an RPC server of Hadoop says which protocols it serves. */
import { ClientProtocol } from './client-protocol.ts'
import * as pb from './gen/rpc_pb.ts'
import { javaShape } from './java-values.ts'
import { defineMethod } from './method.ts'

const NAME = 'org.apache.hadoop.ipc.ProtocolMetaInfoPB'

export const ProtocolMetaInfo = {
  name: NAME,
  /**
   * Returns an empty list if the server does not serve the protocol. Like Hadoop's `RpcClientUtil`,
   * Baton sends the call on a client's connection, so every client of HDFS may make it.
   */
  getProtocolSignature: {
    ...defineMethod(
      NAME,
      'getProtocolSignature',
      javaShape<{ readonly protocol: string; readonly rpcKind: 'RPC_PROTOCOL_BUFFER' }>(
        pb.GetProtocolSignatureRequestSchema,
      ),
      javaShape<{ readonly protocolSignature: readonly { readonly version: number }[] }>(
        pb.GetProtocolSignatureResponseSchema,
      ),
    ),
    connectionProtocol: ClientProtocol.name,
  },
} as const
