import { expect, test } from 'vitest'
import { REFUSED } from './facts.ts'
import { buildStatus } from './status.ts'

const tell = value => ({ kind: 'answered', value })
const DENIED = { kind: 'withheld', cause: 'denied', why: 'access denied' }
const WORKING = {
  zk: tell({ mode: 'follower', zxid: '0x9' }),
  jn: tell({ lastTxid: 9, epoch: 2, isBehind: false }),
}

function nameNode(at) {
  const lease = { leaseMs: 4_000, quorum: 'same', problem: at === 1 ? '' : null }
  const report = { pauses: [], problems: [], fencingProofs: [], lease, health: {} }
  const takeover = { isPossible: true, isConfirmed: true, obstacles: [] }
  return {
    ...{ id: `nn${at}`, address: `nn-${at}:1`, host: `nn-${at}` },
    status: tell({ state: at === 1 ? 'active' : 'standby', readyToBecomeActive: true }),
    ...{ health: tell(''), lastTxid: tell(9), safeMode: tell('') },
    controller: { address: `nn-${at}:2`, answer: tell(report), takeover },
    fencing: { methods: ['sshfence'], mistakes: [], failures: tell([]) },
  }
}

/** In `states`, a member works (+), is down (-) or denies the caller (?). The first is beside nn1. */
function members(kind, states, isApart = false) {
  return [...states].map((state, at) => ({
    address: `${kind}-${at + 1}:1`,
    answer: { '+': WORKING[kind], '-': REFUSED, '?': DENIED }[state],
    sharesHostWith: isApart ? [] : [`nn${at + 1}`],
  }))
}

function status({ zk = '+++', jn = '+++', isApart = false, ...more }) {
  const lock = { namenodeId: 'nn1', session: '0x1', sinceMs: 0, controllerAddress: 'nn-1:2' }
  return buildStatus({
    ...{ nameservice: 'c', atMs: 0, misconfigured: '', sessionTimeoutMs: 10_000 },
    nameNodes: [1, 2].map(nameNode),
    election: tell({ isFormatted: true, lock, breadcrumb: 'nn1', pauses: [] }),
    coordinationServers: members('zk', zk, isApart),
    journalNodes: members('jn', jn, isApart),
    ...more,
  })
}

const outcomes = ({ verdict, hostLoss }) => `${verdict.outcome}/${hostLoss?.outcome ?? 'none'}`

test('the verdict and the forecast for servers and JournalNodes, beside the NameNodes or apart', () => {
  const rows = '+++ -++ +-+ ++- +-- ??? +?- ++ ++++ +++- ++++- +++-- -+++-'
    .split(' ')
    .map(states => {
      const cases = [false, true].flatMap(isApart => [
        { zk: states, isApart },
        { jn: states, isApart },
      ])
      return [states, ...cases.map(status).map(outcomes)].join(' ')
    })
  expect(rows).toMatchInlineSnapshot(`
    [
      "+++ ready/covered ready/covered ready/covered ready/covered",
      "-++ ready/covered ready/covered ready/covered ready/covered",
      "+-+ ready/nobody ready/nobody ready/covered ready/covered",
      "++- ready/nobody ready/nobody ready/covered ready/covered",
      "+-- ready/nobody notReady/none ready/covered notReady/none",
      "??? ready/covered ready/covered ready/covered ready/covered",
      "+?- ready/nobody ready/nobody ready/covered ready/covered",
      "++ ready/nobody ready/nobody ready/covered ready/covered",
      "++++ ready/covered ready/covered ready/covered ready/covered",
      "+++- ready/nobody ready/nobody ready/covered ready/covered",
      "++++- ready/covered ready/covered ready/covered ready/covered",
      "+++-- ready/nobody ready/nobody ready/covered ready/covered",
      "-+++- ready/covered ready/covered ready/covered ready/covered",
    ]
  `)
})
