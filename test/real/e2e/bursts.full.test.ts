/**
 * Sends bursts to a real server that runs only a fifth of the time. Waits are measured in the
 * processor time of that server, so that other work on the machine does not count.
 */
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { createSecureContext } from 'node:tls'
import { AddWatchMode, AddWatchRequest, decode, encode, OpCode, SaslToken } from '@baton/jute'
import { DigestMd5Login } from '@baton/security'
import { afterEach, expect, test } from 'vitest'
import { authority } from '../../../packages/runtime/test/node/certificates.ts'
import { CLIENT_TLS, pemOf } from '../../support/certificates.ts'
import { freePorts, Teardown } from '../../support/child.ts'
import { Ensemble, serversOf } from '../../support/ensemble.ts'
import { BurstClient, changeList, createList } from '../../support/load/burst.ts'
import { meanwhile, openClients, repeated, SESSION_TIMEOUT_MS } from '../../support/load/burst.ts'
import * as frames from '../../support/load/frames.ts'
import { temporaryDirectory } from '../../support/paths.ts'

const PING_CPU_MS_MAX = 300
const RESIDENT_MB_MAX = 600
const MEGABYTE = Buffer.alloc(1_000_000)
const JAAS =
  'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_bob="secret"; };'
const THROTTLE = 'while kill -STOP $0; do sleep 0.08; kill -CONT $0; sleep 0.02; done'

let teardown: Teardown
afterEach(() => teardown.run())

const askAll = (clients, requests) => Promise.all(clients.map(client => client.ask(requests)))

/** Each function prepares a burst, and returns a function that sends it and awaits its results. */
const BURSTS = {
  async 'lists that change'({ open }) {
    const [writer, ...clients] = await open(201)
    await createList(writer, '/a', 5000)
    const lists = repeated(frames.getChildrenFrame('/a'), 10)
    return () => meanwhile(askAll(clients, lists), () => changeList(writer, '/a'))
  },
  async 'large values that are read after a write'({ open }) {
    const clients = await open(300)
    await clients[0].ask([frames.createFrame('/a', MEGABYTE)])
    const write = frames.setDataFrame('/', Buffer.alloc(1))
    return () => askAll(clients, [write, ...repeated(frames.getDataFrame('/a'), 4)])
  },
  async 'large values that are written'({ open }) {
    const clients = await open(10)
    return () => askAll(clients, repeated(frames.setDataFrame('/', MEGABYTE), 12))
  },
  'watch events': ({ open }) => watchedWrites({ open, watcherCount: 1000, writeCount: 1000 }),
  // So many commits wait that the follower has to stop reading for a while.
  'watched writes on the leader': ({ open, leader }) =>
    watchedWrites({ open, leader, watcherCount: 50, writeCount: 25_000 }),
  async 'TLS handshakes'({ server, secure }) {
    const tls = { servername: 'localhost', secureContext: createSecureContext(CLIENT_TLS) }
    const sockets = Array.from({ length: 400 }, () => connect(secure))
    teardown.add(() => sockets.forEach(socket => socket.destroy()))
    await Promise.all(sockets.map(socket => once(socket, 'connect')))
    // The server accepts in order, so it has all the sockets once a later one has a session.
    const last = new BurstClient(secure, tls)
    await last.link.granted
    last.link.destroy()
    server.signal('SIGSTOP')
    const clients = sockets.map(socket => new BurstClient(secure, { ...tls, socket }))
    return () => Promise.all(clients.map(({ link }) => link.granted))
  },
  async 'SASL logins'({ open }) {
    const clients = await open(1000)
    return () => Promise.all(clients.map(logIn))
  },
}

async function watchedWrites({ open, leader, watcherCount, writeCount }) {
  const [writer] = await open(1, leader)
  const clients = await open(watcherCount)
  const watch = encode(AddWatchRequest, { path: '/', mode: AddWatchMode.persistentRecursive })
  await askAll(clients, [frames.requestFrame(OpCode.addWatch, watch)])
  return async () => {
    await writer.ask(repeated(frames.setDataFrame('/', Buffer.alloc(1)), writeCount))
    // A reply comes after the events of all changes that it shows.
    await askAll(clients, [frames.syncFrame('/')])
    expect(new Set(clients.map(client => client.eventCount))).toEqual(new Set([writeCount]))
  }
}

async function logIn(client: BurstClient): Promise<void> {
  const login = new DigestMd5Login(
    { username: 'bob', password: 'secret' },
    { service: 'zookeeper', server: 'zk-sasl-md5', randomBytes: count => new Uint8Array(count) },
  )
  for (let token = await login.evaluate(); token !== undefined;) {
    const reply = await client.ask([frames.requestFrame(OpCode.sasl, encode(SaslToken, { token }))])
    token = await login.evaluate(decode(SaslToken, reply.subarray(frames.REPLY_HEADER_BYTES)).token)
  }
}

async function startEnsemble(directory: string) {
  const file = (name: string, text: string): string => {
    writeFileSync(join(directory, name), text)
    return join(directory, name)
  }
  const extra = [
    `ssl.keyStore.location=${file('own.pem', pemOf('own'))}`,
    `ssl.trustStore.location=${file('authority.pem', authority)}`,
    `java.security.auth.login.config=${file('jaas.conf', JAAS)}`,
    `maxSessionTimeout=${SESSION_TIMEOUT_MS}`,
    'secureClientPortAddress=127.0.0.1',
  ]
  const ensemble = await Ensemble.create({ directory, servers: serversOf('bbb'), teardown, extra })
  const securePorts = await freePorts(3)
  for (const server of ensemble.servers) {
    server.configure([`secureClientPort=${securePorts[server.sid - 1]}`])
    server.start()
  }
  await ensemble.serving()
  return { ensemble, securePorts }
}

/** Returns the processor time of the main thread. */
function cpuMs(pid: number): number {
  const stat = readFileSync(`/proc/${pid}/task/${pid}/stat`, 'utf8')
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  return 10 * (Number(fields[11]) + Number(fields[12]))
}

test.each([
  ['leader', 'lists that change'],
  ['leader', 'large values that are read after a write'],
  ['leader', 'watch events'],
  ['leader', 'TLS handshakes'],
  ['leader', 'SASL logins'],
  ['follower', 'watched writes on the leader'],
  ['follower', 'large values that are written'],
])('a %s with a fifth of a core keeps serving in a burst of %s', async (role, burst) => {
  teardown = new Teardown()
  const directory = temporaryDirectory('bursts')
  teardown.add(directory.remove)
  const { ensemble, securePorts } = await startEnsemble(directory.path)
  const leader = await ensemble.leader()
  const server = role === 'leader' ? leader : ensemble.others(leader.sid)[0]
  const { pid } = server.child
  const open = async (count: number, on = server) => {
    const clients = await openClients(on.client, count)
    teardown.add(() => clients.forEach(({ link }) => link.destroy()))
    return clients
  }
  const [bystander] = await open(1)
  const epoch = async () => (await bystander.ask([frames.syncFrame('/')])).readInt32BE(8)
  const epochBefore = await epoch()
  const secure = { host: '127.0.0.1', port: securePorts[server.sid - 1] }
  const send = await BURSTS[burst]({ open, server, leader, secure })

  teardown.add(() => server.signal('SIGCONT'))
  const logFile = join(directory.path, 'throttle.log')
  teardown.start({ name: 'throttle', command: ['sh', '-c', THROTTLE, `${pid}`], logFile })
  const worst = { pingCpuMs: 0, residentMb: 0 }
  const withNewSessions = meanwhile(send(), () => open(1).then(() => sleep(200)))
  await meanwhile(withNewSessions, async () => {
    const beforeMs = cpuMs(pid)
    await bystander.ask([frames.pingFrame()])
    worst.pingCpuMs = Math.max(worst.pingCpuMs, cpuMs(pid) - beforeMs)
    worst.residentMb = Math.max(worst.residentMb, server.child.residentBytes() / 1e6)
    await sleep(20)
  })

  expect(worst.pingCpuMs).toBeLessThan(PING_CPU_MS_MAX)
  expect(worst.residentMb).toBeLessThan(RESIDENT_MB_MAX)
  expect(await epoch()).toBe(epochBefore)
})
