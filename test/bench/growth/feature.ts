/** The interface between the growth benchmark and the files in `features`. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { run } from '../../support/child.ts'
import type { Teardown } from '../../support/child.ts'
import { temporaryDirectory } from '../../support/paths.ts'

/** What one run costs the measured program. */
export interface Cost {
  readonly cpuMs: number
  /** The peak of the resident memory. Without it, the table shows only the time. */
  readonly peakMB?: number
}

/** Each function does the work once. It is called for each run, and rejects if the work fails. */
export interface Sides {
  readonly baton: () => Promise<Cost>
  readonly baseline?: () => Promise<Cost>
}

/** The directory is removed and the teardown runs after the last run at one size. */
export interface Workspace {
  readonly directory: string
  readonly teardown: Teardown
}

/** One row of the table. Each file in `features` exports a list of these as `features`. */
export interface Feature {
  readonly name: string
  /** The feature is measured at this size, and at ten times this size. */
  readonly usualSize: number
  /** What the size counts, such as "segments". */
  readonly unit: string
  /** The name of the Java part or other program that `Sides.baseline` runs. */
  readonly baseline?: string
  /** Creates the files and starts the daemons for one size. This work is not measured. */
  prepare(size: number, workspace: Workspace): Promise<Sides>
}

/**
 * Runs a command under GNU time, and returns its cost, including that of its children. Rejects
 * unless the command exits with `exitCode`, which is 0 by default.
 */
export async function costOfCommand(
  command: readonly string[],
  { exitCode = 0, ...options }: Parameters<typeof run>[1] & { readonly exitCode?: number } = {},
): Promise<Required<Cost>> {
  const { path, remove } = temporaryDirectory('bench-cost')
  try {
    const report = join(path, 'report')
    const time = ['time', '--quiet', '--format=%U %S %M', `--output=${report}`]
    const ended = await run([...time, ...command], { limitMs: 600_000, ...options })
    if (ended.exitCode !== exitCode) {
      throw new Error(`${command.join(' ')} exited with ${ended.exitCode}: ${ended.text}`)
    }
    const [user, system, peakKiB] = readFileSync(report, 'utf8').split(' ').map(Number)
    return { cpuMs: 1_000 * (user + system), peakMB: (1_024 * peakKiB) / 1e6 }
  } finally {
    remove()
  }
}

/** Returns the processor time that a running daemon uses during `work`. */
export async function costOfDaemon(
  daemon: { readonly cpuSeconds: number },
  work: () => Promise<unknown>,
): Promise<Cost> {
  const before = daemon.cpuSeconds
  await work()
  return { cpuMs: 1_000 * (daemon.cpuSeconds - before) }
}
