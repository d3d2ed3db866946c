import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { freePorts, run, until } from '../../support/child.ts'
import { BATON, ROOT } from '../../support/paths.ts'
import { IDS, otherThan, Rig, type NameNodeId } from './rig.ts'

/*
 * Runs the preStop hooks of the NameNodes' pods on real processes, in the kubelet's order. As
 * in the chart, no fencing method works. Each test continues where the previous one ended.
 */

const SCRIPTS = join(ROOT, 'deploy/container/chart/files/namenode')

let rig: Rig
let webPorts: readonly number[]
const webPortOf = (id: NameNodeId) => webPorts[IDS.indexOf(id)]

beforeAll(async () => {
  webPorts = await freePorts(2)
  const hdfs = { 'dfs.ha.fencing.methods': 'shell(/bin/false)', 'baton.zkfc.on-stop': 'hand-over' }
  rig = await Rig.create('pod-deletion', { hdfs })
  const script = `#!/bin/sh\nexec ${BATON.join(' ')} "$@"\n`
  writeFileSync(join(rig.directory, 'baton'), script, { mode: 0o755 })
  await startPods(IDS)
})
afterAll(() => rig.stop())

async function startPods(ids: readonly NameNodeId[]): Promise<void> {
  for (const id of ids) {
    rig.startController(id, ['-D', `baton.zkfc.http-address=127.0.0.1:${webPortOf(id)}`])
    rig.startNameNode(id)
  }
  for (const id of IDS) {
    const probe = ['curl', '-fs', `127.0.0.1:${webPortOf(id)}/health/ready`]
    const isReady = async () => (await run(probe)).exitCode === 0
    await until(`the pod of ${id} is ready`, isReady, { watch: [rig.controller(id)] })
  }
}

async function deletePod(id: NameNodeId): Promise<void> {
  const volume = join(rig.directory, `pod-${id}`)
  rmSync(volume, { recursive: true, force: true })
  mkdirSync(volume)
  const runHook = async (file: string): Promise<void> => {
    const script = readFileSync(join(SCRIPTS, file), 'utf8')
      .replaceAll('/var/lib/hadoop', volume)
      .replace('localhost:9872', `127.0.0.1:${webPortOf(id)}`)
    const PATH = `${rig.directory}:${process.env['PATH']}`
    const { exitCode } = await run(['sh', '-c', script], {
      env: { PATH, HADOOP_CONF_DIR: rig.conf, POD_NAME: id },
    })
    expect(exitCode).toBe(0)
  }
  await Promise.all([
    runHook('switch-over.sh'),
    runHook('await-switchover.sh').then(() => rig.nameNode(id).stop()),
  ])
  await rig.controller(id).stop()
}

const history = async () => (await rig.baton(['history'])).stdout

test("the deletion of the active NameNode's pod is a switchover, and baton history calls it planned", async () => {
  const from = await rig.untilSettled()
  await deletePod(from)
  expect(await rig.probe.active()).toEqual([otherThan(from)])
  await startPods([from])
  expect(await history()).toMatch(
    new RegExp(`\\n1 .*${from} -> ${otherThan(from)} .*\\(planned stop of the pod ${from}\\)\\n`),
  )
})

test("the deletion of the standby's pod moves nothing", async () => {
  const active = await rig.untilSettled()
  const before = await history()
  await deletePod(otherThan(active))
  await startPods([otherThan(active)])
  expect(await rig.probe.active()).toEqual([active])
  expect(await history()).toBe(before)
})

test('without a successor, the deletion leaves no breadcrumb, so that a later standby needs no fencing', async () => {
  const active = await rig.untilSettled()
  await deletePod(otherThan(active))
  await deletePod(active)
  expect(await rig.lock.breadcrumb()).toBeUndefined()
  await startPods(IDS)
})

test('after all pods are deleted at once, a NameNode becomes active without an operator', async () => {
  await rig.untilSettled()
  await Promise.all(IDS.map(deletePod))
  await startPods(IDS)
  expect(await rig.probe.active()).toHaveLength(1)
})
