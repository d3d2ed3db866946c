import { ZooKeeper } from 'baton-ha/client'
import { PersistentNode } from 'baton-ha/recipes'

const zk = new ZooKeeper('127.0.0.1:2181')
const node = new PersistentNode(zk, '/example/status/host1', 'starting')
await node.start()
await node.setData('ready')
console.log(await zk.getText(node.path)) // prints ready
await node.close()
await zk.close()
