/* Adds each kind of adverse fact to various faults, and looks for it on the first screen. */
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { NO_ANSWER, REFUSED } from '../../../diagnosis/src/core/facts/facts.ts'
import { buildStatus } from '../../../diagnosis/src/core/status/verdict/status.ts'
import { asPiped } from '../../../runtime/test/as-piped.ts'
import { renderBrief } from './render-brief.ts'

const answered = value => ({ kind: 'answered', value })

function nameNode(number, state) {
  const report = {
    ...{ atMs: 0, pauses: [], problems: [], fencingProofs: [], retryAtMs: null, role: state },
    ...{ actions: [], silentNameNodes: [], places: [{ namenodeId: 'nn1' }, { namenodeId: 'nn2' }] },
    ...{
      health: { state: 'healthy', leftMs: null },
      session: { state: 'connected' },
      nameNode: { reported: state },
    },
    lease: { leaseMs: 4_000, quorum: 'jn', problem: '', isFrozen: false },
  }
  return {
    ...{ id: `nn${number}`, address: `host${number}:8020`, host: `host${number}` },
    status: answered({ state, readyToBecomeActive: true }),
    ...{ health: answered(''), lastTxid: answered(9), safeMode: answered('') },
    controller: { address: `host${number}:8019`, answer: answered(report) },
    fencing: { methods: ['sshfence'], mistakes: [], failures: answered([]) },
  }
}

/** Returns a healthy cluster as host2 sees it. */
function healthyCluster() {
  const members = (port, value) =>
    [1, 2, 3].map(id => ({
      address: `host${id}:${port}`,
      answer: answered(value),
      sharesHostWith: [`nn${id}`],
    }))
  const lock = { namenodeId: 'nn1', controllerAddress: 'host1:8019', sinceMs: 0 }
  return {
    ...{
      nameservice: 'c',
      atMs: 0,
      misconfigured: '',
      sessionTimeoutMs: 10_000,
      healthTimeoutMs: 45_000,
    },
    hosts: [1, 2, 3].map(id => ({ names: [`host${id}`], isLocal: id === 2 })),
    nameNodes: [nameNode(1, 'active'), nameNode(2, 'standby')],
    coordinationServers: members(2181, { mode: 'follower', zxid: '0x1' }),
    journalNodes: members(8485, { lastTxid: 9, epoch: 1, isBehind: false }),
    election: answered({ isFormatted: true, lock, breadcrumb: 'nn1', pauses: [] }),
  }
}

const reportOfStandby = ({ nameNodes }) => nameNodes[1].controller.answer.value

function loseActive({ nameNodes: [nn1], election }) {
  Object.assign(nn1, { status: REFUSED, controller: { ...nn1.controller, answer: REFUSED } })
  election.value.lock = undefined
}

/** Makes a daemon of host2 silent, and returns its address. */
function silence({ nameNodes: [, nn2], journalNodes, coordinationServers }, daemon) {
  if (daemon === 'namenode') return Object.assign(nn2, { status: NO_ANSWER }).address
  const members = {
    zkfc: nn2.controller,
    journalnode: journalNodes[1],
    server: coordinationServers[1],
  }
  return Object.assign(members[daemon], { answer: NO_ANSWER }).address
}

const FAULTS = {
  'the active is down': loseActive,
  'the active hangs': ({ nameNodes: [nn1] }) => (nn1.status = NO_ANSWER),
  'the active is in safe mode': ({ nameNodes: [nn1] }) =>
    (nn1.safeMode = answered('Safe mode is ON.')),
  'a JournalNode is down': ({ journalNodes }) => (journalNodes[0].answer = REFUSED),
  'a JournalNode hangs': ({ journalNodes }) => (journalNodes[2].answer = NO_ANSWER),
  'a server hangs': ({ coordinationServers }) => (coordinationServers[2].answer = NO_ANSWER),
}

const ownPort = more => (cluster, daemon) => {
  const process = { pid: 77, program: 'nc', ...more }
  cluster.portOwners = { [silence(cluster, daemon)]: { user: 'alice', process } }
}

/** The words that the screen must have, and how the fact is added. */
const FACTS = {
  'process 77 is suspended': ownPort({ fault: 'suspended' }),
  'belongs to process 77 (nc, user alice)': ownPort({ isForeign: true }),
  'the unit ours has failed (oom-kill)': (cluster, daemon) => {
    silence(cluster, daemon)
    cluster.setup = {
      units: { [daemon]: { name: 'ours', host: 'host2', state: 'failed', failure: 'oom-kill' } },
    }
  },
  'cannot resolve host3': ({ journalNodes }) => {
    journalNodes[2].answer = { ...NO_ANSWER, cause: 'unreachable', isUnknownHost: true }
  },
  noAuth: ({ nameNodes: [, nn2] }) => {
    nn2.controller.takeover = {
      isConfirmed: true,
      obstacles: [{ kind: 'election', text: 'noAuth' }],
    }
  },
  'its quota is used up': cluster => reportOfStandby(cluster).problems.push('its quota is used up'),
  'Your password has expired': cluster => {
    loseActive(cluster)
    reportOfStandby(cluster).failure = {
      ...{ kind: 'unfenced', unfenced: 'nn1', sinceMs: 0, triedCount: 1 },
      ...{ reason: 'exit code 1', output: 'Your password has expired' },
    }
  },
}

test.each(Object.keys(FACTS))('the first screen says "%s", whatever else is wrong', words => {
  const daemons = fc.constantFrom('namenode', 'zkfc', 'journalnode', 'server')
  const isShown = fc.property(fc.subarray(Object.keys(FAULTS)), daemons, (faults, daemon) => {
    const cluster = healthyCluster()
    for (const fault of faults) FAULTS[fault](cluster)
    FACTS[words](cluster, daemon)
    const lines = renderBrief([asPiped(buildStatus(cluster))], { columns: 100 })
    expect(lines.slice(0, 24).join(' ').replaceAll(/ +/g, ' ')).toContain(words)
    if (faults.length === 0) expect(lines.length).toBeLessThanOrEqual(24)
  })
  fc.assert(isShown, { seed: 1, numRuns: 60 })
})

test('a suspended NameNode is continued only if its controller knows it as a standby', () => {
  const cluster = healthyCluster()
  const advice = () => buildStatus(cluster).findings.find(({ about }) => about === 'nn2').remedy
  ownPort({ fault: 'suspended' })(cluster, 'namenode')
  reportOfStandby(cluster).health.leftMs = 9_000
  expect(advice()).toContain('kill -CONT 77')
  silence(cluster, 'zkfc')
  expect(advice()).toContain('kill -9 77')
})

test('a unit that cannot get its port is restarted only after the process that has it', () => {
  const cluster = healthyCluster()
  ownPort({ program: 'java' })(cluster, 'journalnode')
  cluster.setup = { units: { journalnode: { name: 'ours', host: 'host2', state: 'restarting' } } }
  expect(buildStatus(cluster).findings[0].remedy).toMatch(/kill -9 77.*systemctl restart ours/)
})
