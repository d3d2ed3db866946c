/*
 * Finds out whether two servers follow the same leader. Ids and lists cannot show that: another
 * ensemble has the same ids, and the lists of one ensemble differ during a rolling restart.
 *
 * After a `sync`, a server has every zxid that its ensemble had before. So each of the two servers
 * must reach the zxid of the other.
 */
import { ZooKeeperError, type ZooKeeper } from '@baton/client'
import { sleep, type Clock } from '@baton/runtime'
import { orError } from '../status/or-error.ts'
import { ANSWER_MS_MAX } from './member-sessions.ts'

/** Reads the zxid of one server. Rejects with `ZooKeeperError` if the server does not answer. */
export type ReadZxid = () => Promise<number>

/** A leader answers `sync` at once, and may apply a txn a moment after its followers. */
const PAUSES_MS = [2, 8, 40, 150]

/**
 * Says for each of `theirs` whether it follows the same leader as `ours`. The result is an error for a
 * server that could not be compared. `write` must add a txn to our ensemble only. It is undefined if
 * the caller has already ruled out that the zxids are equal by chance.
 */
export async function followSameLeader(
  clock: Clock,
  ours: ReadZxid,
  theirs: readonly ReadZxid[],
  write: (() => Promise<unknown>) | undefined,
): Promise<readonly (boolean | ZooKeeperError)[]> {
  const compare = async (read: ReadZxid, ownRead: Promise<number>): Promise<boolean> => {
    const own = await ownRead
    const reached = await awaitZxid(clock, read, own)
    if (reached === undefined) return false
    return reached === own || (await awaitZxid(clock, ours, reached)) !== undefined
  }
  if (theirs.length === 0) return []
  const before = ours()
  const first = await Promise.all(theirs.map(read => orError(compare(read, before))))
  if (write === undefined || !first.includes(true)) return first
  // Two ensembles may happen to have the same zxid, but not both before and after a write to one.
  const written = await orError(write())
  // A server may limit the connections of this host. The first comparison must do then.
  if (written instanceof ZooKeeperError) return first
  const after = ours()
  return Promise.all(
    theirs.map(async (read, at) =>
      first[at] === true ? orError(compare(read, after)) : (first[at] ?? false),
    ),
  )
}

/** Returns the server's zxid once it is at least `zxid`, or undefined if it stays lower. */
async function awaitZxid(clock: Clock, read: ReadZxid, zxid: number): Promise<number | undefined> {
  // A new leader reports the first zxid of its epoch, which is no write.
  const least = zxid % 2 ** 32 === 0 ? 0 : zxid
  let found = await read()
  for (const pauseMs of PAUSES_MS) {
    if (found >= least) break
    await sleep(clock, pauseMs)
    found = await read()
  }
  return found >= least ? found : undefined
}

export async function readZxidAfterSync(zk: ZooKeeper): Promise<number> {
  // A server answers the requests of a session in their order.
  const limit = { timeoutMs: ANSWER_MS_MAX }
  await Promise.all([zk.sync('/', limit), zk.getConfig(limit)])
  return zk.lastZxidSeen
}
