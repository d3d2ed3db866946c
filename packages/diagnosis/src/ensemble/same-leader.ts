/*
 * Finds out whether two servers follow the same leader. Ids and lists cannot show that: another
 * ensemble has the same ids, and the lists of one ensemble differ during a rolling restart.
 *
 * After a `sync`, a server has every zxid that its ensemble had before. So each of the two servers
 * must reach the zxid of the other.
 */
import type { ZooKeeper } from '@baton/client'
import { sleep, type Clock } from '@baton/runtime'

/** A leader answers `sync` at once, and may apply a txn a moment after its followers. */
const APPLY_MS = 200
export const ANSWER_MS_MAX = 3000

/**
 * Compares the server of the session `ours` with the server at which `visit` opens and closes a
 * session. Rejects with `ZooKeeperError` if one of them does not answer.
 */
export async function followsSameLeader(
  clock: Clock,
  ours: ZooKeeper,
  visit: (task: (theirs: ZooKeeper) => Promise<boolean>) => Promise<boolean>,
): Promise<boolean> {
  const compare = async (theirs: ZooKeeper): Promise<boolean> =>
    (await reaches(clock, () => readZxid(theirs), await readZxid(ours))) &&
    reaches(clock, () => readZxid(ours), theirs.lastZxidSeen)
  // Two ensembles may happen to have the same zxid. A second session is a write to only one of them.
  return (await visit(compare)) && visit(compare)
}

/**
 * Compares the server of the session `ours` with one that gives this caller no session. `askZxid`
 * reads its zxid with `srvr`. Without a `sync` it may lag, so false does not prove another leader.
 */
export async function reportsOurZxid(
  clock: Clock,
  ours: ZooKeeper,
  askZxid: () => Promise<number>,
): Promise<boolean> {
  return (
    (await reaches(clock, askZxid, await readZxid(ours))) &&
    reaches(clock, () => readZxid(ours), await askZxid())
  )
}

async function reaches(clock: Clock, read: () => Promise<number>, zxid: number): Promise<boolean> {
  // A new leader reports the first zxid of its epoch, which is no write.
  if ((await read()) >= zxid || zxid % 2 ** 32 === 0) return true
  await sleep(clock, APPLY_MS)
  return (await read()) >= zxid
}

async function readZxid(zk: ZooKeeper): Promise<number> {
  await zk.sync('/', { timeoutMs: ANSWER_MS_MAX })
  await zk.getConfig({ timeoutMs: ANSWER_MS_MAX })
  return zk.lastZxidSeen
}
