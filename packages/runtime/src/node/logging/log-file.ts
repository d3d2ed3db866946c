import { fstatSync, mkdirSync, openSync, write, writeSync } from 'node:fs'
import { dirname } from 'node:path'

/*
 * Writes log lines to a file descriptor or appends them to a file.
 *
 * Logging must never block or crash the process. Lines are buffered in memory and written in the
 * background, one write at a time. A failed write, for example on a full disk, is retried every
 * second from where it stopped. Lines that do not fit into the buffer are dropped whole. After a
 * pipe's reader has exited, all lines are dropped. At exit, the buffer is flushed for a limited
 * time.
 *
 * pino's own destination is not used: on a full disk it throws an uncaught exception and then
 * blocks forever in its exit handler.
 */
const WRITE_BYTES_MAX = 64 * 1024
/** The delay before a retry when the pipe is full because its reader is slow. */
const BUSY_PAUSE_MS = 100
const FAILED_PAUSE_MS = 1_000
/**
 * The time limit for writing the buffered log lines when the process exits. If the program that
 * reads the log has stalled, the exit is delayed by at most this time.
 */
const LAST_FLUSH_MS = 1_000
const LAST_FLUSH_PAUSE_MS = 10

export class LogFile {
  readonly #descriptor: number
  readonly #backlogBytesMax: number
  #waiting: Buffer[] = []
  #waitingBytes = 0
  #writing = false
  #readerGone = false
  #pause: NodeJS.Timeout | undefined
  #droppedCount = 0
  /** The size that the file has if nobody else has written or truncated it. */
  #expectedSize: number

  /**
   * Opens the log. `target` is a file descriptor or the path of a log file. If the file's directory
   * does not exist, it is created.
   */
  constructor(target: number | string, backlogBytesMax: number) {
    this.#backlogBytesMax = backlogBytesMax
    if (typeof target === 'string') mkdirSync(dirname(target), { recursive: true })
    this.#descriptor = typeof target === 'string' ? openSync(target, 'a') : target
    this.#expectedSize = fstatSync(this.#descriptor).size
    process.on('exit', () => this.#lastFlush())
  }

  /** The number of lines that were dropped because the buffer was full. */
  get droppedCount(): number {
    return this.#droppedCount
  }

  /**
   * Queues one or more complete log lines, to be written in the background. This method never
   * blocks and never throws.
   */
  write(lines: string): void {
    if (this.#readerGone) return
    const bytes = Buffer.from(lines)
    if (this.#waitingBytes + bytes.length > this.#backlogBytesMax) {
      this.#droppedCount += 1
      return
    }
    this.#waiting.push(bytes)
    this.#waitingBytes += bytes.length
    this.#pump()
  }

  #pump(): void {
    if (this.#writing || this.#pause !== undefined || this.#waiting.length === 0) return
    const bytes = this.#next()
    this.#writing = true
    write(this.#descriptor, bytes, 0, bytes.length, null, (error, written) => {
      this.#writing = false
      if (error === null) this.#written(written)
      else this.#failed(error.code)
      this.#pump()
    })
  }

  /**
   * Returns the next chunk to write, which it builds by merging the oldest buffered log lines. The
   * chunk stays in the queue until it has been written.
   */
  #next(): Buffer {
    let count = 0
    let length = 0
    while (count < this.#waiting.length && (count === 0 || length < WRITE_BYTES_MAX)) {
      length += this.#waiting[count]?.length ?? 0
      count += 1
    }
    const piece = Buffer.concat(this.#waiting.splice(0, count), length)
    this.#waiting.unshift(piece)
    return piece
  }

  #written(count: number): void {
    const [piece] = this.#waiting
    if (piece === undefined) return
    this.#expectedSize += count
    this.#waitingBytes -= count
    if (count === piece.length) this.#waiting.shift()
    else this.#waiting[0] = piece.subarray(count)
  }

  #failed(code: string | undefined): void {
    if (code === 'EPIPE') {
      this.#readerGone = true
      this.#waiting = []
      this.#waitingBytes = 0
      return
    }
    const pauseMs = isBusy(code) ? BUSY_PAUSE_MS : FAILED_PAUSE_MS
    this.#pause = setTimeout(() => {
      this.#pause = undefined
      this.#pump()
    }, pauseMs)
    // Do not let the retry timer keep the process alive. Otherwise a log that cannot be written
    // would prevent the process from exiting.
    this.#pause.unref()
  }

  /**
   * Writes the buffered log lines synchronously when the process exits. A background write that is in
   * progress still completes, so its chunk is not written again, and the other lines wait for it.
   */
  #lastFlush(): void {
    const pendingBytes = this.#writing ? (this.#waiting.shift()?.length ?? 0) : 0
    const endsAt = performance.now() + LAST_FLUSH_MS
    while (this.#waiting.length > 0) {
      try {
        while (this.#lacks(pendingBytes) && performance.now() < endsAt) sleepSync(1)
        this.#written(writeSync(this.#descriptor, this.#next()))
      } catch (error) {
        // Give up silently: there is nowhere left to report the error.
        if (!isBusy((error as NodeJS.ErrnoException).code) || performance.now() > endsAt) return
        sleepSync(LAST_FLUSH_PAUSE_MS)
      }
    }
  }

  /** True if the file has not yet grown by `bytes`. A pipe or a socket cannot tell. */
  #lacks(bytes: number): boolean {
    const stats = fstatSync(this.#descriptor)
    const grown = stats.size - this.#expectedSize
    return stats.isFile() && grown >= 0 && grown < bytes
  }
}

function sleepSync(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
}

function isBusy(code: string | undefined): boolean {
  return code === 'EAGAIN' || code === 'EBUSY'
}
