import { durationText } from '@baton/runtime'
import { nodeName } from '../session/active-breadcrumb.ts'
import type { NodeRef } from '../inputs-and-effects.ts'
import { describeStep, HADOOP_LINES, methodsThatActed, summarizeAttempts } from './fence-results.ts'
import type { FenceAttempt, FencingStep } from './fence-results.ts'
import type { FencingContext } from './fencing-context.ts'
import type { FencingPlan } from './fencing-messages.ts'
import { LEASE_METHOD } from './method-names.ts'

/** Fencing that ends within this time reports no steps. */
const QUIET_MS = 1000

type Ended = Omit<FenceAttempt, 'method' | 'target' | 'durationMs'>

/** Writes the events and log lines of one attempt to fence. It decides nothing. */
export class FencingRecord {
  readonly #context: FencingContext
  readonly #node: NodeRef
  readonly #plan: FencingPlan
  readonly #startedMs: number
  readonly #attempts: FenceAttempt[] = []
  #lastStep = ''

  constructor(context: FencingContext, plan: FencingPlan) {
    this.#context = context
    this.#node = context.node
    this.#plan = plan
    this.#startedMs = context.now
    const details = { target: nodeName(this.#node), methodCount: plan.methods.length }
    context.emit({ kind: 'event', event: { kind: 'fencingStarted', ...details } })
    this.log('info', HADOOP_LINES.beginning)
  }

  /** Reports what the sequence waits for, if that or its deadline has changed. */
  onStep(step: FencingStep, untilMs: number): void {
    const context = this.#context
    const key = `${describeStep(step)} ${untilMs}`
    if (key === this.#lastStep || !context.isDue(this.#startedMs + QUIET_MS)) return
    this.#lastStep = key
    const isLimited = untilMs > context.now && untilMs < Infinity
    const leftMs = isLimited ? Math.round(untilMs - context.now) : null
    const text = describeStep(step, leftMs === null ? '' : `at most ${durationText(leftMs)} more`)
    const fencingStep = { ...step, leftMs }
    context.emit({ kind: 'event', event: { kind: 'decision', text, fencingStep } })
  }

  /** The lease has the index after the last method. */
  onMethodEnded(index: number, ended: Ended, startedMs: number): void {
    const { methods, addressText } = this.#plan
    const method = methods[index]
    const attempt = {
      ...ended,
      method: method?.text ?? LEASE_METHOD,
      target: addressText,
      durationMs: this.#context.now - startedMs,
    }
    const number = index + 1
    const otherMethods = method === undefined ? methodsThatActed(this.#attempts) : []
    const failedMethods = otherMethods.filter(
      name => !this.#attempts.some(one => one.method === name && one.ok),
    )
    const details = {
      attempt,
      number,
      methodCount: Math.max(number, methods.length),
      ...(otherMethods.length > 0 && { otherMethods, failedMethods }),
    }
    this.#attempts.push(attempt)
    this.#context.emit({
      kind: 'event',
      event: { kind: 'fencingAttempt', target: nodeName(this.#node), ...details },
    })
    if (method !== undefined && !ended.ok) this.log('warn', HADOOP_LINES.failed(method, ended))
  }

  onLeaseEnded(result: Pick<Ended, 'ok' | 'cause' | 'isCanceled'>): void {
    const ended = { ...result, output: '', timedOut: false }
    this.onMethodEnded(this.#plan.methods.length, ended, this.#startedMs)
  }

  /** Logs the result as Hadoop does, and returns a summary of the methods that led to it. */
  onEnded(ok: boolean): string {
    const attempts = this.#attempts.filter(attempt => attempt.ok || !ok)
    const summary = summarizeAttempts(attempts)
    const method = this.#plan.methods.find(({ text }) => text === attempts[0]?.method)
    if (!ok) this.log('error', HADOOP_LINES.unable(summary))
    else if (method !== undefined) this.log('info', HADOOP_LINES.successful(method))
    else this.log('info', `====== Fencing successful: ${attempts[0]?.cause} ======`)
    return summary
  }

  log(level: 'info' | 'warn' | 'error', text: string): void {
    this.#context.emit({ kind: 'log', level, node: this.#node, text })
  }
}
