import { expect, test } from 'vitest'
import type { ServingFacts } from './readiness.ts'
import { HandoverPolicy, isColdStart, isOutranked, type HandoverInput } from './succession.ts'

const STARTING = { safeMode: 'Safe mode is ON. The reported blocks 0 needs additional 7 blocks' }
const MANUAL = { safeMode: 'Safe mode is ON. It was turned on manually.' }
const OLD_IMAGE = {
  safeMode:
    'Safe mode is ON. The reported blocks 7 has reached the threshold 0.9990 of total blocks 7. ' +
    'The minimum number of live datanodes is not required. Name node detected blocks with ' +
    'generation stamps in future. This means that Name node metadata is inconsistent.',
}
const NAMES = ['dn1', 'dn2', 'dn3']
const BLIND = { dataNodes: { liveCount: 3, heardCount: 0, lostNames: NAMES } }
const hearing = (...heardNames: string[]) => ({
  dataNodes: { liveCount: 3, heardCount: heardNames.length, heardNames },
})
const UNKNOWN = { safeMode: undefined, dataNodes: undefined, lastTxid: undefined }

function node(id: string, state: string, differs: object = {}): ServingFacts {
  const facts = { safeMode: '', ...hearing(...NAMES), pendingReportCount: 0, lastTxid: 2_000_000 }
  return { id, status: { state, readyToBecomeActive: true }, ...facts, ...differs } as ServingFacts
}

function survey(ofActive: object, ofStandby: object = {}, more: object = {}): HandoverInput {
  const others = [node('nn2', 'standby', ofStandby)]
  return {
    own: node('nn1', 'active', ofActive),
    others,
    betterIds: ['nn2'],
    mayHandOver: true,
    ...more,
  }
}

/** Surveys every 10 s for 15 minutes, and returns the seconds at which handovers are ordered. */
function handoverSeconds(at: (second: number) => HandoverInput | undefined, afterMs = 60_000) {
  const policy = new HandoverPolicy(afterMs)
  const seconds = Array.from({ length: 90 }, (_, index) => index * 10)
  return seconds.filter(second => {
    const input = at(second)
    return input !== undefined && policy.decide(input, second * 1000) !== undefined
  })
}

test('an active NameNode that no DataNode reaches hands over after a minute, and at most every ten minutes', () => {
  expect(handoverSeconds(() => survey(BLIND))).toEqual([60, 660])
})

test.each([
  ['it has not left safe mode since its start', () => survey(STARTING)],
  ['no DataNode has reached it since its start', () => survey({ ...STARTING, ...BLIND })],
  ['the standby lacks one of its DataNodes', () => survey(BLIND, hearing('dn1', 'dn2'))],
  [
    'the standby hears as many DataNodes, but others',
    () => survey(BLIND, hearing('dn1', 'dn2', 'dn4')),
  ],
  [
    'it is unknown which DataNodes it had',
    () => survey({ dataNodes: { liveCount: 3, heardCount: 0 } }),
  ],
  [
    'it has no live DataNode, and the standby has reports of unknown blocks',
    () =>
      survey(
        { dataNodes: { liveCount: 0, heardCount: 0, lostNames: [] } },
        { pendingReportCount: 5 },
      ),
  ],
  ['an administrator has put it into safe mode', () => survey(MANUAL)],
  ['it is in manual safe mode and no DataNode reaches it', () => survey({ ...MANUAL, ...BLIND })],
  ['its safe mode protects blocks that are newer than its image', () => survey(OLD_IMAGE)],
  ['some DataNodes still reach it', () => survey({ dataNodes: { liveCount: 3, heardCount: 1 } })],
  ['no DataNode reaches the standby either', () => survey(BLIND, BLIND)],
  ['its web port does not answer', () => survey(UNKNOWN)],
  ['the web port of the standby does not answer', () => survey(BLIND, UNKNOWN)],
  ['the standby cannot take over', () => survey(BLIND, {}, { betterIds: [] })],
  ['it is busy, or failover is paused', () => survey(BLIND, {}, { mayHandOver: false })],
  ['the DataNodes reach it now and then', (second: number) => survey(second % 50 ? BLIND : {})],
  [
    'the controller stalls between its surveys',
    (second: number) => (second % 100 ? undefined : survey(BLIND)),
  ],
])('the active NameNode keeps its role if %s', (_, at) => {
  expect(handoverSeconds(at)).toEqual([])
})

test('there is no handover if the key is 0', () => {
  expect(handoverSeconds(() => survey(BLIND), 0)).toEqual([])
})

const active = node('nn1', 'active')
test.each([
  ['another standby is better', ['nn3'], [active, node('nn3', 'standby')], true],
  ['no standby is better', [], [active, node('nn3', 'standby')], false],
  ['there are only two NameNodes', ['nn3'], [node('nn3', 'standby')], false],
])(
  'whether a standby lets another one try the lock first if %s',
  (_, betterIds, others, expected) => {
    expect(isOutranked({ own: node('nn2', 'standby', BLIND), others, betterIds }, false)).toBe(
      expected,
    )
  },
)

test('a standby in startup safe mode yields after a failure of the active NameNode, but not at a cold start', () => {
  const down = (id: string): ServingFacts => ({ id, status: undefined, ...UNKNOWN })
  const starting = node('nn2', 'standby', STARTING)
  const surveys = [
    [starting, node('nn1', 'standby', STARTING)],
    [starting, node('nn1', 'active', STARTING)],
    [starting, active],
    [starting, down('nn1')],
    [down('nn2'), down('nn1')],
    [starting, down('nn1')],
  ] as const
  let isCold = true
  const yields = surveys.map(([own, nn1]) => {
    const betterIds = own === starting ? ['nn3'] : []
    const found = { own, others: [nn1, node('nn3', 'standby')], betterIds }
    isCold = isColdStart(found, isCold)
    return isOutranked(found, isCold)
  })
  expect(yields).toEqual([false, false, true, true, false, false])
})
