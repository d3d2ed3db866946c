import { afterEach, expect, test } from 'vitest'
import { intercept } from '../intercept.ts'
import { SESSION_TIMEOUT_MS, ZKFC_PORT } from './cluster-conf.ts'
import { TakeoverCluster } from './takeover-cluster.ts'

/* What the standby's controller reports while one link of its host is cut, and afterwards. */

/** The check of the fencing script fails while `isCut` is true. */
class CutCluster extends TakeoverCluster {
  isCut = false

  wrap(runtime, label) {
    const wrapped = super.wrap(runtime, label)
    const run = async (proceed, _command, options) =>
      this.isCut && options.env?.BATON_FENCING_REHEARSAL
        ? { exitCode: 1, stdout: '', stderr: 'no route to host', timedOut: false }
        : proceed()
    return { ...wrapped, exec: intercept(wrapped.exec, { run }) }
  }

  async askReport(id) {
    const address = { host: this.sim.host(id).ip, port: ZKFC_PORT }
    return (await this.asOperator(control => control.getControllerStatus(address))).value
  }
}

let cluster
afterEach(() => cluster.dispose())

async function start() {
  const entries = [['baton.zkfc.fencing-rehearsal.interval.ms', '100000']]
  const nodes = ['nn1', 'nn2']
  cluster = new CutCluster({ seed: 1, nodes, first: 'nn1', fencing: 'proven', entries })
  await cluster.start()
  await cluster.untilCalm()
  cluster.writer.process.pause()
  return cluster.sim
}

test('a controller names a silent NameNode, and repeats its failed rehearsal after the return', async () => {
  const sim = await start()
  cluster.isCut = true
  sim.network.cut('nn1', 'nn2')
  await sim.runFor(115_000)
  const during = await cluster.askReport('nn2')
  expect(during).toMatchObject({
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
    silentNameNodes: [{ namenodeId: 'nn1' }],
    fencingProofs: [{ outcome: 'failed' }],
  })
  expect(during.atMs - during.silentNameNodes[0].sinceMs).toBeGreaterThan(100_000)
  cluster.isCut = false
  sim.network.heal('nn1', 'nn2')
  await sim.runFor(30_000)
  expect(await cluster.askReport('nn2')).toMatchObject({
    silentNameNodes: [],
    fencingProofs: [{ outcome: 'proven' }],
  })
})

test('a controller whose coordination server falls silent says that it changes the server', async () => {
  const sim = await start()
  expect(await cluster.askTakeover('nn2')).not.toHaveProperty('isChangingServer')
  sim.network.cut('nn2', 'zk')
  expect(await cluster.askTakeover('nn2')).toMatchObject({
    isPossible: false,
    isChangingServer: true,
  })
})
