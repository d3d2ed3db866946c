/** A healthy nameservice, and the pieces from which the tests of the rules build sick ones. */
import { expect, test } from 'vitest'
import type { ControllerReport } from '@baton/zkfc'
import { completeReport } from './controller-report.ts'
import { listCauses } from '../src/core/findings.ts'
import {
  REFUSED,
  type Answer,
  type NameNodeFacts,
  type NameserviceFacts,
} from '../src/core/facts/facts.ts'
import { takeoverBy } from '../src/core/standing/readiness.ts'
import { buildStatus as buildFromAnswers } from '../src/core/status/verdict/status.ts'
import { asPiped } from '../../runtime/test/as-piped.ts'

/** Lets each of Baton's controllers that has no answer yet confirm what the facts show. */
export function buildStatus(facts: NameserviceFacts) {
  const nameNodes = facts.nameNodes.map(node => {
    const { controller } = node
    if (controller?.answer.kind !== 'answered' || !controller.answer.value) return node
    const answer = tell(
      completeReport({ ...controller.answer.value, ...MEETS, health: { state: 'healthy' } }),
    )
    const seen = takeoverBy({ ...node, controller: { ...controller, answer } }, facts)
    const takeover = seen && { ...seen, isConfirmed: true, unreached: [] }
    return { ...node, controller: { takeover, ...controller } }
  })
  return asPiped(buildFromAnswers({ ...facts, nameNodes }))
}

export const tell = <T>(value: T): Answer<T> => ({ kind: 'answered', value })
export const silent: Answer<never> = REFUSED
export const withheld: Answer<never> = {
  kind: 'withheld',
  cause: 'denied',
  why: 'Access denied for user alice',
}
export const SINCE = Date.parse('2026-12-21T03:00:00Z')

export const LEASE = { leaseMs: 4_000, quorum: 'jn1,jn2,jn3', problem: '', isFrozen: false }
export const activatedIn = (durationMs: number) => ({
  ok: true,
  steps: [{ name: 'activation', durationMs }],
})
export const REPORT = {
  lastFailover: activatedIn(200),
  ...{ atMs: SINCE, lease: LEASE },
  health: { state: 'notResponding' },
}
/** Builds a controller that answers with the given report. */
export function told(id: string, report: object): Pick<NameNodeFacts, 'controller'> {
  const answer = tell(completeReport({ ...REPORT, ...report }) as unknown as ControllerReport)
  return { controller: { address: `${id}.example.com:8019`, answer } }
}

export function nameNode(
  id: string,
  state: 'active' | 'standby',
  more: object = {},
): NameNodeFacts {
  return {
    id,
    address: `${id}.example.com:8020`,
    host: `${id}.example.com`,
    status: tell({ state, readyToBecomeActive: true }),
    health: tell(''),
    lastTxid: tell(100),
    safeMode: tell(''),
    ...told(id, { lease: { ...LEASE, problem: state === 'active' ? '' : null } }),
    fencing: { methods: ['sshfence'], mistakes: [], failures: tell([]) },
    ...more,
  }
}

export const nn1 = nameNode('nn1', 'active')
export const nn2 = nameNode('nn2', 'standby')
export const lock = {
  ...{ namenodeId: 'nn1', session: '0x1', sinceMs: SINCE },
  controllerAddress: 'nn1.example.com:8019',
}
export const election = { isFormatted: true, lock, breadcrumb: 'nn1', pauses: [] }
export const server = (id: number, answer: Answer<{ mode: string; zxid: string } | null>) => {
  return { address: `zk${id}.example.com:2181`, answer }
}
export const serving = [1, 2, 3].map(id => server(id, tell({ mode: 'follower', zxid: '0x9' })))
export const held = { lastTxid: 100, epoch: 2, isBehind: false }
export const journalNode = (id: number, answer: Answer<typeof held | null>) => {
  return { address: `jn${id}.example.com:8485`, answer }
}
export const journalNodes = [1, 2, 3].map(id => journalNode(id, tell(held)))

export const well: NameserviceFacts = {
  nameservice: 'mycluster',
  atMs: SINCE,
  adviceOnRights: 'ask as hdfs',
  nameNodes: [nn1, nn2],
  election: tell(election),
  misconfigured: '',
  coordinationServers: serving,
  journalNodes,
  sessionTimeoutMs: 10_000,
  healthTimeoutMs: 45_000,
  deleteBreadcrumbCommand: 'DELETE',
}

export const unready = {
  status: tell({ state: 'standby', readyToBecomeActive: false, notReadyReason: 'safemode' }),
}
export const HOST_OFF = { method: 'shell(host-off.sh)', outcome: 'proven' }
/**
 * Builds the report of nn2's controller, with the given results of its fencing dry runs against
 * nn1.
 */
export const provenBy = (...proofs: readonly object[]): object => {
  const common = { namenodeId: 'nn1', method: 'sshfence', text: 'it may', isOld: false }
  const fencingProofs = proofs.map(proof => {
    return { ...common, outcome: 'proven', atMs: SINCE - 120_000, ...proof }
  })
  return told('nn2', { fencingProofs })
}
export const noController = { controller: { address: 'nn2.example.com:8019', answer: silent } }
export const notTried = { methods: ['sshfence'], mistakes: [], failures: withheld }

export const pause = {
  reason: 'disks',
  owner: 'hdfs at admin',
  sinceMs: SINCE,
  untilMs: SINCE + 3_600_000,
}
export const knows = (id: string, ...pauses: object[]) => told(id, { pauses })

interface Situation {
  readonly differs: Partial<NameserviceFacts>
  readonly outcome: string
  /** The expected text of the verdict. */
  readonly says: string
  /**
   * The most severe problem expected, as its severity, rule name and component, joined by spaces.
   */
  readonly finding: string
  /**
   * Patterns that the status must match: one for its advice, and one for its warning of what not to
   * do.
   */
  readonly advice?: RegExp
  readonly never?: RegExp
}

export const SERVES = 'nn1 is active. nn2 can take over'
export const nobody = (why: string): string => `nn1 is active. No standby can take over: ${why}`
export const FORCE = /--forcemanual.*skip fencing/
export const down = (id: string, status = REFUSED) => nameNode(id, 'standby', { status })
export const FAILURE = {
  ...{ sinceMs: SINCE - 180_000, triedCount: 5, kind: 'unfenced', unfenced: 'nn1' },
  ...{ reason: 'Unable to fence mycluster/nn1: sshfence: no route to host', output: '' },
}
export const MEETS = { role: 'standby', session: { state: 'connected' } }

/** Defines a test of the verdict and the first finding for each situation. */
export function testSituations(situations: Readonly<Record<string, Situation>>): void {
  test.each(Object.entries(situations))(
    'the status gives the right verdict and advice when %s',
    (_name, { differs, outcome, says, finding, advice = /./, never }) => {
      const { verdict, findings } = buildStatus({ ...well, ...differs })
      const [first] = findings
      expect(verdict).toMatchObject({ outcome, text: says })
      expect(`${first?.severity} ${first?.rule} ${first?.about}`).toBe(finding)
      expect(first?.why).not.toBe('')
      expect(first?.remedy).toMatch(advice)
      if (never === undefined) expect(first?.never).toBeUndefined()
      else expect(first?.never).toMatch(never)
    },
  )
}

export const without = (members, at, answer = silent) =>
  members.with(at, { ...members[at], answer })

/** Builds three hosts as host 1 sees them. All daemons of the hosts in `lost` give `answer`. */
export function seenFromFirstHost(lost: readonly number[], answer, differs = {}) {
  const lose = (members, change) =>
    members.map((one, at) => (lost.includes(at + 1) ? { ...one, ...change(one) } : one))
  const facts = {
    ...well,
    nameNodes: lose([nn1, nn2], ({ controller }) => ({
      status: answer,
      controller: { ...controller, answer },
    })),
    coordinationServers: lose(serving, () => ({ answer })),
    journalNodes: lose(journalNodes, () => ({ answer })),
    ...differs,
  }
  const hosts = [1, 2, 3].map(id => ({
    names: ['nn', 'zk', 'jn'].map(kind => `${kind}${id}.example.com`),
    isLocal: id === 1,
  }))
  const [plain, status] = [buildStatus(facts), buildStatus({ ...facts, hosts })]
  expect(status.verdict).toEqual(plain.verdict)
  const rules = status.findings.map(({ rule }) => rule)
  expect(rules).toEqual(expect.arrayContaining(plain.findings.map(({ rule }) => rule)))
  return {
    rules,
    status,
    shown: listCauses(status.findings),
    first: status.findings[0],
    advice: status.findings.map(({ remedy }) => remedy).join('\n'),
  }
}

export const JAVA = { implementation: 'java', version: null }
export const besideHadoop = (node: NameNodeFacts) => ({
  ...node,
  controller: { address: `${node.host}:8019`, answer: tell(null), software: JAVA },
})
export const findingOf = (name: string, facts: object) =>
  buildStatus({ ...well, ...facts }).findings.find(({ rule }) => rule === name)

export const reached = (heardCount: number) => ({ dataNodes: { liveCount: 3, heardCount } })
export const nameless = journalNode(3, { ...REFUSED, cause: 'unreachable', isUnknownHost: true })

export const safeModePause = { ...pause, namenodeId: 'nn1', cause: 'safeMode' }
export const knowing = nameNode('nn2', 'standby', knows('nn2', safeModePause))

export const STARTING = {
  safeMode: tell('Safe mode is ON. The reported blocks 0 needs additional 3 blocks'),
  dataNodes: { liveCount: 0, heardCount: 0 },
  ...unready,
}
