/**
 * Group membership (Curator `GroupMember`). Each running member has an ephemeral znode, and sees
 * all other members.
 *
 * A member that dies leaves the group when its session expires. A running member rejoins after any
 * outage. Two members do not necessarily see the same group at the same moment.
 */
import { checkOptions } from '@baton/client'
import type { CallOptions, Data, ZooKeeper } from '@baton/client'
import { withCallOptions, writeAndSee } from './call-options.ts'
import { join } from './own-znode.ts'
import { PersistentNode } from './persistent-node.ts'
import { checkRecipe, Errors } from './report.ts'
import type { Listener, Listeners } from './report.ts'
import { TreeCache } from './tree-cache.ts'

export type Members = ReadonlyMap<string, Data>

export interface GroupMemberOptions {
  /** Data that the other members see together with this member's ID. */
  readonly data?: Data | string
  readonly onChange?: Listener<[Members]>
}

export class GroupMember {
  readonly id: string
  readonly #zk: ZooKeeper
  readonly #path: string
  readonly #node: PersistentNode
  readonly #cache: TreeCache
  readonly #errors: Errors
  readonly #listeners: Listeners<[Members]>

  /**
   * Creates a member of the group at `path`. `id` is the member's name in the group. Throws
   * `RangeError` if `id` contains a slash.
   */
  constructor(zk: ZooKeeper, path: string, id: string, options: GroupMemberOptions = {}) {
    checkRecipe('GroupMember', zk, path)
    // The ID becomes the name of the member's znode. With a slash in it, the znode would not be a
    // direct child of the group's znode, and the other members would not see it.
    if (id.includes('/'))
      throw new RangeError(`the id "${id}" of a group member must not contain a slash`)
    checkOptions(`GroupMember ${path}`, options, { data: true, onChange: true })
    this.id = id
    this.#zk = zk
    this.#path = path
    this.#node = new PersistentNode(zk, join(path, id), options.data ?? null).asMember()
    this.#errors = new Errors(zk, `GroupMember ${path}`)
    this.#listeners = this.#errors.listeners(options.onChange)
    this.#cache = new TreeCache(zk, path, { depthMax: 1 })
    this.#cache.onSettled(() => this.#listeners.tell(this.members))
    for (const part of [this.#node, this.#cache]) part.onError(error => this.#errors.tell(error))
  }

  /** Joins the group. Resolves when this member is registered and the member list has been read. */
  start(options: CallOptions = {}): Promise<void> {
    const subject = { operation: 'start', path: this.#node.path, writes: 'inSteps' } as const
    return withCallOptions(this.#zk, subject, options, async signal => {
      await this.#node.start({ signal }).finally(() => {
        // A timeout or an abort ends only the wait, so this member will still join.
        if (signal.aborted) this.#cache.begin()
      })
      await this.#cache.start({ signal })
    })
  }

  /** Maps the ID of each current member to its data. */
  get members(): Members {
    const children = [...this.#cache.childrenOf(this.#path)]
    return new Map(children.map(([id, { data }]) => [id, data]))
  }

  /**
   * Registers a listener that is called whenever the members or their data change. Returns a
   * function that removes the listener.
   */
  onChange(listener: Listener<[Members]>): () => void {
    return this.#listeners.add(listener)
  }

  setData(data: Data | string, options: CallOptions = {}): Promise<void> {
    const subject = { operation: 'setData', path: this.#node.path, view: this.#cache }
    return writeAndSee(this.#zk, subject, options, signal => this.#node.setData(data, { signal }))
  }

  /** Registers a listener for errors in the background. Returns a function that removes it. */
  onError(listener: Listener<[Error]>): () => void {
    return this.#errors.add(listener)
  }

  /** Leaves the group. */
  async close(): Promise<void> {
    this.#cache.close()
    this.#listeners.clear()
    await this.#node.close()
  }
}
