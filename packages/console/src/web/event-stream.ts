import { mapCommands, markCommand, unmarked, type HttpReader } from '@baton/runtime'
import type { Message, Viewer } from './console-feed.ts'

/** Keeps the marks, but not the descriptions in them, which a page of 0.11 would show. */
function inShortForm(text: string): string {
  return mapCommands(text, command => markCommand(command))
}

/**
 * Sends server-sent events to one browser. If the browser reads slowly, it gets only the newest
 * status and the newest history.
 */
export class EventStream implements Viewer {
  readonly #reader: HttpReader
  readonly #waiting = new Map<Message, string>()
  readonly #format: (text: string) => string
  #isFull = false

  /** Only Baton's own page asks for the marks of commands. */
  constructor(reader: HttpReader, keepsMarks = false) {
    this.#format = keepsMarks ? inShortForm : unmarked
    this.#reader = reader
    reader.onDrain = () => this.#onDrain()
    reader.write('retry: 1000\n\n')
  }

  get isBehind(): boolean {
    return this.#isFull
  }

  show(message: Message, text: string): void {
    if (this.#isFull) this.#waiting.set(message, text)
    else this.#isFull = !this.#reader.write(`event: ${message}\ndata: ${this.#format(text)}\n\n`)
  }

  #onDrain(): void {
    this.#isFull = false
    const waiting = [...this.#waiting]
    this.#waiting.clear()
    for (const [message, text] of waiting) this.show(message, text)
  }
}
