import { afterAll, beforeAll, expect, test } from 'vitest'
import { IDS, Rig } from './rig.ts'

/* Runs `baton switchover` on real processes. Each test continues where the previous one ended. */

let rig: Rig
beforeAll(async () => {
  rig = await Rig.start('switchover', { core: { 'ha.zookeeper.session-timeout.ms': '20000' } })
})
afterAll(() => rig.stop())

test('baton switchover --dry-run says that a switchover would work, and changes nothing', async () => {
  const { exitCode, stdout } = await rig.baton(['switchover', '--dry-run'])
  expect(stdout).toMatch(/^mycluster: from nn1 to nn2\n {2}ok {3}/)
  expect(stdout).toMatch(/\nexpected: about .* as in the last activation/)
  expect(stdout).not.toContain('NO ')
  expect(exitCode).toBe(0)
  expect(await rig.probe.active()).toEqual(['nn1'])
})

test("baton switchover makes the standby active, verifies the result, and records the operator's reason in the history", async () => {
  const args = ['switchover', 'nn2', '--reason', 'new disks\nin nn1']
  const { exitCode, stdout, text } = await rig.baton(args)
  expect(text).toMatch(/nn2 is active, nn1 is standby\. No NameNode was active for [\d.]+ m?s\n$/)
  expect(stdout).toMatch(/^mycluster/)
  expect(exitCode).toBe(0)
  expect(await rig.probe.active()).toEqual(['nn2'])
  expect(rig.fenced).toEqual([])
  const state = `baton.zkfc.state-dir=${rig.stateDirectory('nn2')}/baton-zkfc`
  const history = await rig.baton(['-D', state, 'history'])
  expect(history.stdout).toMatch(/nn1 -> nn2 .*asked for a failover to nn2 \(new disks in nn1\)/)
})

test('baton switchover estimates the outage from the previous switchover, and succeeds if the target is already active', async () => {
  const { stdout } = await rig.baton(['switchover', '--dry-run', '--json'])
  expect(JSON.parse(stdout)).toMatchObject({
    ...{ from: 'nn2', to: 'nn1', isReady: true },
    expectedOutage: { count: 1, ms: expect.any(Number) },
  })
  const again = await rig.baton(['switchover', '--to', 'nn2'])
  expect(again).toMatchObject({
    exitCode: 0,
    stdout: 'nn2 is active already: there is nothing to do\n',
  })
})

test('baton switchover --at waits until the given time, and then makes the target active', async () => {
  const at = new Date(Date.now() + 8_000).toISOString().slice(0, 19)
  const { exitCode, stderr, stdout } = await rig.baton(['switchover', '--at', at])
  expect(stderr).toMatch(/The switchover begins at .* UTC, in \d/)
  expect(stdout).toMatch(/nn1 is active, nn2 is standby/)
  expect(exitCode).toBe(0)
  expect(Date.now()).toBeGreaterThan(Date.parse(`${at}Z`))
  expect((await rig.baton(['switchover', '--at', at])).exitCode).toBe(2)
})

test('baton switchover to an unknown NameNode fails with a usage error', async () => {
  const { exitCode, stderr } = await rig.baton(['switchover', '--to', 'nn9'])
  expect(stderr).toMatch(/unknown NameNode nn9; the NameNodes are nn1, nn2/)
  expect(exitCode).toBe(2)
})

test('baton switchover is refused while failover is paused, and says who paused it and why', async () => {
  expect((await rig.baton(['pause', '--reason', 'new racks'])).exitCode).toBe(0)
  const { exitCode, stdout } = await rig.baton(['switchover'])
  expect(stdout).toMatch(/NO {3}pause +by .*: new racks\. End it with baton resume/)
  expect(exitCode).toBe(1)
  expect((await rig.baton(['resume'])).exitCode).toBe(0)
})

test("baton switchover refuses to run while the target NameNode's controller is down, and tells the operator what to do", async () => {
  await rig.controller('nn2').kill()
  const { exitCode, stdout } = await rig.baton(['switchover'])
  expect(stdout).toMatch(/NO {3}controller of nn2 +no answer/)
  expect(stdout).toMatch(/-> on 127\.0\.0\.1: (?:systemctl start baton-|hdfs --daemon start )zkfc/)
  expect(stdout).toMatch(/the role is NOT moved/)
  expect(exitCode).toBe(1)
  const states = await Promise.all(IDS.map(id => rig.probe.state(id)))
  expect(states).toEqual(['active', 'standby'])
})
