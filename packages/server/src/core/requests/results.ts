/**
 * Writes the replies to write requests. A reply contains the path, the data and the stat if the
 * operation's response record has these fields. In the reply to a multi or a multiRead, each part
 * has a header and a body, and an end header follows (ZooKeeper 3.9 `MultiResponse`).
 */
import { OpCode, wireOperations, type Writer } from '@baton/jute'
import type { TxnResult } from '../tree/data-tree.ts'

interface Shape {
  readonly hasPath: boolean
  readonly hasData: boolean
  readonly hasStat: boolean
  readonly listedAs: number | undefined
}

const shapes: Readonly<Record<number, Shape>> = Object.fromEntries(
  Object.entries(wireOperations).map(([type, { response, listedAs }]) => {
    const fields = response?.fields ?? {}
    const [hasPath, hasData, hasStat] = ['path' in fields, 'data' in fields, 'stat' in fields]
    return [type, { hasPath, hasData, hasStat, listedAs }]
  }),
)

/** Writes the body of the reply to a successful write. */
export function writeResult(writer: Writer, type: number, result: TxnResult): void {
  if (result.parts !== undefined) return writeParts(writer, result.parts)
  const shape = shapes[type]
  if (shape === undefined) return
  if (shape.hasPath) writer.string(result.path ?? null)
  if (shape.hasData) result.node?.writeData(writer)
  if (shape.hasStat) result.node?.writeStat(writer)
}

function writeParts(writer: Writer, parts: readonly TxnResult[]): void {
  for (const { type, error, path, stat } of parts) {
    const shape = shapes[type]
    if (type === OpCode.error || shape?.listedAs === undefined) {
      writeMultiError(writer, error)
      continue
    }
    writeMultiHeader(writer, shape.listedAs, 0)
    if (shape.hasPath) writer.string(path ?? null)
    if (shape.hasStat && stat !== undefined) writer.raw(stat)
  }
  writeMultiEnd(writer)
}

/** Writes the header of one part of a multi reply: `type`, `done` and `err`. */
export function writeMultiHeader(writer: Writer, type: number, err: number): void {
  writer.int(type)
  writer.boolean(false)
  writer.int(err)
}

export function writeMultiEnd(writer: Writer): void {
  writer.int(-1)
  writer.boolean(true)
  writer.int(-1)
}

/**
 * Writes the result of a failed operation in a multi reply. The error code appears twice: in the
 * operation's header and as its body.
 */
export function writeMultiError(writer: Writer, err: number): void {
  writeMultiHeader(writer, OpCode.error, err)
  writer.int(err)
}
