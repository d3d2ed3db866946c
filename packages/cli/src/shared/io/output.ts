/** Writes to standard output and standard error, whose readers may be slow or may exit. */
import type { Writable } from 'node:stream'

/**
 * The maximum size of the output that is buffered while the program that reads it is slow. Above
 * this size, messages that cannot be delayed, such as ZooKeeper watch events, are dropped.
 */
export const BACKLOG_BYTES_MAX = 4 * 1024 * 1024

/**
 * Wraps standard output or standard error. When a pipe is full, Node buffers output without a
 * limit, so code that prints a lot must wait for `drained`.
 */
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

  /**
   * Writes a message, or drops it if too much earlier output is still unread. The number of dropped
   * messages is printed later.
   */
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
