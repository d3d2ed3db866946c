import { ZooKeeper } from 'baton-ha/client'
import { GroupMember } from 'baton-ha/recipes'

const zk = new ZooKeeper('127.0.0.1:2181')
const ann = new GroupMember(zk, '/example/workers', 'ann', { data: 'host 1' })
const bob = new GroupMember(zk, '/example/workers', 'bob')
await ann.start()
await bob.start()
console.log(String(bob.members.get('ann'))) // prints host 1

const changed = new Promise(resolve => bob.onChange(resolve))
await ann.close()
await changed
console.log([...bob.members.keys()]) // prints [ 'bob' ]
await bob.close()
await zk.close()
