/** Completes what a caller may leave out of an operation, or may give in a more convenient form. */
import { OPEN_ACL_UNSAFE, wireOperations } from '@baton/jute'
import type { ACL } from '@baton/jute'
import { CreateMode } from './create-mode.ts'
import type { Data, MultiOp, Operation } from './operation.ts'

/** Encodes text as UTF-8, and returns other data unchanged. */
export function toData(data: Data | string): Data {
  return typeof data === 'string' ? Buffer.from(data) : data
}

/** Gives new znodes the client's default ACL, and completes the operations of a multi. */
export function withDefaults(op: Operation, acl: readonly ACL[] | undefined): Operation {
  if (op.kind === 'multi') return { ...op, ops: op.ops.map(part => completePart(part, acl)) }
  const isCreate = op.kind === 'create' || op.kind === 'create2'
  return isCreate && acl !== undefined ? { ...op, acl: op.acl ?? acl } : op
}

function completePart(part: MultiOp, acl: readonly ACL[] = OPEN_ACL_UNSAFE): MultiOp {
  const fields = wireOperations[part.type]?.request?.fields
  // The operation table refuses such a part, with a message.
  if (fields === undefined || typeof part.body !== 'object') return part
  const body: Record<string, unknown> = { ...part.body }
  for (const [name, value] of Object.entries({ version: -1, acl, flags: CreateMode.persistent })) {
    if (name in fields && body[name] === undefined) body[name] = value
  }
  if ('data' in fields) body['data'] = toData(body['data'] as Data | string)
  return { ...part, body } as unknown as MultiOp
}
