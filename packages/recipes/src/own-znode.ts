/**
 * Creates znodes that are not orphaned when a reply is lost (Curator's `withProtection`).
 *
 * If the reply to a sequential create is lost, the client knows neither whether the znode exists
 * nor its name. Each name therefore starts with a random ID, `_c_<uuid>-`, by which the client can
 * find the znode again.
 */
import { CreateMode, isCode, wasCreated } from '@baton/client'
import type { CallOptions, CreateOptions, Data, Stat, ZooKeeper } from '@baton/client'
import { isOutage, keepTrying } from './keep-trying.ts'

/**
 * The data of a znode for which the caller gave no data. It must be empty instead of null, because
 * Curator's queue treats null as no item, and null makes Curator's `GroupMember` and `SharedValue`
 * fail in every Java program that uses the same path.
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
  /** The part of the name after the random ID, such as `lock-`. */
  readonly name: string
  readonly data: Data
  /** Default: ephemeral and sequential. */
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
 * Looks for the znode of a create request whose reply was lost. If the znode is missing after a
 * sync, it will never appear, because the servers ignore requests from the old connection once the
 * session has moved to a new connection.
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
 * Creates a znode and its missing parents. The parents are containers, which the servers delete
 * when they become empty. Existing ancestors are not created again, because the program may lack
 * the permission to create znodes at their level.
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
      // Do not try to create the root. If it is missing, the client's chroot path does not exist,
      // and the user has to create it.
      if (!isCode(error, 'noNode') || parentOf(path) === '/') throw error
    }
    await createIfAbsent(zk, parentOf(path), null, CreateMode.container, options)
  }
}

/**
 * Creates a znode and its missing parents, retrying after a lost connection or session. Returns
 * false if the znode already exists, possibly because of an earlier attempt whose reply was lost.
 */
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
