/**
 * Lets a fixed number of members start and finish a task together (Curator
 * `DistributedDoubleBarrier`).
 *
 * No member passes `enter` before all have arrived, and no member passes `leave` before all have
 * left or died.
 */
import { CreateMode, EventType } from '@baton/client'
import type { CallOptions, ReadOptions, WatchedEvent, ZooKeeper } from '@baton/client'
import { waitForAbsence, waitForChange } from './changes.ts'
import { childrenOf, remove } from './keep-trying.ts'
import { createIfAbsent, join, nameOf, uuid } from './own-znode.ts'
import { withCallOptions } from './call-options.ts'
import { deleteInBackground } from './wait-queue.ts'

const READY = 'ready'

export class DistributedDoubleBarrier {
  readonly #zk: ZooKeeper
  readonly #path: string
  readonly #memberCount: number
  #own: string

  constructor(zk: ZooKeeper, path: string, memberCount: number) {
    this.#zk = zk
    this.#path = path
    this.#memberCount = memberCount
    this.#own = join(path, uuid(zk))
  }

  /** Resolves when all members have arrived. */
  async enter(options: CallOptions = {}): Promise<void> {
    const zk = this.#zk
    const ready = join(this.#path, READY)
    // Use a new znode name for each call. The znode of an aborted call is deleted in the
    // background, and that deletion must not remove the znode of this call.
    const own = join(this.#path, uuid(zk))
    this.#own = own
    const subject = { operation: 'enter', path: this.#path }
    try {
      await withCallOptions(zk, subject, options, async signal => {
        const opening = {
          path: ready,
          signal,
          read: (watched: ReadOptions) => zk.exists(ready, watched),
          isDone: (stat: unknown) => stat !== undefined,
          // The creation event is enough to pass the barrier. Reading the `ready` znode again could
          // miss it, because fast members may already have left and deleted it.
          isDoneBy: (event: WatchedEvent) => event.type === EventType.nodeCreated,
        }
        do {
          // Create our znode on each attempt, because it disappears with a lost session and the
          // other members must count us. The name is unique, so a znode that already exists is our
          // own.
          await createIfAbsent(zk, own, null, CreateMode.ephemeral, { signal })
          if ((await this.#members(signal)).length >= this.#memberCount) {
            await createIfAbsent(zk, ready, null, CreateMode.persistent, { signal })
            return
          }
        } while (!(await waitForChange(zk, opening)))
      })
    } catch (error) {
      deleteInBackground(zk, { path: own })
      throw error
    }
  }

  /**
   * Resolves when all members have left. The member whose znode name sorts first leaves last; it
   * watches the member whose name sorts last. Every other member deletes its znode immediately and
   * waits for the first member to leave.
   */
  leave(options: CallOptions = {}): Promise<void> {
    const zk = this.#zk
    const subject = { operation: 'leave', path: this.#path }
    return withCallOptions(zk, subject, options, async signal => {
      for (;;) {
        const names = await this.#members(signal)
        const [first, last] = [names[0], names.at(-1)]
        const isFirst = first === nameOf(this.#own)
        if (!isFirst || names.length === 1) await remove(zk, this.#own, { signal })
        if (first === undefined || last === undefined || (isFirst && names.length === 1)) break
        await waitForAbsence(zk, join(this.#path, isFirst ? last : first), signal)
      }
      await remove(zk, join(this.#path, READY), { signal })
    })
  }

  async #members(signal: AbortSignal): Promise<string[]> {
    const names = await childrenOf(this.#zk, this.#path, { signal })
    return names.filter(name => name !== READY).toSorted()
  }
}
