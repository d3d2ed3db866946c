import { LeaseAttempt } from './lease-attempt.ts'
import { parseFencingMethods } from './fencing-grammar.ts'
import { BadFencingConfigurationError, FENCING_METHODS_KEY, logFields } from './fence-method.ts'
import type {
  FenceAttempt,
  FenceMethod,
  FenceResult,
  FenceRole,
  FenceTarget,
  FencingConfiguration,
  FencingRuntime,
  FencingSurroundings,
  RehearsalVerdict,
} from './fence-method.ts'
import type { LeaseFence } from './lease-fence.ts'

import { LEASE_METHOD } from './method-names.ts'

/*
 * Runs the configured fencing methods against one NameNode (twin of Java's NodeFencer).
 *
 * The order is the operator's and is kept: one method at a time, the next only after the last has
 * really ended (its process group is dead), the first that says *fenced* ends the run. Racing them
 * would let a slow power-off hit a host that a quick method has already made safe and that has
 * since been started again. An abort, the controller's session being gone, kills the method at work
 * and starts no other: the failover belongs to someone else now.
 *
 * The promise of the old controller needs nobody at the old host. It is waited for beside `sshfence`,
 * which alone takes 30 s to give a dead host up, and the first proof counts. An operator's own script
 * runs to its end, before or after: it may do more than fence. Where the shipped `always-fail.sh` is
 * in the list, a person decides, and no promise counts.
 */

export interface FenceOptions {
  readonly signal: AbortSignal
  /** Fences by the promise of the old controller, where no method has done so yet. */
  readonly lease?: Pick<LeaseFence, 'tryFence'> | undefined
  /** Told of each attempt as soon as it has ended; `number` counts from 1. */
  readonly onAttempt?: (attempt: FenceAttempt, number: number) => void
}

/** What a rehearsal said of one method. */
export interface MethodRehearsal extends RehearsalVerdict {
  /** Without its arguments; of two that then look alike, the later one has its number behind it. */
  readonly method: string
}

export class NodeFencer {
  readonly #methods: readonly FenceMethod[]
  readonly #runtime: FencingRuntime

  private constructor(methods: readonly FenceMethod[], runtime: FencingRuntime) {
    this.#methods = methods
    this.#runtime = runtime
  }

  /**
   * From the configuration of the NameNode to be fenced, its suffixed keys promoted. Throws
   * `BadFencingConfigurationError` naming the key, the line and what is wrong with it. An
   * empty list passes, as in Java, and is warned of: such a fencer never succeeds.
   */
  static create(
    conf: FencingConfiguration,
    runtime: FencingRuntime,
    surroundings: FencingSurroundings = {},
  ): NodeFencer {
    const value = conf.get(FENCING_METHODS_KEY)
    if (value === undefined) {
      throw new BadFencingConfigurationError(
        `No fencer configured: ${FENCING_METHODS_KEY} is not set. Set it to sshfence, ` +
          'shell(...) or several of them, one a line',
      )
    }
    const methods = parseFencingMethods(value).map(line =>
      line.method.create({ line, conf, runtime, surroundings }),
    )
    if (methods.length === 0) {
      const { namenodeId } = surroundings
      const who = namenodeId ?? 'this NameNode'
      runtime.logger.warn(
        { key: FENCING_METHODS_KEY, namenodeId },
        `${FENCING_METHODS_KEY} names no method: ${who} can never be fenced, so no failover from ` +
          'it will happen unless it steps down by itself. Name at least one method',
      )
    }
    return new NodeFencer(methods, runtime)
  }

  get methodCount(): number {
    return this.#methods.length
  }

  /** As attempts and rehearsals name them. */
  get methodNames(): readonly string[] {
    return this.#methods.map(({ text }) => text)
  }

  /** Whether each method would fence it now; nothing is done to the target. */
  rehearse(target: FenceTarget, signal: AbortSignal): Promise<readonly MethodRehearsal[]> {
    const names = this.methodNames
    return Promise.all(
      this.#methods.map(async (method, at) => {
        const name = method.text
        const isFirst = names.indexOf(name) === at
        const verdict = await method.rehearse(target, signal)
        return { method: isFirst ? name : `${name} ${at + 1}`, ...verdict }
      }),
    )
  }

  /** Never rejects for what a method does; `ok` only if one method said *fenced*. */
  fence(target: FenceTarget, options: FenceOptions): Promise<FenceResult> {
    return this.#run([{ target, role: 'zkfc' }], options)
  }

  /**
   * The manual `haadmin -failover`: a method counts only if it succeeds for the node that becomes
   * active and then for the one that becomes standby (Java, HDFS-14090). A method that would kill
   * the former, sshfence, is left out for it.
   */
  fenceBoth(
    nodes: { readonly becomingActive: FenceTarget; readonly becomingStandby: FenceTarget },
    options: FenceOptions,
  ): Promise<FenceResult> {
    const tasks: readonly Task[] = [
      { target: nodes.becomingActive, role: 'becomingActive' },
      { target: nodes.becomingStandby, role: 'becomingStandby' },
    ]
    return this.#run(tasks, options)
  }

  async #run(tasks: readonly Task[], options: FenceOptions): Promise<FenceResult> {
    const { logger } = this.#runtime
    const targets = tasks.map(({ target }) => target)
    const attempts: FenceAttempt[] = []
    const note = (attempt: FenceAttempt, number: number): void => {
      attempts.push(attempt)
      options.onAttempt?.(attempt, number)
    }
    const lease = this.#leaseAttempt(tasks, options)
    logger.info(logFields(targets), '====== Beginning Service Fencing Process... ======')
    for (const [index, method] of this.#methods.entries()) {
      const number = index + 1
      const applicable = tasks.filter(task => method.appliesTo(task.role))
      const replacement = method.leasePolicy === 'replaceable' ? lease : undefined
      let fencedCount = 0
      for (const task of applicable) {
        if (options.signal.aborted || replacement?.isProven === true) break
        const trying = `Trying method ${number}/${this.methodCount}: ${method.javaText}`
        logger.info(logFields([task.target]), trying)
        const run = (signal: AbortSignal): Promise<FenceAttempt> =>
          this.#tryMethod(method, task, signal)
        const attempt = await (replacement?.race(run) ?? run(options.signal))
        note(attempt, number)
        if (!attempt.ok) {
          const text = `Fencing method ${method.javaText} was unsuccessful: ${attempt.cause}`
          logger.warn(logFields([task.target]), text)
          break
        }
        fencedCount += 1
      }
      if (fencedCount > 0 && fencedCount === applicable.length) {
        lease?.stop()
        const text = `====== Fencing successful by method ${method.javaText} ======`
        logger.info(logFields(targets), text)
        return { ok: true, attempts }
      }
    }
    if (lease !== undefined && !options.signal.aborted) {
      const attempt = await lease.attempt()
      note(attempt, this.methodCount + 1)
      if (attempt.ok) {
        logger.info(logFields(targets), `====== Fencing successful: ${attempt.cause} ======`)
        return { ok: true, attempts }
      }
    }
    const why = options.signal.aborted ? 'Fencing was called off' : summaryOf(attempts)
    logger.error(logFields(targets), `Unable to fence service by any configured method. ${why}`)
    return { ok: false, attempts }
  }

  /** undefined: no promise counts here. */
  #leaseAttempt([task]: readonly Task[], options: FenceOptions): LeaseAttempt | undefined {
    const { lease, signal } = options
    const isForPeople = this.#methods.some(method => method.leasePolicy === 'leavesToPeople')
    if (lease === undefined || task === undefined || isForPeople) return undefined
    const method = { text: LEASE_METHOD, tryFence: lease.tryFence.bind(lease) }
    return new LeaseAttempt(stop => this.#tryMethod(method, task, stop), signal)
  }

  async #tryMethod(
    method: Pick<FenceMethod, 'text' | 'tryFence'>,
    task: Task,
    signal: AbortSignal,
  ): Promise<FenceAttempt> {
    const { clock } = this.#runtime
    const startedAt = clock.now()
    const verdict = await method.tryFence({ ...task, signal })
    // The caller has given up the failover: a success that comes now must not let it go on.
    const late = verdict.ok && signal.aborted
    return {
      ...verdict,
      ok: verdict.ok && !late,
      cause: late ? `called off (the method itself said: ${verdict.cause})` : verdict.cause,
      method: method.text,
      target: task.target.addressText,
      durationMs: clock.now() - startedAt,
    }
  }
}

/** Each method that was run, and what it said. */
export function summaryOf(attempts: readonly FenceAttempt[]): string {
  if (attempts.length === 0) return 'no fencing method was run'
  return attempts.map(({ method, cause }) => `${method}: ${cause}`).join('; ')
}

interface Task {
  readonly target: FenceTarget
  readonly role: FenceRole
}
