import { ZooKeeper } from 'baton-ha/client'
import { InterProcessSemaphoreV2 } from 'baton-ha/recipes'

const zk = new ZooKeeper('127.0.0.1:2181')
const slots = new InterProcessSemaphoreV2(zk, '/example/downloads', 2)
// At most two of these functions run at a time, in all programs together.
const downloads = ['a', 'b', 'c'].map(name => slots.run(async () => `${name}.zip`))
console.log((await Promise.all(downloads)).join()) // prints a.zip,b.zip,c.zip
await zk.close()
