import { narrateEvent, type ControllerEvent } from '@baton/zkfc'
import { stamped } from '@baton/drill'

interface Reader {
  readonly write: (text: string) => void
  /** If true, the reader also gets the controllers' events, and the time on each line. */
  readonly isVerbose: boolean
}

/** Event kinds that are not printed, because other lines give the same information. */
const QUIET: ReadonlySet<string> = new Set([
  'sessionChanged',
  'threadDump',
  'standbyStarted',
  'electionJoined',
])

/** Prints what the demo does, and how the cluster reacts. */
export class Narrator {
  readonly #readers = new Set<Reader>()
  #startedAt = performance.now()
  #stepsCount = 0

  /** Starts the clock of the printed times again. */
  restartClock(): void {
    this.#startedAt = performance.now()
  }

  get startedAt(): number {
    return this.#startedAt
  }

  /** Sends the narration to `reader`, until the returned function is called. */
  listen(reader: Reader): () => void {
    this.#readers.add(reader)
    return () => void this.#readers.delete(reader)
  }

  say(text: string): void {
    this.#print({ brief: text, verbose: text })
  }

  /** Announces what the demo does to the cluster next. */
  act(text: string): void {
    this.#stepsCount += 1
    const verbose = `\n${this.#stamped(`>> ${text}`)}`
    this.#print({ brief: `${this.#stepsCount}. ${text}`, verbose })
  }

  result(text: string): void {
    this.#print({ brief: `   ${text}`, verbose: this.#stamped(`== ${text}`) })
  }

  event(event: ControllerEvent): void {
    if (QUIET.has(event.kind)) return
    this.#print({ verbose: this.#stamped(`${event.namenodeId}: ${narrateEvent(event)}`) })
  }

  active(id = 'no NameNode'): void {
    this.#print({ verbose: this.#stamped(`** ${id} is active **`) })
  }

  #stamped(text: string): string {
    return stamped(this.startedAt, text)
  }

  #print({ brief, verbose }: { readonly brief?: string; readonly verbose: string }): void {
    for (const { write, isVerbose } of this.#readers) {
      const text = isVerbose ? verbose : brief
      if (text !== undefined) write(`${text}\n`)
    }
  }
}
