import { ZooKeeper } from 'baton-ha/client'
import { SharedCount, SharedValue } from 'baton-ha/recipes'

const zk = new ZooKeeper('127.0.0.1:2181')
const color = new SharedValue(zk, '/example/color', 'blue')
await color.start()
await color.setValue('green')
console.log(String(color.value)) // prints green

const replicas = new SharedCount(zk, '/example/replicas', 3)
await replicas.start()
const seen = replicas.versioned
console.log(await replicas.trySetCount(seen, 5), replicas.count) // prints true 5
console.log(await replicas.trySetCount(seen, 7), replicas.count) // prints false 5
color.close()
replicas.close()
await zk.close()
