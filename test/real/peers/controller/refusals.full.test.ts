import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import { LockWatch } from '../../../support/lock-watch.ts'
import { siteXml } from '../../../support/site.ts'
import { startManualPair } from './manual-pair.ts'

/*
 * Tests each refusal that a controller can know beforehand, with real NameNodes. The tests share one
 * cluster, and each continues where the previous one ended.
 */
const teardown = new Teardown()
let pair
let cluster
let lock
let user

beforeAll(async () => {
  pair = await startManualPair(teardown, {
    core: { 'hadoop.security.authorization': 'true', 'ha.zookeeper.session-timeout.ms': '4000' },
    hdfs: { 'dfs.ha.nn.not-become-active-in-safemode': 'true' },
    files: { 'hadoop-policy.xml': siteXml({}) },
    launcher: name => (name === 'zkfc-nn2' && user ? ['env', `HADOOP_USER_NAME=${user}`] : []),
  })
  cluster = pair.cluster
  await cluster.formatZooKeeper('baton')
  lock = new LockWatch(cluster.connectString, cluster.nameservice)
  teardown.add(() => lock.close())
})

afterAll(() => teardown.run())

const untilLogged = (child, text) => until(text, () => child.log.includes(text), { watch: [child] })
const untilLockIsFree = () => until('the lock is free', async () => !(await lock.read()))
const haadmin = (kind, ...args) => cluster.haadmin(kind, args)

async function killControllers() {
  for (const controller of cluster.controllers.values()) await controller.kill()
  await untilLockIsFree()
}

describe('automatic failover is off in the active NameNode only', () => {
  afterEach(() => expect([pair.roles, pair.wasFenced()]).toEqual([['nn1'], false]))

  test('it is not fenced, although no breadcrumb names it', async () => {
    await pair.restart('nn2')
    await untilLogged(cluster.startController('baton', 'nn2'), 'keeps its role and is not fenced')
  })

  test("it is not fenced beside Hadoop's controller, which cannot hold the lock for it", async () => {
    await cluster.controllers.get('nn2').stop()
    await untilLogged(cluster.startController('java', 'nn1'), 'automatic HA is not enabled')
    const { findings } = await pair.status()
    expect(findings.find(({ rule }) => rule === 'still-manual')).toMatchObject({
      remedy: expect.stringContaining("Hadoop's controller cannot hold the lock"),
      never: expect.stringContaining('it would fence nn1'),
    })
    await untilLogged(cluster.startController('baton', 'nn2'), 'keeps its role and is not fenced')
    await killControllers()
  })

  test("its controller keeps the lock if Hadoop's controller asks it to cede", async () => {
    await untilLogged(cluster.startController('baton', 'nn1'), 'is active already')
    cluster.startController('java', 'nn2')
    await cluster.untilWatches('nn2')
    const { exitCode, stderr } = await haadmin('java', '-failover', 'nn1', 'nn2')
    expect([exitCode === 0, stderr]).toEqual([false, expect.stringContaining('cannot step down')])
    await cluster.controllers.get('nn2').kill()
    await killControllers()
  })
})

describe('the standby would refuse, and the lock is free', () => {
  beforeAll(async () => {
    await pair.restart('nn1')
    cluster.startController('baton', 'nn1')
    await cluster.untilActive('nn1')
    await killControllers()
  })

  afterEach(async () => {
    const controller = cluster.controllers.get('nn2')
    expect((await haadmin('baton', '-failover', 'nn1', 'nn2')).exitCode).not.toBe(0)
    await controller.kill()
    expect(controller.log).not.toContain('lockAcquired')
    expect([await cluster.probe.state('nn1', 30_000), pair.wasFenced()]).toEqual(['active', false])
  })

  const expectRefusal = text => untilLogged(cluster.startController('baton', 'nn2'), text)

  test('it is an observer', async () => {
    await cluster.probe.forceObserver('nn2')
    await expectRefusal('is an observer')
  })

  test('it is in safe mode, and must not become active in it', async () => {
    await cluster.probe.forceStandby('nn2')
    await cluster.probe.setSafeMode('nn2', 'enter')
    await expectRefusal('UNHEALTHY to ZKFC in Safemode')
  })

  test('its controller is no superuser', async () => {
    await cluster.probe.setSafeMode('nn2', 'leave')
    user = 'alice'
    await expectRefusal('Superuser privilege is required').finally(() => (user = undefined))
  })

  test('a refreshed service ACL denies its controller, whose health checks go on', async () => {
    await untilLogged(cluster.startController('baton', 'nn1'), 'is active already')
    const controller = cluster.startController('baton', 'nn2')
    await cluster.untilWatches('nn2')
    const policy = join(cluster.configuration, 'hadoop-policy.xml')
    writeFileSync(policy, siteXml({ 'security.ha.service.protocol.acl': 'alice' }))
    const { host, rpc } = cluster.ports.nn2
    await cluster.java('dfsadmin', 'nn2', ['-fs', `hdfs://${host}:${rpc}`, '-refreshServiceAcl'])
    writeFileSync(policy, siteXml({}))
    await untilLogged(controller, 'nn2 denies its controller')
    await cluster.controllers.get('nn1').kill()
    await untilLockIsFree()
  })

  test('automatic failover is off in its process', async () => {
    await pair.restart('nn2', ['-D', 'dfs.ha.automatic-failover.enabled.mycluster=false'])
    await expectRefusal('automatic failover is off in the running nn2')
  })

  const elsewhere = () => [
    '-D',
    `dfs.namenode.name.dir.mycluster.nn2=file://${cluster.directory}/other`,
  ]

  test('it has another namespace', async () => {
    const shared = ['-D', `dfs.namenode.shared.edits.dir=file://${cluster.directory}/shared`]
    await cluster.java('nn', 'nn2', [
      ...elsewhere(),
      ...shared,
      '-format',
      '-force',
      '-clusterId',
      'c1',
    ])
    // With the cluster's journal, which has edits by now, this NameNode would exit at its start.
    await pair.restart('nn2', [...elsewhere(), ...shared])
    await expectRefusal('nn2 has another namespace')
  })

  test('it runs without HA', async () => {
    cluster.configure({
      hdfs: { 'dfs.ha.namenodes.mycluster': 'nn2', 'dfs.namenode.shared.edits.dir': undefined },
    })
    await pair.restart('nn2', elsewhere()).finally(pair.configureAutomatic)
    await expectRefusal('HA for namenode is not enabled')
  })
})

test('a web port that answers for another NameNode blocks no takeover', async () => {
  await pair.restart('nn2')
  await pair.restart('nn1', ['-D', 'dfs.ha.automatic-failover.enabled.mycluster=false'])
  await cluster.untilStandby('nn1')
  const { host, http } = cluster.ports.nn1
  cluster.startController('baton', 'nn2', [
    '-D',
    `dfs.namenode.http-address.mycluster.nn2=${host}:${http}`,
  ])
  await cluster.untilActive('nn2')
  expect(pair.wasFenced()).toBe(false)
})
