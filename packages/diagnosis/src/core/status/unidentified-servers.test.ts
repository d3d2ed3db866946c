import { expect, test } from 'vitest'
import { NO_ANSWER, REFUSED } from '../facts/facts.ts'
import { buildStatus } from './verdict/status.ts'

const tell = value => ({ kind: 'answered', value })
const electionOf = isFormatted => tell({ isFormatted, pauses: [] })
const serverOf = (n, status = REFUSED) => ({
  ...{ id: `r${n}`, host: `h${n}`, address: `h${n}:8888`, status },
  ...{ health: REFUSED, lastTxid: REFUSED, safeMode: REFUSED },
  fencing: { methods: ['sshfence'], mistakes: [], failures: tell([]) },
  controller: { address: `h${n}:8019`, answer: REFUSED },
})
const statusOf = (more = {}) =>
  buildStatus({
    ...{ nameservice: 'fed', atMs: 0, misconfigured: '', mayBeRouters: true },
    ...{ sessionTimeoutMs: 10_000, healthTimeoutMs: 45_000 },
    nameNodes: [serverOf(1), serverOf(2)],
    election: electionOf(false),
    coordinationServers: [{ address: 'h3:2181', answer: tell({ mode: 'leader', zxid: '0x9' }) }],
    ...more,
  })

test('silent servers that may be Routers are an outage, without advice for NameNodes', () => {
  const { verdict, findings } = statusOf()
  expect(verdict.outcome).toBe('noneActive')
  expect(findings.map(({ rule }) => rule)).toEqual(['unidentified-servers'])
})

test('a host that gets no answer at all still cannot tell', () => {
  const coordinationServers = [{ address: 'h3:2181', answer: NO_ANSWER }]
  expect(statusOf({ election: NO_ANSWER, coordinationServers }).verdict.outcome).toBe('cannotTell')
})

test.each([
  ['the files show NameNodes', { mayBeRouters: false }],
  ['the controllers have a znode', { election: electionOf(true) }],
  ['one of them was active', { lastActive: { namenodeId: 'r1', untilMs: 0, precision: 'exact' } }],
  ['one of them answers', { nameNodes: [serverOf(1), serverOf(2, tell({ state: 'standby' }))] }],
])('the servers are judged as NameNodes if %s', (_, more) => {
  expect(statusOf(more).findings.map(({ rule }) => rule)).toContain('no-active')
})
