import { afterAll, beforeAll, expect, test } from 'vitest'
import { Application } from '../../../support/application.ts'
import { Teardown, until } from '../../../support/child.ts'
import { CLIENT_HOST } from '../../lab/hosts.ts'
import { Lab } from '../../lab/lab.ts'

/*
 * Tests real NameNodes that real DataNodes cannot reach. Each test begins with nn1 active.
 */

const HANDOVER_AFTER_MS = 8_000
const teardown = new Teardown()
let lab: Lab

beforeAll(async () => {
  lab = await Lab.start(teardown, 'servers=shared', () => ({
    nameNodeClass: 'TroubledNameNode',
    hdfs: {
      // Otherwise a NameNode whose image has no blocks would leave safe mode at once.
      'dfs.namenode.safemode.min.datanodes': '1',
      'dfs.heartbeat.interval': '1',
      'dfs.ha.tail-edits.period': '2s',
      'dfs.namenode.stale.datanode.interval': '8000',
      'baton.zkfc.handover.after.ms': String(HANDOVER_AFTER_MS),
    },
  }))
  await lab.step('until-ready')
})

afterAll(() => teardown.run())

/** Waits until `baton status` has a finding, and returns the status and the exit code. */
function untilFinding(rule: string, about: string) {
  const find = async () => {
    const { exitCode, stdout } = await lab.baton('status --json')
    const [status] = JSON.parse(stdout).nameservices
    const finding = status.findings.find(one => one.rule === rule && one.about === about)
    return finding !== undefined && { exitCode, status, finding }
  }
  return until(`status reports ${rule} for ${about}`, find, { everyMs: 500 })
}

/** Checks that the role stays with `id` for three times as long as a handover would wait. */
const expectToStayActive = (id: string) => lab.expectToStayActive(id, 3 * HANDOVER_AFTER_MS)

const startApplication = (name: string) =>
  Application.start(lab.cluster, { name, host: CLIENT_HOST, settings: {} })

async function expectHandover(to: string, reason: string): Promise<void> {
  await lab.untilActive(to)
  const history = async () => (await lab.baton('history')).stdout
  await expect.poll(history, { timeout: 30_000 }).toContain(`automatic handover: ${reason}`)
  const kinds = ['zkfc1', 'zkfc2'].flatMap(name => lab.events(name).map(({ kind }) => kind))
  expect(kinds).not.toContain('fencingStarted')
  expect(['nn1', 'nn2'].map(name => lab.child(name).exitCode)).toEqual([undefined, undefined])
}

test('an active NameNode that is too busy to process heartbeats keeps its role', async () => {
  const kinds = () => lab.events('zkfc1').map(({ kind }) => kind)
  await lab.step('busy nn1 40')
  await until('nn1 has been busy, and answers again', () => kinds().includes('silenceEnded'))
  await expectToStayActive('nn1')
  expect(kinds()).not.toContain('cedeRequested')
})

test('a standby that holds its lock is busy although it answers calls, and switchover waits for it', async () => {
  const lockMs = 30_000
  const lockedAt = Date.now()
  await lab.step(`busy nn2 ${lockMs / 1000}`)
  const hearsNobody = async (): Promise<boolean> => {
    const nodes = JSON.parse(String((await lab.bean('nn2', 'NameNodeInfo'))['LiveNodes']))
    return Object.values(nodes).every(({ lastContact }) => lastContact > 8)
  }
  await until('the heartbeats to nn2 are overdue', hearsNobody, { everyMs: 500 })
  const { status } = await untilFinding('namenode-busy', 'nn2')
  expect(status.verdict.survival).toContain('nn2 can take over')
  const { text, exitCode } = await lab.baton('switchover --dry-run')
  expect(text).toContain('Waiting: nn2 is busy')
  expect(Date.now() - lockedAt).toBeGreaterThan(lockMs)
  expect(exitCode).toBe(0)
})

test('status reports a standby that no DataNode reaches, and switchover refuses it', async () => {
  await lab.step('cut datanodes host2')
  const { exitCode, status } = await untilFinding('not-ready', 'nn2')
  expect(exitCode).toBe(1)
  expect(status.verdict.survival).toMatch(/^No standby can take over: .*DataNodes? reach(es)? nn2$/)
  const switchover = await lab.baton('switchover')
  expect(switchover.text).toMatch(/NO +DataNodes that reach nn2/)
  expect(switchover.exitCode).toBe(1)
  expect(await lab.cluster.probe.active(30_000)).toEqual(['nn1'])
  await lab.undo()
})

test('an active NameNode that is stuck in startup safe mode keeps its role until the advised switchover', async () => {
  const application = await startApplication('writer')
  await lab.step('cut datanodes host2')
  await lab.child('nn2').kill()
  await lab.startNameNode('nn2')
  await lab.failOver('nn2')
  const { exitCode, status, finding } = await untilFinding('active-cannot-serve', 'nn2')
  expect(status.nameNodes[1].isInSafeMode).toBe(true)
  expect([exitCode, finding.severity]).toEqual([1, 'error'])
  await expectToStayActive('nn2')
  const advice = async () => (await untilFinding('active-cannot-serve', 'nn2')).finding.remedy
  await expect.poll(advice, { interval: 2000 }).toBe('baton switchover --to nn1')
  expect(await lab.baton('switchover --to nn1')).toMatchObject({ exitCode: 0 })
  await lab.undo()
  await lab.untilHasDataNodes('nn2')
  expect((await application.report(Date.now())).lost).toEqual([])
  await application.child.stop()
})

test('an active NameNode that no DataNode reaches hands its role over, but not in a safe mode that an administrator entered or during a pause', async () => {
  await lab.cluster.probe.setSafeMode('nn1', 'enter')
  await lab.step('cut datanodes host1')
  await untilFinding('active-without-datanodes', 'nn1')
  await expectToStayActive('nn1')
  expect((await lab.baton('pause --reason test')).exitCode).toBe(0)
  await lab.cluster.probe.setSafeMode('nn1', 'leave')
  await expectToStayActive('nn1')
  expect((await lab.baton('resume')).exitCode).toBe(0)
  await expectHandover('nn2', 'no DataNode reaches nn1')
  await startApplication('after')
})
