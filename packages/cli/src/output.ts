/** Writes to standard output and standard error, whose readers may be slow or may exit. */
import type { Writable } from 'node:stream'

/** Messages that a command cannot hold back are dropped while this many bytes are unread. */
export const BACKLOG_BYTES_MAX = 4 * 1024 * 1024

/** One output stream. Node buffers without a limit when a pipe is full, so writers must wait. */
export class Output {
  readonly #stream: Writable
  #hasFailed = false
  #droppedCount = 0

  constructor(stream: Writable) {
    this.#stream = stream
    stream.on('error', () => (this.#hasFailed = true))
    stream.on('drain', () => this.#reportDropped())
  }

  /** True after a write has failed, usually because the reader has exited (`| head`). */
  get hasFailed(): boolean {
    return this.#hasFailed
  }

  write(text: string): void {
    if (!this.#hasFailed) this.#stream.write(text)
  }

  /** Writes a message, or drops it if the reader is too far behind. The reader gets the count. */
  writeOrDrop(text: string): void {
    if (this.#stream.writableLength < BACKLOG_BYTES_MAX) this.write(text)
    else this.#droppedCount++
  }

  /** Resolves when the stream has room again, when it fails, or when `signal` aborts. */
  async drained(signal?: AbortSignal): Promise<void> {
    const stream = this.#stream
    if (this.#hasFailed || !stream.writableNeedDrain || signal?.aborted === true) return
    await new Promise<void>(resolve => {
      const wake = (): void => {
        stream.off('drain', wake).off('error', wake)
        signal?.removeEventListener('abort', wake)
        resolve()
      }
      stream.on('drain', wake).on('error', wake)
      signal?.addEventListener('abort', wake)
    })
  }

  #reportDropped(): void {
    const count = this.#droppedCount
    this.#droppedCount = 0
    if (count > 0) this.write(`WARN: ${count} messages were dropped: the reader was too slow\n`)
  }
}
