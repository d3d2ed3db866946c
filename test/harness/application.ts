import { until } from './child.ts'
import type { Child } from './child.ts'

/** The kinds of work that `Application.java` does side by side. */
const WORKS = ['directories', 'renames', 'deletes', 'files', 'log'] as const

/** One step of an application, such as writing one file. The times are wall-clock times. */
export interface Step {
  readonly work: string
  readonly startedAt: number
  readonly endedAt: number
  readonly durationMs: number
}

export interface ApplicationReport {
  /** The step that took longest, whether it succeeded or failed. */
  readonly longestPause: Step
  /** The steps that failed, each with its exception. */
  readonly failed: readonly string[]
  /** The acknowledged writes that could not be read back, each with its exception. */
  readonly lost: readonly string[]
  /** The number of acknowledged writes that the application tried to read back. */
  readonly verifiedCount: number
}

/** A running `test/peers/java/Application.java`, which writes to HDFS through Hadoop's client. */
export class Application {
  readonly child: Child

  constructor(child: Child) {
    this.child = child
  }

  /** Returns true if each kind of work has completed a step that began at or after `time`. */
  hasWorkedSince(time: number): boolean {
    const steps = this.#lines('done').map(parseStep)
    return WORKS.every(work => steps.some(step => step.work === work && step.startedAt >= time))
  }

  async untilWorks(since = Date.now()): Promise<void> {
    const options = { everyMs: 250, watch: [this.child] }
    await until(`${this.child.name} works`, () => this.hasWorkedSince(since), options)
  }

  /** Suspends the work, which leaves the processors to other clusters. The log stays open. */
  rest(): void {
    this.child.type('rest')
  }

  async resume(): Promise<void> {
    this.child.type('work')
    await this.untilWorks()
  }

  /** Returns the steps that have failed so far and that ended at or after `since`. */
  failures(since = 0): readonly string[] {
    return this.#lines('failed').filter(line => parseStep(line).endedAt >= since)
  }

  /**
   * Waits until the application works, and has it read back all that it ever wrote. The pause and
   * the failures in the report are those of the steps that ended at or after `since`.
   */
  async report(since: number): Promise<ApplicationReport> {
    await this.untilWorks()
    const longestPause = [...this.#lines('done'), ...this.#lines('failed')]
      .map(parseStep)
      .filter(step => step.endedAt >= since)
      .reduce((longest, step) => (step.durationMs > longest.durationMs ? step : longest))
    const verifiedCount = await this.#verify()
    return { longestPause, failed: this.failures(since), lost: this.#lines('lost'), verifiedCount }
  }

  async #verify(): Promise<number> {
    const earlier = this.#lines('verified').length
    this.child.type('verify')
    const what = `${this.child.name} has read its data back`
    const options = { everyMs: 250, watch: [this.child] }
    return Number(await until(what, () => this.#lines('verified')[earlier], options))
  }

  /** Returns the rest of each complete output line that starts with `word`. */
  #lines(word: string): string[] {
    const lines = this.child.log.split('\n').slice(0, -1)
    return lines.flatMap(line => (line.startsWith(`${word} `) ? [line.slice(word.length + 1)] : []))
  }
}

function parseStep(line: string): Step {
  const [work = '', start, end] = line.split(' ')
  const [startedAt, endedAt] = [Number(start), Number(end)]
  return { work, startedAt, endedAt, durationMs: endedAt - startedAt }
}
