import { ZooKeeper } from 'baton-ha/client'
import { NodeCache, PathChildrenCache, TreeCache } from 'baton-ha/recipes'

const zk = new ZooKeeper('127.0.0.1:2181')
await zk.create('/example/jobs/7', 'running', { parents: true, mode: 'ephemeral' })
const one = new NodeCache(zk, '/example/jobs/7')
const children = new PathChildrenCache(zk, '/example/jobs')
const tree = new TreeCache(zk, '/example/jobs')
await Promise.all([one.start(), children.start(), tree.start()])
console.log(one.node?.data?.toString('utf8')) // prints running
console.log([...children.children.keys()]) // prints [ '7' ]

tree.onChange(({ type, node }) => console.log(type, node.path)) // prints changed /example/jobs/7
await zk.setData('/example/jobs/7', 'done')
// To include the latest writes of other programs, call `zk.sync('/')` first.
await tree.settled()
console.log(String(tree.get('/example/jobs/7')?.data)) // prints done
for (const cache of [one, children, tree]) cache.close()
await zk.close()
