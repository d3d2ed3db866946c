import type { ExecOptions, ExecResult, Logger, Network, Runtime } from '@baton/runtime'
import { readSetting, type Setting } from '@baton/runtime/settings'

export const FENCING_METHODS_KEY = 'dfs.ha.fencing.methods'

/** `dfs.ha.fencing.methods` (or a key a method reads) is wrong; exit code 4 at start. */
export class BadFencingConfigurationError extends Error {
  override readonly name = 'BadFencingConfigurationError'
}

/** The part of a Hadoop configuration that fencing reads: the target's, with its keys promoted. */
export interface FencingConfiguration {
  get(key: string): string | undefined
  getTrimmed(key: string): string | undefined
  /** The value as written, without `${}` substitution. */
  getRaw(key: string): string | undefined
  keys(): Iterable<string>
}

/** The NameNode to be fenced. `port`: its service RPC port where it has one, else its RPC port. */
export interface FenceTarget {
  readonly nameserviceId: string
  readonly namenodeId: string
  readonly host: string
  readonly port: number
  /** Text of Java's InetSocketAddress: `host/1.2.3.4:8020`, unresolved `host/<unresolved>:8020`. */
  readonly addressText: string
}

/**
 * What a NameNode is to the failover in hand. `zkfc`: the old active, alone. The other two are the
 * two nodes of a manual `haadmin -failover`: `becomingActive` the one it goes to, `becomingStandby`
 * the one it comes from (Java: FenceMethod with a transition state, HDFS-14090).
 */
export type FenceRole = 'zkfc' | 'becomingActive' | 'becomingStandby'

/** One run of one method, as it is logged and recorded. */
export interface FenceAttempt {
  /** `sshfence(hdfs)`, or `shell(PROGRAM …)` without the arguments, which may hold a password. */
  readonly method: string
  readonly target: string
  readonly ok: boolean
  /** Why it counts as fenced or as failed, in plain words. */
  readonly cause: string
  /** What the program wrote, at most 8 KiB of it. */
  readonly output: string
  readonly durationMs: number
  readonly exitCode?: number
  readonly timedOut: boolean
}

export interface FenceResult {
  readonly ok: boolean
  readonly attempts: readonly FenceAttempt[]
}

export type FencingRuntime = Pick<Runtime, 'clock' | 'exec' | 'logger'> & {
  readonly network: Pick<Network, 'connect'>
}

/** What the methods' child processes get from the world besides their target. */
export interface FencingSurroundings {
  /** The controller's own environment, as Java's child processes inherit it. Default: PATH only. */
  readonly environment?: Readonly<Record<string, string | undefined>>
  /** Whose methods they are, for warnings at the start. */
  readonly namenodeId?: string
}

/** One line of `dfs.ha.fencing.methods`. */
export interface FencingLine {
  readonly name: string
  /** Hadoop's class, which stands in its log lines; the name where it has none. */
  readonly className: string
  readonly argument: string | undefined
  /** The line without comment and surrounding blanks. */
  readonly text: string
  /** From 1, in the value as written. */
  readonly number: number
}

/** What a method is made of. */
export interface MethodSetup {
  readonly line: FencingLine
  readonly conf: FencingConfiguration
  readonly runtime: FencingRuntime
  readonly surroundings: FencingSurroundings
}

/** What a method hands back; the fencer adds name, target and duration. */
export type MethodVerdict = Pick<FenceAttempt, 'ok' | 'cause' | 'output' | 'exitCode' | 'timedOut'>

export interface FenceRequest {
  readonly target: FenceTarget
  readonly role: FenceRole
  readonly signal: AbortSignal
}

/** A configured method, its argument checked. Never rejects: every failure is a verdict. */
export interface FenceMethod {
  /** For events and status, which others may read: arguments, which may hold a password, are left out. */
  readonly text: string
  /** The name in Hadoop's log lines: the Java class with its argument. */
  readonly javaText: string
  /**
   * Beside the promise of the old controller (`lease-fence.ts`). `replaceable`: that does as well.
   * `runsToItsEnd`: it may do more than fence. `leavesToPeople`: it is there so that nothing else fences.
   */
  readonly leasePolicy: 'replaceable' | 'runsToItsEnd' | 'leavesToPeople'
  /** False: the method would do harm to a node in this role and is left out for it. */
  appliesTo(role: FenceRole): boolean
  tryFence(request: FenceRequest): Promise<MethodVerdict>
  /** Whether it would fence this target now, found out without harm to it. Never rejects. */
  rehearse(target: FenceTarget, signal: AbortSignal): Promise<RehearsalVerdict>
}

/** `partly`: as far as it can be told without running what might fence. */
export type RehearsalOutcome = 'proven' | 'partly' | 'failed'

/** For one method; a host that is down takes long to say so. */
export const REHEARSAL_LIMIT_MS = 60_000

export interface RehearsalVerdict {
  readonly outcome: RehearsalOutcome
  /** What was found, or why it would fail, in plain words. */
  readonly text: string
  /** The longest time that the method may run. Present only if a failover waits for its end. */
  readonly limitMs?: number
}

const OUTPUT_LENGTH_MAX = 8 * 1024
const CUT = '\n[...]\n'

/** `dfs.ha.fencing.methods, line 2: what is wrong with it`. */
export function atLine({ number }: FencingLine, text: string): string {
  return `${FENCING_METHODS_KEY}, line ${number}: ${text}`
}

/** Of every log line about these NameNodes. */
export function logFields(targets: readonly FenceTarget[]): object {
  return {
    nameserviceId: targets[0]?.nameserviceId,
    target: targets.map(target => target.namenodeId).join(','),
  }
}

/** Lines of one try that reach the log; a script in a loop must not fill the disk. */
const LOGGED_LINES_MAX = 1_000

/** Logs what a program writes, with `prefix` before each line. */
export function lineLogger(
  logger: Logger,
  fields: object,
  prefix: string,
): NonNullable<ExecOptions['onLine']> {
  let count = 0
  return (line, stream) => {
    count += 1
    if (count > LOGGED_LINES_MAX) return
    logger[stream === 'stdout' ? 'info' : 'warn'](fields, `${prefix}: ${line}`)
    if (count === LOGGED_LINES_MAX) logger.warn(fields, `${prefix}: further lines not logged`)
  }
}

/** What a program that has ended amounts to. */
export function verdictOn(
  { stdout, stderr, exitCode, timedOut }: ExecResult,
  said: Pick<MethodVerdict, 'ok' | 'cause'>,
): MethodVerdict {
  return { ...said, output: boundedOutput(stdout, stderr), exitCode, timedOut }
}

/** Both streams for the record: head and tail where it is longer than 8 KiB. */
export function boundedOutput(stdout: string, stderr: string): string {
  const parts = [stdout.trimEnd(), stderr.trimEnd()]
  const text = parts.filter(part => part !== '').join('\n')
  if (text.length <= OUTPUT_LENGTH_MAX) return text
  const half = (OUTPUT_LENGTH_MAX - CUT.length) / 2
  return text.slice(0, Math.ceil(half)) + CUT + text.slice(-Math.floor(half))
}

/** Throws `BadFencingConfigurationError`, which names the key. */
export function readFencing<T>(one: Setting<T>, conf: FencingConfiguration): T {
  return readSetting(one, {
    getTrimmed: key => conf.getTrimmed(key) || undefined,
    problem: (key, text) =>
      new BadFencingConfigurationError(`${key} is "${conf.getTrimmed(key)}": ${text}`),
  })
}
