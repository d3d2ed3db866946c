import { ZooKeeper } from 'baton-ha/client'
import { DistributedAtomicLong } from 'baton-ha/recipes'

const zk = new ZooKeeper('127.0.0.1:2181')
const total = new DistributedAtomicLong(zk, '/example/total')
await total.set(0)
console.log(await total.increment()) // prints { before: 0n, after: 1n }
console.log(await total.compareAndSet(1, 10), await total.get()) // prints true 10n
await zk.close()
