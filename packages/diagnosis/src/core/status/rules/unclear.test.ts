import { expect, test } from 'vitest'
import {
  SERVES,
  buildStatus,
  journalNode,
  journalNodes,
  nameNode,
  nn1,
  nn2,
  notTried,
  testSituations,
  told,
  well,
  withheld,
} from '../../../../test/status-fixtures.ts'

testSituations({
  // The state cannot be determined.
  'the coordination service denies access': {
    differs: { election: withheld },
    outcome: 'cannotTell',
    says: 'nn1 is active. It is unknown whether nn2 could take over: the coordination service does not say who holds the lock',
    finding: 'unclear election-not-told coordination service',
  },
  'the configuration of this host is invalid': {
    differs: { election: withheld, misconfigured: 'no quorum' },
    outcome: 'cannotTell',
    says: 'nn1 is active. It is unknown whether nn2 could take over: the settings of this host for the coordination service cannot be used',
    finding: 'unclear controllers-misconfigured configuration',
  },
  'a NameNode refuses to report its health': {
    differs: { nameNodes: [nn1, nameNode('nn2', 'standby', { health: withheld })] },
    outcome: 'ready',
    says: SERVES,
    finding: 'notice not-told nn2',
  },
  'fencing has not been rehearsed': {
    differs: { nameNodes: [nameNode('nn1', 'active', { fencing: notTried }), nn2] },
    outcome: 'ready',
    says: SERVES,
    finding: 'notice fencing-not-tried fencing of nn1',
  },
  'a JournalNode denies access': {
    differs: { journalNodes: [...journalNodes.slice(1), journalNode(1, withheld)] },
    outcome: 'ready',
    says: SERVES,
    finding: 'notice service-not-told jn1.example.com:8485',
  },
  'automatic failover is off': {
    differs: {
      election: undefined,
      coordinationServers: [],
      journalNodes: undefined,
      nameNodes: [nn1, nn2].map(node => ({ ...node, controller: undefined })),
    },
    outcome: 'ready',
    says: 'nn1 is active. nn2 can take over, by hand',
    finding: 'notice manual mycluster',
  },
})

test.each([
  ['active', true, 'ready'],
  ['active', false, 'cannotTell'],
  ['standby', true, 'cannotTell'],
])(
  'with the lock denied, the role %s and isConfirmed=%s from the controllers mean %s',
  (role, isConfirmed, outcome) => {
    const takeover = { isPossible: true, isConfirmed, obstacles: [] }
    const nameNodes = [
      { ...nn1, ...told('nn1', { role, session: { state: 'connected' } }) },
      { ...nn2, controller: { ...nn2.controller, takeover } },
    ]
    const caller = { name: 'hdfs@EXAMPLE.COM', usesKerberos: true, isNameNode: false }
    const { verdict, findings } = buildStatus({ ...well, caller, nameNodes, election: withheld })
    expect([verdict.outcome, findings]).toMatchObject([outcome, [{ rule: 'caller-denied' }]])
  },
)
