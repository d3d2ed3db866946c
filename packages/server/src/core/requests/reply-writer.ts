/**
 * The output of a connection. It refers to large values and lists instead of copying them, so that
 * thousands of replies can share one value, however long their clients take to read it.
 */
import { Writer } from '@baton/jute'
import type { Connection } from '@baton/runtime'

/** A smaller piece is cheaper to copy than to write separately. */
const CONSTANT_BYTES_MIN = 16 * 1024

interface ConstantPart {
  readonly bytes: Uint8Array
  /** The offset in the writer's buffer before which the bytes belong. */
  readonly at: number
  /** The length of the whole output up to the end of these bytes. */
  readonly end: number
}

const NONE: readonly ConstantPart[] = []

export class ReplyWriter extends Writer {
  #constants: ConstantPart[] | undefined
  #constantBytes = 0

  get constants(): readonly ConstantPart[] {
    return this.#constants ?? NONE
  }

  override get length(): number {
    return this.offset + this.#constantBytes
  }

  override constant(bytes: Uint8Array): void {
    if (bytes.length < CONSTANT_BYTES_MIN) return this.raw(bytes)
    this.#constantBytes += bytes.length
    this.#constants ??= []
    this.#constants.push({ bytes, at: this.offset, end: this.length })
  }

  /** Discards everything that was written after the buffer had reached `offset`. */
  discardAfter(offset: number): void {
    this.offset = offset
    this.#constants = this.#constants?.filter(({ at }) => at < offset)
    this.#constantBytes = this.constants.reduce((sum, { bytes }) => sum + bytes.length, 0)
  }

  /** Sends the output, and returns the result of `send`. The writer must not be used afterwards. */
  sendTo(connection: Pick<Connection, 'send'>, isUrgent: boolean): boolean {
    let from = 0
    for (const { bytes, at, end } of this.constants) {
      connection.send(this.buffer.subarray(from, at))
      from = at
      if (end === this.length) return connection.send(bytes, isUrgent)
      connection.send(bytes)
    }
    return connection.send(this.buffer.subarray(from, this.offset), isUrgent)
  }
}
