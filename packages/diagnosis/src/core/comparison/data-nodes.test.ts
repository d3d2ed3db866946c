import { expect, test } from 'vitest'
import { findDisagreements, toDifferences } from './data-nodes.ts'

const usual = { name: 'dn:9866', silentMs: 1000, adminState: 'In Service', rack: '/a' }
const find = (...pair) =>
  findDisagreements(
    pair.map(one => (one === undefined ? [] : [{ ...usual, ...one }])),
    ['nn1', 'nn2'],
    30_000,
  )

test.each([
  [{}, { silentMs: 20_000 }, []],
  [{}, undefined, ['dataNodes']],
  [{}, { silentMs: 31_000 }, ['dataNodes']],
  [{ silentMs: 29_000 }, { silentMs: 31_000 }, []],
  [{ adminState: 'Decommissioned', isRetired: true }, undefined, []],
  [{ adminState: 'Decommissioned' }, {}, ['adminState']],
  [{}, { adminState: 'Decommission In Progress' }, ['adminState']],
  [{ adminState: 'Decommissioned' }, { adminState: 'In Maintenance' }, ['adminState']],
  [{ adminState: 'Decommissioned' }, { adminState: 'Decommission In Progress' }, []],
  [{ adminState: 'Entering Maintenance' }, { adminState: 'In Maintenance' }, []],
  [{}, { rack: '/default-rack' }, ['rack']],
  [{}, { rack: undefined }, []],
])(
  'a DataNode with %j on the active NameNode and %j on the standby counts as %j',
  (a, b, kinds) => {
    expect(find(a, b).map(({ kind }) => kind)).toEqual(kinds)
  },
)

test('a difference names the DataNode, and its value on each NameNode', () => {
  const [{ text }] = toDifferences(find({}, { rack: '/b' }), 'nn1')
  expect(text).toContain('dn:9866 (/a on nn1, /b on nn2)')
})
