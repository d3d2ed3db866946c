import { readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { CommittedLog } from './committed-log.ts'
import { needsLog, planSync } from './learner-sync.ts'
import type { LogPosition, SyncPlan, SyncView } from './learner-sync.ts'
import { counterOf, epochOf, zxidOf } from '../tree/zxid.ts'

/** `2:9` is counter 9 of epoch 2. */
const at = (text: string): number => {
  const [epoch = '', counter = ''] = text.split(':')
  return zxidOf(Number(epoch), Number(counter))
}
const shown = (zxid: number): string => `${epochOf(zxid)}:${counterOf(zxid)}`

function memory(zxids: readonly string[]): CommittedLog {
  const log = new CommittedLog(1000)
  for (const zxid of zxids) log.append(at(zxid), Buffer.from(zxid))
  return log
}

/** Returns what `locate` would return for a log with these zxids. */
function placeIn(zxids: readonly string[], peerZxid: number): LogPosition | undefined {
  const all = zxids.map(at)
  const floorZxid = all.findLast(zxid => zxid <= peerZxid)
  if (floorZxid === undefined) return undefined
  const nextZxid = all.find(zxid => zxid > peerZxid)
  return { known: floorZxid === peerZxid, floorZxid, nextZxid }
}

interface Case {
  readonly window: readonly string[]
  readonly log?: readonly string[]
  readonly last?: string
  readonly peer: string
  readonly rules?: Partial<SyncView>
}

function viewOf({ window, log = [], last, peer, rules }: Case): SyncView {
  const recent = memory(window)
  return {
    upToZxid: last === undefined ? (recent.maxZxid ?? 0) : at(last),
    peerBaseZxid: 0,
    recent,
    log: placeIn(log, at(peer)),
    logBytes: log.length,
    snapshotBytes: 1000,
    snapshotSizeFactor: 0.33,
    forceSnapshotSync: false,
    ...rules,
  }
}

function plan(one: Case): string {
  return words(planSync(at(one.peer), viewOf(one)))
}

const WORDS = { diff: 'DIFF', 'diff-from-log': 'DIFF', 'trunc+diff': 'TRUNC' } as const

function words(made: SyncPlan): string {
  if (made.kind === 'snap') return 'SNAP'
  const kind = made.kind === 'trunc+diff-from-log' ? 'TRUNC' : WORDS[made.kind]
  const source = made.kind.endsWith('-from-log') ? ' from the log' : ''
  return `${kind} ${shown(made.packetZxid)}, txns after ${shown(made.fromZxid)}${source}`
}

const HISTORY = ['1:8', '1:9', '3:1', '3:2', '3:3', '5:1', '5:2']

describe('the basic cases of synchronization', () => {
  test.each([
    ['equals that of the leader', '5:2', 'DIFF 5:2, txns after 5:2'],
    ['is ahead of the leader in the same epoch', '5:4', 'TRUNC 5:2, txns after 5:2'],
    ['is ahead of the leader in a later epoch', '6:1', 'TRUNC 5:2, txns after 5:2'],
    ['is the start of a later epoch, with counter 0', '6:0', 'DIFF 5:2, txns after 5:2'],
    ['is the oldest txn that the leader has in memory', '1:8', 'DIFF 5:2, txns after 1:8'],
    ['is a txn that the leader has in memory', '3:2', 'DIFF 5:2, txns after 3:2'],
    ['is the last txn of an earlier epoch', '3:3', 'DIFF 5:2, txns after 3:3'],
    ['is the start of an earlier epoch, with counter 0', '3:0', 'DIFF 5:2, txns after 3:0'],
    ['is the start of an earlier epoch that has no txns', '4:0', 'DIFF 5:2, txns after 4:0'],
    ['is a txn of an earlier epoch that was never committed', '3:4', 'SNAP'],
    ['is in an earlier epoch of which the leader has no txn', '2:1', 'SNAP'],
    ['directly precedes the oldest txn in memory', '1:7', 'DIFF 5:2, txns after 1:7'],
    ['is older than the txns in memory', '1:6', 'SNAP'],
    ['is zero', '0:0', 'SNAP'],
  ])('a learner whose last zxid %s (%s) gets %s', (_, peer, expected) => {
    expect(plan({ window: HISTORY, peer })).toBe(expected)
  })

  test('a learner gets TRUNC if the leader lacks its last zxid but has later txns of the same epoch', () => {
    const window = ['1:1', '1:2', '1:5']
    expect(plan({ window, peer: '1:3' })).toBe('TRUNC 1:2, txns after 1:2')
    expect(plan({ window: ['1:6'], log: window, peer: '1:3', last: '1:6' })).toBe(
      'TRUNC 1:2, txns after 1:2 from the log',
    )
  })

  test('a learner gets SNAP instead of TRUNC if the truncation would go below the zxid of its own snapshot', () => {
    const unknown = { window: ['1:1', '1:2', '1:5'], peer: '1:3' }
    const older = { window: ['1:6'], log: ['1:1', '1:2', '1:5'], peer: '1:3', last: '1:6' }
    for (const one of [{ window: ['1:1', '1:2'], peer: '1:3' }, unknown, older]) {
      expect(plan({ ...one, rules: { peerBaseZxid: at('1:2') } })).toMatch(/^TRUNC 1:2/)
      expect(plan({ ...one, rules: { peerBaseZxid: at('1:3') } })).toBe('SNAP')
    }
  })

  test("uncommitted txns in the leader's memory do not affect the choice of DIFF, TRUNC or SNAP", () => {
    const window = [...HISTORY, '5:3', '5:4']
    expect(plan({ window, last: '5:2', peer: '5:3' })).toBe('TRUNC 5:2, txns after 5:2')
    expect(plan({ window, last: '5:2', peer: '3:1' })).toBe('DIFF 5:2, txns after 3:1')
    expect(plan({ window: ['5:3', '5:4'], last: '5:2', peer: '5:1' })).toBe('SNAP')
  })

  test('with no txns in memory, a DIFF can only come from the log files', () => {
    expect(plan({ window: [], last: '5:2', peer: '5:2' })).toBe('DIFF 5:2, txns after 5:2')
    expect(plan({ window: [], last: '5:2', peer: '5:1' })).toBe('SNAP')
    const log = ['5:1', '5:2']
    expect(plan({ window: [], last: '5:2', peer: '5:1', log })).toBe(
      'DIFF 5:2, txns after 5:1 from the log',
    )
  })
})

describe('a learner whose last zxid is older than the txns in memory', () => {
  const log = ['1:2', '1:3', '1:4', ...HISTORY]
  const window = HISTORY

  test.each<[string, string, string, string[]?]>([
    ['is in the log files of the leader', '1:3', 'DIFF 5:2, txns after 1:3 from the log'],
    ['is older than the log files of the leader', '1:1', 'SNAP'],
    ['belongs to an old epoch and was never committed', '0:9', 'SNAP', ['0:5', '1:1', ...log]],
    ['is missing from its epoch in the log files', '1:5', 'TRUNC 1:4, txns after 1:4 from the log'],
  ])('a learner whose last zxid %s (%s) gets %s', (_, peer, expected, logged = log) => {
    expect(plan({ window, log: logged, peer })).toBe(expected)
  })

  test.each<[string, Partial<SyncView>]>([
    ['the missing txns are too large compared with a snapshot', { logBytes: 331 }],
    ['the size of the snapshot is 0', { snapshotBytes: 0 }],
    ['snapshotSizeFactor is negative', { snapshotSizeFactor: -1 }],
    ['the log files do not reach back to its zxid', { log: undefined }],
    ['the size of the missing txns is unknown', { logBytes: undefined }],
  ])('a learner that is far behind gets a snapshot if %s', (_, rules) => {
    expect(plan({ window, log, peer: '1:3', rules })).toBe('SNAP')
    expect(plan({ window, log, peer: '1:3', rules: { logBytes: 330 } })).not.toBe('SNAP')
  })

  test('the leader reads its log files only for a learner whose last zxid is older than the txns in memory', () => {
    const asks = (peer: string, rules: Partial<SyncView> = {}): boolean =>
      needsLog(at(peer), viewOf({ window, log, peer, rules }))
    expect(['1:3', '1:6', '0:0'].map(peer => asks(peer))).toEqual([true, true, true])
    expect(['1:7', '1:8', '4:1', '5:2', '7:1'].map(peer => asks(peer))).not.toContain(true)
    expect(asks('1:3', { snapshotSizeFactor: -0.1 })).toBe(false)
    expect(asks('1:3', { forceSnapshotSync: true })).toBe(false)
  })
})

test.each([{ isLogStuck: true }, { snapshotSizeFactor: -1, logBytes: 0, snapshotBytes: 0 }])(
  'with %j, no learner is synchronized from the log files',
  rules => {
    const behind = { window: ['1:8', '1:9'], log: ['1:5', '1:6', '1:7', '1:8', '1:9'], peer: '1:5' }
    expect(plan(behind)).toMatch('from the log')
    expect(plan({ ...behind, rules })).toBe('SNAP')
  },
)

test('a leader with no txn in memory reads its log only for a learner that is behind', () => {
  const asks = peer => needsLog(at(peer), viewOf({ window: [], last: '1:8', peer }))
  expect(['1:7', '1:8', '1:9'].filter(asks)).toEqual(['1:7'])
})

test('with forceSnapshotSync, every learner gets a snapshot', () => {
  for (const peer of ['5:2', '7:1', '3:2', '1:1']) {
    expect(plan({ window: HISTORY, peer, rules: { forceSnapshotSync: true } })).toBe('SNAP')
  }
})

/** Answers of Java's `syncFollower` for random histories. */
interface JavaCase {
  readonly window: readonly string[]
  readonly log: readonly string[]
  readonly useLog: boolean
  readonly last: string
  readonly peer: string
  readonly answer: string
  readonly txns: readonly string[]
}

describe('Apache ZooKeeper 3.9.5', () => {
  const cases = JSON.parse(
    readFileSync(
      new URL('../../../test/fixtures/zookeeper-3.9.5/learner-sync.json', import.meta.url),
      'utf8',
    ),
  ) as readonly JavaCase[]

  /** Until its first commit, a Java leader reports counter 0. Baton reports its last real zxid. */
  const lastTxn = ({ window, last }: JavaCase): string => window.at(-1) ?? last

  function ours(java: JavaCase): { answer: string; txns: readonly string[] } {
    const snapshotSizeFactor = java.useLog ? 0.33 : -1
    const last = lastTxn(java)
    const made = planSync(at(java.peer), viewOf({ ...java, last, rules: { snapshotSizeFactor } }))
    if (made.kind === 'snap') return { answer: 'SNAP', txns: [] }
    const { fromZxid } = made
    const source = made.kind.endsWith('-from-log') ? java.log : java.window
    const kind = made.kind.startsWith('trunc') ? 'TRUNC' : 'DIFF'
    return {
      answer: `${kind} ${shown(made.packetZxid)}`,
      txns: source.filter(zxid => at(zxid) > fromZxid && at(zxid) <= at(last)),
    }
  }

  /** The cases in which Java sends an unnecessary snapshot (see `learner-sync.ts`). */
  function sparesSnapshot({ window, peer, answer, last }: JavaCase): boolean {
    if (answer !== 'SNAP') return false
    const first = window[0]
    if (counterOf(at(peer)) === 0) return at(peer) > at(window.at(-1) ?? last)
    return first !== undefined && at(first) === at(peer) + 1
  }

  test(`Baton chooses DIFF, TRUNC or SNAP as ZooKeeper does in ${cases.length} cases, except that it avoids unnecessary snapshots`, () => {
    let spared = 0
    for (const java of cases) {
      const { answer, txns } = ours(java)
      if (sparesSnapshot(java)) {
        expect(answer.startsWith('DIFF'), JSON.stringify(java)).toBe(true)
        spared++
        continue
      }
      const expected = java.answer === `DIFF ${java.last}` ? `DIFF ${lastTxn(java)}` : java.answer
      expect({ answer, txns }, JSON.stringify(java)).toEqual({ answer: expected, txns: java.txns })
    }
    expect(cases.length - spared).toBeGreaterThan(500)
  })
})
