import { resolveJavaAddressText } from '@baton/hadoop'
import { silentLogger, type Runtime } from '@baton/runtime'
import { BadFencingConfigurationError, FENCING_METHODS_KEY, NodeFencer } from '@baton/zkfc'
import { needsHost, showingOutput, type HaServiceTarget, type MethodRehearsal } from '@baton/zkfc'
import type { FencingFacts } from '../../core/facts/facts.ts'
import { describeSpareMethod } from '../../core/facts/answers.ts'
import type { AnswerCache } from '../answer-cache.ts'
import { hasFuser, judgeForHadoop, readHadoopKeyFault } from './hadoop-fencing.ts'

/** The time limit of a rehearsal (a dry run of the fencing methods), including an ssh login. */
const WITHIN_MS = 5_000
/** Matches a custom fencing class, which only Hadoop's controllers can load. */
const JAVA_CLASS = /^\s*[\w$]+(?:\.[\w$]+)+\s*(?:\(|$)/m

export interface FencingRehearsalOptions {
  readonly runtime: Runtime
  readonly cache: AnswerCache
  readonly environment: Readonly<Record<string, string | undefined>>
  /**
   * True if a controller on this host would have to fence the target. Other hosts may lack the ssh
   * keys and scripts, so a rehearsal there would prove nothing.
   */
  readonly isOurs: boolean
  /** Lets the results quote the output of a check. */
  readonly wantsOutput?: boolean | undefined
}

interface Rehearsed {
  /** Undefined if the rehearsal has not finished in time. */
  readonly found: readonly MethodRehearsal[] | undefined
  readonly atMs: number
}

/** Tests at most once a minute whether a NameNode could be fenced, without harming it. */
export class FencingRehearsal {
  readonly #target: HaServiceTarget
  readonly #options: FencingRehearsalOptions
  readonly #fencer: NodeFencer | undefined
  readonly #mistakes: readonly string[] = []
  readonly #whyNever: string | undefined

  constructor(target: HaServiceTarget, options: FencingRehearsalOptions) {
    this.#target = target
    this.#options = options
    const { environment } = options
    const { namenodeId } = target.ref
    try {
      const quiet = { ...options.runtime, logger: silentLogger }
      this.#fencer = NodeFencer.create(target.conf, quiet, {
        environment,
        namenodeId,
        isEnvironmentGuessed: true,
      })
      if (this.#fencer.methodCount === 0) {
        this.#mistakes = [`${FENCING_METHODS_KEY} names no method`]
      }
    } catch (error) {
      if (!(error instanceof BadFencingConfigurationError)) throw error
      const isJava = JAVA_CLASS.test(target.conf.get(FENCING_METHODS_KEY) ?? '')
      if (isJava)
        this.#whyNever = "the method is a Java class, which only Hadoop's controllers can run"
      else this.#mistakes = [error.message]
    }
  }

  /**
   * Rehearses the fencing methods (a dry run). If `whyNot` gives a reason to skip the rehearsal,
   * only the configuration is checked. `hadoopBeside` names the NameNode of this host if its
   * controller is Hadoop's own.
   */
  async ask(whyNot: string | undefined, hadoopBeside?: string): Promise<FencingFacts> {
    const methods = this.#fencer?.methodNames ?? []
    const usesKey = hadoopBeside !== undefined && methods.some(needsHost)
    const keyFault = usesKey ? await this.#readKeyFault() : undefined
    const lacksFuser = usesKey && !(await hasFuser(this.#options.runtime.disk))
    const hadoop = hadoopBeside !== undefined && {
      hadoop: { by: hadoopBeside, keyFault, lacksFuser },
    }
    const known = { mistakes: this.#mistakes, methods, ...hadoop }
    if (!this.#options.isOurs && this.#whyNever === undefined) {
      const why = 'they can be tested only from the host of another NameNode'
      return { ...known, failures: { kind: 'withheld', cause: 'wrongHost', why } }
    }
    const { clock } = this.#options.runtime
    const why = this.#whyNever ?? whyNot
    const { found, atMs = clock.now() } =
      why === undefined ? await this.#rehearseRarely() : NOT_REHEARSED
    // A key that cannot be used needs no rehearsal to fail.
    if (found === undefined && keyFault?.kind !== 'unusable') {
      if (why !== undefined) return { ...known, failures: { kind: 'withheld', why } }
      const late = `the test did not finish within ${WITHIN_MS / 1_000} s`
      return { ...known, failures: { kind: 'silent', cause: 'other', why: late } }
    }
    const tried = (found ?? methods.map(untried))
      .map(one => (hadoop ? judgeForHadoop(one, keyFault) : one))
      .map(one => ({ ...one, ageMs: clock.now() - atMs }))
    const describe = ({ method, text }: MethodRehearsal): string => `${method}: ${text}`
    const value = tried.filter(({ outcome }) => outcome === 'failed').map(describe)
    return {
      ...known,
      tried,
      failures: { kind: 'answered', value },
      spare: describeSpareMethod(tried),
      refusedChecks: tried.filter(({ isCheckRefused }) => isCheckRefused).map(describe),
    }
  }

  #readKeyFault(): ReturnType<typeof readHadoopKeyFault> {
    const { runtime, environment, cache } = this.#options
    const { conf, namenodeId } = this.#target
    return cache.reuse('sshKey', namenodeId, () => readHadoopKeyFault(runtime, conf, environment))
  }

  #rehearseRarely(): Promise<Rehearsed> {
    const { namenodeId } = this.#target
    return this.#options.cache.reuse('fencingRehearsal', namenodeId, () => this.#rehearse())
  }

  async #rehearse(): Promise<Rehearsed> {
    const { ref } = this.#target
    const { network, clock } = this.#options.runtime
    const signal = AbortSignal.timeout(WITHIN_MS)
    const target = {
      ...ref,
      addressText: await resolveJavaAddressText(ref, network, { named: false }),
    }
    const said = (await this.#fencer?.rehearse(target, signal)) ?? []
    const found = said.map(one =>
      this.#options.wantsOutput ? showingOutput(one) : { ...one, textWithOutput: undefined },
    )
    return { found: signal.aborted ? undefined : found, atMs: clock.now() }
  }
}

const NOT_REHEARSED: Partial<Rehearsed> = {}

function untried(method: string): MethodRehearsal {
  return { method, outcome: 'partly', text: 'not tried', isUntried: true }
}
