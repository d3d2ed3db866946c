/**
 * What a switchover asks one NameNode between two polls. These are no facts of the status, because they
 * wait, are sampled several times a second, or must be read just before and after the move.
 */
import {
  fetchCheckpoint,
  fetchKeys,
  fetchMsSinceLoad,
  fetchNumber,
  fetchTxid,
  HAServiceProtocol,
  isLockHeld,
  JOURNAL_STATUS,
  nameNodeAttribute,
  proveQueueEmpty,
  type Checkpoint,
  type WebEndpoint,
} from '@baton/hadoop'
import type { HaServiceTarget } from '@baton/zkfc'
import { ANSWER_WITHIN_MS } from '../../core/facts/facts.ts'
import { CALL_LIMITS, toAnswer } from '../answer-of.ts'
import { askBean } from '../ask-bean.ts'
import type { NameNodeTools } from './ask-name-node.ts'

/** No answer is reused. An answer is undefined if the web port does not give it. */
export class SwitchoverQueries {
  readonly #tools: NameNodeTools
  readonly #target: HaServiceTarget
  readonly #web: WebEndpoint
  readonly #healthTimeoutMs: number

  constructor(tools: NameNodeTools, target: HaServiceTarget, healthTimeoutMs: number) {
    this.#tools = tools
    this.#target = target
    this.#web = { access: tools.web, url: target.web }
    this.#healthTimeoutMs = healthTimeoutMs
  }

  /** During a save, the edit log has no open segment (Hadoop 3.5 `FSImage.saveNamespace`). */
  async askIsSaving(): Promise<boolean | undefined> {
    const answer = await toAnswer(askBean(this.#web, JOURNAL_STATUS))
    if (answer.kind !== 'answered') return undefined
    const text = String(answer.value[JOURNAL_STATUS.attribute] ?? '')
    const streams = [...text.matchAll(/"stream":"([^"]*)/g)].map(([, stream]) => stream)
    const working = streams.filter(stream => stream !== 'Failed')
    return working.length > 0 && working.every(stream => stream === 'not currently writing')
  }

  askStartTime(): Promise<number | undefined> {
    return fetchNumber(this.#web, nameNodeAttribute('NameNodeInfo', 'NNStartedTimeInMillis'))
  }

  askTxid(): Promise<number | undefined> {
    return fetchTxid(this.#web, ANSWER_WITHIN_MS)
  }

  askKeys(): ReturnType<typeof fetchKeys> {
    return fetchKeys(this.#web)
  }

  askMsSinceLoad(): Promise<number | undefined> {
    return fetchMsSinceLoad(this.#web, ANSWER_WITHIN_MS)
  }

  askCheckpoint(periodMs: number): Promise<Checkpoint | undefined> {
    return fetchCheckpoint(this.#web, periodMs, this.#tools.clock)
  }

  proveQueueEmpty(limitMs: number): Promise<boolean> {
    return proveQueueEmpty(this.#web, limitMs)
  }

  /** Waits until a busy NameNode answers a call and releases its lock, for at most the health timeout. */
  async awaitAnswer(): Promise<boolean> {
    const { client, clock } = this.#tools
    const deadlineMs = clock.now() + this.#healthTimeoutMs
    const limits = { ...CALL_LIMITS, rpcTimeoutMs: this.#healthTimeoutMs }
    const asked = client.call(this.#target.address, HAServiceProtocol.getServiceStatus, {}, limits)
    if ((await toAnswer(asked)).kind !== 'answered') return false
    while (await isLockHeld(this.#web)) if (clock.now() > deadlineMs) return false
    return true
  }
}
