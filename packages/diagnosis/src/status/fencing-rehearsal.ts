import { resolveJavaAddressText } from '@baton/hadoop'
import { silentLogger, type Runtime } from '@baton/runtime'
import { BadFencingConfigurationError, FENCING_METHODS_KEY, NodeFencer } from '@baton/zkfc'
import type { HaServiceTarget } from '@baton/zkfc'
import type { FencingFacts } from '../core/status/facts.ts'
import { describeSpareMethod } from '../core/status/answers.ts'
import { atMostEvery } from './at-most-every.ts'

/** The time limit of a rehearsal (a dry run of the fencing methods), including an ssh login. */
const WITHIN_MS = 5_000
const EVERY_MS = 60_000
/** Matches a custom fencing class, which only Hadoop's controllers can load. */
const JAVA_CLASS = /^\s*[\w$]+(?:\.[\w$]+)+\s*(?:\(|$)/m

export interface FencingRehearsalOptions {
  readonly runtime: Runtime
  readonly environment: Readonly<Record<string, string | undefined>>
  /**
   * True if a controller on this host would have to fence the target. Other hosts may lack the ssh
   * keys and scripts, so a rehearsal there would prove nothing.
   */
  readonly isOurs: boolean
}

type Rehearsed = Omit<FencingFacts, 'mistakes' | 'methods'>

/** Tests at most once a minute whether a NameNode could be fenced, without harming it. */
export class FencingRehearsal {
  readonly #target: HaServiceTarget
  readonly #options: FencingRehearsalOptions
  readonly #fencer: NodeFencer | undefined
  readonly #mistakes: readonly string[] = []
  readonly #whyNever: string | undefined
  readonly #rehearsed: () => Promise<Rehearsed>

  constructor(target: HaServiceTarget, options: FencingRehearsalOptions) {
    this.#target = target
    this.#options = options
    this.#rehearsed = atMostEvery(options.runtime.clock, EVERY_MS, () => this.#rehearse())
    const { environment } = options
    const { namenodeId } = target.ref
    try {
      const quiet = { ...options.runtime, logger: silentLogger }
      this.#fencer = NodeFencer.create(target.conf, quiet, { environment, namenodeId })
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
   * only the configuration is checked.
   */
  async ask(whyNot: string | undefined): Promise<FencingFacts> {
    const known = { mistakes: this.#mistakes, methods: this.#fencer?.methodNames ?? [] }
    if (!this.#options.isOurs && this.#whyNever === undefined) {
      const why = 'they can be tested only from the host of another NameNode'
      return { ...known, failures: { kind: 'withheld', cause: 'wrongHost', why } }
    }
    const why = this.#whyNever ?? whyNot
    if (why !== undefined) return { ...known, failures: { kind: 'withheld', why } }
    return { ...known, ...(await this.#rehearsed()) }
  }

  async #rehearse(): Promise<Rehearsed> {
    const { ref } = this.#target
    const { network } = this.#options.runtime
    const signal = AbortSignal.timeout(WITHIN_MS)
    const target = {
      ...ref,
      addressText: await resolveJavaAddressText(ref, network, { named: false }),
    }
    const found = (await this.#fencer?.rehearse(target, signal)) ?? []
    const describe = ({ method, text }: (typeof found)[number]): string => `${method}: ${text}`
    if (!signal.aborted) {
      const value = found.filter(({ outcome }) => outcome === 'failed').map(describe)
      return {
        failures: { kind: 'answered', value },
        spare: describeSpareMethod(found),
        refusedChecks: found.filter(({ isCheckRefused }) => isCheckRefused).map(describe),
      }
    }
    const why = `the test did not finish within ${WITHIN_MS / 1_000} s`
    return { failures: { kind: 'silent', cause: 'other', why } }
  }
}
