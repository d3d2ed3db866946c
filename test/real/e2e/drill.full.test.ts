import { afterAll, beforeAll, expect, test } from 'vitest'
import { Rig } from './rig.ts'

/* Runs `baton drill -ns` on real processes. Each test continues where the previous one ended. */

let rig: Rig
beforeAll(async () => {
  const core = {
    'ha.zookeeper.session-timeout.ms': '6000',
    'ha.health-monitor.rpc-timeout.ms': '3000',
    'ha.failover-controller.graceful-fence.rpc-timeout.ms': '1000',
  }
  rig = await Rig.start('drill', { core })
})
afterAll(() => rig.stop())

const drill = (kind: string, answer: string) =>
  rig.baton(['drill', kind, '-ns', 'mycluster', '--json'], answer)

test('baton drill does nothing unless the operator confirms it', async () => {
  const { exitCode, stderr } = await drill('kill', 'N')
  expect(stderr).toMatch(/The drill will kill the NameNode nn1 \(process \d+\)/)
  expect(stderr).toMatch(/Nothing was done: you did not agree/)
  expect(exitCode).toBe(1)
  expect(await rig.probe.active()).toEqual(['nn1'])
})

test('when baton drill makes the active NameNode hang, the standby takes over and the write outage is measured', async () => {
  const { exitCode, stdout, text } = await drill('hang', 'Y')
  expect(exitCode, text).toBe(0)
  const row = { from: 'nn1', to: 'nn2', kept: true, falseFailoverCount: 0 }
  const result = JSON.parse(stdout)
  expect(result).toMatchObject({ rows: [row], lostCount: 0, twoActiveCount: 0, broken: [] })
  expect(text).toMatch(/The controller of nn1 will kill it after about \d+ s/)
  expect(result.rows[0].writeOutageMs).toBeGreaterThan(2_000)
  expect(text).toMatch(/nn1 is down\. Start it again/)
  // The hung NameNode's own controller kills it. On a busy host, the other controller may run the
  // fencing method before it learns of that kill.
  expect(['', 'nn1']).toContain(rig.fenced.join())
})

test('baton status and baton history name the kill, also after the controller has restarted', async () => {
  const KILL = 'the controller of nn1 killed its NameNode: it had hung for'
  const finding = new RegExp(`^ERROR nn1: at [\\d:]+ UTC, .* ago, ${KILL}`, 'm')
  const status = async () => (await rig.baton(['status'])).stdout
  expect(await status()).toMatch(finding)
  await rig.controller('nn1').kill()
  rig.startController('nn1')
  await expect.poll(status, { timeout: 60_000 }).toMatch(finding)
  expect((await rig.baton(['history'])).stdout).toContain(KILL)
})

test('baton drill refuses to kill the last healthy NameNode', async () => {
  const { exitCode, stderr } = await drill('kill', 'Y')
  expect(stderr).toMatch(/Nothing was done: a drill needs a cluster in which a failover would work/)
  expect(exitCode).toBe(1)
  expect(await rig.probe.active()).toEqual(['nn2'])
})

test('baton drill can test a switchover even when it is started on a host that runs no NameNode', async () => {
  const eventCount = rig.events('nn1').length
  rig.startNameNode('nn1')
  await rig.untilHeard('nn1', 'lockHeldByOther', eventCount)
  await rig.untilSettled()
  const { exitCode, stdout, text } = await drill('switchover', 'Y')
  expect(exitCode, text).toBe(0)
  expect(JSON.parse(stdout)).toMatchObject({ rows: [{ from: 'nn2', to: 'nn1' }], lostCount: 0 })
})
