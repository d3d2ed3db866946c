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
  /** How long to stay out of the election. A value of 0 or less cancels an earlier delay. */
  readonly millisToCede: number
}

const NAME = 'org.apache.hadoop.ha.ZKFCProtocol'

/** The field is a uint32 but Java's value is an int, so -1 is encoded as `08 ff ff ff ff 0f`. */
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
