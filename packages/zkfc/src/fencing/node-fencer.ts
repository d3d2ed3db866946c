import { parseFencingMethods } from './fencing-grammar.ts'
import {
  BadFencingConfigurationError,
  FENCING_METHODS_KEY,
  logFields,
  readFencing,
  REHEARSALS_ENABLED,
} from './fence-method.ts'
import type {
  FenceMethod,
  FenceResult,
  FencingConfiguration,
  FencingRuntime,
  FencingSurroundings,
} from './fence-method.ts'
import {
  CALLED_OFF,
  HADOOP_LINES,
  summarizeAttempts,
  untried,
} from '../core/fencing/fence-results.ts'
import type { FenceAttempt, FenceRequest, FenceTarget } from '../core/fencing/fence-results.ts'
import { fencesNothing } from '../core/fencing/method-names.ts'
import type { MethodRehearsal, MethodVerdict } from '../core/fencing/fence-results.ts'

/*
 * The configured fencing methods of one NameNode. For a command, `fence` and `fenceBoth` run them in
 * order until one succeeds, like Hadoop's NodeFencer. A controller runs them one by one, as
 * `core/fencing/fencing-sequence.ts` decides.
 */

export interface FenceOptions {
  /** An abort kills the running method, and no other one starts. */
  readonly signal: AbortSignal
  /** Called when an attempt has ended. `number` is the method's position, starting at 1. */
  readonly onAttempt?: (attempt: FenceAttempt, number: number) => void
}

type Task = Omit<FenceRequest, 'signal'>

export class NodeFencer {
  readonly #methods: readonly FenceMethod[]
  readonly #runtime: FencingRuntime
  readonly #mayRehearse: boolean

  private constructor(
    methods: readonly FenceMethod[],
    runtime: FencingRuntime,
    mayRehearse: boolean,
  ) {
    this.#methods = methods
    this.#runtime = runtime
    this.#mayRehearse = mayRehearse
  }

  /**
   * Creates a fencer from the configuration of the NameNode to fence. If that is invalid, it throws
   * a `BadFencingConfigurationError` that names the key, the line and the mistake. An empty list of
   * methods is accepted as in Hadoop, but causes a warning, because no method can then succeed.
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
          'shell(...) or several of them, one per line',
      )
    }
    const lines = parseFencingMethods(value)
    const methods = lines.map(line =>
      line.method.create({ line, lines, conf, runtime, surroundings }),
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
    return new NodeFencer(methods, runtime, readFencing(REHEARSALS_ENABLED, conf))
  }

  get methods(): readonly FenceMethod[] {
    return this.#methods
  }

  get methodCount(): number {
    return this.#methods.length
  }

  /** True if the operator wants to decide every failover, so that no lease counts. */
  get needsOperator(): boolean {
    return this.#methods.some(method => method.leasePolicy === 'requiresOperator')
  }

  /** True if every method succeeds without acting on its target. */
  get fencesNothing(): boolean {
    return this.methodNames.every(fencesNothing)
  }

  /** The display names of the methods, as used in attempts and rehearsals. */
  get methodNames(): readonly string[] {
    return this.#methods.map(({ text }) => text)
  }

  /** Tests whether each method could fence the target now, without harming it. */
  rehearse(target: FenceTarget, signal: AbortSignal): Promise<readonly MethodRehearsal[]> {
    const names = this.methodNames
    return Promise.all(
      this.#methods.map(async (method, at) => {
        const name = method.text
        const isFirst = names.indexOf(name) === at
        const verdict = this.#mayRehearse
          ? await method.rehearse(target, signal)
          : untried(`${REHEARSALS_ENABLED.key} is false`)
        return { method: isFirst ? name : `${name} ${at + 1}`, ...verdict }
      }),
    )
  }

  /** Fences the target. A failing method does not reject the promise; it shows in the result. */
  fence(target: FenceTarget, options: FenceOptions): Promise<FenceResult> {
    return this.#run([{ target, role: 'zkfc' }], options)
  }

  /**
   * Fences for a manual `haadmin -failover`. As in Hadoop (HDFS-14090), each method is run first
   * for the NameNode that becomes active and then for the one that becomes standby, and must
   * succeed for both. `sshfence` is not run for the NameNode that becomes active, because it would
   * kill that NameNode.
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

  /** Runs one of `methods`. */
  runMethod(method: FenceMethod, request: FenceRequest): Promise<MethodVerdict> {
    const number = this.#methods.indexOf(method) + 1
    const text = `Trying method ${number}/${this.methodCount}: ${method.javaText}`
    this.#runtime.logger.info(logFields([request.target]), text)
    return method.tryFence(request)
  }

  async #run(tasks: readonly Task[], { signal, onAttempt }: FenceOptions): Promise<FenceResult> {
    const { logger } = this.#runtime
    const fields = logFields(tasks.map(({ target }) => target))
    const attempts: FenceAttempt[] = []
    logger.info(fields, HADOOP_LINES.beginning)
    for (const [index, method] of this.#methods.entries()) {
      const applicable = tasks.filter(task => method.appliesTo(task.role))
      for (const task of applicable) {
        if (signal.aborted) break
        const attempt = await this.#attempt(method, { ...task, signal })
        attempts.push(attempt)
        onAttempt?.(attempt, index + 1)
        if (!attempt.ok) {
          logger.warn(logFields([task.target]), HADOOP_LINES.failed(method, attempt))
          break
        }
        if (task !== applicable.at(-1)) continue
        logger.info(fields, HADOOP_LINES.successful(method))
        return { ok: true, attempts }
      }
    }
    const why = signal.aborted ? 'Fencing was called off' : summarizeAttempts(attempts)
    logger.error(fields, HADOOP_LINES.unable(why))
    return { ok: false, attempts }
  }

  async #attempt(method: FenceMethod, request: FenceRequest): Promise<FenceAttempt> {
    const { clock } = this.#runtime
    const startedAt = clock.now()
    const verdict = await this.runMethod(method, request)
    // A method that succeeds after the fencing was aborted counts as failed. Otherwise the canceled
    // failover would continue.
    const said = verdict.ok ? ` (the method itself said: ${verdict.cause})` : ''
    return {
      ...verdict,
      ...(request.signal.aborted && { ok: false, isCanceled: true, cause: CALLED_OFF + said }),
      method: method.text,
      target: request.target.addressText,
      durationMs: clock.now() - startedAt,
    }
  }
}
