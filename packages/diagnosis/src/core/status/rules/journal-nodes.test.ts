import { expect, test } from 'vitest'
import { listCauses } from '../../findings.ts'
import {
  FAILURE,
  SERVES,
  buildStatus,
  findingOf,
  held,
  journalNode,
  journalNodes,
  nameNode,
  nameless,
  nn2,
  silent,
  tell,
  testSituations,
  told,
  well,
  without,
} from '../../../../test/status-fixtures.ts'

testSituations({
  'two of three JournalNodes are down': {
    differs: { journalNodes: [1, 2, 3].map(id => journalNode(id, id === 1 ? tell(held) : silent)) },
    outcome: 'notReady',
    says: `nn1 is active, but may be unable to write. No standby can take over: no answer from 2 of 3 JournalNodes`,
    finding: 'critical journal-majority JournalNodes',
    advice: /^if ss -ltn .* start them: systemctl start baton-journalnode on jn2/,
    never: /fail over before that: .* both would shut down/,
  },
  'one JournalNode is down': {
    differs: { journalNodes: [...journalNodes.slice(1), journalNode(1, silent)] },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning journalnode-down jn1.example.com:8485',
  },
  'one JournalNode has no data': {
    differs: { journalNodes: [...journalNodes.slice(1), journalNode(1, tell(null))] },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning journalnode-down jn1.example.com:8485',
  },
  'one JournalNode is behind': {
    differs: {
      journalNodes: [...journalNodes.slice(1), journalNode(1, tell({ ...held, isBehind: true }))],
    },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning journalnode-behind jn1.example.com:8485',
  },
  'a JournalNode gets no new Kerberos tickets': {
    differs: {
      journalNodes: [
        ...journalNodes.slice(1),
        journalNode(1, tell({ ...held, areTicketsOverdue: true })),
      ],
    },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning tickets-overdue jn1.example.com:8485',
  },
  'the open segment of a JournalNode was overwritten': {
    differs: {
      journalNodes: [
        ...journalNodes.slice(1),
        journalNode(1, tell({ ...held, faults: ['overwritten'] })),
      ],
    },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning journalnode-overwritten jn1.example.com:8485',
  },
  'a JournalNode has kept committed edits that the log has lost': {
    differs: {
      journalNodes: [
        ...journalNodes.slice(1),
        journalNode(1, tell({ ...held, conflictFileCount: 1 })),
      ],
    },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning journalnode-kept-lost-edits jn1.example.com:8485',
    never: /its old name back/,
  },
  'two JournalNodes have finalized different segments for the same txids': {
    differs: {
      journalNodes: [
        journalNode(1, tell({ ...held, conflict: { own: '1-9', peer: 'jn2', ofPeer: '1-3' } })),
        journalNode(2, tell({ ...held, conflict: { own: '1-3', peer: 'jn1', ofPeer: '1-9' } })),
        journalNodes[2],
      ],
    },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning journalnode-segments-conflict jn1.example.com:8485',
  },
  'the web port of a JournalNode trusts user names': {
    differs: {
      journalNodes: [
        ...journalNodes.slice(1),
        journalNode(1, tell({ ...held, isWebUnprotected: true })),
      ],
    },
    outcome: 'ready',
    says: SERVES,
    finding: 'warning journalnode-web-unprotected jn1.example.com:8485',
  },
})

test('JournalNodes whose names do not resolve here are not called down', () => {
  const unnamed = [1, 2, 3].map(id => journalNode(id, nameless.answer))
  const { verdict, findings } = buildStatus({ ...well, journalNodes: unnamed })
  expect(verdict.serving).toBe('nn1 is active, but may be unable to write')
  expect(findings.map(({ remedy }) => remedy).join('\n')).not.toMatch(/^start them/m)
})

test('a JournalNode without data is not called missing', () => {
  const [found] = buildStatus({
    ...well,
    journalNodes: without(journalNodes, 0, tell(null)),
  }).findings
  expect(found?.why).toMatch(/^this JournalNode answers, but has no data yet/)
})

test('a journal that cannot be opened is moved away only if the other JournalNodes are a majority', () => {
  const damaged = journalNode(1, { kind: 'silent', cause: 'outOfService', why: 'VERSION is empty' })
  const remedyWith = second =>
    buildStatus({ ...well, journalNodes: [damaged, second, journalNodes[2]] }).findings[0].remedy
  expect(remedyWith(journalNodes[1])).toMatch(
    /damaged .*, move the directory .* Then systemctl restart/,
  )
  expect(remedyWith(journalNode(2, silent))).toMatch(/VERSION is empty.* backup, move nothing/)
})

test('a JournalNode that rejects the ticket gets advice on its keytab, not on its journal', () => {
  const rejecting = journalNode(1, { kind: 'silent', cause: 'rejectsTicket', why: 'it rejects' })
  const [finding] = buildStatus({ ...well, journalNodes: journalNodes.with(0, rejecting) }).findings
  expect(finding.remedy).toContain('tests its keytab')
  expect(finding.why + finding.remedy).not.toContain('journal')
})

test('a conflict of segments is named, and no failover is promised without controllers', () => {
  const why = 'A and B both hold txid 3'
  const refusing = journalNode(1, { kind: 'silent', cause: 'outOfService', why })
  const restarted = journalNode(2, tell({ ...journalNodes[1].answer.value, faults: ['restarted'] }))
  const { findings, verdict } = buildStatus({
    ...well,
    election: undefined,
    journalNodes: [refusing, restarted, journalNodes[2]],
  })
  expect(findings[0].why).toContain(`${refusing.address} cannot use its journal (${why})`)
  expect(findings[0].remedy).toContain('Only if a file is damaged or was restored from a backup')
  expect(verdict.text).toBe('nn1 is active, but cannot write. nn2 can take over, by hand')
})

test('missing edits are in the headline, and have one finding that describes them once', () => {
  const failure = { ...FAILURE, kind: 'missingEdits', unfenced: null, reason: 'Edits 5 to 9' }
  const { verdict, findings } = buildStatus({
    ...well,
    nameNodes: ['nn1', 'nn2'].map(id => nameNode(id, 'standby', told(id, { failure }))),
    journalNodes: [...journalNodes.slice(1), journalNode(1, tell({ ...held, isBehind: true }))],
  })
  expect(verdict.serving).toMatch(/^NO NameNode is active: committed edits are missing/)
  const texts = listCauses(findings).flatMap(({ why, remedy, facts = [] }) => [
    why,
    remedy,
    ...facts.map(({ text }) => text),
  ])
  expect(texts.filter(text => text.includes(failure.reason))).toHaveLength(1)
  expect(findings.map(({ rule }) => rule)).not.toContain('journalnode-behind')
})

test('status promises no writes to a JournalNode that is behind while no NameNode is active', () => {
  const found = findingOf('journalnode-behind', {
    nameNodes: [nameNode('nn1', 'standby'), nn2],
    journalNodes: [...journalNodes.slice(1), journalNode(1, tell({ ...held, isBehind: true }))],
  })
  expect(found?.remedy).toMatch(/^wait until a NameNode is active/)
})
