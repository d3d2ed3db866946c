/** Writes to a persistent znode that may not exist yet. Both functions wait during an outage. */
import { CreateMode, isCode } from '@baton/client'
import type { Data, ZooKeeper } from '@baton/client'
import { ifThere, isOutage, keepTrying } from './keep-trying.ts'
import { createIfAbsent, createWithParents } from './own-znode.ts'

interface Write {
  readonly path: string
  readonly data: Data
  readonly signal: AbortSignal
}

export async function overwrite(zk: ZooKeeper, { path, data, signal }: Write): Promise<void> {
  for (;;) {
    if ((await ifThere(zk, () => zk.setData(path, data, { signal }))) !== undefined) return
    if (await createIfAbsent(zk, path, data, CreateMode.persistent, { signal })) return
  }
}

/**
 * Writes if the znode has `version`, where undefined means that it does not exist. Returns false if
 * another client was faster. If the outcome is unknown, it rejects with `mayHaveHappened`.
 */
export async function writeIfAt(
  zk: ZooKeeper,
  version: number | undefined,
  write: Write,
): Promise<boolean> {
  const { path, data, signal } = write
  for (;;) {
    try {
      if (version !== undefined) await zk.setData(path, data, { version, signal })
      else await createWithParents(zk, path, data, CreateMode.persistent, { signal })
      return true
    } catch (error) {
      const isOvertaken =
        version === undefined ? isCode(error, 'nodeExists') : isCode(error, 'badVersion', 'noNode')
      if (isOvertaken) return false
      if (!isOutage(zk, error)) throw error
      // If the version has changed or cannot be read, the outcome of a lost request stays unknown.
      if (error.mayHaveHappened && !(await isStillAt(zk, version, write).catch(() => false)))
        throw error
    }
  }
}

/**
 * True if the znode still has `version` after a sync with the leader. This proves that a write
 * whose reply was lost has not been applied and never will be.
 */
async function isStillAt(
  zk: ZooKeeper,
  version: number | undefined,
  { path, signal }: Write,
): Promise<boolean> {
  await keepTrying(zk, () => zk.sync(path, { signal }))
  return (await keepTrying(zk, () => zk.exists(path, { signal })))?.version === version
}
