import { Socket } from 'node:net'
import type { Readable, Writable } from 'node:stream'
import type { ExecOptions } from '../../processes/exec.ts'
import { OutputCapture } from './output-capture.ts'

/** The limit keeps a check that leaves a process behind each time from using up the descriptors. */
const LINGER_MS = 300_000

/** The daemon's ends of a program's standard streams. */
export interface Ends {
  readonly stdin: Writable | null
  readonly stdout: Readable | null
  readonly stderr: Readable | null
}

/** Writes the input of a program, and collects its output. */
export class ProgramStreams {
  readonly stdout: OutputCapture
  readonly stderr: OutputCapture
  readonly #input: string | undefined
  readonly #streams: (Readable | Writable)[] = []
  /** Maps each stream of output to the promise of its end. */
  readonly #outputs = new Map<Readable | Writable, Promise<void>>()
  #isClosed = false

  constructor({ stdin, onLine, stdoutBytesMax }: ExecOptions) {
    this.#input = stdin
    this.stdout = new OutputCapture(line => onLine?.(line, 'stdout'), stdoutBytesMax)
    this.stderr = new OutputCapture(line => onLine?.(line, 'stderr'))
  }

  connect({ stdin, stdout, stderr }: Ends): void {
    this.#read(stdout, this.stdout)
    this.#read(stderr, this.stderr)
    this.own(stdin)?.write(this.#input ?? '', () => stdin?.destroy())
  }

  /** Takes a stream to close at the end. It may break, because a program need not read its input. */
  own<T extends Readable | Writable | null>(stream: T): T {
    stream?.on('error', () => stream.destroy())
    if (stream !== null) this.#streams.push(stream)
    return stream
  }

  /** Resolves when no process can write output any more. */
  drained(): Promise<unknown> {
    return Promise.all(this.#outputs.values())
  }

  /**
   * Closes the streams. The output of a background process is still read and dropped for a while,
   * because a write to a closed pipe would kill that process.
   */
  close(): void {
    this.#isClosed = true
    for (const stream of this.#streams) {
      if (!this.#outputs.has(stream)) stream.destroy()
      else if (stream instanceof Socket && !stream.destroyed) {
        const timer = setTimeout(() => stream.destroy(), LINGER_MS).unref()
        stream.once('close', () => clearTimeout(timer)).unref()
      }
    }
  }

  #read(stream: Readable | null, capture: OutputCapture): void {
    if (stream === null || stream.destroyed) return
    this.own(stream).on('data', (bytes: Buffer) => {
      if (!this.#isClosed) capture.add(bytes)
    })
    this.#outputs.set(stream, closeOf(stream))
  }
}

export function closeOf(stream: Readable): Promise<void> {
  return new Promise(resolve => {
    stream.once('close', () => resolve())
  })
}
