/** NamenodeProtocol, version 1, which NameNodes use among themselves. */
import * as pb from './gen/qjournal_pb.ts'
import { javaShape } from './java-values.ts'
import { defineMethod, emptyShape } from './method.ts'
import type { NamespaceInfo } from './qjournal-protocol.ts'

const NAME = 'org.apache.hadoop.hdfs.server.protocol.NamenodeProtocol'

/** The methods of `org.apache.hadoop.hdfs.server.protocol.NamenodeProtocol` that Baton calls. */
export const NamenodeProtocol = {
  name: NAME,
  /**
   * Returns the NameNode's namespace information. A standby NameNode answers this call too. The
   * caller must be the HDFS superuser.
   */
  versionRequest: defineMethod(
    NAME,
    'versionRequest',
    emptyShape(pb.VersionRequestSchema),
    javaShape<{ readonly info: NamespaceInfo }>(pb.VersionResponseSchema),
  ),
  /**
   * Ends the segment of the edit log and begins a new one, as a standby requests regularly. The
   * caller must be the HDFS superuser. A standby, and a NameNode in safe mode, refuse.
   */
  rollEditLog: defineMethod(
    NAME,
    'rollEditLog',
    emptyShape(pb.RollEditLogRequestSchema),
    emptyShape(pb.RollEditLogResponseSchema),
  ),
} as const
