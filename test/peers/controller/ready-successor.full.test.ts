import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Teardown, until } from '../../harness/child.ts'
import { eventsIn } from '../../harness/controller-events.ts'
import type { NameNodeId } from '../../harness/hadoop-cluster.ts'
import { HdfsCluster } from '../../harness/hdfs-cluster.ts'
import { classesOf } from '../../harness/java.ts'

/*
 * Tests real NameNodes that real DataNodes cannot reach. Each test begins with nn1 active.
 */

const HANDOVER_AFTER_MS = 8_000
const teardown = new Teardown()
let cluster: HdfsCluster

beforeAll(async () => {
  cluster = await HdfsCluster.start(teardown, 'baton', {
    nameNodeProgram: 'TroubledNameNode',
    classPath: [classesOf('TroubledNameNode')],
    hdfs: {
      // Otherwise a NameNode whose image has no blocks would leave safe mode at once.
      'dfs.namenode.safemode.min.datanodes': '1',
      'dfs.heartbeat.interval': '1',
      'dfs.ha.tail-edits.period': '2s',
      'dfs.namenode.stale.datanode.interval': '8000',
      'baton.zkfc.handover.after.ms': String(HANDOVER_AFTER_MS),
    },
  })
  await cluster.hosts.untilReady('nn1')
})

afterAll(() => teardown.run())

/** Waits until `baton status` has a finding, and returns the status and the exit code. */
function untilFinding(rule: string, about: NameNodeId) {
  const find = async () => {
    const { exitCode, stdout } = await cluster.hadoop.baton('status', ['--json'])
    const [status] = JSON.parse(stdout).nameservices
    const finding = status.findings.find(one => one.rule === rule && one.about === about)
    return finding !== undefined && { exitCode, status, finding }
  }
  return until(`status reports ${rule} for ${about}`, find, { everyMs: 500 })
}

/** Checks that the role stays with `id` for three times as long as a handover would wait. */
async function expectToStayActive(id: NameNodeId): Promise<void> {
  const endAt = Date.now() + 3 * HANDOVER_AFTER_MS
  const isOver = async (): Promise<boolean> => {
    expect(await cluster.hadoop.probe.state(id)).toBe('active')
    return Date.now() > endAt
  }
  await until(`${id} has stayed active`, isOver, { everyMs: 500 })
}

async function setSafeMode(id: NameNodeId, how: 'enter' | 'leave'): Promise<void> {
  const { host, rpc } = cluster.hadoop.ports[id]
  await cluster.hadoop.java('dfsadmin', id, ['-fs', `hdfs://${host}:${rpc}`, '-safemode', how])
}

async function expectHandover(to: NameNodeId, reason: string): Promise<void> {
  const { hadoop } = cluster
  await hadoop.untilActive(to)
  const history = async () => (await hadoop.baton('history', [])).stdout
  await expect.poll(history, { timeout: 30_000 }).toContain(`automatic handover: ${reason}`)
  const kinds = [...hadoop.controllers.values()].flatMap(({ log }) =>
    eventsIn(log).map(e => e.kind),
  )
  expect(kinds).not.toContain('fencingStarted')
  expect([...hadoop.nameNodes.values()].map(({ exitCode }) => exitCode)).toEqual([
    undefined,
    undefined,
  ])
}

test('an active NameNode that is too busy to process heartbeats keeps its role', async () => {
  const { hadoop } = cluster
  const kinds = () => eventsIn(hadoop.controllers.get('nn1')?.log ?? '').map(({ kind }) => kind)
  writeFileSync(join(hadoop.directory, 'trouble-nn1'), 'work 40')
  await until('nn1 has been busy, and answers again', () => kinds().includes('silenceEnded'))
  await expectToStayActive('nn1')
  expect(kinds()).not.toContain('cedeRequested')
})

test('status reports a standby that no DataNode reaches, and switchover refuses it', async () => {
  await cluster.blockDataNodes('nn2')
  const { exitCode, status } = await untilFinding('not-ready', 'nn2')
  expect(exitCode).toBe(1)
  expect(status.verdict.survival).toMatch(/^No standby can take over: .*DataNodes? reach(es)? nn2$/)
  const switchover = await cluster.hadoop.baton('switchover', [])
  expect(switchover.text).toMatch(/NO +DataNodes that reach nn2/)
  expect(switchover.exitCode).toBe(1)
  expect(await cluster.hadoop.active()).toBe('nn1')
  cluster.hosts.fabric.heal()
})

test('an active NameNode that is stuck in startup safe mode keeps its role until the advised switchover', async () => {
  const { hadoop, hosts } = cluster
  const application = await cluster.startApplication('writer')
  await cluster.blockDataNodes('nn2')
  await hadoop.nameNodes.get('nn2')?.kill()
  await hosts.startNameNode('nn2')
  await hadoop.failOver('baton', 'nn2')
  const { exitCode, status, finding } = await untilFinding('active-cannot-serve', 'nn2')
  expect(status.nameNodes[1].isInSafeMode).toBe(true)
  expect([exitCode, finding.severity]).toEqual([1, 'error'])
  await expectToStayActive('nn2')
  const advice = async () => (await untilFinding('active-cannot-serve', 'nn2')).finding.remedy
  await expect.poll(advice, { interval: 2000 }).toBe('baton switchover --to nn1')
  expect(await hadoop.baton('switchover', ['--to', 'nn1'])).toMatchObject({ exitCode: 0 })
  hosts.fabric.heal()
  await cluster.untilHasDataNodes('nn2')
  expect((await application.report(Date.now())).lost).toEqual([])
  await application.child.stop()
})

test('an active NameNode that no DataNode reaches hands its role over, but not in a safe mode that an administrator entered or during a pause', async () => {
  const { hadoop } = cluster
  await setSafeMode('nn1', 'enter')
  await cluster.blockDataNodes('nn1')
  await untilFinding('active-without-datanodes', 'nn1')
  await expectToStayActive('nn1')
  expect((await hadoop.baton('pause', ['--reason', 'test'])).exitCode).toBe(0)
  await setSafeMode('nn1', 'leave')
  await expectToStayActive('nn1')
  expect((await hadoop.baton('resume', [])).exitCode).toBe(0)
  await expectHandover('nn2', 'no DataNode reaches nn1')
  await cluster.startApplication('after')
})
