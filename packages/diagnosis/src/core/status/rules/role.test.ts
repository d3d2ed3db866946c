import { expect, test } from 'vitest'
import {
  buildStatus,
  election,
  lock,
  nameNode,
  nn1,
  nn2,
  nobody,
  tell,
  testSituations,
  told,
  well,
} from '../../../../test/status-fixtures.ts'

testSituations({
  'two NameNodes are active': {
    differs: { nameNodes: [nn1, nameNode('nn2', 'active')] },
    outcome: 'twoActive',
    says: 'TWO NameNodes are active: nn1, nn2',
    finding: 'critical two-active nn1, nn2',
    advice: /^on nn2\.example\.com: stop the NameNode process of nn2;/,
  },
  'all other NameNodes are observers': {
    differs: { nameNodes: [nn1, nameNode('nn2', 'observer' as 'standby')] },
    outcome: 'notReady',
    says: nobody('all other NameNodes are observers'),
    finding: 'error no-standby nn1',
    advice: /baton haadmin -transitionToStandby --forcemanual nn2. Answer Y/,
  },
  'another controller holds the lock': {
    differs: { election: tell({ ...election, lock: { ...lock, namenodeId: 'nn2' } }) },
    outcome: 'notReady',
    says: nobody('the lock belongs to nn2'),
    finding: 'error lock-of-other nn1',
  },
  'no controller holds the lock': {
    differs: { election: tell({ ...election, lock: undefined }) },
    outcome: 'notReady',
    says: nobody('no controller holds the lock'),
    finding: 'error no-lock controllers',
  },
  'the breadcrumb names another NameNode': {
    differs: { election: tell({ ...election, breadcrumb: 'nn2' }) },
    outcome: 'notReady',
    says: nobody('nn2 would be fenced in place of nn1'),
    finding: 'error breadcrumb-of-other nn1',
    advice: /baton switchover$/,
    never: /restart a working controller/,
  },
  'the breadcrumb is missing': {
    differs: { election: tell({ ...election, breadcrumb: undefined }) },
    outcome: 'notReady',
    says: nobody('nobody would be fenced in place of nn1'),
    finding: 'error breadcrumb-of-other nn1',
    never: /restart a working controller/,
  },
  "Hadoop's controller would not fence a NameNode that may be active": {
    differs: {
      nameNodes: [
        nameNode(
          'nn1',
          'active',
          told('nn1', {
            breadcrumb: {
              names: ['nn1', 'nn2'],
              readers: [{ namenodeId: 'nn3', isForeign: true, misses: ['nn2'] }],
            },
          }),
        ),
        nn2,
        nameNode('nn3', 'standby', { controller: { address: 'nn3:8019', answer: tell(null) } }),
      ],
    },
    outcome: 'notReady',
    says: nobody('it would not fence nn2'),
    finding: 'error breadcrumb-misread controller of nn3',
    advice: /^stop the NameNode process of nn2 before this controller takes over/,
  },
})

test.each([
  ['that has fallen behind', 101, 'nn1'],
  ['without the lock if their txids are equal', 100, 'nn2'],
])('with two active NameNodes, the status advises stopping the one %s', (_, lastTxid, stopped) => {
  const nameNodes = [nn1, nameNode('nn2', 'active', { lastTxid: tell(lastTxid) })]
  const [finding] = buildStatus({ ...well, nameNodes }).findings
  expect(finding?.remedy).toMatch(`stop the NameNode process of ${stopped};`)
})
