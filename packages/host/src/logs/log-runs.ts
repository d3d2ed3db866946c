/**
 * Reduces a daemon's logs to its last run, which lasts from one start to the next. The errors of
 * earlier runs may have been cured, and would mislead the operator.
 */
import { maxOf } from '@baton/runtime'
import type { LogEntry, ParsedLog } from './log-entries.ts'

export interface RunOptions {
  /** The time at which the daemon's process started, or undefined if none runs. */
  readonly startedAtMs: number | undefined
  /** True if the daemon does not answer, and systemd has started it again after a failure. */
  readonly isRestarting: boolean
}

export interface LastRun {
  readonly logs: readonly ParsedLog[]
  readonly hasEnded: boolean
  /** True if the run has logged its routine messages, but nothing about its end. */
  readonly lacksShutdown: boolean
}

type Run = readonly LogEntry[]

/** The first messages of Hadoop's daemons and of ZooKeeper. Baton's lines have a process id. */
const START = /^(?:STARTUP_MSG:|Reading configuration from:)/
/** The last messages of Hadoop's daemons, of ZooKeeper and of Baton's daemons. */
const SHUTDOWN =
  /^(?:SHUTDOWN_MSG:|(?:Exiting|Halt) with status|Exiting JVM with code|RECEIVED SIGNAL|stopping(?:$| \{))|exiting abnormally/
/** The times of a file are derived from whole seconds, so they can be this much too early. */
const ROUNDING_MS = 2_000
/** A script may print for this long after the shutdown, before its output counts as a new start. */
const AFTERMATH_MS = 10_000

export function findLastRun(logs: readonly ParsedLog[], options: RunOptions): LastRun {
  const { startedAtMs = Infinity, isRestarting } = options
  const isOfProcess = ({ atMs }: LogEntry): boolean => atMs >= startedAtMs - ROUNDING_MS
  const all = logs.map(({ entries }) => splitRuns(entries))
  const ended = all.map(runs => {
    const last = runs.at(-1) ?? []
    return last.every(isOfProcess) && !hasShutdown(last) ? (runs.at(-2) ?? []) : last
  })
  const hasEnded = startedAtMs === Infinity || (isRestarting && ended.flat().length > 0)
  const runs = keepNewest(hasEnded ? ended : all.map(one => one.at(-1)?.filter(isOfProcess) ?? []))
  return {
    logs: logs.map(({ place }, at) => ({ place, entries: runs[at] ?? [] })),
    hasEnded,
    lacksShutdown: runs.flat().some(({ level }) => level === 'info') && !runs.some(hasShutdown),
  }
}

function splitRuns(entries: readonly LogEntry[]): readonly Run[] {
  const runs: LogEntry[][] = []
  let id: unknown
  let isOver = false
  for (const entry of entries) {
    const isOtherProcess = entry.runId !== undefined && entry.runId !== id
    // A start that fails before its logger exists prints only a plain error.
    const isFailedStart = isOver && entry.isExitMessage === true && entry.runId === undefined
    if (runs.length === 0 || isOtherProcess || isFailedStart || START.test(entry.message)) {
      runs.push([])
      isOver = false
    }
    runs.at(-1)?.push(entry)
    id = entry.runId ?? id
    isOver ||= SHUTDOWN.test(entry.message)
  }
  return runs
}

function hasShutdown(run: Run): boolean {
  return run.at(-1)?.isExitMessage === true || run.some(({ message }) => SHUTDOWN.test(message))
}

/** Takes the last run of each log, and empties those that were over when another one began. */
function keepNewest(runs: readonly Run[]): readonly Run[] {
  const firsts = runs.flatMap(run => run.slice(0, 1))
  const latest = (entries: Run): number => maxOf([0, ...entries.map(({ atMs }) => atMs)])
  const startMs = latest(firsts.filter(({ message }) => START.test(message)))
  return runs.map(run => {
    const endMs = run.at(-1)?.atMs ?? 0
    const isFollowed = hasShutdown(run) && endMs < latest(firsts) - AFTERMATH_MS
    return isFollowed || endMs < startMs - ROUNDING_MS ? [] : run
  })
}
