/**
 * Stores each distinct ACL once, with a number (ZooKeeper 3.9 `ReferenceCountedACLCache`). Most
 * znodes share a few ACLs, so a znode stores only the number, in memory and in snapshots. The
 * number -1 means the open ACL, which is not in a snapshot's ACL table.
 */
import { OPEN_ACL_UNSAFE } from '@baton/jute'
import type { ACL } from '@baton/jute'
import { assert } from '@baton/runtime'

export interface AclEntry {
  readonly id: number
  readonly list: readonly ACL[]
  /**
   * The permissions that this ACL grants to `world:anyone`. They are precomputed because they
   * decide most permission checks. An empty ACL grants all permissions.
   */
  readonly worldPerms: number
  uses: number
}

export const OPEN_ACL_ID = -1
const ALL_PERMS = 31

function entry(id: number, list: readonly ACL[]): AclEntry {
  let worldPerms = list.length === 0 ? ALL_PERMS : 0
  for (const { perms, id: who } of list) {
    if (who.scheme === 'world' && who.id === 'anyone') worldPerms |= perms
  }
  return { id, list, worldPerms, uses: 0 }
}

function toCacheKey(list: readonly ACL[]): string {
  return JSON.stringify(list.map(({ perms, id }) => [perms, id.scheme, id.id]))
}

function isSame(a: readonly ACL[], b: readonly ACL[]): boolean {
  if (a.length !== b.length) return false
  return a.every(({ perms, id }, i) => {
    const other = b[i]
    return perms === other?.perms && id.scheme === other.id.scheme && id.id === other.id.id
  })
}

export class AclCache {
  readonly open: AclEntry = entry(OPEN_ACL_ID, OPEN_ACL_UNSAFE)
  #lastId = 0
  readonly #byKey = new Map<string, AclEntry>()
  readonly #byId = new Map<number, AclEntry>([[OPEN_ACL_ID, this.open]])
  #lastList: readonly ACL[] | undefined = undefined
  #lastEntry: AclEntry | undefined = undefined

  /** Returns the entry with the given number, which must exist. */
  get(id: number): AclEntry {
    const found = id === OPEN_ACL_ID ? this.open : this.#byId.get(id)
    assert(found !== undefined, 'the ACL of every znode must be in the cache')
    return found
  }

  /**
   * Returns the cache entry of an ACL, and increments its reference count. The entry is created if
   * it does not exist. `null` stands for the open ACL.
   */
  acquire(list: readonly ACL[] | null): AclEntry {
    const found = list === null ? this.open : this.#intern(list)
    found.uses++
    return found
  }

  release(used: AclEntry): void {
    used.uses--
    if (used.uses > 0 || used.id === OPEN_ACL_ID) return
    assert(used.uses === 0, 'an ACL must not be released more often than it was acquired')
    this.#byId.delete(used.id)
    const key = toCacheKey(used.list)
    if (this.#byKey.get(key) === used) this.#byKey.delete(key)
    this.#lastList = undefined
    this.#lastEntry = undefined
  }

  /**
   * Returns the cache entry for an ACL number in a snapshot, and increments its reference count. A
   * fuzzy snapshot may refer to an ACL that was created after the snapshot's ACL table was written.
   * A placeholder entry is returned in that case. It denies all access until the replay of the txn
   * log sets the real ACL.
   */
  acquireById(id: number): AclEntry {
    let found = id === OPEN_ACL_ID ? this.open : this.#byId.get(id)
    if (found === undefined) {
      found = entry(id, [{ perms: 0, id: { scheme: 'world', id: 'anyone' } }])
      this.#byId.set(id, found)
      this.#lastId = Math.max(this.#lastId, id)
    }
    found.uses++
    return found
  }

  /** Adds one row of a snapshot's ACL table. */
  restore(id: number, list: readonly ACL[]): void {
    const restored = entry(id, list)
    this.#lastEntry = undefined
    this.#byId.set(id, restored)
    this.#byKey.set(toCacheKey(list), restored)
    this.#lastId = Math.max(this.#lastId, id)
  }

  /** Drops the ACLs that no znode of the snapshot uses. */
  purgeUnused(): void {
    for (const row of this.rows()) {
      row.uses++
      this.release(row)
    }
  }

  rows(): readonly AclEntry[] {
    return [...this.#byKey.values()]
  }

  #intern(list: readonly ACL[]): AclEntry {
    // Most writes use the same ACL as the previous write, so try that before building a map key.
    const last = this.#lastEntry
    if (last !== undefined && (list === this.#lastList || isSame(list, last.list))) return last
    const key = toCacheKey(list)
    let found = this.#byKey.get(key)
    if (found === undefined) {
      found = entry(++this.#lastId, list)
      this.#byKey.set(key, found)
      this.#byId.set(found.id, found)
    }
    this.#lastList = list
    this.#lastEntry = found
    return found
  }
}
