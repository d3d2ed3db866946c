/*
 * Uses every recipe until it is killed, and logs each use to a file, as in `mutex enter NAME` and
 * `mutex leave NAME`. `java/Recipes.java` does the same with Curator, on the same znodes and file.
 */
import { appendFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { ZooKeeper } from 'baton-ha/client'
import * as recipes from 'baton-ha/recipes'

const [connectString, file, name] = process.argv.slice(2)
const zk = new ZooKeeper(connectString, { sessionTimeoutMs: 4_000 })
const say = text => appendFileSync(file, `${text} ${name}\n`)

async function hold(what) {
  say(`${what} enter`)
  await sleep(5)
  say(`${what} leave`)
}
async function repeat(step) {
  for (;;) await step()
}
const lockings = (what, lock) => repeat(() => lock.run(() => hold(what)))

void lockings('mutex', new recipes.InterProcessMutex(zk, '/peers/mutex'))
const both = new recipes.InterProcessReadWriteLock(zk, '/peers/both')
void lockings('read', both.readLock)
void lockings('write', both.writeLock)
const semaphore = new recipes.InterProcessSemaphoreV2(zk, '/peers/semaphore', 2)
for (let at = 0; at < 2; at += 1) {
  void repeat(async () => {
    const lease = await semaphore.acquire()
    await hold('semaphore')
    await lease.release()
  })
}
void repeat(async () => {
  const latch = new recipes.LeaderLatch(zk, '/peers/latch', { id: name }).start()
  await latch.untilLeader()
  await hold('latch')
  await latch.close()
})
const counter = new recipes.DistributedAtomicLong(zk, '/peers/mutex')
void repeat(async () => {
  say('count try')
  await counter.increment()
  say('count done')
  await sleep(20)
})
const queue = new recipes.SimpleDistributedQueue(zk, '/peers/queue')
let item = 0
void repeat(async () => {
  await queue.offer(Buffer.from(`${name}-${item++}`))
  const taken = await queue.poll()
  if (taken !== undefined) say(`queue ${taken.data}`)
  await sleep(20)
})
async function meet() {
  for (let round = 0; round < 5; round += 1) {
    const barrier = new recipes.DistributedDoubleBarrier(zk, `/peers/round${round}`, 2)
    say(`round${round} comes`)
    await barrier.enter()
    say(`round${round} works`)
    await barrier.leave()
    say(`round${round} goes`)
  }
}
if (name.endsWith('0')) void meet()
const discovery = new recipes.ServiceDiscovery(zk, '/peers/services')
await discovery.register({
  name: 'peer',
  id: name,
  port: 1,
  payload: `of ${name}`,
  enabled: true,
  uriSpec: '{scheme}://{id}:{port}',
})
const peers = await discovery.find('peer')
void repeat(async () => {
  const seen = peers.instances.map(({ id, payload }) => `${id}=${payload}`).toSorted()
  say(`sees ${seen.join(',').replaceAll(' ', '_')}`)
  await sleep(200)
})
