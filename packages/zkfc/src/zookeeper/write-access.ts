/**
 * Finds out whether the ACLs let this controller make the writes of a takeover. Only the server knows
 * as whom it sees the controller, and whether it checks ACLs at all. So the controller sends those
 * writes in a `multi` that must fail, and sees which operation fails first. The server logs such a
 * `multi`, so it is sent only if an ACL is not open to everybody, and once for each state of the ACLs.
 * It is not sent while the servers' disks hang or are full, because it would block the session.
 */
import { CreateMode, Perms, ZooKeeperError } from '@baton/client'
import type { ACL, Stat, ZooKeeper } from '@baton/client'
import { CRUMB_NAME } from './election-znodes.ts'

/** No znode of the election ever gets this version. */
const NO_VERSION = 2 ** 31 - 1
const TRIAL_NAME = 'BatonAccessTrial'
const NO_DATA = new Uint8Array(0)

type Transaction = ReturnType<ZooKeeper['transaction']>

interface Guarded {
  readonly acl: readonly ACL[]
  readonly stat: Stat
}

interface Options {
  readonly parentPath: string
  readonly acl: readonly ACL[]
  /** See `findBlockingDisks`. */
  readonly blockingDisks: () => Promise<readonly string[]>
}

export class WriteAccess {
  readonly #parentPath: string
  readonly #acl: readonly ACL[]
  readonly #blockingDisks: Options['blockingDisks']
  /** For each session and znode, the state of the ACL under which a write was permitted. */
  readonly #permitted = new WeakMap<ZooKeeper, Map<string, string>>()

  constructor({ parentPath, acl, blockingDisks }: Options) {
    this.#parentPath = parentPath
    this.#acl = acl
    this.#blockingDisks = blockingDisks
  }

  /** Returns the path of a znode whose ACL forbids such a write, if there is known to be one. */
  async findClosedZnode(client: ZooKeeper): Promise<string | undefined> {
    const parent = this.#parentPath
    const crumb = `${parent}/${CRUMB_NAME}`
    const options = { acl: this.#acl, mode: CreateMode.ephemeral }
    const create = client.transaction().create(`${parent}/${TRIAL_NAME}`, NO_DATA, options)
    const update = client.transaction().setData(crumb, NO_DATA, { version: NO_VERSION })
    if (await this.#isDenied(client, parent, Perms.create, create)) return parent
    return (await this.#isDenied(client, crumb, Perms.write, update)) ? crumb : undefined
  }

  async #isDenied(
    client: ZooKeeper,
    path: string,
    perm: number,
    write: Transaction,
  ): Promise<boolean> {
    const guarded = await client.getACL(path).catch(unlessOfServer)
    if (guarded === undefined || isOpen(guarded, perm)) return false
    const permitted = this.#permitted.get(client) ?? new Map<string, string>()
    this.#permitted.set(client, permitted)
    const state = `${guarded.stat.czxid} ${guarded.stat.aversion}`
    if (permitted.get(path) === state) return false
    if ((await this.#blockingDisks()).length > 0) return false
    try {
      // The check needs only the right to read, without which the controller cannot take over either.
      await write.check(path, NO_VERSION).commit()
    } catch (error) {
      if (!(error instanceof ZooKeeperError)) throw error
      if (error.codeName === 'noAuth') return true
      if (error.codeName === 'badVersion') permitted.set(path, state)
    }
    return false
  }
}

function isOpen({ acl }: Guarded, perm: number): boolean {
  return acl.some(({ perms, id }) => id.scheme === 'world' && (perms & perm) !== 0)
}

/** A missing znode, a lost session and a forbidden read say nothing about the right to write. */
function unlessOfServer(error: unknown): undefined {
  if (!(error instanceof ZooKeeperError)) throw error
}
