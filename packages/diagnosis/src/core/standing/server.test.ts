import { expect, test } from 'vitest'
import {
  buildStatus,
  nameNode,
  server,
  serving,
  tell,
  well,
  withheld,
} from '../../../test/status-fixtures.ts'
import { preflight } from '../switchover/preflight.ts'
import { standingOfServers } from './server.ts'

function faultsOfServers(facts: object) {
  return standingOfServers({ ...well, ...facts }).map(({ fault }) => fault)
}

test('the servers of a split ensemble do not count before a stop, even if the status only reports a denial', () => {
  const [first, ...others] = serving.map(({ address }) => address)
  const facts = {
    nameNodes: ['nn1', 'nn2'].map(id => nameNode(id, 'standby', { status: withheld })),
    ensemble: { listed: serving, gap: { ahead: first, behind: others } },
  }
  const { findings } = buildStatus({ ...well, ...facts })
  expect(findings.map(({ rule }) => rule)).not.toContain('not-one-ensemble')
  expect(faultsOfServers(facts)).toEqual(serving.map(() => 'may belong to another ensemble'))
})

test('a read-only server counts neither before a stop nor before a switchover', () => {
  const coordinationServers = serving.with(2, server(3, tell({ mode: 'read-only', zxid: '0x9' })))
  expect(faultsOfServers({ coordinationServers })).toEqual([
    undefined,
    undefined,
    'is not in a quorum',
  ])
  const { checks } = preflight(buildStatus({ ...well, coordinationServers }), 'nn2', [])
  expect(checks).toContainEqual({ name: 'coordination servers', value: '2 of 3', isOk: true })
})
