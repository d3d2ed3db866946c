/**
 * Makes this writer the only writer (Java `QuorumJournalManager.recoverUnfinalizedSegments`).
 *
 * It first obtains a higher epoch from a majority, which fences older writers. It then asks a
 * majority for their copies of the newest segment, chooses one, and has a majority accept and
 * finalize it. The chosen copy contains every acknowledged edit, because any two majorities
 * overlap.
 */
import type { PrepareRecoveryResponse, SegmentState } from '@baton/hadoop'
import { assert, maxOf } from '@baton/runtime'
import type { Answers, AsyncLoggerSet, Question } from './async-logger-set.ts'
import type { NodeMethod } from './writer-options.ts'
import { QuorumError } from './quorum-error.ts'
import { chooseSegment } from './segment-recovery-comparator.ts'

type OnFailed = (error: QuorumError) => void

/** One recovery by a new writer. The methods of this class are its steps, in order. */
export class QuorumRecovery {
  readonly #q: AsyncLoggerSet
  readonly #onDone: () => void
  readonly #onFailed: OnFailed

  constructor(q: AsyncLoggerSet, onDone: () => void, onFailed: OnFailed) {
    assert(q.epoch === undefined, 'a writer must obtain an epoch only once')
    this.#q = q
    this.#onDone = onDone
    this.#onFailed = onFailed
  }

  #ask<M extends NodeMethod>(question: Omit<Question<M>, 'onFailed'>, onFailed = this.#onFailed) {
    this.#q.ask({ ...question, onFailed })
  }

  begin(): void {
    this.#askStates({}, states => this.#onStates(states))
  }

  #askStates(
    of: Pick<Question<'getJournalState'>, 'nodes' | 'need'>,
    onAnswers: (states: Answers<'getJournalState'>) => void,
  ): void {
    this.#ask({ ...of, method: 'getJournalState', request: () => this.#q.ofJournal, onAnswers })
  }

  #onStates(states: Answers<'getJournalState'>): void {
    const { ofJournal, options } = this.#q
    const promised = [...states.values()].map(({ lastPromisedEpoch }) => lastPromisedEpoch)
    const epoch = Math.max(0, maxOf(promised)) + 1
    if (!Number.isSafeInteger(epoch)) {
      throw new QuorumError(
        'inconsistent',
        `the promised epochs are too large to increase: ${promised}`,
      )
    }
    this.#ask({
      method: 'newEpoch',
      name: `newEpoch(${epoch})`,
      request: () => ({ ...ofJournal, nsInfo: options.namespace, epoch }),
      onAnswers: answers => this.#onPromised(epoch, answers),
    })
  }

  #onPromised(epoch: number, answers: Answers<'newEpoch'>): void {
    this.#q.epoch = epoch
    const names = [...answers.keys()].map(node => this.#q.nameOf(node))
    this.#q.log('info', `epoch ${epoch} was promised by ${names.join(', ')}`)
    const txids = [...answers.values()].flatMap(({ lastSegmentTxId }) => lastSegmentTxId ?? [])
    if (txids.length === 0) {
      this.#q.log('info', `epoch ${epoch}: the journal has no segment to recover`)
      return this.#onDone()
    }
    // Recover the newest segment that any JournalNode of this majority has.
    const txid = maxOf(txids)
    if (txid <= 0) {
      throw new QuorumError('inconsistent', `a JournalNode has a segment that begins at ${txid}`)
    }
    this.#ask({
      method: 'prepareRecovery',
      name: `prepareRecovery(${txid})`,
      request: node => ({ reqInfo: this.#q.reqInfo(node), segmentTxId: txid }),
      onAnswers: parts => this.#onParts(txid, parts),
    })
  }

  #onParts(txid: number, parts: Answers<'prepareRecovery'>): void {
    const words = [...parts].map(([node, part]) => ({
      node: this.#q.nameOf(node),
      word: describeResponse(part),
    }))
    const inWords = words.map(({ node, word }) => `${node}: ${word}`).join('; ')
    const choice = chooseSegment([...parts].map(([node, answer]) => ({ node, answer })))
    if (choice.kind === 'contradiction') {
      throw new QuorumError('inconsistent', `segment ${txid} is ${choice.why}`, words)
    }
    if (choice.kind === 'nothing') {
      this.#q.log(
        'info',
        `segment ${txid} was not started on a majority and needs no recovery: ${inWords}`,
      )
      return this.#onDone()
    }
    const { segment, holders } = choice
    const range = formatRange(segment)
    if (segment.startTxId !== txid) {
      const what = `the writer asked about segment ${txid}, but the JournalNodes reported ${range}`
      throw new QuorumError('inconsistent', what, words)
    }
    this.#q.log('info', `recovering segment ${range} from: ${inWords}`)
    // A committed edit is stored on a majority, so one of the answering JournalNodes must have it.
    // Fail if any of them knows a committed txid beyond the end of the chosen copy, because the
    // recovery would lose that edit (HDFS-3863).
    for (const [node, { lastCommittedTxId = 0 }] of parts) {
      if (lastCommittedTxId <= segment.endTxId) continue
      const what =
        `the best copy of the segment is ${range}, but ${this.#q.nameOf(node)} knows that txid` +
        ` ${lastCommittedTxId} was committed: nothing was changed`
      throw new QuorumError('inconsistent', what, words)
    }
    const names = holders.map(node => this.#q.nameOf(node)).join(', ')
    const what = `acceptRecovery(${range}): none of ${names} reported an HTTP address`
    this.#offer(segment, holders, new QuorumError('noQuorum', what))
  }

  /**
   * Sends `acceptRecovery`, naming the first of `holders` (the JournalNodes that have the chosen
   * copy) as the download source. If that fails, tries the next one. Retrying is safe because the
   * chosen segment and the epoch stay the same.
   */
  #offer(segment: SegmentState, holders: readonly number[], failure: QuorumError): void {
    const [holder, ...others] = holders
    if (holder === undefined) return this.#onFailed(failure)
    if (!this.#q.hasState(holder)) {
      const again = () => this.#offer(segment, holders, failure)
      return this.#askStates({ nodes: [holder], need: 1 }, again)
    }
    const fromURL = this.#q.urlOf(holder, segment.startTxId)
    if (fromURL === undefined) return this.#offer(segment, others, failure)
    this.#ask(
      {
        method: 'acceptRecovery',
        name: `acceptRecovery(${formatRange(segment)})`,
        request: node => ({ reqInfo: this.#q.reqInfo(node), stateToAccept: segment, fromURL }),
        onAnswers: () => this.#finalize(segment),
      },
      error => {
        if (error.kind !== 'noQuorum') return this.#onFailed(error)
        this.#q.log('warn', `with ${this.#q.nameOf(holder)} as source: ${error.message}`)
        this.#offer(segment, others, error)
      },
    )
  }

  #finalize(segment: SegmentState): void {
    const { startTxId, endTxId } = segment
    this.#ask({
      method: 'finalizeLogSegment',
      name: `finalizeLogSegment(${formatRange(segment)})`,
      request: node => ({ reqInfo: this.#q.reqInfo(node), startTxId, endTxId }),
      onAnswers: () => {
        this.#q.endTxid = endTxId
        this.#onDone()
      },
    })
  }
}

function formatRange({ startTxId, endTxId }: SegmentState): string {
  return `${startTxId}-${endTxId}`
}

function describeResponse(answer: PrepareRecoveryResponse): string {
  const { segmentState, acceptedInEpoch, lastWriterEpoch, lastCommittedTxId } = answer
  const kind = segmentState?.isInProgress === true ? 'in progress' : 'finalized'
  return [
    segmentState === undefined ? 'has no copy' : `has ${formatRange(segmentState)} ${kind}`,
    ...(acceptedInEpoch === undefined ? [] : [`accepted in epoch ${acceptedInEpoch}`]),
    `writer's epoch ${lastWriterEpoch}`,
    ...(lastCommittedTxId === undefined ? [] : [`committed ${lastCommittedTxId}`]),
  ].join(', ')
}
