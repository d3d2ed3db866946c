import { expect, test } from 'vitest'
import {
  countJournalConnections,
  hasAbandonedCalls,
  parseTcpTable,
  unreadOrLeadingTo,
} from './tcp-table.ts'

test.each([
  ['an idle connection', ['01 0:0'], 0, 0, 1],
  ['bytes that are not acknowledged', ['01 9C:0'], 1, 1, 0],
  ['an attempt to connect', ['02 1:0'], 1, 1, 0],
  ['an unread answer', ['01 0:20'], 1, 0, 1],
  ['a connection that the JournalNode has closed', ['08 0:1'], 0, 1, 0],
  ['an idle connection beside a stuck one', ['01 0:0', '01 9C:0'], 1, 1, 0],
])(
  'a JournalNode is counted by its connections: %s',
  (_, states, busyCount, stuckCount, deliveredCount) => {
    const lines = states.map((state, at) => `${at}: 010200C0:D43${at} 020200C0:2125 ${state}`)
    const sockets = parseTcpTable(lines.join('\n'))
    expect(countJournalConnections(sockets)).toEqual({ busyCount, stuckCount, deliveredCount })
  },
)

test.each([
  ['08 0:4E', true],
  ['08 0:1', false],
  ['01 0:4E', false],
])('only a closed connection with an unread request is an abandoned call: %s', (state, is) => {
  const sockets = parseTcpTable(`0: 010200C0:1F54 020200C0:D431 ${state}`, unreadOrLeadingTo([]))
  expect(hasAbandonedCalls(sockets, [8020])).toBe(is)
})
