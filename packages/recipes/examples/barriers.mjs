import { ZooKeeper } from 'baton-ha/client'
import { DistributedBarrier, DistributedDoubleBarrier } from 'baton-ha/recipes'

const zk = new ZooKeeper('127.0.0.1:2181')
const gate = new DistributedBarrier(zk, '/example/gate')
await gate.setBarrier()
const passed = gate.waitOnBarrier().then(() => 'passed')
await gate.removeBarrier()
console.log(await passed) // prints passed

const members = ['a', 'b'].map(async name => {
  const round = new DistributedDoubleBarrier(zk, '/example/round', 2)
  await round.enter() // Both members have arrived.
  await round.leave() // Both members have finished.
  return name
})
console.log(await Promise.all(members)) // prints [ 'a', 'b' ]
await zk.close()
