/*
 * Starts caches of `/0`, `/1` and so on, all on one client. The arguments are `SERVER CACHES
 * ZNODES`. The exit code is 0 if the caches then hold that many znodes together.
 */
import { ZooKeeper } from 'baton-ha/client'
import { TreeCache } from 'baton-ha/recipes'

const [server, cacheCount, znodeCount] = process.argv.slice(2)
const zk = new ZooKeeper(server, { sessionTimeoutMs: 40_000 })
let cachedCount = 0
const onChange = () => void (cachedCount += 1)
const start = (_, at) => new TreeCache(zk, `/${at}`, { onChange }).start()
await Promise.all(Array.from({ length: Number(cacheCount) }, start))
await zk.close()
process.exitCode = cachedCount === Number(znodeCount) ? 0 : 1
