/**
 * The JournalNodes that one writer writes to (Java `AsyncLoggerSet`). This class holds the writer's
 * epoch and its committed txid, and makes quorum calls. A quorum call goes to several JournalNodes,
 * and ends when enough of them have answered or failed, or when it times out.
 */
import { assert, majorityOf, maxOf } from '@baton/runtime'
import type { Clock, Runtime } from '@baton/runtime'
import { QuorumCall } from '../core/writer/quorum-call.ts'
import { parseNewerEpoch, QuorumError } from '../core/writer/quorum-error.ts'
import { timeoutOf } from '../core/writer/writer-options.ts'
import type { NodeMethod, ResponseOf, WriterOptions } from '../core/writer/writer-options.ts'
import { afterTimeout } from './after-timeout.ts'
import type { JournalNodeLink } from './journal-node-link.ts'
import { LoggerChannel } from './logger-channel.ts'
import type { ChannelOwner, FieldsOf } from './logger-channel.ts'

export interface LoggerSetOptions extends WriterOptions {
  readonly links: readonly JournalNodeLink[]
  readonly runtime: Pick<Runtime, 'clock' | 'logger'>
  readonly onRollWanted?: ((journalNode: string) => void) | undefined
}

/** The successful answers to a quorum call, by the index of their JournalNode. */
export type Answers<M extends NodeMethod> = ReadonlyMap<number, ResponseOf<M>>

interface AskOptions {
  /** The name of the call in error messages. The default is the name of the RPC method. */
  readonly name?: string
  /** The JournalNodes to call. The default is all of them. */
  readonly nodes?: readonly number[]
  /** The number of successful answers required. The default is a majority of all nodes. */
  readonly need?: number
}

export class AsyncLoggerSet implements ChannelOwner {
  readonly options: LoggerSetOptions
  readonly clock: Clock
  readonly channels: readonly LoggerChannel[]
  epoch: number | undefined
  committedTxid: number | undefined
  segmentTxid: number | undefined
  /** The error with which the writer has ended. */
  failure: QuorumError | undefined
  readonly #ending = new AbortController()
  readonly signal: AbortSignal = this.#ending.signal
  readonly #endListeners = new Set<(error: QuorumError) => void>()
  readonly whenEnded = new Promise<QuorumError>(resolve => this.#endListeners.add(resolve))

  constructor(options: LoggerSetOptions) {
    assert(options.links.length > 0, 'a journal must have at least one JournalNode')
    assert(options.journalId.length > 0, 'a journal id must not be empty')
    this.options = options
    this.clock = options.runtime.clock
    this.channels = options.links.map(link => new LoggerChannel(link, this))
  }

  get names(): readonly string[] {
    return this.channels.map(({ name }) => name)
  }

  log(level: 'info' | 'warn', message: string): void {
    this.options.runtime.logger[level]({ journal: this.options.journalId }, message)
  }

  onRollWanted(journalNode: string): void {
    this.options.onRollWanted?.(journalNode)
  }

  /** Records that a majority has all edits up to `txid`. */
  commit(txid: number): void {
    this.committedTxid = Math.max(this.committedTxid ?? 0, txid)
    for (const channel of this.channels) channel.announceCommittedTxid()
  }

  /** Makes a quorum call. Rejects with `QuorumError`. */
  ask<M extends NodeMethod>(
    method: M,
    fields: FieldsOf<M>,
    options: AskOptions = {},
  ): Promise<Answers<M>> {
    if (this.failure !== undefined) {
      return Promise.reject(new QuorumError('ended', this.failure.message))
    }
    const { channels } = this
    const { name = method, nodes = [...channels.keys()] } = options
    const call = new QuorumCall(name, nodes, options.need ?? majorityOf(channels.length))
    const timeoutMs = timeoutOf(method, this.options.timeouts)
    return new Promise((resolve, reject) => {
      const settle = (error?: QuorumError): void => {
        cancel()
        this.#endListeners.delete(settle)
        if (error === undefined) resolve(call.responses as Answers<M>)
        else reject(error)
      }
      const cancel = afterTimeout(this.clock, timeoutMs, () => {
        const what = `${name}: ${call.size} did not answer within ${timeoutMs} ms`
        settle(new QuorumError('timeout', what, call.words(this.names)))
      })
      this.#endListeners.add(settle)
      for (const node of nodes) {
        void channels[node]?.call(method, fields).then(outcome => {
          if (!this.#endListeners.has(settle)) return
          call.add(node, outcome)
          if (call.verdict === 'reached') settle()
          if (call.verdict === 'lost') settle(this.#buildQuorumLostError(call))
        })
      }
    })
  }

  /** Stops the writer permanently, and fails all pending quorum calls with `error`. */
  end(error: QuorumError): void {
    if (this.failure !== undefined) return
    this.failure = error
    this.segmentTxid = undefined
    this.#ending.abort()
    if (this.epoch !== undefined) this.log('info', `the writer ended: ${error.message}`)
    for (const listener of this.#endListeners) listener(error)
  }

  #buildQuorumLostError(call: QuorumCall): QuorumError {
    const epochs = call.failures.flatMap(failure => parseNewerEpoch(failure) ?? [])
    const words = call.words(this.names)
    if (epochs.length > 0) {
      const what = `${call.name}: a newer writer was promised epoch ${maxOf(epochs)}`
      return new QuorumError('fenced', what, words)
    }
    const what = `${call.name}: ${call.failures.length} failed, so a quorum of ${call.size} cannot be reached`
    return new QuorumError('noQuorum', what, words)
  }
}
