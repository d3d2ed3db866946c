import { batonCmd } from '@baton/hadoop/cluster-commands'
import type { ExecOptions, ExecResult, Logger, Runtime } from '@baton/runtime'
import { flag, readSetting, row, type Setting } from '@baton/runtime/settings'
import type {
  FenceAttempt,
  FenceRequest,
  FenceRole,
  FenceTarget,
  MethodTraits,
  MethodVerdict,
  RehearsalVerdict,
} from '../core/fencing/fence-results.ts'

export const FENCING_METHODS_KEY = 'dfs.ha.fencing.methods'

export const REHEARSALS_ENABLED = row('baton.fencing.rehearsals.enabled', flag, true, {
  reason: '`false` turns off all rehearsals of fencing, also those of commands like `baton status`',
})

/** The fencing configuration is invalid. At startup, the controller then exits with code 4. */
export class BadFencingConfigurationError extends Error {
  override readonly name = 'BadFencingConfigurationError'
  /** The message without the key. */
  readonly why: string
  constructor(why: string, key?: string) {
    super(key === undefined ? why : `${key}, ${why}`)
    this.why = why
  }
}

/** The target NameNode's configuration, in which its suffixed keys override the generic ones. */
export interface FencingConfiguration {
  get(key: string): string | undefined
  getTrimmed(key: string): string | undefined
  /** The value as written, without `${}` substitution. */
  getRaw(key: string): string | undefined
  keys(): Iterable<string>
}

export interface FenceResult {
  readonly ok: boolean
  readonly attempts: readonly FenceAttempt[]
}

export type FencingRuntime = Pick<Runtime, 'clock' | 'exec' | 'logger' | 'network'>

/** Optional context for creating the fencing methods. */
export interface FencingSurroundings {
  /** The environment that child processes inherit, as in Hadoop. The default has only PATH. */
  readonly environment?: Readonly<Record<string, string | undefined>>
  /** True if the controller that would run the methods may have another environment. */
  readonly isEnvironmentGuessed?: boolean
  /** The NameNode that these methods fence. It is used in warnings at startup. */
  readonly namenodeId?: string
}

/** One line of `dfs.ha.fencing.methods`. */
export interface FencingLine {
  readonly name: string
  /** The Java class name for log lines that imitate Hadoop's, or `name` if there is no class. */
  readonly className: string
  readonly argument: string | undefined
  /** The line without its comment and surrounding whitespace. */
  readonly text: string
  /** The line number within the configured value, starting at 1. */
  readonly number: number
}

/** The arguments for creating a fencing method. */
export interface MethodSetup {
  readonly line: FencingLine
  /** All configured methods, including this one. */
  readonly lines: readonly FencingLine[]
  readonly conf: FencingConfiguration
  readonly runtime: FencingRuntime
  readonly surroundings: FencingSurroundings
}

/** A validated fencing method. Its calls never reject: a failure is reported in the result. */
export interface FenceMethod extends MethodTraits {
  /** Returns false if the method must be skipped because it would harm a node in this role. */
  appliesTo(role: FenceRole): boolean
  tryFence(request: FenceRequest): Promise<MethodVerdict>
  /**
   * Tests whether the method could fence the target now, without harming it. Never rejects.
   * `onOutput` gets what the operator's check has printed.
   */
  rehearse(
    target: FenceTarget,
    signal: AbortSignal,
    onOutput?: (output: string) => void,
  ): Promise<RehearsalVerdict>
  /** Returns the environment variables in which a controller names the target, if it uses any. */
  variables?(target: FenceTarget): Readonly<Record<string, string>>
}

const OUTPUT_LENGTH_MAX = 8 * 1024
const CUT = '\n[...]\n'

/** Prefixes a message with its location, such as `dfs.ha.fencing.methods, line 2: `. */
export function atLine({ number }: FencingLine, text: string): string {
  return `${FENCING_METHODS_KEY}, line ${number}: ${text}`
}

/** Returns the structured fields for log lines about these targets. */
export function logFields(targets: readonly Omit<FenceTarget, 'addressText'>[]): object {
  return {
    nameserviceId: targets[0]?.nameserviceId,
    target: targets.map(target => target.namenodeId).join(','),
  }
}

/** The limit on logged lines per attempt, so that a looping script cannot fill the disk. */
const LOGGED_LINES_MAX = 1_000

const OUTPUT_NOT_LOGGED = `Hadoop may serve this log, so only ${batonCmd('explain')} shows the output, to administrators`

/**
 * Logs what a program writes, with `prefix` before each line. The field `withoutOutput` has the
 * message for a log that others may read, which is empty if that log needs no line.
 */
export function lineLogger(
  logger: Logger,
  fields: object,
  prefix: string,
): NonNullable<ExecOptions['onLine']> {
  let count = 0
  return (line, stream) => {
    count += 1
    if (count > LOGGED_LINES_MAX) return
    const withoutOutput = count === 1 ? `${prefix}: ${OUTPUT_NOT_LOGGED}` : ''
    logger[stream === 'stdout' ? 'info' : 'warn'](
      { ...fields, withoutOutput },
      `${prefix}: ${line}`,
    )
    if (count === LOGGED_LINES_MAX) logger.warn(fields, `${prefix}: further lines not logged`)
  }
}

export function verdictOn(
  { stdout, stderr, exitCode, timedOut }: ExecResult,
  said: Pick<MethodVerdict, 'ok' | 'cause'>,
): MethodVerdict {
  return { ...said, output: boundedOutput(stdout, stderr), exitCode, timedOut }
}

/** Joins stdout and stderr. Output longer than 8 KiB is cut in the middle. */
export function boundedOutput(stdout: string, stderr: string): string {
  const parts = [stdout.trimEnd(), stderr.trimEnd()]
  const text = parts.filter(part => part !== '').join('\n')
  if (text.length <= OUTPUT_LENGTH_MAX) return text
  const half = (OUTPUT_LENGTH_MAX - CUT.length) / 2
  return text.slice(0, Math.ceil(half)) + CUT + text.slice(-Math.floor(half))
}

/** Reads a fencing setting. An invalid value throws `BadFencingConfigurationError`. */
export function readFencing<T>(one: Setting<T>, conf: FencingConfiguration): T {
  return readSetting(one, {
    getTrimmed: key => conf.getTrimmed(key) || undefined,
    problem: (key, text) =>
      new BadFencingConfigurationError(`${key} is "${conf.getTrimmed(key)}": ${text}`),
  })
}
