import { expect, test } from 'vitest'
import { isOwnConnection } from './connection-owner.ts'

const [CLIENT, SERVER] = ['0500000A:C350', '0500000A:1F53']
const MAPPED = '0000000000000000FFFF0000'
const IPV6 = '000000FD000000000000000005000000'

/** Asks about a connection from port 50000 to 8019, as the account 1000, in a table with one line. */
function ask(host: string, ends: string, { state = '01', uid = 0, inode = 7 }) {
  const line = `   3: ${ends} ${state} 00000000:00000000 00:00000000 00000000 ${uid} 0 ${inode} 1\n`
  const proc = { readNow: () => 'Uid:\t1000\t1000\t1000\t1000\n', pieces: () => [line] }
  return isOwnConnection(proc, { host, port: 50_000 }, { host, port: 8019 })
}

test.each([
  ["root's socket", '10.0.0.5', `${CLIENT} ${SERVER}`, {}, true],
  ["this account's socket", '10.0.0.5', `${CLIENT} ${SERVER}`, { uid: 1000 }, true],
  ['a socket for both protocols', '10.0.0.5', `${MAPPED}${CLIENT} ${MAPPED}${SERVER}`, {}, true],
  ['an IPv6 socket', 'fd00::5', `${IPV6}:C350 ${IPV6}:1F53`, {}, true],
  ["another account's socket", '10.0.0.5', `${CLIENT} ${SERVER}`, { uid: 1001 }, false],
  ["the controller's own end", '10.0.0.5', `${SERVER} ${CLIENT}`, {}, false],
  ['the same ports towards another host', '10.0.0.5', `${CLIENT} 0600000A:1F53`, {}, false],
  ['a closed socket', '10.0.0.5', `${CLIENT} ${SERVER}`, { state: '05', inode: 0 }, false],
])('who has opened a connection, judged by %s', async (_, host, ends, socket, isOwn) => {
  expect(await ask(host, ends, socket)).toBe(isOwn)
})
