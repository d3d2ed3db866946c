import { unmarked, type HttpReader } from '@baton/runtime'
import type { Message, Viewer } from './console-feed.ts'

/**
 * Sends server-sent events to one browser. If the browser reads slowly, it gets only the newest
 * status and the newest history.
 */
export class EventStream implements Viewer {
  readonly #reader: HttpReader
  readonly #waiting = new Map<Message, string>()
  readonly #keepsMarks: boolean
  #isFull = false

  /** Only Baton's own page asks for the marks of commands. */
  constructor(reader: HttpReader, keepsMarks = false) {
    this.#keepsMarks = keepsMarks
    this.#reader = reader
    reader.onDrain = () => this.#onDrain()
    reader.write('retry: 1000\n\n')
  }

  get isBehind(): boolean {
    return this.#isFull
  }

  show(message: Message, text: string): void {
    if (this.#isFull) {
      this.#waiting.set(message, text)
      return
    }
    const data = this.#keepsMarks ? text : unmarked(text)
    this.#isFull = !this.#reader.write(`event: ${message}\ndata: ${data}\n\n`)
  }

  #onDrain(): void {
    this.#isFull = false
    const waiting = [...this.#waiting]
    this.#waiting.clear()
    for (const [message, text] of waiting) this.show(message, text)
  }
}
