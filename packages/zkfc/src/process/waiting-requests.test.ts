import { expect, test } from 'vitest'
import { hasUnreadBytes } from './waiting-requests.ts'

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
    expect(hasUnreadBytes(table, [8020])).toBe(isWaiting)
  },
)
