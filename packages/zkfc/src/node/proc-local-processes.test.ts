import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { HAServiceProtocol, IpcClient } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { execa } from 'execa'
import { afterEach, expect, onTestFinished, test } from 'vitest'
import { createProcLocalProcesses } from './proc-local-processes.ts'

const LISTENER = `
const server = require('node:net').createServer()
server.listen(0, '127.0.0.1', () => process.send(server.address()))
`
let child
afterEach(() => child?.kill('SIGKILL'))

test('/proc identifies a real listening process and shows when it is gone', async () => {
  const processes = createProcLocalProcesses()
  child = execa(process.execPath, ['-e', LISTENER], { ipc: true, reject: false })
  const { port } = await child.getOneMessage()
  const identity = await processes.listener([port])
  if (!existsSync('/proc/net/tcp')) return expect(identity).toBeUndefined()
  expect(identity).toMatchObject({ pid: child.pid, ports: [port] })
  if (identity === undefined) return
  expect(await processes.gone(identity, [port])).toBe('alive')
  expect(processes.signal({ ...identity, startTicks: '1' }, 'kill')).toBe('gone')
  expect(processes.signal(identity, 'probe')).toBe('done')
  expect(processes.whyCannotFreeze(identity)).toBeUndefined()
  expect(processes.isStopped(identity)).toBe(false)
  expect(processes.signal(identity, 'stop')).toBe('done')
  await expect.poll(() => processes.isStopped(identity)).toBe(true)
  expect(await processes.gone(identity, [port])).toBe('alive')
  expect(processes.signal(identity, 'kill')).toBe('done')
  await child
  expect(processes.signal(identity, 'continue')).toBe('gone')
  expect(await processes.gone(identity, [port])).toBe('gone')
  expect(await processes.listener([port])).toBeUndefined()
})

test.each([
  ['Edit log tailer', true],
  ['java', false],
])('a process with a thread named "%s" counts as a standby: %s', async (name, isStandby) => {
  const processes = createProcLocalProcesses()
  const script = `process.title = '${name}'; ${LISTENER}`
  child = execa(process.execPath, ['-e', script], { ipc: true, reject: false })
  const identity = await processes.listener([(await child.getOneMessage()).port])
  expect(processes.isStandby(identity)).toBe(isStandby)
})

/** Listens, connects to the port in its argument, and then reads nothing, like a frozen NameNode. */
const FROZEN = `
const net = require('node:net')
const server = net.createServer().listen(0, '127.0.0.1', () => {
  for (let count = 0; count < 600; count++) require('node:fs').openSync('/dev/null')
  net.connect(Number(process.argv[1]), '127.0.0.1', () => process.send(server.address()))
})
`

test('/proc shows the connections of a frozen process among many others', async () => {
  const processes = createProcLocalProcesses()
  const journalNode = createServer().listen(0, '127.0.0.1')
  onTestFinished(() => void journalNode.close())
  await once(journalNode, 'listening')
  const journalPort = journalNode.address().port
  const accepted = once(journalNode, 'connection')
  child = execa(process.execPath, ['-e', FROZEN, String(journalPort)], { ipc: true, reject: false })
  const { port } = await child.getOneMessage()
  const [fromNameNode] = await accepted
  // These connections of another process fill several pieces of the table, and must not count.
  const others = Array.from({ length: 60 }, () => connect(journalPort, '127.0.0.1'))
  onTestFinished(() => [fromNameNode, ...others].forEach(socket => socket.destroy()))
  await Promise.all(others.map(socket => once(socket, 'connect')))
  const identity = await processes.listener([port])
  processes.signal(identity, 'stop')
  await expect.poll(() => processes.isStopped(identity)).toBe(true)
  const sockets = () =>
    processes.frozenSockets(identity.pid, { ofClients: [], others: [port] }, [journalPort])
  const idle = { busyCount: 0, stuckCount: 0, deliveredCount: 1, hasAbandonedCalls: false }
  await expect.poll(sockets).toEqual(idle)

  // The query of a controller leaves no trace once it has timed out.
  const ipc = new IpcClient(createNodeRuntime(), { user: 'hdfs' })
  const address = { host: '127.0.0.1', port }
  const asked = ipc.call(address, HAServiceProtocol.getServiceStatus, {}, { rpcTimeoutMs: 20 })
  await expect(asked).rejects.toMatchObject({ code: 'timeout' })
  const ofClients = { ofClients: [port], others: [] }
  await expect
    .poll(() => processes.frozenSockets(identity.pid, ofClients, [journalPort]))
    .toEqual(idle)

  fromNameNode.write('an answer')
  connect(port, '127.0.0.1')
    .end('a call')
    .unref()
    .on('error', () => {})
  await expect.poll(sockets).toEqual({ ...idle, busyCount: 1, hasAbandonedCalls: true })

  // Only the calls of clients that are still connected count as waiting.
  const waiting = connect(port, '127.0.0.1')
  waiting.write('two calls')
  await expect.poll(() => processes.sampler.readUnreadBytes(port)).toBe('two calls'.length)
  waiting.destroy()
  fromNameNode.destroy()
})
