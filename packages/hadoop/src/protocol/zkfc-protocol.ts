/** ZKFCProtocol, version 1, which `haadmin` and other controllers use to call a controller. */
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
   * How long the controller must stay out of the election. With a value of 0 or less, a controller
   * that was told to stay out may rejoin immediately.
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
