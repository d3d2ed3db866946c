/* Reads the final tree of each server, through a session that is connected only to that server. */
import { ErrorCode, ZooKeeper, ZooKeeperError } from '@baton/client'
import { CLIENT_PORT, SESSION_TIMEOUT_MS } from './ensemble.ts'
import { statSeen } from '../../../support/linearizability/recorded-client.ts'

const READ_LIMIT_MS = 60_000

export async function readFinalTrees(ensemble) {
  const trees = []
  for (const sid of ensemble.sids) trees.push(await readFinalTree(ensemble, sid))
  return trees
}

async function readFinalTree(ensemble, sid) {
  const znodes = new Map()
  let done = false
  ensemble.sim.host('auditor').spawn(`read ${sid}`, async (runtime, self) => {
    const zk = new ZooKeeper({
      runtime,
      connectString: `s${sid}:${CLIENT_PORT}`,
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
    })
    await zk.sync('/')
    await readBelow(zk, '/', znodes)
    zk.detach()
    done = true
    self.exit(0)
  })
  await ensemble.sim.runUntil(() => done, { limitMs: READ_LIMIT_MS })
  return { server: `server ${sid}`, at: ensemble.recorder.moment(), znodes }
}

async function readBelow(zk, path, znodes) {
  const { children } = await zk.getChildren(path)
  for (const child of children) {
    const below = path === '/' ? `/${child}` : `${path}/${child}`
    if (below === '/zookeeper') continue
    try {
      const { data, stat } = await zk.getData(below)
      znodes.set(below, { value: Buffer.from(data ?? []).toString(), stat: statSeen(stat) })
      await readBelow(zk, below, znodes)
    } catch (error) {
      if (!(error instanceof ZooKeeperError) || error.code !== ErrorCode.noNode) throw error
      throw new Error(`${below} went away while the final tree was read`)
    }
  }
}
