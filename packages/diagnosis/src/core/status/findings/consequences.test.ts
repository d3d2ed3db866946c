import { Configuration } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { merged } from '../../check/findings.ts'
import { judgeRunning } from '../../check/running-rules.ts'
import { listCauses } from '../../findings.ts'
import { NO_ANSWER, REFUSED } from '../../facts/facts.ts'
import { asPiped } from '../../../../../runtime/test/as-piped.ts'
import {
  LEASE,
  buildStatus,
  election,
  journalNodes,
  nameNode,
  nn1,
  nn2,
  seenFromFirstHost,
  server,
  silent,
  tell,
  told,
  well,
  withheld,
} from '../../../../test/status-fixtures.ts'

test.each([
  ['host-silent', [2], NO_ANSWER, {}, 4],
  ['host-stopped', [2], REFUSED, {}, 4],
  ['host-cut-off', [2, 3], NO_ANSWER, { election: silent }, 6],
])(
  'baton check shows only %s for the daemons that it explains',
  (rule, lost, answer, differs, count) => {
    const { status } = seenFromFirstHost(lost, answer, differs)
    const site = { name: 'nn1', isHere: true, conf: Configuration.fromEntries([]) }
    const unasked = { servers: [], zooCfgs: [], clocks: [], unreadableClocks: [] }
    const findings = merged(asPiped(judgeRunning({ site, statuses: [status], ...unasked })))
    expect(listCauses(findings)).toMatchObject([{ rule, severity: 'warning' }])
    expect(findings.filter(one => one.rule === 'no-answer')).toHaveLength(count)
  },
)

const checkWith = (facts: object) => {
  const site = { name: 'nn1', isHere: true, conf: Configuration.fromEntries([]) }
  const unasked = { servers: [], zooCfgs: [], clocks: [], unreadableClocks: [] }
  return asPiped(judgeRunning({ site, statuses: [buildStatus({ ...well, ...facts })], ...unasked }))
}
const takesPart = { role: 'active', session: { state: 'connected' } }

test.each([
  ['a healthy cluster', {}, []],
  [
    'a parent znode that the controllers do not use',
    {
      nameNodes: [{ ...nn1, ...told('nn1', takesPart) }, nn2],
      election: tell({ isFormatted: false, pauses: [] }),
    },
    [{ rule: 'wrong-coordination', severity: 'warning', key: 'ha.zookeeper.parent-znode' }],
  ],
  [
    'a damaged breadcrumb',
    { election: tell({ ...election, breadcrumb: undefined, unreadableZnodes: ['/crumb'] }) },
    [{ rule: 'znode-unreadable', severity: 'error', about: '/crumb' }],
  ],
  [
    'safe mode, which does not change the exit code',
    { nameNodes: [{ ...nn1, safeMode: tell('Safe mode is ON.') }, nn2] },
    [{ rule: 'active-in-safe-mode', severity: 'notice' }],
  ],
])('baton check knows from the status about %s', (_, facts, expected) => {
  expect(checkWith(facts)).toMatchObject(expected)
})

test('without a ticket, baton check shows one finding, and does not advise starting what runs', () => {
  const status = buildStatus({
    ...well,
    nameNodes: [nn1, nn2].map(node => ({ ...node, status: withheld })),
    journalNodes: journalNodes.map(node => ({ ...node, answer: withheld })),
    adviceOnRights: 'run kinit',
  })
  const site = { name: 'nn1', isHere: true, conf: Configuration.fromEntries([]) }
  const unasked = { servers: [], zooCfgs: [], clocks: [], unreadableClocks: [] }
  const findings = merged(asPiped(judgeRunning({ site, statuses: [status], ...unasked })))
  expect(listCauses(findings)).toMatchObject([{ rule: 'not-let-in', remedy: 'run kinit' }])
  expect(findings.map(({ remedy }) => remedy).join()).not.toContain('start it')
})

const inSafeMode = { safeMode: tell('Safe mode is ON. It was turned on manually.') }
const cannotFreeze = {
  lease: { ...LEASE, freezeProblem: { cause: 'no rights', remedy: 'allow it' } },
}

test.each([
  [
    'an administrator has put both NameNodes into safe mode',
    { nameNodes: [nn1, nn2].map(node => ({ ...node, ...inSafeMode })) },
    'error active-in-safe-mode nn1',
  ],
  [
    'neither controller can freeze its NameNode, so the loss of a host is not covered',
    { nameNodes: [nn1, nn2].map(node => ({ ...node, ...told(node.id, cannotFreeze) })) },
    'warning cannot-freeze nn1, nn2',
  ],
  [
    'no NameNode is active, because the coordination service is down',
    {
      nameNodes: [nameNode('nn1', 'standby'), nn2],
      election: silent,
      coordinationServers: [1, 2, 3].map(id => server(id, silent)),
    },
    'critical coordination-down coordination service',
  ],
])('the screen shows only the cause if %s', (_, differs, expected) => {
  const { findings } = buildStatus({ ...well, ...differs })
  const shown = listCauses(findings).map(one => `${one.severity} ${one.rule} ${one.about}`)
  expect(shown).toEqual([expected])
  expect(findings.length).toBeGreaterThan(1)
})
