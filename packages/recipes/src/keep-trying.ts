/**
 * What every recipe does when the connection breaks: it asks again. The client itself waits for a
 * server and paces its tries, so no pause is needed here.
 */
import { isCode, orAbsent } from '@baton/client'
import type { CallOptions, ZooKeeper, ZooKeeperError } from '@baton/client'

/** The connection or the session was lost, and the client goes on. */
export function isOutage(zk: ZooKeeper, error: unknown): error is ZooKeeperError {
  if (zk.isOver) return false
  return isCode(error, 'connectionLoss', 'operationTimeout', 'sessionMoved', 'sessionExpired')
}

/** For what may happen twice: reads, and writes that find their work done. */
export async function keepTrying<T>(zk: ZooKeeper, ask: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await ask()
    } catch (error) {
      if (!isOutage(zk, error)) throw error
    }
  }
}

/** The same; undefined where there is no such znode. */
export function ifThere<T>(zk: ZooKeeper, ask: () => Promise<T>): Promise<T | undefined> {
  return keepTrying(zk, () => orAbsent(ask()))
}

/** Their names; none where there is no such znode. */
export async function childrenOf(
  zk: ZooKeeper,
  path: string,
  options: CallOptions,
): Promise<readonly string[]> {
  return (await ifThere(zk, () => zk.getChildren(path, options)))?.children ?? []
}

/** Deletes a znode through any outage; one that is gone already is what we want. */
export async function remove(
  zk: ZooKeeper,
  path: string,
  options: CallOptions = {},
): Promise<void> {
  await ifThere(zk, () => zk.delete(path, options))
}
