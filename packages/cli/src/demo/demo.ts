import { cmd } from '@baton/runtime'
import type { TourResult } from '@baton/drill'
import { playDemo, TOUR, Narrator, type TourStep } from '@baton/demo'
import { CommandFailure } from '@baton/runtime/command-errors'
import { INTERRUPTS, type CliIo } from '../shared/io/cli-io.ts'
import { locateManual } from '../shared/about.ts'
import { EXIT } from '../shared/command-line/exit-codes.ts'
import type { Invocation } from '../shared/command-line/invocation.ts'
import {
  exitCodeOf,
  formatSummary,
  formatVerdict,
  printResult,
} from '../shared/reports/demo-report.ts'

export interface DemoOptions {
  /**
   * If true, the cluster keeps running after the demo's last step, until the user presses Ctrl-C.
   */
  readonly keep?: boolean
  /**
   * If true, the result is printed as JSON on standard output, and the demo's progress messages go
   * to standard error.
   */
  readonly json?: boolean
  /** If true, the controllers' events are printed too. */
  readonly verbose?: boolean
  readonly tour: readonly TourStep[]
  /** Formats the result as text. The default is a table of all steps. */
  readonly summary?: typeof formatSummary
}

interface Flags extends Pick<DemoOptions, 'keep' | 'json' | 'verbose'> {
  readonly playground?: boolean
}

export function runDemoCommand({ io, options }: Invocation<Flags>): Promise<number> {
  if (options.playground) return runDemo(io, { ...options, keep: true, tour: [] })
  const format = options.verbose ? formatSummary : formatVerdict
  const command = io.env['npm_lifecycle_event'] === 'start' ? 'npm start --' : 'baton demo'
  const next = options.keep ? '' : `Try it yourself: ${cmd`${command} --playground`}`
  const summary: typeof formatSummary = (result, page) => `${format(result, page)}\n${next}`
  return runDemo(io, { ...options, tour: TOUR, summary })
}

/**
 * Runs the demo's steps. The exit code is 0 if all guarantees held, 1 if one was violated, and 130
 * if the demo was interrupted.
 */
export async function runDemo(io: CliIo, options: DemoOptions): Promise<number> {
  if (process.platform !== 'linux')
    throw new CommandFailure('the demo runs only on Linux, so start it in a Linux container or VM')
  const over = new AbortController()
  // This signal handler is never removed. Under npm, Ctrl-C arrives twice because npm forwards it,
  // and without a handler a late second signal would kill the process.
  io.onSignal(INTERRUPTS, () => over.abort())
  const narrator = new Narrator()
  const print = options.json ? io.stderr : io.stdout
  const write = (text: string): void => {
    print(text)
    for (const line of locateManual([text])) print(`${line}\n`)
  }
  narrator.listen({ write, isVerbose: options.verbose === true })
  const { tour, keep = false, json = false, summary } = options
  const onResult = (result: TourResult): void => void printResult(io, result, json, summary)
  const plan = { runtime: await io.runtime(), program: io.program, tour, keep, narrator, onResult }
  const result = await playDemo(plan, over)
  return result === undefined ? EXIT.interrupted : exitCodeOf(result)
}
