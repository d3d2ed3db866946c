import { ZooKeeper } from 'baton-ha/client'
import { SimpleDistributedQueue } from 'baton-ha/recipes'

const zk = new ZooKeeper('127.0.0.1:2181')
const queue = new SimpleDistributedQueue(zk, '/example/mails')
await queue.offer('welcome')
console.log(String(await queue.take({ timeoutMs: 5_000 }))) // prints welcome
// Unlike `take`, `poll` does not wait for an item.
console.log(await queue.poll()) // prints undefined
await zk.close()
