/** Collects the results of `baton fence test`. It prints text as they come, or JSON at the end. */
import { commandCompleter } from '@baton/hadoop'
import { durationText } from '@baton/runtime'
import type { MethodTrial } from '@baton/zkfc'
import { linesText, printJson } from '../shared/io/print.ts'
import type { Subject, TestSite } from './test-subjects.ts'

const WORDS = {
  proven: 'the check passed',
  partly: 'partly tried',
  untried: 'not tried',
  nothing: 'FENCES NOTHING',
  failed: 'FAILED',
  succeeded: 'reported success',
} as const

export interface MethodResult {
  readonly outcome: keyof typeof WORDS
  readonly text: string
  readonly output: string
}

interface MethodEntry extends MethodResult, Pick<MethodTrial, 'number' | 'method' | 'variables'> {
  readonly target: string
  readonly from: string | null
  readonly environment: Subject['environment']
  readonly durationMs: number
}

export class TestReport {
  readonly #site: TestSite
  readonly #isJson: boolean
  readonly #methods: MethodEntry[] = []

  constructor(site: TestSite, isJson: boolean) {
    this.#site = site
    this.#isJson = isJson
  }

  introduce({ target: { namenodeId }, from, environment }: Subject): void {
    const whose = environment === 'controller' ? `the controller of ${from}` : 'this shell'
    this.#print([
      `Fencing of ${namenodeId}, as ${this.#site.io.processUser}, with the environment of ${whose}`,
    ])
    if (from === undefined) {
      this.#site.io.stderr(
        `No controller on this host would fence ${namenodeId}: repeat this on another NameNode's host.\n`,
      )
    }
  }

  /** Announces a method, runs `task`, and records the result with its duration. */
  async measure(
    { target, from, environment }: Subject,
    { number, method, variables }: MethodTrial,
    task: () => Promise<MethodResult>,
  ): Promise<MethodResult> {
    const { clock } = this.#site.runtime
    const assignments = Object.entries(variables).map(([name, value]) => `   ${name}=${value}`)
    this.#print([`${number}. ${method}`, ...assignments])
    const startedAt = clock.now()
    const result = await task()
    const durationMs = Math.round(clock.now() - startedAt)
    const { outcome, text, output } = result
    const where = { target: target.namenodeId, from: from ?? null, environment }
    this.#methods.push({ ...where, number, method, variables, ...result, durationMs })
    const summary =
      outcome === 'untried' ? text : `${WORDS[outcome]}, in ${durationText(durationMs)}: ${text}`
    const lines = output === '' || output === text ? [] : output.split('\n')
    this.#print([...lines.map(line => `   | ${line}`), `   ${summary}`, ''])
    return result
  }

  /** Prints the conclusion, and returns the exit code. Its commands address the nameservice of `subject`. */
  conclude(
    exitCode: number,
    conclusion: string,
    subject: { readonly nameservice: string | undefined } = this.#site,
  ): number {
    const { io, conf, nameservice } = this.#site
    const text = commandCompleter(conf, subject.nameservice)(conclusion)
    if (this.#isJson)
      printJson(io, { nameservice, methods: this.#methods, isOk: exitCode === 0, text })
    this.#print([text])
    return exitCode
  }

  #print(lines: readonly string[]): void {
    if (!this.#isJson) this.#site.io.stdout(linesText(lines))
  }
}
