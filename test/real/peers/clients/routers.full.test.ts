import { mkdirSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Application } from '../../../support/application.ts'
import { Teardown, until } from '../../../support/child.ts'
import { succeeded } from '../../lab/cluster.ts'
import { emptyCoordinationData } from '../../lab/daemons.ts'
import { AGENT_HOST, CLIENT_HOST, OTHER_NAME_NODE_HOSTS } from '../../lab/hosts.ts'
import { Lab } from '../../lab/lab.ts'
import { FOR_ROUTERS, measureWaits, Routers } from '../../lab/routers.ts'
import { PORTS } from '../../lab/schedule.ts'
import { configuration } from '../../lab/site-files.ts'

/*
 * A site with Kerberos, two nameservices and three Routers under the daemons' account. The files list
 * the Routers, and have no dfs.internal.nameservices. The tests share the cluster, and run in order.
 */

const [OWN_HOST, JOURNAL_HOST, STANDBY_HOST] = [AGENT_HOST, 4, 2]
const HOSTS = [OWN_HOST, JOURNAL_HOST, STANDBY_HOST]
const NAME_NODES = ['mycluster.nn1', 'mycluster.nn2', 'other.nn-other1', 'other.nn-other2']
/** A quiet machine needs under 15 s, and 120 s without the agent. The limit leaves room for a busy one. */
const WAIT_MS_MAX = 30_000

/** Only the NameNodes of `other` accept the Routers' word on which client has made a call. */
const SITE = {
  ...FOR_ROUTERS,
  hdfs: { 'dfs.namenode.ip-proxy-users': '${routers}' },
  launcher: part =>
    part.startsWith('nn-other') ? ['env', 'JAVA_TOOL_OPTIONS=-Drouters=hdfs'] : [],
}

const teardown = new Teardown()
afterAll(() => teardown.run())
let lab: Lab
let routers: Routers
let processes
let agents

beforeAll(async () => {
  lab = await Lab.start(teardown, 'kerberos=apart user=hdfs nameservices=2', () => SITE)
  routers = new Routers(teardown, lab.cluster, HOSTS, NAME_NODES)
  ;[processes, agents] = await Promise.all([
    Promise.all(HOSTS.map(host => routers.start(host, { hasUnit: host !== OWN_HOST }))),
    Promise.all(HOSTS.map(host => routers.startAgent(host))),
  ])
  for (const path of ['/elsewhere', '/recognized'])
    await routers.admin(OWN_HOST, `-add ${path} other ${path}`)
}, 600_000)

const baton = (host, line) => lab.cluster.baton(host, line.split(' '))

/** Returns the last txid that each JournalNode has confirmed to the NameNode on a host. */
async function readWritten(host: number): Promise<number[]> {
  const { NameJournalStatus } = await lab.cluster.bean(host, 'NameNodeInfo')
  return [...`${NameJournalStatus}`.matchAll(/Written txid (\d+)/g)].map(([, txid]) => Number(txid))
}

/** Has the NameNode on `host` store a resting application's next change. Its answer is lost. */
async function leaveInFlight(application: Application, host: number): Promise<void> {
  const last = Math.max(...(await readWritten(host)))
  lab.cluster.fabric.cut(host, OWN_HOST)
  await lab.cluster.fabric.untilCut()
  application.work()
  const isStored = async () => (await readWritten(host)).filter(txid => txid > last).length >= 2
  await until('the change is in the journal', isStored)
}

test('no command takes a Router for a NameNode', async () => {
  const status = JSON.parse((await baton(STANDBY_HOST, 'status --json')).stdout)
  expect(status.nameservices.map(one => one.nameservice)).toEqual(['mycluster', 'other'])
  expect(status.routers).toMatchObject([{ members: HOSTS.map(() => ({ answers: true })) }])
  expect((await baton(JOURNAL_HOST, 'ok-to-stop')).text).not.toMatch(/^- fed\b/m)
  expect((await baton(1, 'history')).text).not.toMatch(/\bfed\b/)
  const { findings } = JSON.parse((await baton(JOURNAL_HOST, 'check --json')).stdout)
  // The controllers report that keys such as dfs.ha.namenodes.fed have been added since their start.
  expect(JSON.stringify(findings)).not.toMatch(/[^.]\bfed\b/)
  expect((await baton(CLIENT_HOST, 'check --client')).text).toContain("on the Routers' hosts")
})

test("applications follow the loss of both active NameNodes' hosts, and the daemons' user is spared", async () => {
  const { hosts, logs } = lab.cluster
  const [repeated, recognized, ...applications] = await Promise.all([
    ...['repeated', 'recognized'].map(name =>
      routers.startApplication(name, OWN_HOST, { renames: 500 }),
    ),
    ...HOSTS.map(host => routers.startApplication(`behind${host}`, host)),
    routers.startApplication('elsewhere', STANDBY_HOST),
  ])
  // A reset ends this process, which has the daemons' account and is no Router.
  const hold = `exec 3<>/dev/tcp/${hosts.address(1)}/${PORTS.rpc}; echo connected; exec cat <&3`
  const bystanders = [JOURNAL_HOST, STANDBY_HOST].map(host =>
    teardown.start({
      name: `bystander${host}`,
      command: hosts.asUser(host, ['bash', '-ec', hold]),
      logFile: join(logs, `bystander${host}.log`),
    }),
  )
  await until('they are connected', () => bystanders.every(({ log }) => log.includes('connected')))
  expect(agents.map(({ log }) => log).join()).not.toContain('reset the connection')

  const waitsMs = await measureWaits([repeated, recognized, ...applications], async () => {
    await Promise.all([
      leaveInFlight(repeated, 1),
      leaveInFlight(recognized, OTHER_NAME_NODE_HOSTS[0]),
    ])
    lab.cluster.fabric.isolate(OTHER_NAME_NODE_HOSTS[0])
    await lab.step('power-off host1')
    for (const part of ['nn-other1', 'zkfc-other1'])
      lab.cluster.partsOf(part)[0].holdDown('SIGKILL')
  })

  console.info(`The applications waited ${waitsMs.join(', ')} ms.`)
  expect(Math.max(...waitsMs)).toBeLessThan(WAIT_MS_MAX)
  expect(bystanders.map(({ exitCode }) => exitCode)).toEqual([undefined, undefined])
  for (const application of [...applications, recognized, repeated]) {
    await application.untilRests()
    expect((await application.verify()).lost).toEqual([])
    // A rename or a delete that runs twice returns false, and so fails its step.
    const expected = application === repeated ? [expect.stringContaining('rename failed')] : []
    expect.soft(application.failures(), application.child.name).toEqual(expected)
    await application.child.kill()
  }
}, 400_000)

test('after the loss of all coordination servers, a restored backup has the mount table and the tokens', async () => {
  const { cluster } = lab
  const servers = cluster.hostsOf('servers')
  const zooCfg = host => join(configuration(cluster.hosts, host), 'zoo.cfg')
  const backups = join(cluster.directory, 'backups')
  mkdirSync(backups)
  await cluster.hosts.giveToUser(backups)
  const [older, newer] = ['older', 'newer'].map(name => join(cluster.disk(CLIENT_HOST), name))
  await routers.fetchToken(OWN_HOST, older)
  succeeded(await baton(servers[0], `server backup ${zooCfg(servers[0])} ${backups}`))
  await routers.fetchToken(OWN_HOST, newer)
  for (const { child } of cluster.partsOf('zk')) await child.kill()
  await emptyCoordinationData(cluster.hosts)

  const backup = join(backups, readdirSync(backups)[0])
  for (const host of servers)
    succeeded(await baton(host, `server restore ${zooCfg(host)} ${backup} --replace`))
  lab.start('zk')
  // A running Router would answer from its cache.
  await processes[0].kill()
  processes[0] = await routers.start(OWN_HOST)

  const hasMount = async () => (await routers.admin(OWN_HOST, '-ls')).includes('other->/elsewhere')
  expect(await until('the Router lists its mount', hasMount, { everyMs: 1000 })).toBe(true)
  await routers.untilServes(OWN_HOST)
  const [kept, lost] = await Promise.all(
    [older, newer].map(file => routers.listWithToken(OWN_HOST, file)),
  )
  expect(kept, kept.text).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('/served') })
  expect(lost).toMatchObject({
    exitCode: 1,
    text: expect.stringContaining("can't be found in cache"),
  })
}, 400_000)

test('status warns if no Router answers', async () => {
  for (const router of processes) await router.kill()
  const { text } = await baton(STANDBY_HOST, 'status')
  expect(text).toContain('no Router of fed answers')
})
