import { named } from '@baton/diagnosis/findings'
import { expect, test } from 'vitest'
import { renderBrief } from './render-brief.ts'

const LONG = 'word '.repeat(80)
const QUOTE = { place: '/log', time: 'now', message: LONG, exception: LONG, rootCause: LONG }
const about = (kind, id) => named([{ kind, id }])
const DOWN = {
  rule: 'namenode-down',
  severity: 'error',
  ...about('namenode', 'nn2'),
  why: 'it is down',
  remedy: 'start it',
}
const STANDING = {
  ...DOWN,
  rule: 'fences-nothing',
  severity: 'warning',
  ...about('fencing', 'nn1'),
}

function screen(...findings) {
  const node = { state: 'active', isHealthy: true, controller: { isAlive: true } }
  const status = {
    ...{ nameservice: 'c', verdict: { text: 'the verdict' }, findings, actions: [] },
    nameNodes: ['nn1', 'nn2'].map(id => ({ id, ...node })),
    journalNodes: [9, 9, null].map(lastTxid => ({ lastTxid, faults: [] })),
    coordinationServers: [],
  }
  return renderBrief([status], { columns: 100 })
}

test('a fault with a long log fits one screen, and the rest shrinks to two lines', () => {
  const logs = [
    {
      daemon: 'nn2',
      ...about('namenode', 'nn2'),
      quotes: [QUOTE, { ...QUOTE }],
      read: [],
      unread: [],
    },
  ]
  const lines = screen({ ...DOWN, logs }, STANDING)
  expect(lines.length).toBeLessThanOrEqual(24)
  expect(lines.slice(0, 4)).toEqual([
    'c: the verdict',
    'ERROR nn2: it is down',
    '  -> start it',
    '  nn2: from /log',
  ])
  expect(lines.slice(-2)).toEqual([
    'no fault found in: nn1 (active), 2 of 2 controllers, 2 of 3 JournalNodes',
    '--verbose shows every daemon, and advice on fencing of nn1',
  ])
})

test.each([
  ['its NameNode', about('namenode', 'nn1'), 600_000, true],
  ['the nameservice', about('nameservice', 'c'), 600_000, true],
  ['another NameNode', about('namenode', 'nn2'), 600_000, false],
  ['a JournalNode', about('journalnode', 'j1:8485'), 600_000, false],
  ['a JournalNode, just after the action', about('journalnode', 'j1:8485'), 10_000, true],
])('a fault of %s decides whether an automatic action is shown', (_, subject, atMs, isShown) => {
  const status = {
    ...{ nameservice: 'c', verdict: { text: 'the verdict' }, findings: [{ ...DOWN, ...subject }] },
    ...{ nameNodes: [], journalNodes: [], coordinationServers: [], atMs },
    actions: [{ kind: 'kill', atMs: 0, namenodeId: 'nn1', text: 'nn1 was killed' }],
  }
  const shows = one => renderBrief([one], { columns: 100 }).join().includes('nn1 was killed')
  expect(shows(status)).toBe(isShown)
  const afterLaterFailover = [{ id: 'nn2', controller: { lock: { sinceMs: 300_000 } } }]
  expect(shows({ ...status, atMs: 600_000, nameNodes: afterLaterFailover })).toBe(false)
})

test('an unreadable journal is mentioned once', () => {
  const findings = ['nn1', 'nn2'].map(id => {
    const unread = [{ place: `journalctl -u ${id}`, why: 'no right', isJournal: true }]
    const own = about('namenode', id)
    return { ...DOWN, ...own, logs: [{ daemon: id, ...own, quotes: [], read: [], unread }] }
  })
  expect(screen(...findings).filter(line => line.includes('journalctl'))).toHaveLength(1)
})

test.each([
  ['nobody', 2],
  ['perhaps', 2],
  ['unfenced', 2],
  ['covered', 0],
])('the forecast %s appears for %i of a faulty and a healthy nameservice', (outcome, count) => {
  const statuses = [[DOWN], []].map(findings => ({
    ...{ nameservice: 'c', verdict: { text: 'the verdict' }, findings, actions: [] },
    ...{ journalNodes: [], coordinationServers: [], hostLoss: { outcome, text: 'the forecast' } },
    nameNodes: [{ id: 'nn1', state: 'active', controller: null }],
  }))
  const forecast = 'if the host of nn1 loses power or network: the forecast'
  expect(renderBrief(statuses, { columns: 100 }).filter(line => line === forecast)).toHaveLength(
    count,
  )
})

test('the short form keeps the remedy and the assumptions of a forecast', () => {
  const status = {
    ...{ nameservice: 'c', verdict: { text: 'the verdict' }, findings: [DOWN], actions: [] },
    ...{ journalNodes: [], coordinationServers: [], nameNodes: [] },
    hostLoss: { text: 'the forecast', remedy: 'The step.', assumptions: ['The scope.'] },
  }
  expect(renderBrief([status], { columns: 100 }).join('\n')).toContain(
    'the forecast\n  -> The step.\nThe scope.',
  )
})

test('the logs of an outage follow the advice on its cause', () => {
  const logs = [{ daemon: 'controller', about: 'c', quotes: [QUOTE], read: [], unread: [] }]
  const outage = { ...DOWN, rule: 'no-active', severity: 'critical', about: 'c', logs }
  const cause = { ...DOWN, severity: 'critical', remedy: 'free some space' }
  expect(screen(outage, cause).slice(4, 6)).toEqual([
    '  -> free some space',
    '  controller: from /log',
  ])
})
