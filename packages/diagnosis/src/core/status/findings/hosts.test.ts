import { expect, test } from 'vitest'
import { NO_ANSWER, REFUSED, type Answer, type NameserviceFacts } from '../../facts/facts.ts'
import {
  FORCE,
  SINCE,
  buildStatus,
  election,
  journalNode,
  journalNodes,
  lock,
  nameNode,
  nn1,
  nn2,
  notTried,
  seenFromFirstHost,
  server,
  serving,
  silent,
  tell,
  told,
  well,
} from '../../../../test/status-fixtures.ts'

const hung: Answer<never> = NO_ANSWER
const withHung: readonly (readonly [string, Partial<NameserviceFacts>])[] = [
  [
    'baton-zkfc',
    {
      nameNodes: [
        nn1,
        nameNode('nn2', 'standby', { controller: { address: 'nn2:8019', answer: hung } }),
      ],
    },
  ],
  ['baton-server', { coordinationServers: [...serving.slice(1), server(1, hung)] }],
  [
    'baton-server',
    {
      election: hung,
      coordinationServers: [1, 2, 3].map(id => server(id, id === 1 ? hung : silent)),
    },
  ],
  ['baton-journalnode', { journalNodes: [...journalNodes.slice(1), journalNode(1, hung)] }],
  [
    'baton-journalnode',
    { journalNodes: [1, 2, 3].map(id => journalNode(id, id === 1 ? hung : silent)) },
  ],
]

test.each(withHung)('the status advises a restart, not a start, for a hung %s', (unit, differs) => {
  const [first] = buildStatus({ ...well, ...differs }).findings
  expect(first?.remedy).toContain(`systemctl restart ${unit}`)
})

test.each([NO_ANSWER, { kind: 'silent', cause: 'unreachable', why: 'there is no route to it' }])(
  'a host that is cut off says so first, and advises no restart elsewhere ($cause)',
  answer => {
    const { first, advice, shown } = seenFromFirstHost([2, 3], answer, { election: silent })
    expect(first).toMatchObject({ rule: 'host-cut-off', severity: 'critical' })
    expect(shown).toHaveLength(1)
    expect(advice).toMatch(/^run baton status on another host/)
    expect(advice).not.toMatch(/kill|start/)
  },
)

test('names that do not resolve are not called a cut of the network', () => {
  const answer = { ...REFUSED, cause: 'unreachable', isUnknownHost: true }
  const { first } = seenFromFirstHost([2, 3], answer, { election: silent })
  expect(first?.why).toMatch(/^this host cannot resolve nn2.example.com, /)
  expect(first?.remedy).toContain('/etc/hosts')
})

test('a silent host is named once, in place of the advice to restart each of its daemons', () => {
  const { first, rules, advice } = seenFromFirstHost([2], NO_ANSWER)
  expect(first).toMatchObject({ rule: 'host-silent', severity: 'error', about: 'nn2.example.com' })
  expect(rules.filter(rule => rule.startsWith('host-'))).toHaveLength(1)
  expect(advice).not.toMatch(/kill|start/)
})

test('if all daemons of this host hang, that is one finding too, which does not blame the power', () => {
  const { shown } = seenFromFirstHost([1], NO_ANSWER)
  expect(shown).toMatchObject([{ rule: 'host-silent', about: 'nn1.example.com' }])
  expect(shown[0]?.remedy).toMatch(/processes are stopped/)
})

test('a dead host is one finding on the screen, also with the rehearsals of fencing that need it', () => {
  const failures = { kind: 'withheld', cause: 'wrongHost', why: 'only from another host' }
  const proof = { namenodeId: 'nn2', method: 'sshfence', outcome: 'failed', text: 'timeout' }
  const active = nameNode('nn1', 'active', {
    fencing: { ...notTried, failures },
    ...told('nn1', { fencingProofs: [{ ...proof, atMs: SINCE }] }),
  })
  const lost = { ...nn2, status: NO_ANSWER, controller: { ...nn2.controller, answer: NO_ANSWER } }
  const { shown, status } = seenFromFirstHost([2], NO_ANSWER, { nameNodes: [active, lost] })
  expect(shown.map(({ why }) => why)).toEqual([
    'none of its 4 daemons answers (nn2, its controller, a coordination server, a JournalNode): that host is down, or cut off from this one',
  ])
  const causedBy = { rule: 'host-silent', about: 'nn2.example.com' }
  expect(status.findings.slice(1)).toMatchObject(Array(6).fill({ causedBy }))
})

test('the finding about the dead host of the active NameNode reports the outage, and says to wait', () => {
  const { shown } = seenFromFirstHost([2], NO_ANSWER, {
    nameNodes: [
      nameNode('nn1', 'standby'),
      { ...nn2, status: NO_ANSWER, controller: { ...nn2.controller, answer: NO_ANSWER } },
    ],
    election: tell({
      ...election,
      lock: { ...lock, namenodeId: 'nn2', controllerAddress: 'nn2.example.com:8019' },
      breadcrumb: 'nn2',
    }),
  })
  expect(shown).toMatchObject([{ rule: 'host-silent', severity: 'critical' }])
  expect(shown[0]?.remedy).toMatch(/^wait: nn1 takes over by itself.*Then check the power/)
  expect(shown[0]?.never).toMatch(FORCE)
})

test('the advice on the outage stays if the dead host of the active NameNode has lost its name', () => {
  const answer = { ...REFUSED, cause: 'unreachable', isUnknownHost: true }
  const { shown } = seenFromFirstHost([2], answer, {
    nameNodes: [
      nameNode('nn1', 'standby'),
      { ...nn2, status: answer, controller: { ...nn2.controller, answer } },
    ],
    election: tell({ ...election, breadcrumb: 'nn2' }),
  })
  expect(shown[0]).toMatchObject({ rule: 'host-silent', severity: 'critical' })
  expect(shown[0]?.remedy).toMatch(
    /^nn1 holds the lock and takes over.*Then check that nn2.example.com runs.*\/etc\/hosts/,
  )
})

test('a host on which nothing runs is one finding, which starts the daemons in order', () => {
  const { shown } = seenFromFirstHost([2], REFUSED)
  expect(shown).toMatchObject([{ rule: 'host-stopped', severity: 'error' }])
  expect(shown[0]?.remedy).toMatch(/start baton-server.*journalnode.*start namenode.*baton-zkfc/)
})

test('hosts that refuse connections are up, so the advice is to start their daemons', () => {
  const { rules, advice } = seenFromFirstHost([2, 3], silent, { election: silent })
  expect(rules.filter(rule => rule.startsWith('host-'))).toEqual([])
  expect(advice).toContain('systemctl start baton-journalnode')
})
