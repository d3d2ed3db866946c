import { expect, test } from 'vitest'
import { parseTcpTable, unreadOrLeadingTo } from '@baton/runtime/proc/tcp-table'
import { countJournalConnections, hasAbandonedCalls } from './tcp-table.ts'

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
  ['a request and a close', '08 0:4E', [8020, 8021]],
  ['a close after the request was read', '08 0:1', [8020]],
  ['a request whose close may be lost', '01 0:4E', [8020]],
  ['an idle connection', '01 0:0', []],
  ['a listener with a backlog', '0A 0:3', []],
])('an abandoned call is recognized by its port and its socket: %s', (_, state, ports) => {
  const counts = (port: number): boolean => {
    const line = `0: 010200C0:${port.toString(16)} 020200C0:D431 ${state}`
    const sockets = parseTcpTable(line, unreadOrLeadingTo([]))
    return hasAbandonedCalls(sockets, { ofClients: [8020], others: [8021] })
  }
  expect([8020, 8021, 8022].filter(counts)).toEqual(ports)
})
