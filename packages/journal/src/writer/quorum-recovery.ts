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
import { segmentUrl } from '../core/edit-log/segment-url.ts'
import { QuorumError } from '../core/writer/quorum-error.ts'
import { chooseSegment } from '../core/writer/segment-recovery-comparator.ts'
import type { Answers, AsyncLoggerSet } from './async-logger-set.ts'

interface ChosenCopy {
  readonly segment: SegmentState
  /** The JournalNodes that have this copy. */
  readonly holders: readonly number[]
}

/** Returns the last txid of the recovered segment, or undefined if no segment needed a recovery. */
export async function recoverJournal(loggers: AsyncLoggerSet): Promise<number | undefined> {
  const states = await loggers.ask('getJournalState', {})
  const promises = await obtainEpoch(loggers, states)
  const txids = [...promises.values()].flatMap(({ lastSegmentTxId }) => lastSegmentTxId ?? [])
  if (txids.length === 0) return undefined
  // Recover the newest segment that any JournalNode of this majority has.
  const copy = await chooseCopy(loggers, maxOf(txids))
  if (copy === undefined) return undefined
  await acceptCopy(loggers, copy, states)
  const { startTxId, endTxId } = copy.segment
  const name = `finalizeLogSegment(${formatRange(copy.segment)})`
  await loggers.ask('finalizeLogSegment', { startTxId, endTxId }, { name })
  return endTxId
}

async function obtainEpoch(
  loggers: AsyncLoggerSet,
  states: Answers<'getJournalState'>,
): Promise<Answers<'newEpoch'>> {
  const promised = [...states.values()].map(({ lastPromisedEpoch }) => lastPromisedEpoch)
  const epoch = Math.max(0, maxOf(promised)) + 1
  if (!Number.isSafeInteger(epoch)) {
    const what = `the promised epochs are too large to increase: ${promised}`
    throw new QuorumError('inconsistent', what)
  }
  const fields = { nsInfo: loggers.options.namespace, epoch }
  const promises = await loggers.ask('newEpoch', fields, { name: `newEpoch(${epoch})` })
  loggers.epoch = epoch
  const names = [...promises.keys()].map(node => loggers.names[node])
  loggers.log('info', `epoch ${epoch} was promised by ${names.join(', ')}`)
  return promises
}

async function chooseCopy(loggers: AsyncLoggerSet, txid: number): Promise<ChosenCopy | undefined> {
  if (txid <= 0) {
    throw new QuorumError('inconsistent', `a JournalNode has a segment that begins at ${txid}`)
  }
  const name = `prepareRecovery(${txid})`
  const parts = [...(await loggers.ask('prepareRecovery', { segmentTxId: txid }, { name }))]
  const { names } = loggers
  const words = parts.map(([node, part]) => ({
    node: names[node] ?? '',
    word: describeResponse(part),
  }))
  const inWords = words.map(({ node, word }) => `${node}: ${word}`).join('; ')
  const choice = chooseSegment(parts.map(([node, answer]) => ({ node, answer })))
  if (choice.kind === 'contradiction') {
    throw new QuorumError('inconsistent', `segment ${txid} is ${choice.why}`, words)
  }
  if (choice.kind === 'nothing') {
    const what = `segment ${txid} was not started on a majority and needs no recovery`
    loggers.log('info', `${what}: ${inWords}`)
    return undefined
  }
  const { segment } = choice
  const range = formatRange(segment)
  if (segment.startTxId !== txid) {
    const what = `the writer asked about segment ${txid}, but the JournalNodes reported ${range}`
    throw new QuorumError('inconsistent', what, words)
  }
  loggers.log('info', `recovering segment ${range} from: ${inWords}`)
  // A committed edit is stored on a majority, so one of the answering JournalNodes must have it.
  // Fail if any of them knows a committed txid beyond the end of the chosen copy, because the
  // recovery would lose that edit (HDFS-3863).
  for (const [node, { lastCommittedTxId = 0 }] of parts) {
    if (lastCommittedTxId <= segment.endTxId) continue
    const what =
      `the best copy of the segment is ${range}, but ${names[node]} knows that txid` +
      ` ${lastCommittedTxId} was committed: nothing was changed`
    throw new QuorumError('inconsistent', what, words)
  }
  return choice
}

/**
 * Sends `acceptRecovery`, naming the first holder of the copy as the download source. If that
 * fails, tries the next one. Retrying is safe because the chosen segment and the epoch stay the
 * same.
 */
async function acceptCopy(
  loggers: AsyncLoggerSet,
  { segment, holders }: ChosenCopy,
  states: Answers<'getJournalState'>,
): Promise<void> {
  const name = `acceptRecovery(${formatRange(segment)})`
  const names = holders.map(node => loggers.names[node]).join(', ')
  let failure = new QuorumError('noQuorum', `${name}: none of ${names} reported an HTTP address`)
  for (const holder of holders) {
    const fromURL = await findUrl(loggers, holder, segment, states)
    if (fromURL === undefined) continue
    try {
      await loggers.ask('acceptRecovery', { stateToAccept: segment, fromURL }, { name })
      return
    } catch (error) {
      if (!(error instanceof QuorumError) || error.kind !== 'noQuorum') throw error
      loggers.log('warn', `with ${loggers.names[holder]} as source: ${error.message}`)
      failure = error
    }
  }
  throw failure
}

/** Returns the URL of a segment on a JournalNode, or undefined if it reports no HTTP address. */
async function findUrl(
  loggers: AsyncLoggerSet,
  node: number,
  segment: SegmentState,
  known: Answers<'getJournalState'>,
): Promise<string | undefined> {
  const states = known.has(node)
    ? known
    : await loggers.ask('getJournalState', {}, { nodes: [node], need: 1 })
  const state = states.get(node)
  const address = loggers.options.journalNodes[node]
  assert(state !== undefined && address !== undefined, 'the JournalNode must have answered')
  return segmentUrl(address.host, state, loggers.options, segment.startTxId)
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
