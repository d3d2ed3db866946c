/**
 * Hand-written readers and writers for the jute records that every write request uses. The generic
 * code in `record()` handles all record types at the same call sites, which V8 optimizes poorly.
 * Each function here sees only one record type and is several times faster. A test checks that
 * these functions agree with the generic code.
 */
import { ustring } from './types.ts'
import type { Fields, RecordOf, RecordType, Type } from './types.ts'

type Code<T> = Pick<Type<T>, 'read' | 'write'>

export function coded<F extends Fields>(
  row: RecordType<F>,
  code: Code<RecordOf<F>>,
): RecordType<F> {
  return { ...row, ...code }
}

interface Header {
  readonly clientId: bigint
  readonly cxid: number
  readonly zxid: number
  readonly time: number
  readonly type: number
}

export const txnHeaderCode: Code<Header> = {
  read: reader => ({
    clientId: reader.long64(),
    cxid: reader.int(),
    zxid: reader.long(),
    time: reader.long(),
    type: reader.int(),
  }),
  write(writer, { clientId, cxid, zxid, time, type }) {
    writer.long64(clientId)
    writer.int(cxid)
    writer.long(zxid)
    writer.long(time)
    writer.int(type)
  },
}

interface SetData {
  readonly path: string
  readonly data: Uint8Array | null
  readonly version: number
}

/** The codec for both `SetDataRequest` and `SetDataTxn`, which have the same fields. */
export const setDataCode: Code<SetData> = {
  read: reader => ({
    path: ustring.read(reader),
    data: reader.bytes(),
    version: reader.int(),
  }),
  write(writer, { path, data, version }) {
    writer.string(path)
    writer.bytes(data)
    writer.int(version)
  },
}
