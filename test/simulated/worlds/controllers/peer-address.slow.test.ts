import { expect, onTestFinished, test } from 'vitest'
import { NAMESERVICE, RPC_PORT } from './cluster-conf.ts'
import { Cluster } from './cluster.ts'

class MistypedCluster extends Cluster {
  conf(id) {
    if (id !== 'nn1') return super.conf(id)
    return super.conf(id).with([
      [`dfs.namenode.servicerpc-address.${NAMESERVICE}.nn2`, `nn2:${RPC_PORT}`],
      [`dfs.namenode.rpc-address.${NAMESERVICE}.nn2`, 'nn2:port'],
      [`dfs.namenode.http-address.${NAMESERVICE}.nn2`, 'nn2:9870'],
    ])
  }
}

test("a controller ignores a peer's malformed client address if it has a service address", async () => {
  const cluster = new MistypedCluster({ seed: 1, nodes: ['nn1', 'nn2'], first: 'nn1' })
  onTestFinished(() => cluster.dispose())
  await cluster.start()
  await cluster.sim.runFor(3000)
  expect(cluster.activeNameNodes()).toEqual(['nn1'])
})
