import { NetworkError } from '@baton/runtime'
import { nodeClock } from '@baton/runtime/node'
import { expect, test } from 'vitest'
import { ProcessScan } from './local-processes.ts'
import { NameNodeProcess } from './name-node-process.ts'

const [OWN, PUBLIC, THIRD] = ['0500000A', '057100CB', '0600000A']
const HEALTH = {
  local: { host: '10.0.0.5', port: 50_000 },
  remote: { host: '203.0.113.5', port: 8020 },
}
const hex = port => port.toString(16).padStart(4, '0')
const end = (peer, port, state = '01') => `${OWN}:${hex(8020)} ${peer}:${hex(port)} ${state}`

/**
 * Returns the pid that the controller records if process 7 listens at the NameNode's port.
 * `arrives` gives the socket that this host gets for a connection from a source port, if any.
 */
async function recordedPid(arrives, others = []) {
  const sockets = [...others, arrives(HEALTH.local.port)]
  const toLine = socket => `  1: ${socket} 00000000:00000000 00:00000000 00000000 0 0 7 1\n`
  const scan = new ProcessScan({ pieces: () => sockets.filter(Boolean).map(toLine) })
  let [port, openCount, pid] = [HEALTH.local.port, 0, undefined]
  const connect = async () => {
    sockets.push(arrives(++port))
    openCount += 1
    return { local: { port }, close: () => (openCount -= 1) }
  }
  await new NameNodeProcess({
    runtime: { clock: nodeClock, network: { connect, resolve: async host => [host] } },
    localProcesses: { peerPorts: scan.peerPorts.bind(scan), listener: async () => ({ pid: 7 }) },
    nameNode: { sharesHost: async () => false, healthEnds: HEALTH },
    step: ({ identity }) => (pid = identity?.pid),
  }).record(1)
  expect(openCount).toBe(0)
  return pid
}

test.each([
  ['this host translates the destination', port => end(OWN, port)],
  ['a router translates both addresses', port => end(PUBLIC, port)],
  ['a handshake is not complete yet', port => end(PUBLIC, port, port > 50_000 ? '03' : '01')],
])('a NameNode behind a translated address is found if %s', async (_, arrives) => {
  expect(await recordedPid(arrives)).toBe(7)
})

test.each([
  ['the connections lead to another host', () => undefined],
  ['the translation changes the source ports', port => end(PUBLIC, port - 10_000)],
  ['a third host uses the same source ports', port => end(THIRD, port)],
  ['only the later connections return', port => port > 50_000 && end(OWN, port)],
  ['only some connections return', port => port % 2 === 0 && end(OWN, port)],
  [
    "the NameNode's real host already uses the same source ports",
    () => undefined,
    [0, 1, 2, 3].map(count => end(PUBLIC, 50_000 + count)),
  ],
])('a process at the same port is not taken for the NameNode if %s', async (_, arrives, others) => {
  expect(await recordedPid(arrives, others)).toBeUndefined()
})

test('a process is not taken for the NameNode if no further connection can be opened', async () => {
  const arrives = port => {
    if (port > 50_000) throw new NetworkError('ECONNREFUSED', 'refused')
    return end(OWN, port)
  }
  expect(await recordedPid(arrives)).toBeUndefined()
})
