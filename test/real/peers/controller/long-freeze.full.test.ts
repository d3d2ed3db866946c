/**
 * The active NameNode is frozen without a write in flight, but clients still reach its host. Their
 * calls and the repetitions gather in its sockets, and it would run them all at once. The
 * controllers call a service port and a lifeline port, so their calls cannot stand in for these.
 */
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { parseTcpTable } from '@baton/runtime/proc/tcp-table'
import { Application } from '../../../support/application.ts'
import { Teardown, until } from '../../../support/child.ts'
import { CLIENT_HOST } from '../../lab/hosts.ts'
import { Lab } from '../../lab/lab.ts'
import { PORTS } from '../../lab/schedule.ts'

/** Stands for the default of 120 s. It too is longer than the NameNode's write timeout. */
const CALL_TIMEOUT_MS = 25_000

const teardown = new Teardown()
let lab: Lab
let application: Application

beforeAll(async () => {
  lab = await Lab.start(teardown, 'servers=apart ports=3')
  await lab.step('until-ready')
})

afterAll(() => teardown.run())

const leaseEvents = () => lab.events('zkfc1').filter(({ kind }) => kind === 'leaseChanged')

/** Cuts both NameNodes off from the servers. */
async function freeze(): Promise<void> {
  for (const host of ['host1', 'host2']) await lab.step(`drop ${host} servers`)
  await until('nn1 is frozen', () => leaseEvents().at(-1).what === 'frozen')
}

/** The controller keeps one connection to the clients' port, with which it looks for stalls. */
function hasClients(): boolean {
  const read = table => readFileSync(`/proc/${lab.child('nn1').pid}/net/${table}`, 'latin1')
  const sockets = parseTcpTable(read('tcp') + read('tcp6'))
  const open = sockets.filter(({ localPort, state }) => localPort === PORTS.rpc && state === '01')
  return open.length > 1
}

async function freezeUntilCallsAreRepeated(): Promise<void> {
  const settings = { 'ipc.client.rpc-timeout.ms': String(CALL_TIMEOUT_MS) }
  application ??= await Application.start(lab.cluster, { name: 'a', host: CLIENT_HOST, settings })
  application.rest()
  // The application finishes the steps that it has begun.
  await sleep(3_000)
  await freeze()
  application.work()
  await sleep(CALL_TIMEOUT_MS + 5_000)
}

/** Keeps the other controller away, which could otherwise take over before nn1's has decided. */
async function repairNetworkOfNn1(): Promise<void> {
  await lab.undo('drop host1 servers')
  await until('the freeze has ended', () => leaseEvents().at(-1).what !== 'frozen')
}

test('a NameNode without clients continues, although the JournalNodes are still away', async () => {
  await until('the connections of this test are closed', () => !hasClients())
  await freeze()
  // Meanwhile the queries of both controllers time out.
  await sleep(CALL_TIMEOUT_MS)
  await lab.step('stop jn')
  await repairNetworkOfNn1()
  await lab.undo('stop jn')
  expect(leaseEvents().map(({ what }) => what)).toEqual(['kept', 'frozen', 'thawed'])
  await lab.undo()
  await lab.step('until-ready')
})

test('the NameNode continues if the JournalNodes still take its writes', async () => {
  await freezeUntilCallsAreRepeated()
  const since = leaseEvents().length
  await repairNetworkOfNn1()
  expect(leaseEvents()[since].what).toBe('thawed')
  expect((await application.report(0)).lost).toEqual([])
  await lab.untilActive('nn1')
})

test('the NameNode is killed, and confirms nothing, if the JournalNodes were restarted', async () => {
  await freezeUntilCallsAreRepeated()
  for (const name of ['jn1', 'jn2', 'jn3']) {
    await lab.child(name).kill()
    lab.start(name)
    await lab.step(`until-listening ${name}`)
  }
  await repairNetworkOfNn1()
  expect(leaseEvents().at(-1)).toMatchObject({
    what: 'ended',
    cause: expect.stringContaining('could not write'),
  })
  await lab.undo()
  await lab.untilActive('nn2')
  expect((await application.report(0)).lost).toEqual([])
})

test('a NameNode that only clients reach stops answering before the standby is called', async () => {
  await lab.startNameNode('nn1')
  await lab.step('until-ready')
  let answeredAt = 0
  const read = () =>
    lab.cluster.clientProbe.exists('nn2', '/').then(
      () => void (answeredAt = Date.now()),
      () => {}, // The NameNode is frozen, or has ended.
    )
  const reader = setInterval(read, 10)
  teardown.add(() => clearInterval(reader))
  for (const place of ['servers', 'host1']) await lab.step(`cut host2 ${place}`)
  const cutAt = Date.now()
  await lab.untilActive('nn1')
  clearInterval(reader)
  const { at } = lab.events('zkfc1').findLast(({ kind }) => kind === 'activationStarted')
  expect(answeredAt).toBeGreaterThan(cutAt)
  expect(answeredAt).toBeLessThan(at)
  expect(at - cutAt).toBeLessThan(25_000)
  await lab.undo()
  await lab.child('nn2').exited
  expect((await application.report(0)).lost).toEqual([])
})
