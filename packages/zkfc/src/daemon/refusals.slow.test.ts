/** Tests which refusals end a controller, and which ones it outlasts. */
import { Perms, ZooKeeper } from '@baton/client'
import { IpcClient } from '@baton/hadoop'
import { expect, onTestFinished, test } from 'vitest'
import { PARENT, ZKFC_PORT } from '../../../../test/simulated/worlds/controllers/cluster-conf.ts'
import { TakeoverCluster } from '../../../../test/simulated/worlds/controllers/takeover-cluster.ts'
import { localProcesses } from '../../../../test/simulated/worlds/controllers/programs.ts'
import { ControlClient } from '../control/control-client.ts'
import { Zkfc } from './zkfc.ts'

async function start() {
  const cluster = new TakeoverCluster({ seed: 1, nodes: ['nn1', 'nn2'], first: 'nn1', count() {} })
  onTestFinished(() => cluster.dispose())
  await cluster.start()
  await cluster.untilCalm()
  return cluster
}

/** Runs `main` as a process on `host`, and returns its result. */
async function runOn(cluster, host, main) {
  let ended
  cluster.sim.host(host).spawn('command', async (runtime, self) => {
    ended = { result: await main(runtime) }
    self.exit(0)
  })
  await cluster.sim.runUntil(() => ended !== undefined)
  return ended.result
}

const permit = (cluster, perms, path = PARENT) =>
  runOn(cluster, 'admin', async runtime => {
    const client = new ZooKeeper({ runtime, connectString: 'zk:2181' })
    await client.setACL(path, [{ perms, id: { scheme: 'world', id: 'anyone' } }])
    await client.close()
  })

function killController(cluster) {
  const slot = cluster.controllers.get('nn1')
  slot.supervised = false
  slot.process.kill()
}

/** Starts the controller of nn1 with a mistake in its configuration, and returns the error. */
const failToStart = (cluster, mistake) =>
  runOn(cluster, 'nn1', runtime => {
    const zkfc = new Zkfc({
      runtime,
      conf: cluster.conf('nn1').with([mistake]),
      identity: { nameserviceId: 'mycluster', namenodeId: 'nn1' },
      localProcesses: localProcesses(cluster, 'nn1'),
      stateDirectory: '/state',
      user: 'hdfs',
    })
    return zkfc.start().catch(error => error)
  })

const WRONG_LOGIN = ['ha.zookeeper.auth', 'unknown:secret']

test('an ACL that denies a standby is an obstacle even if there is no breadcrumb', async () => {
  const cluster = await start()
  await permit(cluster, Perms.delete, `${PARENT}/ActiveStandbyElectorLock`)
  await permit(cluster, Perms.delete)
  const old = cluster.nameNodes.get('nn1')
  old.supervised = false
  old.process.kill()
  await cluster.sim.runUntil(() => cluster.znodes.lock === undefined)
  const { value } = await runOn(cluster, 'admin', runtime => {
    const limits = { rpcTimeoutMs: 3_000, connectTimeoutMs: 1_000 }
    const control = new ControlClient(new IpcClient(runtime, { user: 'hdfs' }), limits)
    return control.getControllerStatus({ host: 'nn2', port: ZKFC_PORT }, { checksTakeover: true })
  })
  expect(value.takeover.obstacles[0].text).toContain('noAuth')
})

test('a controller outlasts an ACL that denies it the lock, and takes over within 2 s of the repair', async () => {
  const cluster = await start()
  const { sim } = cluster
  const warnings = []
  sim.onLog = ({ process, level, message }) => {
    if (process.host.name === 'nn2' && level === 'warn') warnings.push(message)
  }
  const { process } = cluster.controllers.get('nn2')
  await permit(cluster, Perms.all & ~Perms.create)
  const old = cluster.nameNodes.get('nn1')
  old.supervised = false
  old.process.kill()
  await sim.runFor(30_000)
  expect(warnings.filter(text => /keeps trying.*NOAUTH/.test(text))).toHaveLength(1)
  await permit(cluster, Perms.all)
  const repairedMs = sim.now
  await sim.runUntil(() => cluster.znodes.lock?.names === 'nn2')
  expect([process.alive, sim.now - repairedMs < 2000]).toEqual([true, true])
})

test('starts that keep failing do not keep the lock from the other controller', async () => {
  const cluster = await start()
  const sinceMs = cluster.sim.now
  killController(cluster)
  while (cluster.znodes.lock?.names === 'nn1' && cluster.sim.now < sinceMs + 120_000) {
    const { exitCode, message } = await failToStart(cluster, WRONG_LOGIN)
    expect([exitCode, message]).toEqual([1, expect.stringContaining('AuthFailed')])
    await cluster.sim.runFor(1000)
  }
  expect(Math.round((cluster.sim.now - sinceMs) / 60_000)).toBe(1)
})

test('a controller that restarts during a long outage of ZooKeeper keeps its lock', async () => {
  const cluster = await start()
  const { sim } = cluster
  const { lock } = cluster.znodes
  cluster.crashHost(sim.host('zk'), 100_000)
  cluster.controllers.get('nn1').process.kill()
  await sim.runFor(150_000)
  expect(cluster.znodes.lock).toEqual(lock)
})

test.each([
  [3, ['ha.zookeeper.parent-znode', '/missing']],
  [4, ['dfs.ha.fencing.methods', 'unknown(method']],
  [5, ['dfs.ha.automatic-failover.enabled', 'false']],
])(
  'a start that fails with %i, which ends the restarts, exits with 1 while the NameNode is frozen',
  async (exitCode, mistake) => {
    const cluster = await start()
    killController(cluster)
    expect(await failToStart(cluster, mistake)).toMatchObject({ exitCode })
    cluster.nameNodes.get('nn1').process.freeze()
    expect(await failToStart(cluster, mistake)).toMatchObject({ exitCode: 1 })
  },
)
