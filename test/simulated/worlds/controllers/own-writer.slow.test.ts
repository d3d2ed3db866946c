import { HAServiceProtocol } from '@baton/hadoop'
import { afterEach, expect, test } from 'vitest'
import { RPC_PORT } from './cluster-conf.ts'
import { epochOn, JOURNAL_HOSTS } from './journal-quorum.ts'
import { TakeoverCluster } from './takeover-cluster.ts'

let cluster
afterEach(() => cluster.dispose())

test('a controller raises no epoch if its NameNode has become active by itself, as after -upgrade', async () => {
  const options = { seed: 'own writer', nodes: ['nn1', 'nn2'], first: 'nn1' }
  cluster = new TakeoverCluster({ ...options, fencing: 'secretlyBroken' })
  await cluster.start()
  const { sim } = cluster
  await sim.runFor(3000)
  for (const slot of cluster.slots) slot.supervised = false
  // The breadcrumb goes on naming nn1, with a valid lease.
  sim.host('nn1').crash()
  cluster.controllers.get('nn2').process.kill()
  const address = { host: 'nn2', port: RPC_PORT }
  const request = { source: 'userForced' }
  cluster.ask('activate', ipc =>
    ipc.call(address, HAServiceProtocol.transitionToActive, request, { rpcTimeoutMs: 3000 }),
  )
  await sim.runFor(6000)
  const { writerEpoch } = cluster.runningNameNodes.get('nn2')

  cluster.controllers.get('nn2').start()
  await sim.runFor(15_000)
  expect(JOURNAL_HOSTS.map(name => epochOn(sim.host(name), 'promised'))).toEqual(
    JOURNAL_HOSTS.map(() => writerEpoch),
  )
})
