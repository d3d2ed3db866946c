/**
 * Parses a streamed edit log, validates each op and returns the ops in a range of txids (Java
 * `EditLogFileInputStream`). It buffers at most one chunk and one op.
 */
import { joinBytes, viewOf } from '@baton/runtime'
import { HEADER_BYTES, OLDEST_LAYOUT, readOp, txidAt } from './edit-log-ops.ts'

/** The default of `dfs.namenode.max.op.size`. */
export const READ_OP_BYTES_MAX = 50 * 1024 * 1024

/** A sequence of complete ops with consecutive txids. */
export interface EditsChunk {
  readonly firstTxid: number
  readonly lastTxid: number
  readonly records: Uint8Array
}

/** The data is not a valid edit log, or does not have the expected txids. */
export class EditLogError extends Error {
  override readonly name = 'EditLogError'
}

export class EditLogReader {
  readonly #fromTxid: number
  readonly #endTxid: number
  readonly #opBytesMax: number
  #parts: Uint8Array[] = []
  #partBytes = 0
  /** The number of bytes needed before the next op can be parsed. */
  #neededBytes = HEADER_BYTES
  #layoutVersion: number | undefined
  /** The next expected txid, or undefined before the first op. */
  #nextTxid: number | undefined
  #isAtEnd = false

  /** Creates a reader that returns the ops from `fromTxid` to `endTxid` and skips all others. */
  constructor(fromTxid: number, endTxid: number, opBytesMax = READ_OP_BYTES_MAX) {
    this.#fromTxid = fromTxid
    this.#endTxid = endTxid
    this.#opBytesMax = opBytesMax
  }

  /** True once the whole range has been returned or the file has no more ops. */
  get isAtEnd(): boolean {
    return this.#isAtEnd
  }

  /** The last txid that was returned or skipped, or undefined before the first op. */
  get lastTxid(): number | undefined {
    return this.#nextTxid === undefined ? undefined : this.#nextTxid - 1
  }

  /**
   * Adds the next bytes of the edit log and returns the ops that are now complete. Throws an
   * `EditLogError` if the data is invalid.
   */
  push(bytes: Uint8Array): EditsChunk | undefined {
    if (this.#isAtEnd || bytes.length === 0) return undefined
    this.#parts.push(bytes)
    this.#partBytes += bytes.length
    if (this.#partBytes < this.#neededBytes) return undefined
    let all = this.#joined()
    if (this.#layoutVersion === undefined) {
      this.#readHeader(all)
      all = all.subarray(HEADER_BYTES)
    }
    return this.#cut(all)
  }

  #joined(): Uint8Array {
    const [first] = this.#parts
    if (first !== undefined && this.#parts.length === 1) return first
    return joinBytes(this.#parts, this.#partBytes)
  }

  #readHeader(bytes: Uint8Array): void {
    const view = new DataView(bytes.buffer, bytes.byteOffset, HEADER_BYTES)
    const flagsBytes = view.getInt32(4)
    if (flagsBytes !== 0) throw new EditLogError(`it has ${flagsBytes} layout flags, expected 0`)
    const layoutVersion = view.getInt32(0)
    if (layoutVersion > OLDEST_LAYOUT) {
      const text = `it has layout ${layoutVersion}, which is too old`
      throw new EditLogError(`${text}: only layout ${OLDEST_LAYOUT} and newer ones can be read`)
    }
    this.#layoutVersion = layoutVersion
  }

  #cut(bytes: Uint8Array): EditsChunk | undefined {
    const view = viewOf(bytes)
    let at = 0
    let from: number | undefined
    for (;;) {
      const op = readOp(view, at)
      if (op.kind === 'damaged') throw new EditLogError(`it ${op.why}`)
      const opBytes = op.kind === 'op' ? op.end - at : op.kind === 'cut' ? op.bytes : 0
      if (opBytes > this.#opBytesMax) {
        const limit = `dfs.namenode.max.op.size allows ${this.#opBytesMax}`
        throw new EditLogError(`it has an op of ${opBytes} bytes, ${limit}`)
      }
      if (op.kind === 'cut') {
        this.#keep(bytes.subarray(at), op.bytes)
        break
      }
      if (op.kind === 'padding' || op.txid > this.#endTxid) {
        this.#end()
        break
      }
      this.#checkTxid(op.txid)
      if (op.txid >= this.#fromTxid) from ??= at
      at = op.end
      if (op.txid < this.#endTxid) continue
      this.#end()
      break
    }
    return from === undefined ? undefined : this.#chunk(bytes, from, at)
  }

  #checkTxid(txid: number): void {
    const due = this.#nextTxid
    if (due !== undefined && txid !== due) {
      throw new EditLogError(`it has txid ${txid} where ${due} was expected`)
    }
    if (due === undefined && txid > this.#fromTxid) {
      throw new EditLogError(
        `it begins with txid ${txid}, after the requested txid ${this.#fromTxid}`,
      )
    }
    this.#nextTxid = txid + 1
  }

  #chunk(bytes: Uint8Array, from: number, to: number): EditsChunk {
    const firstTxid = txidAt(viewOf(bytes), from)
    return { firstTxid, lastTxid: this.lastTxid ?? firstTxid, records: bytes.subarray(from, to) }
  }

  #keep(rest: Uint8Array, neededBytes: number): void {
    this.#parts = rest.length === 0 ? [] : [rest]
    this.#partBytes = rest.length
    this.#neededBytes = neededBytes
  }

  #end(): void {
    this.#isAtEnd = true
    this.#parts = []
    this.#partBytes = 0
  }
}
