/**
 * Creating a znode of one's own so that none is ever left behind (Curator's `withProtection`).
 *
 * Where the reply to a create is lost, nobody knows whether the znode is there, and with a number in
 * its name nobody could tell which one it is. So its name begins with a random id made here,
 * `_c_<uuid>-`, by which it is found again.
 */
import { CreateMode, isCode, wasCreated } from '@baton/client'
import type { CallOptions, CreateOptions, Data, Stat, ZooKeeper } from '@baton/client'
import { isOutage, keepTrying } from './keep-trying.ts'

/**
 * What stands in a znode of which nothing is said. Not null: Curator's queue takes that for no item,
 * and its group and its shared value fail on it, for all who are in them.
 */
export const NO_DATA: Uint8Array = new Uint8Array()

type ModeOption = NonNullable<CreateOptions['mode']>

export interface OwnZnode {
  readonly path: string
  /** The last part of the path. */
  readonly name: string
  readonly stat: Stat
}

export interface OwnZnodeRequest {
  readonly directory: string
  /** What follows the id: `lock-`, for instance. */
  readonly name: string
  readonly data: Data
  /** Absent: ephemeral, with a number behind the name. */
  readonly mode?: ModeOption
}

export async function createOwn(zk: ZooKeeper, request: OwnZnodeRequest): Promise<OwnZnode> {
  const { directory, name, data, mode = CreateMode.ephemeralSequential } = request
  const id = `_c_${uuid(zk)}-`
  for (;;) {
    try {
      const { path, stat } = await createWithParents(zk, join(directory, id + name), data, mode)
      return { path, name: nameOf(path), stat }
    } catch (error) {
      if (!isOutage(zk, error)) throw error
      if (!error.mayHaveHappened) continue
      const found = await keepTrying(zk, () => findOwn(zk, directory, id))
      if (found !== undefined) return found
    }
  }
}

/**
 * The sync makes sure that what is not seen now will never come: the servers take nothing more from
 * the link that broke once the session has spoken over a newer one.
 */
async function findOwn(
  zk: ZooKeeper,
  directory: string,
  id: string,
): Promise<OwnZnode | undefined> {
  await zk.sync(directory)
  const stat = await zk.exists(directory)
  if (stat === undefined) return undefined
  const { children } = await zk.getChildren(directory)
  const name = children.find(child => child.startsWith(id))
  if (name === undefined) return undefined
  const path = join(directory, name)
  const own = await zk.exists(path)
  return own === undefined ? undefined : { path, name, stat: own }
}

/**
 * Missing parents are made as containers, which the servers delete once they are empty again. Those
 * above the lowest that is there are not touched: a program may have no right to create beside them.
 */
export async function createWithParents(
  zk: ZooKeeper,
  path: string,
  data: Data,
  mode: ModeOption,
  options: CallOptions = {},
): Promise<{ readonly path: string; readonly stat: Stat }> {
  for (;;) {
    try {
      return await zk.create2(path, data ?? NO_DATA, { ...options, mode })
    } catch (error) {
      // At the top it is the chroot that is missing, and that is for the user to make.
      if (!isCode(error, 'noNode') || parentOf(path) === '/') throw error
    }
    await createIfAbsent(zk, parentOf(path), null, CreateMode.container, options)
  }
}

/** The same through any outage. False: it was there already, perhaps by a try whose reply was lost. */
export function createIfAbsent(
  zk: ZooKeeper,
  ...what: [string, Data, ModeOption, CallOptions?]
): Promise<boolean> {
  return wasCreated(keepTrying(zk, () => createWithParents(zk, ...what)))
}

export function join(directory: string, name: string): string {
  return directory === '/' ? `/${name}` : `${directory}/${name}`
}

export function nameOf(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1)
}

export function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf('/')) || '/'
}

export function uuid(zk: ZooKeeper): string {
  const bytes = zk.runtime.random.bytes(16)
  const hex = Buffer.from(bytes).toString('hex')
  const variant = '89ab'[(bytes[8] ?? 0) & 3]
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-4${hex.slice(13, 16)}-${variant}${hex.slice(17, 20)}-${hex.slice(20)}`
}
