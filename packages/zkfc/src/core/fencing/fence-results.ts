/** The requests to a fencing method and its results, as plain values. */
import { fencesNothing, isScript, LEASE_METHOD } from './method-names.ts'

/** The NameNode to fence. `port` is its service RPC port if it has one, or else its RPC port. */
export interface FenceTarget {
  readonly nameserviceId: string
  readonly namenodeId: string
  readonly host: string
  readonly port: number
  /** The address as Java prints it: `host/1.2.3.4:8020`, or `host/<unresolved>:8020`. */
  readonly addressText: string
}

/**
 * The target's role in the failover. A controller fences only the old active NameNode (`zkfc`).
 * A manual `haadmin -failover` runs each method for both the new active NameNode (`becomingActive`)
 * and the old one (`becomingStandby`), as Hadoop does since HDFS-14090.
 */
export type FenceRole = 'zkfc' | 'becomingActive' | 'becomingStandby'

export interface FenceRequest {
  readonly target: FenceTarget
  readonly role: FenceRole
  readonly signal: AbortSignal
  /** Called if the method declares another `limitAfterLeaseMs` for this run. */
  readonly onLimit?: (limitMs: number) => void
}

/** What the fencing sequence knows about a method. */
export interface MethodTraits {
  /** The name for events and status. It omits a command's arguments, which may hold a password. */
  readonly text: string
  /** The name in Hadoop's log lines: the Java class with its argument. */
  readonly javaText: string
  /**
   * How the method combines with fencing by lease (`fencing-sequence.ts`):
   * - `replaceable`: the method only fences, and proves it. The lease can make it unnecessary.
   * - `runsToItsEnd`: the failover waits for the method, because it may do more than fence.
   * - `requiresOperator`: the lease is not used, because the operator wants a person to decide.
   */
  readonly leasePolicy: 'replaceable' | 'runsToItsEnd' | 'requiresOperator'
  /** The method gives up by itself after this time. */
  readonly timeoutMs: number
  /** How long a failover waits for a script once the lease has fenced. */
  readonly limitAfterLeaseMs?: number
}

/** A wait of the fencing sequence. */
export interface FencingStep {
  /** The name of the running method, or a phrase such as `the name servers`. */
  readonly waitsFor: string
  /** Why the last request has failed, if it has. */
  readonly cause?: string
  /** Present if `waitsFor` is a method. If true, the takeover goes on even if the method fails. */
  readonly hasLeaseFenced?: boolean
}

/** `limit` is a phrase that says how long the step may still take. */
export function describeStep(step: FencingStep, limit = ''): string {
  const why = step.hasLeaseFenced ? 'the lease has fenced, but the methods still run' : step.cause
  return `fencing waits for ${step.waitsFor}${limit && ` (${limit})`}${why ? `: ${why}` : ''}`
}

/** The record of one run of one fencing method, for the log and the event history. */
export interface FenceAttempt {
  /**
   * The name of the fencing method, such as `sshfence(hdfs)` or `shell(PROGRAM …)`. The arguments
   * of a shell command are left out, because they may contain a password.
   */
  readonly method: string
  readonly target: string
  readonly ok: boolean
  /** A readable explanation of the success or failure. */
  readonly cause: string
  /** The program's output, cut to 8 KiB. Only administrators may see it. */
  readonly output: string
  readonly durationMs: number
  readonly exitCode?: number
  readonly timedOut: boolean
  /** Present if the controller ended the method early, for the reason in `cause`. */
  readonly isCanceled?: true
}

/**
 * Returns the names of the configured methods that may have changed something. A script that has
 * failed or was killed may still have switched the host off.
 */
export function methodsThatActed(attempts: readonly FenceAttempt[]): readonly string[] {
  const names = attempts.flatMap(({ method, ok }) => (ok || isScript(method) ? method : []))
  return [...new Set(names)].filter(name => name !== LEASE_METHOD && !fencesNothing(name))
}

/** Lists each attempted method with its result. */
export function summarizeAttempts(attempts: readonly FenceAttempt[]): string {
  if (attempts.length === 0) return 'no fencing method was run'
  return attempts.map(({ method, cause }) => `${method}: ${cause}`).join('; ')
}

/** The log lines of Hadoop's NodeFencer, for which operators search. */
export const HADOOP_LINES = {
  beginning: '====== Beginning Service Fencing Process... ======',
  failed: ({ javaText }: MethodTraits, { cause }: MethodVerdict): string =>
    `Fencing method ${javaText} was unsuccessful: ${cause}`,
  successful: ({ javaText }: MethodTraits): string =>
    `====== Fencing successful by method ${javaText} ======`,
  unable: (why: string): string => `Unable to fence service by any configured method. ${why}`,
}

export const CALLED_OFF = 'canceled, because the failover was called off'
export const LEASE_WAS_FIRST = 'canceled, because the lease had already fenced the NameNode'
export const HOST_IS_SILENT = 'its host does not answer, and its lease has run out'

/** The result of a method. Its caller adds the method's name, the target and the duration. */
export type MethodVerdict = Pick<FenceAttempt, 'ok' | 'cause' | 'output' | 'exitCode' | 'timedOut'>

/**
 * The outcome of a rehearsal of a fencing method. `partly` means that no fault is known, but that
 * the method was tested only in part, or not at all.
 */
export type RehearsalOutcome = 'proven' | 'partly' | 'failed'

/**
 * The time limit for the dry run of one fencing method. It is long, because an attempt to connect
 * to a dead host takes a long time to fail.
 */
export const REHEARSAL_LIMIT_MS = 60_000

export interface RehearsalVerdict {
  readonly outcome: RehearsalOutcome
  /** A readable description of what was tested, or of why the method would fail. */
  readonly text: string
  /** Like `text`, but quotes the last line of a script, and is therefore secret. */
  readonly textWithOutput?: string | undefined
  /**
   * The longest time that the fencing method delays a takeover by the lease. Present only for a
   * method, such as a script, that a failover always waits for.
   */
  readonly limitMs?: number
  /** Present with the outcome `partly` if nothing was tried against the target. */
  readonly isUntried?: true
  /** Present with `isUntried` if the method has a check that must not run. */
  readonly isCheckRefused?: true
  /** Present with the outcome `failed` if the target's sshd has refused the login. */
  readonly isLoginRefused?: true
  /** A mistake in the script that need not make it fail. */
  readonly flaw?: string
  /**
   * The outcome of the check alone, if a mistake in the script has lowered `outcome`. Controllers
   * decide by this one, so that a misread script never holds up a takeover. It also
   * keeps a failure that is outdated, and therefore reported as not tried.
   */
  readonly checkOutcome?: RehearsalOutcome
}

/** Returns the rehearsal with the text that quotes its script, if the caller has got that text. */
export function showingOutput<T extends RehearsalVerdict>(rehearsal: T): T {
  return { ...rehearsal, text: rehearsal.textWithOutput ?? rehearsal.text }
}

export function untried(why: string): RehearsalVerdict {
  return { outcome: 'partly', text: `not tried: ${why}`, isUntried: true }
}

/** The result of rehearsing one method. */
export interface MethodRehearsal extends RehearsalVerdict {
  /**
   * The display name of the fencing method. If an earlier method in the list has the same name, the
   * method's position in the list is appended.
   */
  readonly method: string
}
