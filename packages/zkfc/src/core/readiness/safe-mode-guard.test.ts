import { expect, test } from 'vitest'
import type { ServingFacts } from './readiness.ts'
import { findSafeModeRisk } from './safe-mode-guard.ts'

const waiting = (threshold: string) => ({
  safeMode: `Safe mode is ON. The reported blocks 0 needs additional 7 blocks to reach the threshold ${threshold} of total blocks 7.`,
})
const STARTING = waiting('0.9990')
const MANUAL = { safeMode: 'Safe mode is ON. It was turned on manually.' }
const FUTURE = {
  safeMode: `${STARTING.safeMode} Name node detected blocks with generation stamps in future.`,
}
const ALONE = { dataNodes: { liveCount: 0, heardCount: 0 } }
const queued = (pendingReportCount: number | undefined) => ({ pendingReportCount })

function node(id: string, state: string, differs: object): ServingFacts {
  const facts = {
    safeMode: '',
    dataNodes: { liveCount: 3, heardCount: 3 },
    lastTxid: 7,
    ...queued(0),
  }
  return { id, status: { state, readyToBecomeActive: true }, ...facts, ...differs } as ServingFacts
}

test.each([
  ['the cluster is busy, so that the standby has queued reports', {}, queued(900), undefined],
  ['nothing is known of the active NameNode', { safeMode: undefined }, queued(900), undefined],
  ['the active NameNode is starting, and the count is 0', STARTING, {}, 'unprovenQueue'],
  ['it is starting, and the count is 0 without DataNodes', STARTING, ALONE, 'unknownBlocks'],
  ['both are starting without DataNodes', STARTING, { ...STARTING, ...ALONE }, undefined],
  ['it is starting, and the standby has queued reports', STARTING, queued(1), 'unknownBlocks'],
  ['it is starting, and the queue cannot be read', STARTING, queued(undefined), 'unknownBlocks'],
  [
    'both are starting, and reports are queued',
    STARTING,
    { ...STARTING, ...queued(1) },
    'unknownBlocks',
  ],
  [
    'its safe mode has an unknown cause, and reports are queued',
    { safeMode: 'ON' },
    queued(1),
    'unknownBlocks',
  ],
  ['it has found blocks from the future', FUTURE, {}, 'unknownBlocks'],
  ['it has no live DataNode, and reports are queued', ALONE, queued(1), 'unknownBlocks'],
  ['it has no live DataNode, and the queue cannot be read', ALONE, queued(undefined), undefined],
  ['its threshold is above 1', waiting('1.5000'), {}, 'permanent'],
  ['its threshold is above 1, in a German locale', waiting('1,5000'), {}, 'permanent'],
  ['its threshold is exactly 1', waiting('1.0000'), {}, 'unprovenQueue'],
  ['only it is in manual safe mode', MANUAL, {}, 'permanent'],
  ['it is in manual safe mode, and the standby is starting', MANUAL, STARTING, 'permanent'],
  [
    'both are in manual safe mode, and only the standby has DataNodes',
    { ...MANUAL, ...ALONE },
    { ...MANUAL, ...queued(9) },
    'unknownBlocks',
  ],
  [
    'both are in manual safe mode without DataNodes',
    { ...MANUAL, ...ALONE },
    { ...MANUAL, ...ALONE },
    undefined,
  ],
  ['both are in manual safe mode', MANUAL, { ...MANUAL, ...queued(9) }, undefined],
])('the risk of a change of roles if %s', (_, ofActive, ofStandby, kind) => {
  const risk = findSafeModeRisk(node('nn1', 'active', ofActive), node('nn2', 'standby', ofStandby))
  expect(risk?.kind).toBe(kind)
})
