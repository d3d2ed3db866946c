/**
 * Defines version 1 of Hadoop's ZKFCProtocol. A failover controller serves this protocol, and
 * `haadmin` and the other failover controllers call it.
 */
import { javaShape } from './java-values.ts'
import { defineMethod, emptyShape } from './method.ts'
import {
  CedeActiveRequestSchema,
  CedeActiveResponseSchema,
  GracefulFailoverRequestSchema,
  GracefulFailoverResponseSchema,
} from './gen/ha_pb.ts'

export interface CedeActiveRequest {
  /**
   * How long the failover controller must stay out of the election, in milliseconds. A value of 0
   * or less cancels an earlier `cedeActive` request, so that the controller can rejoin immediately.
   */
  readonly millisToCede: number
}

const NAME = 'org.apache.hadoop.ha.ZKFCProtocol'

/**
 * The codec for the `cedeActive` request. `millisToCede` is a uint32 on the wire but an int in
 * Java, so -1 is encoded as `08 ff ff ff ff 0f`.
 */
const cede = javaShape<CedeActiveRequest>(CedeActiveRequestSchema)

/** The methods of `org.apache.hadoop.ha.ZKFCProtocol`. */
export const ZKFCProtocol = {
  name: NAME,
  cedeActive: defineMethod(NAME, 'cedeActive', cede, emptyShape(CedeActiveResponseSchema)),
  gracefulFailover: defineMethod(
    NAME,
    'gracefulFailover',
    emptyShape(GracefulFailoverRequestSchema),
    emptyShape(GracefulFailoverResponseSchema),
  ),
} as const
