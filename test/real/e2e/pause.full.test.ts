import { execa } from 'execa'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { until } from '../../support/child.ts'
import { BATON } from '../../support/paths.ts'
import { IDS, Rig } from './rig.ts'

/*
 * Runs `baton pause` and `resume` on real processes. Each test continues where the previous one
 * ended.
 */

let rig
beforeAll(async () => {
  rig = await Rig.start('pause')
})
afterAll(() => rig.stop())

const mark = id => rig.events(id).length
/** Returns a controller's transitions and fencing attempts since the event with index `from`. */
const movesSince = (id, from) =>
  rig
    .events(id)
    .slice(from)
    .filter(({ kind }) => /^(activation|standby|fencing|gracefulFence)Started$/.test(kind))

test('baton pause suspends automatic failover on every controller, and baton status and haadmin report that', async () => {
  const { exitCode, stdout } = await rig.baton(['pause', '--reason', 'new disks', '--for', '2h'])
  expect(stdout).toMatch(
    /^mycluster is paused until [-\d]+ [:\d]+ UTC: new disks\n {2}nn1: confirmed\n/,
  )
  expect(exitCode).toBe(0)
  const status = await rig.baton(['status'])
  expect(status.stdout).toMatch(
    /^mycluster: nn1 is active\. No standby can take over: failovers are paused\n/,
  )
  expect(status.exitCode).toBe(1)
  const states = await rig.baton(['haadmin', '-getAllServiceState'])
  expect(states.stderr).toMatch(/WARN: the nameservice is paused until .* by .*: "new disks"/)
  const failover = await rig.baton(['haadmin', '-failover', 'nn1', 'nn2'])
  expect(failover.exitCode).toBe(255)
  expect(failover.stderr).toMatch(/paused until .*new disks/)
})

test("while failover is paused, restarting the server and all controllers changes no NameNode's state", async () => {
  const from = { nn1: mark('nn1'), nn2: mark('nn2') }
  await rig.server.kill()
  for (const id of IDS) await rig.controller(id).kill()
  await rig.startServer()
  rig.startController('nn2')
  await rig.untilHeard('nn2', 'electionJoined', from.nn2)
  // The killed controller's lock disappears when its session expires.
  await until('nobody holds the lock', async () => (await rig.lock.read()) === undefined)
  rig.startController('nn1')
  await until(
    'the controller of nn1 has the lock',
    async () => (await rig.lock.read()) !== undefined,
  )
  expect([await rig.probe.state('nn1'), await rig.probe.state('nn2')]).toEqual([
    'active',
    'standby',
  ])
  for (const id of IDS) expect(movesSince(id, from[id])).toEqual([])
  expect(rig.fenced).toEqual([])
})

test("a controller that is down during baton resume learns later that the pause has ended, and no NameNode's state changes", async () => {
  await rig.controller('nn2').kill()
  const { exitCode, stdout } = await rig.baton(['resume'])
  expect(exitCode).toBe(1)
  expect(stdout).toMatch(/^ {2}nn2: NOT CONFIRMED, /m)
  const from = mark('nn2')
  rig.startController('nn2')
  await rig.untilHeard('nn2', 'lockHeldByOther', from)
  expect(await rig.probe.state('nn1')).toBe('active')
  expect(rig.fenced).toEqual([])
  await until('a failover would work', async () => (await rig.baton(['status'])).exitCode === 0)
})

test('baton pause warns if no NameNode is active', async () => {
  const from = { nn1: mark('nn1'), nn2: mark('nn2') }
  for (const id of IDS) await rig.nameNode(id).kill()
  for (const id of IDS) await rig.untilHeard(id, 'healthChanged', from[id])
  const { exitCode, stdout } = await rig.baton(['pause', '--reason', 'new disks'])
  expect([exitCode, stdout]).toEqual([0, expect.stringMatching(/^BUT NO NAMENODE IS ACTIVE NOW/m)])
  const status = await rig.baton(['status'])
  expect(status.stdout).toMatch(/end the pause, so that a NameNode becomes active: baton resume/)
})

test('the advised command ends the pause of the cluster that --conf has named', async () => {
  const [node, program] = BATON
  const baton = args =>
    execa(node, [program, ...args], { env: { HADOOP_CONF_DIR: '/no/such/cluster' }, reject: false })
  const { stdout } = await baton(['--conf', rig.conf, 'status'])
  const [, advice] = /so that a NameNode becomes active: baton (.*?resume)/.exec(stdout)
  expect((await baton(advice.split(' '))).stdout).toMatch(/^mycluster is not paused any more/)
})
