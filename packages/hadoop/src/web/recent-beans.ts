import type { Clock } from '@baton/runtime'
import type { BeanAnswer, BeanQuery } from './jmx.ts'

/** Returns for how long an attribute's `value` may be reused. */
export type ReuseRule = (attribute: string, value: unknown) => number

/**
 * Lets a program that polls reuse answers of `/jmx`, because Hadoop 3.4 logs every request. A failure
 * is never reused. The controllers do not use this class, because they act on what they read.
 */
export class RecentBeans {
  readonly #clock: Pick<Clock, 'now'>
  readonly #reuseMs: ReuseRule
  #answers = new Map<string, { readonly answer: BeanAnswer; readonly askedMs: number }>()
  #situation = ''

  constructor(clock: Pick<Clock, 'now'>, reuseMs: ReuseRule) {
    this.#clock = clock
    this.#reuseMs = reuseMs
  }

  async read(url: string, query: BeanQuery, ask: () => Promise<BeanAnswer>): Promise<BeanAnswer> {
    const { name, attribute = '' } = query
    const [answers, key, askedMs] = [
      this.#answers,
      `${url} ${name} ${attribute}`,
      this.#clock.now(),
    ]
    const last = answers.get(key)
    const value = last?.answer.bean?.[attribute]
    const reuseMs = value === undefined ? 0 : this.#reuseMs(attribute, value)
    if (last !== undefined && askedMs - last.askedMs < reuseMs) return last.answer
    const answer = await ask()
    answers.set(key, { answer, askedMs })
    return answer
  }

  /**
   * Forgets all answers if `situation`, such as the NameNodes' states, has changed. That includes
   * answers that are still on their way.
   */
  follow(situation: unknown): void {
    const [before, now] = [this.#situation, JSON.stringify(situation)]
    this.#situation = now
    if (before !== '' && before !== now) this.#answers = new Map()
  }
}
