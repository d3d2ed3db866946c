/**
 * Prepares a multi as a single txn (ZooKeeper 3.9 `PrepRequestProcessor`, `MultiOperationRecord`).
 */
import { CreateMode, ErrorCode, OpCode } from '@baton/jute'
import type { CreateRequest, MultiRequest, MultiRequestOp } from '@baton/jute'
import type { Txn } from '../tree/txn.ts'
import { isTtlFlag, type Outcome, type PrepContext, type PrepState } from './prep-operations.ts'

/**
 * Prepares all operations of a multi or none. Each operation sees the changes of the earlier ones.
 * The first failure rolls everything back and turns every operation into an error result. The
 * failed operation gets its error code, the earlier ones get 0, and the later ones get -2.
 */
export function prepareMulti(
  prep: PrepState,
  received: MultiRequest,
  context: PrepContext,
): Outcome {
  const parts = received.map(readPart)
  if (!parts.every(part => part !== undefined)) return ErrorCode.marshallingError
  const txns: Txn[] = []
  for (const part of parts) {
    const outcome = prep.prepareOne(part.type, part.body, context)
    if (typeof outcome !== 'number') {
      txns.push(outcome)
      continue
    }
    prep.rollback(context.zxid)
    return { type: OpCode.multi, body: failedParts(parts.length, txns.length, outcome) }
  }
  return { type: OpCode.multi, body: txns }
}

/**
 * Normalizes one operation of a multi, as `MultiOperationRecord.deserialize` does. A createTTL
 * without a TTL flag becomes a plain create, and the container flag turns any create into
 * createContainer. Returns undefined for a read, a missing ACL, an unknown create flag, or a TTL
 * flag without a TTL. The whole multi then fails.
 */
function readPart(part: MultiRequestOp): MultiRequestOp | undefined {
  switch (part.type) {
    case OpCode.getData:
    case OpCode.getChildren:
      return undefined
    case OpCode.create:
    case OpCode.create2:
    case OpCode.createContainer:
      if (part.body.acl === null || isTtlFlag(part.body.flags) !== false) return undefined
      return plainCreate(part.type, part.body)
    case OpCode.createTTL: {
      const { path, data, acl, flags } = part.body
      if (isTtlFlag(flags) === true) return part
      return plainCreate(OpCode.create, { path, data, acl, flags })
    }
    default:
      return part
  }
}

function plainCreate(
  type: typeof OpCode.create | typeof OpCode.create2 | typeof OpCode.createContainer,
  body: CreateRequest,
): MultiRequestOp {
  return { type: body.flags === CreateMode.container ? OpCode.createContainer : type, body }
}

function failedParts(count: number, failedAt: number, code: number): Txn[] {
  return Array.from({ length: count }, (_, at) => {
    const err =
      at < failedAt ? ErrorCode.ok : at === failedAt ? code : ErrorCode.runtimeInconsistency
    return { type: OpCode.error, body: { err } }
  })
}
