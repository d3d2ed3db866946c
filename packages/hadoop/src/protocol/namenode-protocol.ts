/**
 * NamenodeProtocol, version 1, which NameNodes use among themselves. Baton needs only one method.
 */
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
} as const
