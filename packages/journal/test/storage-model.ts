/* A model of the states that a journal may be in after a crash during a storage operation. */
import type { StorageInfo } from '@baton/hadoop'
import type {
  StorageOperation,
  StoredJournal,
} from '../src/core/journal-node/inputs-and-effects.ts'

interface ModelSegment {
  readonly durableLast: number
  readonly writtenLast: number
  readonly isInProgress: boolean
}

export interface Model {
  readonly info: StorageInfo | undefined
  readonly promised: number
  readonly writer: number
  readonly segments: ReadonlyMap<number, ModelSegment>
  /** The last txid and epoch of each accepted recovery, by first txid. */
  readonly accepted: ReadonlyMap<number, { readonly end: number; readonly epoch: number }>
  readonly open: number | undefined
  readonly fetched: { readonly txid: number; readonly end: number } | undefined
  /**
   * `begun` is the state at the start of the current upgrade. `previous` is the state that a
   * rollback restores.
   */
  readonly begun: Model | undefined
  readonly previous: Model | undefined
}

export const BLANK: Model = {
  info: undefined,
  promised: 0,
  writer: 0,
  segments: new Map(),
  accepted: new Map(),
  open: undefined,
  fetched: undefined,
  begun: undefined,
  previous: undefined,
}

/**
 * Returns every state in which a crash during the operation may leave the journal. The last entry
 * is the state after the operation has completed.
 */
export function outcomesOf(before: Model, operation: StorageOperation): readonly Model[] {
  const steps = stepsOf(before, operation)
  return [before, ...steps]
}

function stepsOf(m: Model, operation: StorageOperation): readonly Model[] {
  switch (operation.kind) {
    case 'savePromisedEpoch':
      return [{ ...m, promised: operation.epoch }]
    case 'saveWriterEpoch':
      return [{ ...m, writer: operation.epoch }]
    case 'saveAccepted':
      return [accept(m, operation.data)]
    case 'deleteAccepted':
      return [forget(m, operation.txid)]
    case 'fetchSegment':
      return [{ ...m, fetched: { txid: operation.txid, end: operation.endTxid } }]
    case 'installSegment':
      return [{ ...m, fetched: undefined }]
    case 'purge':
      return purge(m, operation.minTxidToKeep)
    case 'discard':
      return discard(m, operation.startTxid)
    case 'addFinalized':
      return addFinalized(m, operation.startTxid, operation.endTxid)
    case 'format':
      return [
        { ...BLANK, previous: m.previous },
        { ...BLANK, info: operation.info },
      ]
    case 'preUpgrade':
      return [{ ...m, begun: m }]
    case 'upgrade':
      return [{ ...m, info: { ...operation.info }, begun: undefined, previous: m.begun }]
    case 'finalizeUpgrade':
      return [{ ...m, previous: undefined }]
    case 'rollback':
      return m.previous === undefined ? [m] : [{ ...m.previous, promised: m.promised }]
    case 'restore': {
      const { info, promisedEpoch: promised, writerEpoch: writer } = operation.restored
      return [{ ...m, info, promised, writer, segments: new Map([[1, whole(4, false)]]) }]
    }
    default:
      return writingOf(m, operation)
  }
}

function writingOf(m: Model, operation: StorageOperation): readonly Model[] {
  const at = m.open ?? 0
  const current = m.segments.get(at)
  switch (operation.kind) {
    case 'createSegment': {
      const { txid } = operation
      const without = drop(forget(m, txid), txid)
      const made = put({ ...without, open: txid }, txid, whole(txid - 1, true))
      return [forget(m, txid), without, made]
    }
    case 'append': {
      if (current === undefined) return [m]
      const { lastTxid: writtenLast } = operation
      const written = put(m, at, { ...current, writtenLast })
      return operation.isSynced ? [written, put(m, at, whole(writtenLast, true))] : [written]
    }
    case 'closeSegment':
    case 'abandonSegment': {
      if (current === undefined) return [m]
      return [{ ...put(m, at, whole(current.writtenLast, true)), open: undefined }]
    }
    case 'finalizeSegment':
      return [put(m, operation.startTxid, whole(operation.endTxid, false))]
    default:
      return [m]
  }
}

function whole(lastTxid: number, isInProgress: boolean): ModelSegment {
  return { durableLast: lastTxid, writtenLast: lastTxid, isInProgress }
}

function put(m: Model, txid: number, segment: ModelSegment): Model {
  return { ...m, segments: new Map(m.segments).set(txid, segment) }
}

function drop(m: Model, txid: number): Model {
  return { ...m, segments: new Map([...m.segments].filter(([first]) => first !== txid)) }
}

function forget(m: Model, txid: number): Model {
  return { ...m, accepted: new Map([...m.accepted].filter(([first]) => first !== txid)) }
}

type Accepted = Extract<StorageOperation, { kind: 'saveAccepted' }>['data']

/**
 * Returns the expected state after a recovery decision has been saved. From that point on, a
 * restart installs the downloaded segment.
 */
function accept(m: Model, { segmentState, acceptedInEpoch: epoch }: Accepted): Model {
  const { startTxId: txid, endTxId: end } = segmentState
  const accepted = new Map(m.accepted).set(txid, { end, epoch })
  const { fetched } = m
  return fetched === undefined
    ? { ...m, accepted }
    : put({ ...m, accepted }, fetched.txid, whole(fetched.end, true))
}

/**
 * Returns the states that a purge passes through. It removes recovery decisions first, then
 * in-progress segments. Finalized segments are removed in the background, so each may still be there.
 */
function purge(m: Model, minTxid: number): readonly Model[] {
  const steps: Model[] = [m]
  let at = m
  for (const txid of m.accepted.keys()) if (txid < minTxid) steps.push((at = forget(at, txid)))
  for (const [txid, { isInProgress }] of m.segments) {
    if (isInProgress && txid < minTxid && txid !== m.open) steps.push((at = drop(at, txid)))
  }
  for (const [txid, segment] of m.segments) {
    if (segment.isInProgress || segment.writtenLast >= minTxid) continue
    at = put(at, txid, { ...segment, durableLast: txid - 1 })
  }
  return [...steps, at]
}

function discard(m: Model, startTxid: number): readonly Model[] {
  const steps: Model[] = []
  let at = m
  for (const txid of m.accepted.keys()) if (txid >= startTxid) steps.push((at = forget(at, txid)))
  for (const txid of [...m.segments.keys()].sort((a, b) => b - a)) {
    if (txid >= startTxid) steps.push((at = drop(at, txid)))
  }
  return steps
}

function addFinalized(m: Model, txid: number, end: number): readonly Model[] {
  const undecided = forget(m, txid)
  const done = put(undecided, txid, whole(end, false))
  if (!m.segments.has(txid)) return [undecided, done]
  return [undecided, put(undecided, txid, whole(end, true)), done]
}

/**
 * Compares a journal that was loaded from disk with the states that it may be in (`models`).
 * Returns undefined if it matches one of them, and otherwise a text that describes the difference.
 */
export function difference(stored: StoredJournal, models: readonly Model[]): string | undefined {
  const findings = models.map(model => differs(stored, model))
  if (findings.some(finding => finding === undefined)) return undefined
  return findings.map((finding, at) => `not outcome ${at}: ${finding}`).join('\n')
}

function differs(stored: StoredJournal, model: Model): string | undefined {
  const facts = [
    ['info', stored.info, model.info],
    ['promised', stored.promisedEpoch, model.promised],
    ['writer', stored.writerEpoch, model.writer],
    [
      'accepted',
      stored.accepted.map(({ segmentState: { startTxId, endTxId }, acceptedInEpoch }) => {
        return [startTxId, endTxId, acceptedInEpoch]
      }),
      // A finalized segment makes its recovery decision obsolete.
      [...model.accepted]
        .filter(([txid]) => model.segments.get(txid)?.isInProgress !== false)
        .map(([txid, { end, epoch }]) => [txid, end, epoch]),
    ],
  ] as const
  for (const [name, found, wanted] of facts) {
    const [a, b] = [text(found), text(wanted)]
    if (a !== b) return `${name} is ${a}, not ${b}`
  }
  for (const { firstTxid, lastTxid = 0, isInProgress } of stored.segments) {
    const segment = model.segments.get(firstTxid)
    const isKnown = segment?.isInProgress === isInProgress
    if (isKnown && lastTxid >= segment.durableLast && lastTxid <= segment.writtenLast) continue
    return `${firstTxid}-${lastTxid} ${isInProgress} is here, not ${text(segment)}`
  }
  for (const [firstTxid, { durableLast }] of model.segments) {
    const isThere = stored.segments.some(segment => segment.firstTxid === firstTxid)
    if (!isThere && durableLast >= firstTxid) return `${firstTxid}-${durableLast} is missing`
  }
  return undefined
}

function text(value: unknown): string {
  const isRecord = typeof value === 'object' && value !== null && !Array.isArray(value)
  return JSON.stringify(isRecord ? Object.entries(value).sort() : (value ?? null))
}
