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
  getProtocolVersions: {
    ...defineMethod(
      NAME,
      'getProtocolVersions',
      javaShape<{ readonly protocol: string }>(pb.GetProtocolVersionsRequestSchema),
      javaShape<{ readonly protocolVersions: readonly { readonly rpcKind: string }[] }>(
        pb.GetProtocolVersionsResponseSchema,
      ),
    ),
    connectionProtocol: ClientProtocol.name,
  },
} as const
