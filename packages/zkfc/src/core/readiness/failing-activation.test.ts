import { fail, succeed } from '@baton/runtime'
import { expect, test } from 'vitest'
import { NO_FACTS } from './readiness.ts'
import { judgeTakeover } from './takeover.ts'

const RIVAL = {
  nameNode: { ...NO_FACTS, id: 'nn3', status: { state: 'standby', readyToBecomeActive: true } },
  others: [],
  controller: undefined,
  breadcrumb: succeed(['nn1']),
  unresolved: [],
  racesForLock: true,
}

test.each([
  ['reaches no majority of the JournalNodes', { journal: fail('no majority') }, 'journalNodes'],
  ['cannot look up a JournalNode', { unresolved: ['j1'] }, 'journalNodeName'],
  ['cannot load the edits', { stuckTxid: 7 }, 'edits'],
  ['has a disk that hangs', { hungPath: '/state' }, 'disk'],
])('a standby that races for the lock is expected to fail with it if it %s', (_, facts, kind) => {
  expect(judgeTakeover({ ...RIVAL, ...facts }, true)).toMatchObject({
    obstacles: [{ kind }],
    mayFailWithLock: true,
  })
})

test.each([
  ['has no obstacle', {}],
  ['cannot get the lock', { blockingDisks: ['zk:2181'] }],
  ['lets the others try first', { stuckTxid: 7, racesForLock: false }],
])('a standby is not expected to fail with the lock if it %s', (_, facts) => {
  expect(judgeTakeover({ ...RIVAL, ...facts }, true).mayFailWithLock).toBeUndefined()
})
