import { expect, test } from 'vitest'
import { listCauses, named } from '../../findings.ts'
import { findLogSubjects } from './log-subjects.ts'

const answer = { kind: 'answered', value: null }
const node = (id, host) => ({
  id,
  address: `${host}:8020`,
  status: answer,
  controller: { address: `${host}:8019`, answer },
  safeMode: { kind: 'answered', value: '' },
  dataNodes: { heardCount: 3, liveCount: 3 },
})
const FACTS = {
  nameservice: 'c',
  nameNodes: [node('nn1', 'here'), node('nn2', 'there')],
  journalNodes: [
    { address: 'here:8485', answer },
    { address: 'there:8485', answer },
  ],
  coordinationServers: [
    { address: 'here:2181', answer },
    { address: 'there:2181', answer },
  ],
  hosts: [
    { names: ['here'], isLocal: true },
    { names: ['there'], isLocal: false },
  ],
}

const about = (kind, ...ids) => named((ids.length > 0 ? ids : [null]).map(id => ({ kind, id })))
const subjectsOf = (finding, facts = {}) =>
  findLogSubjects({ ...FACTS, ...facts }, { severity: 'error', ...finding })
const show = subjects => subjects.map(({ daemon, host }) => `${daemon}@${host}`).join(' ')

test.each([
  ['namenode-down', about('namenode', 'nn2'), 'namenode@there'],
  ['controller-down', about('zkfc', 'nn1'), 'zkfc@here'],
  ['journalnode-down', about('journalnode', 'here:8485'), 'journalnode@here'],
  ['coordination-down', about('server'), 'server@here server@there'],
  [
    'two-active',
    about('namenode', 'nn1', 'nn2'),
    'namenode@here zkfc@here namenode@there zkfc@there',
  ],
  ['fencing-failed', about('fencing', 'nn2'), 'zkfc@here', 'nn2'],
  ['nothing-answers', about('thisHost'), 'namenode@here zkfc@here journalnode@here server@here'],
  ['checkpoint-overdue', about('namenode', 'nn1'), 'namenode@there'],
  ['namenode-not-supervised', about('namenode', 'nn1'), ''],
  ['loopback', about('host', 'nn1'), ''],
])('the finding %s has the logs of its subjects', (rule, subjects, expected, fencingOf) => {
  expect(show(subjectsOf({ rule, ...subjects, fencingOf }))).toBe(expected)
})

test("a NameNode without DataNodes also has the log of this host's DataNode", () => {
  const nameNodes = [{ ...node('nn2', 'there'), dataNodes: { heardCount: 0, liveCount: 0 } }]
  const subjects = subjectsOf({ rule: 'not-ready', ...about('namenode', 'nn2') }, { nameNodes })
  expect(show(subjects)).toBe('namenode@there datanode@this host')
})

test("a standby's log is quoted if only the web port of the active NameNode is silent", () => {
  const tell = value => ({ kind: 'answered', value })
  const noWeb = { kind: 'withheld', cause: 'noWeb' }
  const quoted = (host, lastTxid) => {
    const nameNodes = [
      { ...node('nn1', host), status: tell({ state: 'standby' }), lastTxid },
      { ...node('nn2', 'there'), status: tell({ state: 'active' }), lastTxid: noWeb },
    ]
    return show(
      subjectsOf(
        { rule: 'not-told', severity: 'notice', ...about('namenode', 'nn2') },
        { nameNodes },
      ),
    )
  }
  expect(quoted('here', tell(7))).toBe('namenode@here')
  expect(quoted('here', noWeb)).toBe('')
  expect(quoted('elsewhere', tell(7))).toBe('')
})

test('two daemons of one kind on this host are not distinct', () => {
  const journalNodes = [
    { address: 'here:8485', answer },
    { address: 'here:8486', answer },
  ]
  const subjects = subjectsOf(
    { rule: 'journalnode-down', ...about('journalnode', 'here:8486') },
    { journalNodes },
  )
  expect(subjects).toMatchObject([{ port: 8486, isLocal: true, isDistinct: false }])
})

test('a screen shows each log once, also that of a hidden consequence', () => {
  const logs = [{ ...about('namenode', 'nn1'), unread: [] }]
  const cause = { rule: 'host-stopped', ...about('host', 'here') }
  const shown = listCauses([
    { ...cause, severity: 'error' },
    {
      rule: 'namenode-down',
      ...about('namenode', 'nn1'),
      severity: 'error',
      causedBy: cause,
      logs,
    },
    { rule: 'no-active', ...about('nameservice', 'c'), severity: 'error', logs },
  ])
  expect(shown.map(one => one.logs)).toEqual([logs, []])
  const subjects = [about('nameservice', 'c'), about('namenode', 'nn1')]
  const both = listCauses(subjects.map(one => ({ rule: 'frozen', ...one, logs })))
  expect(both.map(one => one.logs)).toEqual([[], logs])
})
