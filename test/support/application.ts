import { truncateSync } from 'node:fs'
import { until } from './child.ts'
import type { Child } from './child.ts'

type Change = 'directories' | 'creates' | 'renames' | 'deletes' | 'marks'

/**
 * The kinds of work that an application does side by side, each with its rest between two steps in
 * milliseconds. `creates` makes empty files. `marks` makes directories in one that is shared with
 * other applications, and `reads` counts them. Only `files`, `log` and `appends` need DataNodes.
 * `flushes` exists only in `HBaseApplication.java`.
 */
type Works = Readonly<
  Partial<Record<Change | 'reads' | 'files' | 'log' | 'appends' | 'flushes', number>>
>

const USUAL_WORKS: Works = {
  directories: 200,
  renames: 1000,
  deletes: 1000,
  files: 2000,
  log: 1000,
}

export interface ApplicationOptions {
  /** The application writes below `/NAME`. */
  readonly name: string
  readonly host: number
  /** Settings that override the cluster's configuration. */
  readonly settings: Readonly<Record<string, string>>
  readonly works?: Works
}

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

/** A running `test/real/peers/java/Application.java`, which writes to HDFS through Hadoop's client. */
export class Application {
  readonly child: Child
  #works: readonly string[]

  private constructor(child: Child, works: Works) {
    this.child = child
    this.#works = Object.keys(works)
  }

  /**
   * Starts an application, and waits until it works. Each application has its own JVM, because
   * Hadoop's clients in one JVM share their connections and their connect timeout.
   */
  static async start(
    cluster: { startJava(program: string, name: string, host: number, args: string[]): Child },
    { name, host, settings, works = USUAL_WORKS }: ApplicationOptions,
  ): Promise<Application> {
    const child = cluster.startJava('Application', `application-${name}`, host, [
      `/${name}`,
      formatWorks(works),
      ...Object.entries(settings).map(pair => pair.join('=')),
    ])
    const application = new Application(child, works)
    await application.untilWorks()
    return application
  }

  /** Makes a resting application forget its steps, and begin other work below `root`. */
  async begin(root: string, works: Works): Promise<void> {
    truncateSync(this.child.logFile)
    this.#works = Object.keys(works)
    this.child.type(`begin ${root} ${formatWorks(works)}`)
    await this.untilWorks()
  }

  steps(outcome: 'done' | 'failed'): readonly Step[] {
    return this.#lines(outcome).map(parseStep)
  }

  /** Returns when each step of `reads` began, and how many marks it saw. */
  reads(): readonly (readonly [at: number, count: number])[] {
    return this.#lines('saw').map(line => line.split(' ').map(Number) as [number, number])
  }

  /** Returns true if each kind of work has completed a step that began at or after `time`. */
  hasWorkedSince(time: number): boolean {
    const steps = this.steps('done')
    return this.#works.every(work =>
      steps.some(step => step.work === work && step.startedAt >= time),
    )
  }

  async untilWorks(since = Date.now()): Promise<void> {
    const options = { everyMs: 250, watch: [this.child] }
    await until(`${this.child.name} works`, () => this.hasWorkedSince(since), options)
  }

  /** Suspends the work, which leaves the processors to other clusters. The log stays open. */
  rest(): void {
    this.child.type('rest')
  }

  /** Suspends the work, and waits until no step is under way. */
  async untilRests(): Promise<void> {
    const earlier = this.#lines('rests').length
    this.rest()
    const rests = (): boolean =>
      new Set(this.#lines('rests').slice(earlier)).size === this.#works.length
    await until(`${this.child.name} rests`, rests, { watch: [this.child] })
  }

  /** Makes each kind of work begin its next step at once. */
  work(): void {
    this.child.type('work')
  }

  async resume(): Promise<void> {
    this.work()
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
    const longestPause = this.longestStep(since)
    return { longestPause, ...(await this.verify()), failed: this.failures(since) }
  }

  /** Returns the longest of the steps that ended at or after `since`. There must be such a step. */
  longestStep(since: number): Step {
    return [...this.steps('done'), ...this.steps('failed')]
      .filter(step => step.endedAt >= since)
      .reduce((longest, step) => (step.durationMs > longest.durationMs ? step : longest))
  }

  /**
   * Has the application read back all that was ever acknowledged to it. With the `uri` of the active
   * NameNode, it can do so while its other calls still wait for a dead host.
   */
  async verify(uri = ''): Promise<Pick<ApplicationReport, 'lost' | 'verifiedCount'>> {
    const earlier = this.#lines('verified').length
    this.child.type(`verify ${uri}`)
    const what = `${this.child.name} has read its data back`
    const options = { everyMs: 250, watch: [this.child] }
    const count = await until(what, () => this.#lines('verified')[earlier], options)
    return { lost: this.#lines('lost'), verifiedCount: Number(count) }
  }

  /** Returns the rest of each complete output line that starts with `word`. */
  #lines(word: string): string[] {
    const lines = this.child.log.split('\n').slice(0, -1)
    return lines.flatMap(line => (line.startsWith(`${word} `) ? [line.slice(word.length + 1)] : []))
  }
}

function formatWorks(works: Works): string {
  return Object.entries(works)
    .map(pair => pair.join(':'))
    .join(',')
}

function parseStep(line: string): Step {
  const [work = '', start, end] = line.split(' ')
  const [startedAt, endedAt] = [Number(start), Number(end)]
  return { work, startedAt, endedAt, durationMs: endedAt - startedAt }
}
