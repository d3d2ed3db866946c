import { expect, test } from 'vitest'
import { NO_ANSWER } from '../../facts/facts.ts'
import {
  SINCE,
  besideHadoop,
  buildStatus,
  election,
  journalNode,
  nameNode,
  nn1,
  nn2,
  noController,
  server,
  silent,
  tell,
  well,
  withheld,
} from '../../../../test/status-fixtures.ts'

test('a healthy cluster is ready for a failover and has no findings', () => {
  const { verdict, findings, nameNodes } = buildStatus(well)
  expect(verdict).toEqual({
    outcome: 'ready',
    text: 'nn1 is active. nn2 can take over',
    serving: 'nn1 is active',
    headline: 'nn1 is active',
    reason: null,
    survival: 'nn2 can take over',
    severity: null,
  })
  expect(findings).toEqual([])
  expect(nameNodes[0]?.controller?.lock).toEqual({
    session: '0x1',
    sinceMs: SINCE,
  })
})

test.each([
  ["Hadoop's controllers run", besideHadoop, 'nn2', null],
  ['the breadcrumb names another', node => ({ ...node, ...noController }), 'nn1', null],
  ['the breadcrumb agrees', node => ({ ...node, ...noController }), 'nn2', 'nn2'],
])('the last active NameNode of old event files, if %s', (_, change, namenodeId, shown) => {
  const { lastActive } = buildStatus({
    ...well,
    nameNodes: [nameNode('nn1', 'standby'), { ...nn2, status: NO_ANSWER }].map(change),
    election: tell({ ...election, lock: undefined, breadcrumb: 'nn2' }),
    lastActive: { namenodeId, untilMs: SINCE, precision: 'most' },
  })
  expect(lastActive?.namenodeId ?? null).toBe(shown)
})

test('the cluster status is unknown if no server answers and some queries time out', () => {
  const late = NO_ANSWER
  const more = { status: late, controller: { address: 'nn:8019', answer: late } }
  const { verdict, findings } = buildStatus({
    ...well,
    election: silent,
    nameNodes: [nameNode('nn1', 'active', more), nameNode('nn2', 'active', more)],
    coordinationServers: [1, 2, 3].map(id => server(id, silent)),
    journalNodes: [1, 2, 3].map(id => journalNode(id, silent)),
  })
  expect(verdict.outcome).toBe('cannotTell')
  expect(findings.map(({ rule }) => rule)).toEqual(['nothing-answers'])
})

test('the cluster status is unknown if every NameNode denies access', () => {
  const more = { status: withheld, health: withheld }
  const nameNodes = [nameNode('nn1', 'active', more), nameNode('nn2', 'standby', more)]
  const { verdict, findings } = buildStatus({ ...well, nameNodes })
  expect(verdict.outcome).toBe('cannotTell')
  expect(findings.map(({ rule }) => rule)).toEqual(['not-let-in'])
})

test('the status advises copying the configuration if the cluster uses Kerberos but this host does not', () => {
  const why = 'SIMPLE authentication is not enabled.  Available:[TOKEN, KERBEROS]'
  const more = { status: { kind: 'withheld', cause: 'needsKerberos', why } }
  for (const nameNodes of [
    [nn1, nameNode('nn2', 'standby', more)],
    [nameNode('nn1', 'active', more), nameNode('nn2', 'standby', more)],
  ]) {
    const { findings } = buildStatus({ ...well, nameNodes })
    expect(findings[0].remedy).toContain('copy the files of a NameNode')
  }
})
