/* Generates calls that a JournalNode must survive: well-formed messages with absurd values. */
import { QJournalProtocol, InterQJournalProtocol } from '@baton/hadoop'
import type { Method } from '@baton/hadoop'
import fc from 'fast-check'
import { editOps, startOp } from '../../support/edit-ops.ts'
import { LAYOUT_VERSION, NAMESPACE } from '../../support/journal-node-process.ts'

/** The id of the journal that is fuzzed. Its contents do not matter. */
const TOY = 'toy'

export interface FuzzedCall {
  readonly method: string
  readonly request: object
}

type AnyMethod = Method<object, object>
type Fields = Readonly<Record<string, fc.Arbitrary<unknown>>>

const number = fc.oneof(
  { weight: 6, arbitrary: fc.integer({ min: -1, max: 9 }) },
  {
    weight: 1,
    arbitrary: fc.constantFrom(
      0,
      -12_345,
      2 ** 31 - 1,
      2 ** 32,
      Number.MAX_SAFE_INTEGER,
      Number.MIN_SAFE_INTEGER,
    ),
  },
)
/**
 * Generates a txid for a fuzzed call. The value is usually 2, because the test's segment contains
 * only txid 1, and so the JournalNode expects 2 next.
 */
const next = fc.oneof({ weight: 3, arbitrary: fc.constant(2) }, { weight: 1, arbitrary: number })
const identifier = fc.oneof(
  { weight: 19, arbitrary: fc.constant(TOY) },
  {
    weight: 1,
    arbitrary: fc.constantFrom(
      '',
      '.',
      '..',
      '../ledger',
      'a/b',
      '\0',
      'x"} 1\nfoo',
      '\u00fc',
      'x'.repeat(300),
      '%2e',
    ),
  },
)
const url = fc.constantFrom(
  '',
  'http://127.0.0.1:1/x',
  'ftp://127.0.0.1/x',
  'http://[',
  'file:///etc/hostname',
  '//',
)
const clusterID = fc.constantFrom('c1', 'c2', '', '#!\n=\\ \u00e9')
const storage = fc.record({
  layoutVersion: fc.constantFrom(-67, -66, 0, 1, -(2 ** 31)),
  namespceID: fc.constantFrom(7, 7, 7, 0, -1, 2 ** 31 - 1),
  clusterID,
  cTime: number,
})
const jid = fc.record({ identifier })
const nsInfo = fc.oneof(
  { weight: 4, arbitrary: fc.constant(NAMESPACE) },
  { weight: 1, arbitrary: storage.map(storageInfo => ({ ...NAMESPACE, storageInfo })) },
)
const records = fc.oneof(
  fc
    .tuple(next, fc.integer({ min: 0, max: 2 }))
    .map(([first, count]) => editOps(Math.max(0, first), count)),
  fc.uint8Array({ maxLength: 80 }),
  fc.constant(new Uint8Array(0)),
)

const WRITER: Readonly<Record<string, Fields>> = {
  journal: { firstTxnId: next, numTxns: fc.integer({ min: -2, max: 3 }), records, ...segment() },
  heartbeat: {},
  startLogSegment: { txid: number, layoutVersion: fc.constantFrom(-67, -67, -56, 0, 5) },
  finalizeLogSegment: { startTxId: number, endTxId: number },
  purgeLogs: { minTxIdToKeep: number },
  prepareRecovery: { segmentTxId: number },
  acceptRecovery: {
    stateToAccept: fc.record({ startTxId: number, endTxId: number, isInProgress: fc.boolean() }),
    fromURL: url,
  },
}

const OTHER: Readonly<Record<string, Fields>> = {
  isFormatted: {},
  getJournalCTime: {},
  getJournalState: {},
  doPreUpgrade: {},
  doUpgrade: { sInfo: storage },
  doFinalize: {},
  canRollBack: { storage, prevStorage: storage, targetLayoutVersion: fc.integer() },
  doRollback: {},
  discardSegments: { startTxId: number },
  format: { nsInfo, force: fc.boolean() },
  newEpoch: { nsInfo, epoch: fc.integer({ min: -1, max: 4 }) },
  getEditLogManifest: { sinceTxId: number, inProgressOk: fc.boolean() },
  getEditLogManifestFromJournal: { sinceTxId: number, inProgressOk: fc.boolean() },
  getJournaledEdits: { sinceTxId: number, maxTxns: fc.integer() },
  getStorageInfo: {},
}

function segment(): Fields {
  return { segmentTxnId: fc.constantFrom(1, 1, 1, 1, 0, 2, 5) }
}

export function methodOf(name: string): AnyMethod {
  const all = { ...QJournalProtocol, ...InterQJournalProtocol } as Readonly<Record<string, unknown>>
  return all[name] as AnyMethod
}

function seldom(numbers: fc.Arbitrary<number>): fc.Arbitrary<number | null> {
  return fc.oneof({ weight: 9, arbitrary: fc.constant(null) }, { weight: 1, arbitrary: numbers })
}

function requestInfo(): fc.Arbitrary<object> {
  const epoch = fc.constantFrom(1, 1, 1, 1, 1, 1, 0, 2, -1)
  return fc
    .tuple(jid, epoch, seldom(number), seldom(number))
    .map(([journalId, epochOfCall, committed, ipcSerialNumber]) => ({
      journalId,
      epoch: epochOfCall,
      ...(committed === null ? {} : { committedTxId: committed }),
      ...(ipcSerialNumber === null ? {} : { ipcSerialNumber }),
    }))
}

export function fuzzedCall(): fc.Arbitrary<FuzzedCall> {
  const reqInfo = requestInfo()
  const named = ([method, request]: [string, Fields]): fc.Arbitrary<FuzzedCall> =>
    fc.record(request).map(fields => ({ method, request: fields }))
  const writer = Object.entries(WRITER).map(([name, fields]) =>
    named([name, { reqInfo, ...fields }]),
  )
  const other = Object.entries(OTHER).map(([name, fields]) => named([name, { jid, ...fields }]))
  return fc.oneof(
    { weight: 2, arbitrary: named(['journal', { reqInfo, ...WRITER['journal'] }]) },
    { weight: 2, arbitrary: fc.oneof(...writer) },
    { weight: 1, arbitrary: fc.oneof(...other) },
  )
}

/** Adds the next `ipcSerialNumber` to a writer's request, unless the request already has one. */
export function withSerial(request: object, next: () => number): object {
  if (!('reqInfo' in request)) return request
  const reqInfo = { ipcSerialNumber: next(), ...(request.reqInfo as object) }
  return { ...request, reqInfo }
}

/**
 * Returns the valid calls with which a writer starts. They are sent first, so that most fuzzed
 * calls get past the JournalNode's initial checks.
 */
export function firstCalls(): readonly FuzzedCall[] {
  const own = { identifier: TOY }
  const reqInfo = { journalId: own, epoch: 1 }
  const first = { firstTxnId: 1, numTxns: 1, segmentTxnId: 1, records: startOp(1) }
  return [
    { method: 'format', request: { jid: own, nsInfo: NAMESPACE, force: true } },
    { method: 'newEpoch', request: { jid: own, nsInfo: NAMESPACE, epoch: 1 } },
    { method: 'startLogSegment', request: { reqInfo, txid: 1, layoutVersion: LAYOUT_VERSION } },
    { method: 'journal', request: { reqInfo, ...first } },
  ]
}
