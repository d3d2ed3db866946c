/** Floods the ports of daemons that get a tenth of a core. The lease must not run out meanwhile. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { CONTROL_PROTOCOL, QJournalProtocol } from '@baton/hadoop'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import * as messages from '../../../packages/hadoop/src/ipc/rpc-messages.ts'
import { ControlProtocol } from '../../../packages/zkfc/src/control/control-protocol.ts'
import { freePorts, until } from '../../support/child.ts'
import { NAMESERVICE, Rig } from './rig.ts'

const THROTTLE = 'while kill -STOP $0; do sleep 0.09; kill -CONT $0; sleep 0.01; done'
const CONNECTION_COUNT = 190
/** This is longer than the lease. */
const FLOOD_MS = 6_000
const CALLER = { clientId: new Uint8Array(16), user: 'hdfs', callerContext: undefined }

let rig: Rig
let webPort: number

beforeAll(async () => {
  ;[webPort] = await freePorts(1)
  rig = await Rig.create('lease-under-load', {
    core: { 'ha.zookeeper.session-timeout.ms': '10000' },
  })
  rig.startNameNode('nn1')
  rig.startController('nn1', ['-D', `baton.zkfc.http-address=127.0.0.1:${webPort}`])
  await rig.untilActive('nn1')
  rig.startNameNode('nn2')
  rig.startController('nn2')
  await rig.untilHeard('nn2', 'lockHeldByOther')
})
afterAll(() => rig.stop())

const gets = (path: string, count: number) => ({
  opening: Buffer.alloc(0),
  requests: Buffer.from(`GET ${path} HTTP/1.1\r\nHost: x\r\n\r\n`.repeat(count)),
})

function calls(protocol: string, method, request) {
  const call = { ...CALLER, protocol, callId: 1, retryCount: 0, methodName: method.name }
  const frame = messages.encodeCall({ ...call, request: method.encodeRequest(request) })
  const context = messages.encodeConnectionContext({ ...CALLER, protocol })
  return {
    opening: Buffer.concat([messages.encodeConnectionHeader(), context]),
    requests: Buffer.concat(Array.from({ length: 100 }, () => frame)),
  }
}

const controller = () => rig.controller('nn1')
const journalNode = () => rig.journalNode
const FLOODS = {
  "the controller's web port": () => [controller(), webPort, gets('/metrics', 16)],
  "the controller's web port, beyond its limit": () => [
    controller(),
    webPort,
    gets('/metrics', 100),
  ],
  "the controller's RPC port": () => [
    controller(),
    rig.ports.nn1.zkfc,
    calls(CONTROL_PROTOCOL, ControlProtocol.getControllerStatus, {}),
  ],
  "the JournalNode's web port": () => [
    journalNode(),
    rig.nameNodes[0].ports[8480],
    gets('/jmx', 16),
  ],
  "the JournalNode's RPC port": () => [
    journalNode(),
    rig.nameNodes[0].ports[8485],
    calls(QJournalProtocol.name, QJournalProtocol.getJournalState, {
      jid: { identifier: NAMESERVICE },
    }),
  ],
}

test.for(Object.keys(FLOODS))('the NameNode is not frozen during a flood of %s', async name => {
  const [daemon, port, { opening, requests }] = FLOODS[name]()
  const sockets = Array.from({ length: CONNECTION_COUNT }, () => connect(port, '127.0.0.1'))
  onTestFinished(() => sockets.forEach(socket => socket.destroy()))
  await Promise.all(sockets.map(socket => once(socket, 'connect')))
  for (const socket of sockets) socket.write(opening)
  const command = ['sh', '-c', THROTTLE, String(daemon.pid)]
  const logFile = join(rig.directory, 'throttle.log')
  const throttle = rig.teardown.start({ name: 'throttle', command, logFile })
  onTestFinished(async () => {
    await throttle.kill()
    daemon.signal('SIGCONT')
  })
  let reactionCount = 0
  for (const socket of sockets) {
    const ask = () => socket.writableLength === 0 && socket.write(requests)
    // The web port resets a connection that has too many unanswered requests.
    socket.on('error', () => {}).on('close', () => (reactionCount += 1))
    socket.on('data', () => (reactionCount += 1)).once('data', ask)
    ask()
  }
  for (const endMs = performance.now() + FLOOD_MS; performance.now() < endMs; await sleep(20)) {
    expect(readFileSync(`/proc/${rig.nameNode('nn1').pid}/stat`, 'utf8')).toMatch(/\) [RSD] /)
  }
  await until('the daemon handles the flood', () => reactionCount > 0)
})
