import type { Clock } from '@baton/runtime'
import type { BeanAnswer, BeanQuery } from './jmx.ts'

/** Returns for how long an attribute's `value` may be reused. `url` is that of the web port. */
export type ReuseRule = (attribute: string, value: unknown, url: string) => number

/**
 * Lets a program that polls reuse answers of `/jmx`, because Hadoop 3.4 logs every request. A failure
 * is never reused.
 */
export class RecentBeans {
  reuseCount = 0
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
    const reuseMs = value === undefined ? 0 : this.#reuseMs(attribute, value, url)
    if (last !== undefined && askedMs - last.askedMs < reuseMs) {
      this.reuseCount += 1
      return last.answer
    }
    const answer = await ask()
    answers.set(key, { answer, askedMs })
    return answer
  }

  /** Forgets all answers, also those that are still on their way. */
  forget(): void {
    this.#answers = new Map()
  }

  /** Forgets all answers and returns true if `situation`, such as the NameNodes' states, has changed. */
  follow(situation: unknown): boolean {
    const [before, now] = [this.#situation, JSON.stringify(situation)]
    this.#situation = now
    if (before === '' || before === now) return false
    this.forget()
    return true
  }
}
