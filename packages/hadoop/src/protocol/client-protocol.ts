/** ClientProtocol, version 1, which the clients of HDFS use. Baton needs only one method. */
import * as pb from './gen/ha_pb.ts'
import { javaShape } from './java-values.ts'
import { defineMethod } from './method.ts'

const NAME = 'org.apache.hadoop.hdfs.protocol.ClientProtocol'

/** The value of Hadoop's `SafeModeActionProto` that only asks for the safe mode. */
export const SAFEMODE_GET = 3

/** The methods of `org.apache.hadoop.hdfs.protocol.ClientProtocol` that Baton calls. */
export const ClientProtocol = {
  name: NAME,
  /** Returns whether the NameNode is in safe mode. Every user may call it with `SAFEMODE_GET`. */
  setSafeMode: defineMethod(
    NAME,
    'setSafeMode',
    javaShape<{ readonly action: typeof SAFEMODE_GET }>(pb.SetSafeModeRequestSchema),
    javaShape<{ readonly result: boolean }>(pb.SetSafeModeResponseSchema),
  ),
} as const
