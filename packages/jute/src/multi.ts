/**
 * The requests and responses of multi and multiRead (ZooKeeper 3.9 `MultiOperationRecord`,
 * `MultiResponse`). Each is a sequence of MultiHeader and body pairs, ended by a header of type -1.
 * The type in a header determines the record type of its body.
 */
import { OpCode, wireOperations } from './operations.ts'
import { JuteError } from './reader.ts'
import type { Reader } from './reader.ts'
import * as records from './records.ts'
import type { AnyType, Type } from './types.ts'
import type { Writer } from './writer.ts'

export type MultiRequestOp =
  | {
      readonly type: typeof OpCode.create | typeof OpCode.create2
      readonly body: records.CreateRequest
    }
  | { readonly type: typeof OpCode.createContainer; readonly body: records.CreateRequest }
  | { readonly type: typeof OpCode.createTTL; readonly body: records.CreateTTLRequest }
  | { readonly type: typeof OpCode.delete; readonly body: records.DeleteRequest }
  | { readonly type: typeof OpCode.setData; readonly body: records.SetDataRequest }
  | { readonly type: typeof OpCode.check; readonly body: records.CheckVersionRequest }
  | {
      readonly type: typeof OpCode.getData | typeof OpCode.getChildren
      readonly body: records.PathAndWatchRequest
    }

export type MultiResult =
  | { readonly type: typeof OpCode.create; readonly body: records.CreateResponse }
  | { readonly type: typeof OpCode.create2; readonly body: records.Create2Response }
  | { readonly type: typeof OpCode.delete | typeof OpCode.check; readonly body: undefined }
  | { readonly type: typeof OpCode.setData; readonly body: records.StatResponse }
  | { readonly type: typeof OpCode.getData; readonly body: records.GetDataResponse }
  | { readonly type: typeof OpCode.getChildren; readonly body: records.GetChildrenResponse }
  | { readonly type: typeof OpCode.error; readonly body: records.ErrorResponse }

const NOTHING: Type<undefined> = { name: 'nothing', read: () => undefined, write() {} }

/**
 * Returns the record type of the request body for the op code `type`, or undefined if that
 * operation is not allowed inside a multi request.
 */
function requestRecord(type: number): AnyType | undefined {
  const row = wireOperations[type]
  return row?.listedAs === undefined ? undefined : row.request
}

/**
 * Returns the response record for the op code of a result in a multi response. The results of
 * createContainer and createTTL have the op code of create2.
 */
function responseRecord(type: number): AnyType | undefined {
  const row = wireOperations[type]
  return row?.listedAs === type ? (row.response ?? NOTHING) : undefined
}

type Tagged = { readonly type: number; readonly body: unknown }

function list<T extends Tagged>(
  name: string,
  find: (type: number) => AnyType | undefined,
  requestHeaders: boolean,
): Type<readonly T[]> {
  const bodyOf = (type: number): Type<unknown> => {
    const body = find(type)
    if (body === undefined)
      throw new JuteError(`${name}: operation type ${type} is not allowed in a multi`)
    return body
  }
  return {
    name,
    read(reader: Reader) {
      const ops: T[] = []
      for (;;) {
        const header = records.MultiHeader.read(reader)
        if (header.done) return ops
        ops.push({ type: header.type, body: bodyOf(header.type).read(reader) } as T)
      }
    },
    write(writer: Writer, ops: readonly T[]) {
      for (const op of ops) {
        const err = requestHeaders ? -1 : errorCodeOf(op)
        records.MultiHeader.write(writer, { type: op.type, done: false, err })
        bodyOf(op.type).write(writer, op.body)
      }
      records.MultiHeader.write(writer, { type: -1, done: true, err: -1 })
    },
  }
}

function errorCodeOf(op: Tagged): number {
  return op.type === OpCode.error ? (op.body as records.ErrorResponse).err : 0
}

export const MultiRequest = list<MultiRequestOp>('MultiRequest', requestRecord, true)
export type MultiRequest = readonly MultiRequestOp[]

export const MultiResponse = list<MultiResult>('MultiResponse', responseRecord, false)
export type MultiResponse = readonly MultiResult[]
