/*
 * Proves whether servers follow the same leader. Names cannot show that, because one server may have
 * several addresses. Ids and lists cannot: another ensemble has the same ids, and the lists of one
 * ensemble differ during a rolling restart. Modes cannot: a deposed leader keeps its mode for a while.
 *
 * After a `sync`, a server has every zxid that its ensemble had before. So each of two servers must
 * reach the zxid of the other.
 */
import { ZooKeeperError, type ZooKeeper } from '@baton/client'
import { sleep, type Clock } from '@baton/runtime'
import { orError } from './or-error.ts'

/** Reads the zxid of one server. Rejects with `ZooKeeperError` if the server does not answer. */
export type ReadZxid = () => Promise<number>

/** How a server compares with ours. Only a reader that sends a `sync` proves that its server lags. */
export type Relation = 'same' | 'behind' | 'ahead' | ZooKeeperError

interface Comparison {
  readonly ours: ReadZxid
  readonly theirs: readonly ReadZxid[]
  /** A leader answers `sync` at once, and may apply a txn a moment after its followers. */
  readonly pausesMs: readonly number[]
  /** Adds a txn to our ensemble only. Returns undefined if the `first` result is enough. */
  readonly write: (first: readonly Relation[]) => Promise<unknown> | undefined
}

export async function compareLeaders(
  clock: Clock,
  { ours, theirs, pausesMs, write }: Comparison,
): Promise<readonly Relation[]> {
  /** Returns the server's zxid once it is at least `zxid`, or undefined if it stays lower. */
  const awaitZxid = async (read: ReadZxid, zxid: number): Promise<number | undefined> => {
    // A new leader reports the first zxid of its epoch, which is no write.
    const least = zxid % 2 ** 32 === 0 ? 0 : zxid
    let found = await read()
    for (const pauseMs of pausesMs) {
      if (found >= least) break
      await sleep(clock, pauseMs)
      found = await read()
    }
    return found >= least ? found : undefined
  }
  const compare = async (read: ReadZxid, ownRead: Promise<number>): Promise<Relation> => {
    const own = await ownRead
    const reached = await awaitZxid(read, own)
    if (reached === undefined) return 'behind'
    return reached === own || (await awaitZxid(ours, reached)) !== undefined ? 'same' : 'ahead'
  }
  if (theirs.length === 0) return []
  const before = ours()
  const first = await Promise.all(theirs.map(read => orError(compare(read, before))))
  // Two ensembles may happen to have the same zxid, but not both before and after a write to one.
  const writing = first.includes('same') ? write(first) : undefined
  // A server may limit the connections of this host. The first comparison must do then.
  if (writing === undefined || (await orError(writing)) instanceof ZooKeeperError) return first
  const after = ours()
  return Promise.all(
    theirs.map(async (read, at) => {
      const earlier = first[at] ?? 'same'
      return earlier === 'same' ? orError(compare(read, after)) : earlier
    }),
  )
}

export async function readZxidAfterSync(zk: ZooKeeper, timeoutMs: number): Promise<number> {
  // A server answers the requests of a session in their order. A refusal carries its zxid too.
  const [, read] = await Promise.all([
    zk.sync('/', { timeoutMs }),
    orError(zk.getConfig({ timeoutMs })),
  ])
  if (read instanceof ZooKeeperError && !['noNode', 'noAuth'].includes(read.codeName)) throw read
  return zk.lastZxidSeen
}
