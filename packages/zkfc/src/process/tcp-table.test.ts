import { expect, test } from 'vitest'
import {
  countJournalConnections,
  hasAbandonedCalls,
  hasUnreadBytes,
  parseTcpTable,
  unreadOrLeadingTo,
} from './tcp-table.ts'

const MAPPED = '0000000000000000FFFF0000'

test.each([
  ['unread bytes from another host', '010200C0:1F54 020200C0:D431 01 00000000:0000004E', true],
  [
    'unread bytes from another host over IPv6',
    `${MAPPED}010200C0:1F54 ${MAPPED}020200C0:D431 01 0:4E`,
    true,
  ],
  ['an idle connection', '010200C0:1F54 020200C0:D431 01 0000004E:00000000', false],
  ['a connection from this host', '010200C0:1F54 010200C0:D431 01 00000000:0000004E', false],
  ['a connection from loopback', '0101007F:1F54 0100007F:D431 01 00000000:0000004E', false],
  ['a client that has disconnected', '010200C0:1F54 020200C0:D431 08 00000000:0000004E', false],
  ['a connection to another port', '010200C0:0016 020200C0:D431 01 00000000:0000004E', false],
])(
  'a socket counts as a waiting client only if it has unread data from another host: %s',
  (_, socket, isWaiting) => {
    const table = `  sl  local_address rem_address   st tx_queue rx_queue\n   0: ${socket} 00:0\n`
    expect(hasUnreadBytes(parseTcpTable(table, unreadOrLeadingTo([])), [8020])).toBe(isWaiting)
  },
)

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
  const sockets = parseTcpTable(`0: 010200C0:1F54 020200C0:D431 ${state}`)
  expect(hasAbandonedCalls(sockets, [8020])).toBe(is)
})
