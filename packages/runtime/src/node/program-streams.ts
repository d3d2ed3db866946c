import type { Readable, Writable } from 'node:stream'
import type { ExecOptions } from '../exec.ts'
import { OutputCapture } from './output-capture.ts'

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
  readonly #outputsClosed: Promise<unknown>[] = []

  constructor({ stdin, onLine }: ExecOptions) {
    this.#input = stdin
    this.stdout = new OutputCapture(line => onLine?.(line, 'stdout'))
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
    return Promise.all(this.#outputsClosed)
  }

  close(): void {
    for (const stream of this.#streams) stream.destroy()
  }

  #read(stream: Readable | null, capture: OutputCapture): void {
    if (stream === null || stream.destroyed) return
    this.own(stream).on('data', (bytes: Buffer) => capture.add(bytes))
    this.#outputsClosed.push(closeOf(stream))
  }
}

export function closeOf(stream: Readable): Promise<void> {
  return new Promise(resolve => {
    stream.once('close', () => resolve())
  })
}
