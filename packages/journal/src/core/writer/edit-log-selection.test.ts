import { expect, test } from 'vitest'
import type { RemoteEditLog } from '@baton/hadoop'
import {
  asKnownBefore,
  committedIn,
  selectSegments,
  takesInProgress,
} from './edit-log-selection.ts'

/**
 * Parses the tests' notation for a segment. `1-5` is a finalized segment with the txids 1 to 5, and
 * a trailing plus sign, as in `6-9+`, marks a segment as in progress.
 */
function log(text: string): RemoteEditLog {
  const [, start, end, mark] = /^(\d+)-(\d+)(\+?)$/.exec(text) ?? []
  return { startTxId: Number(start), endTxId: Number(end), isInProgress: mark === '+' }
}

const CASES: readonly {
  readonly name: string
  /** The segments of each JournalNode, by index. */
  readonly logs: readonly (readonly string[])[]
  readonly committed?: readonly number[]
  readonly since?: number
  readonly onlyDurable?: boolean
  /**
   * The segments that are expected to be selected. `1-5 of 0, 1` means that the txids 1 to 5 are
   * read from JournalNode 0, or else from JournalNode 1.
   */
  readonly chosen: readonly string[]
  readonly missing?: number
}[] = [
  { name: 'a reader selects no segments from an empty journal', logs: [[], []], chosen: [] },
  {
    name: 'a reader takes finalized segments from any node that has them',
    logs: [
      ['1-5', '6-9'],
      ['1-5', '6-9'],
    ],
    chosen: ['1-5 of 0, 1', '6-9 of 0, 1'],
  },
  {
    name: 'a reader prefers finalized copies to in-progress copies',
    logs: [['1-7+'], ['1-5'], ['1-3+']],
    chosen: ['1-5 of 1'],
  },
  {
    name: 'a reader tries the longest in-progress copy first',
    logs: [['1-3+'], ['1-5+'], ['1-5+']],
    chosen: ['1-5 of 1, 2, 0'],
  },
  {
    name: 'a reader that needs durable edits reads an in-progress copy only up to the committed txid',
    logs: [['1-9+'], ['1-8+']],
    committed: [4, 6],
    onlyDurable: true,
    chosen: ['1-6 of 1, 0'],
  },
  {
    name: 'a reader reads a finalized segment to its end, even beyond the committed txid',
    logs: [['1-9']],
    committed: [4],
    onlyDurable: true,
    chosen: ['1-9 of 0'],
  },
  {
    name: 'a reader can start in the middle of a segment',
    logs: [['1-5', '6-9']],
    since: 4,
    chosen: ['1-5 of 0', '6-9 of 0'],
  },
  {
    name: 'a reader that starts after the last txid selects no segments',
    logs: [['1-5', '6-5+']],
    since: 6,
    chosen: [],
  },
  {
    name: 'a reader combines segments from different JournalNodes',
    logs: [['1-5'], ['6-9'], ['10-11+']],
    chosen: ['1-5 of 0', '6-9 of 1', '10-11 of 2'],
  },
  {
    name: 'a reader stops at a gap in the txids',
    logs: [['1-5', '8-9']],
    chosen: ['1-5 of 0'],
    missing: 6,
  },
  {
    name: 'a reader leaves an in-progress copy at the txid where a later segment starts',
    logs: [['1-13+'], ['13-17+']],
    committed: [17, 17],
    since: 13,
    onlyDurable: true,
    chosen: ['13-17 of 1'],
  },
  {
    name: 'a reader leaves an in-progress copy at the txid where a later finalized segment starts',
    logs: [
      ['1-20+', '16-17+'],
      ['1-20+', '13-15'],
    ],
    since: 10,
    chosen: ['1-12 of 0, 1', '13-15 of 1', '16-17 of 0'],
  },
  {
    name: 'a reader leaves an in-progress copy where a later segment starts, even if that segment is empty',
    logs: [['1-20+'], ['13-12+']],
    committed: [12, 12],
    since: 10,
    onlyDurable: true,
    chosen: ['1-12 of 0'],
  },
  {
    name: 'a reader reports a gap if txids are missing between an in-progress copy and the next segment',
    logs: [['1-3+', '6-9'], ['6-9']],
    chosen: ['1-3 of 0'],
    missing: 4,
  },
]

test.each(CASES.map(row => [row.name, row] as const))(
  '%s',
  (_, { logs, committed, since, onlyDurable, ...expected }) => {
    const manifests = logs.map((texts, node) => {
      const txid = committed?.[node]
      const manifest = { logs: texts.map(log) }
      return {
        node,
        manifest: txid === undefined ? manifest : { ...manifest, committedTxnId: txid },
      }
    })
    const { segments, missingTxid } = selectSegments(manifests, since ?? 1, onlyDurable ?? false)
    const found = segments.map(({ startTxid, endTxid, sources }) => {
      return `${startTxid}-${endTxid} of ${sources.map(({ node }) => node).join(', ')}`
    })
    expect(found).toEqual(expected.chosen)
    expect(missingTxid).toBe(expected.missing)
  },
)

test('the committed txid of each manifest is capped at the value that was known before the query', () => {
  const manifests = [17, 9, undefined].map((txid, node) => {
    const manifest = { logs: [log('1-20+')] }
    return { node, manifest: txid === undefined ? manifest : { ...manifest, committedTxnId: txid } }
  })
  expect(committedIn(manifests)).toBe(17)
  expect(committedIn([])).toBe(-1)
  const bounded = asKnownBefore(manifests, 12)
  expect(bounded.map(({ manifest }) => manifest.committedTxnId)).toEqual([12, 9, -1])
  expect([17, 18].map(since => takesInProgress(manifests, since))).toEqual([true, false])
  expect(takesInProgress([{ node: 0, manifest: { logs: [log('1-20')] } }], 1)).toBe(false)
})
