/**
 * Lets a fixed number of members start and finish a task together (Curator
 * `DistributedDoubleBarrier`).
 *
 * Each member calls `enter` before the task and `leave` after it. `enter` resolves only when all
 * members have called it. `leave` resolves only when all members have called it or have died.
 *
 * The persistent znode `ready` opens the barrier, and stays behind if all members of a round die.
 * So a new member first deletes a `ready` that no member is left to use.
 */
import { CreateMode, describeValue, EventType, onAbort } from '@baton/client'
import type { CallOptions, ReadOptions, WatchedEvent, ZooKeeper } from '@baton/client'
import { waitForAbsence, waitForChange } from './changes.ts'
import { afterSync, childrenOf, ifThere, remove } from './keep-trying.ts'
import { createIfAbsent, join, nameOf, uuid } from './own-znode.ts'
import { withCallOptions } from './call-options.ts'
import { PIN, statOf } from './pin.ts'
import { deleteInBackground } from './wait-queue.ts'
import { checkRecipe } from './report.ts'

const READY = 'ready'

export class DistributedDoubleBarrier {
  readonly #zk: ZooKeeper
  readonly #path: string
  readonly #memberCount: number
  #own: string
  /** The `czxid` of the `ready` znode that has let this member pass. */
  #openedZxid: number | undefined

  constructor(zk: ZooKeeper, path: string, memberCount: number) {
    checkRecipe('DistributedDoubleBarrier', zk, path)
    if (Number.isNaN(Number(memberCount))) {
      throw new RangeError(`memberCount is ${describeValue(memberCount)}; expected a whole number`)
    }
    this.#zk = zk
    this.#path = path
    this.#memberCount = memberCount
    this.#own = join(path, uuid(zk))
  }

  /** Enters the barrier, and resolves when the required number of members have entered it. */
  async enter(options: CallOptions = {}): Promise<void> {
    const zk = this.#zk
    const ready = join(this.#path, READY)
    // Use a new znode name for each call of `enter`. If an earlier call was aborted, its znode is
    // being deleted in the background. With the same name, that deletion could remove the new
    // znode.
    const own = join(this.#path, uuid(zk))
    this.#own = own
    this.#openedZxid = undefined
    const subject = { operation: 'enter', path: this.#path, writes: 'inSteps' } as const
    try {
      await withCallOptions(zk, subject, options, async signal => {
        await this.#closeIfAbandoned(signal)
        const opening = {
          path: ready,
          signal,
          read: (watched: ReadOptions) => zk.exists(ready, watched),
          isDone: (stat: unknown) => stat !== undefined,
          // The event that reports the creation of the `ready` znode proves that all members have
          // arrived. Do not read the znode again to confirm it, because faster members may already
          // have left the barrier and deleted the znode.
          isDoneBy: (event: WatchedEvent) => event.type === EventType.nodeCreated,
        }
        do {
          // Create this member's ephemeral znode on each attempt. The znode disappears if the
          // session is lost, and the other members would then not count this member. The name is
          // unique, so if the znode already exists, an earlier attempt of this call created it.
          await createIfAbsent(zk, own, null, CreateMode.ephemeral, { signal })
          if (membersIn(await childrenOf(zk, this.#path, { signal })).length >= this.#memberCount) {
            await createIfAbsent(zk, ready, null, CreateMode.persistent, { signal })
            break
          }
        } while (!(await waitForChange(zk, opening)))
        this.#openedZxid = (await statOf(zk, ready, signal))?.czxid ?? 0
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
    const own = this.#own
    const subject = { operation: 'leave', path: this.#path, writes: 'inSteps' } as const
    return withCallOptions(zk, subject, options, async signal => {
      for (;;) {
        const { names, isOpen } = await this.#readRound(signal)
        const [first, last] = [names[0], names.at(-1)]
        const isFirst = first === nameOf(own)
        if (!isFirst || names.length === 1) await remove(zk, own, { signal })
        if (first === undefined || last === undefined || (isFirst && names.length === 1)) {
          if (isOpen) await remove(zk, join(this.#path, READY), { signal })
          return
        }
        const awaited = isFirst ? last : first
        await this.#waitForAnyAbsence(isOpen ? [awaited, READY] : [awaited], signal)
      }
    }).catch((error: unknown) => {
      // This member has finished, so its znode must not keep the others waiting.
      deleteInBackground(zk, { path: own })
      throw Object.assign(error as Error, { mayHaveHappened: true })
    })
  }

  async #closeIfAbandoned(signal: AbortSignal): Promise<void> {
    const children = await this.#listAfterSync(signal)
    if (children.includes(READY) && membersIn(children).length === 0)
      await remove(this.#zk, join(this.#path, READY), { signal })
  }

  async #listAfterSync(signal: AbortSignal): Promise<readonly string[]> {
    const [zk, path] = [this.#zk, this.#path]
    const list = () => afterSync(zk, path, signal, () => zk.getChildren(path, { signal }))
    return (await ifThere(zk, list))?.children ?? []
  }

  /**
   * Lists the members of this member's round. Once its `ready` is gone, younger znodes belong to the
   * next round, whose members wait for this one.
   */
  async #readRound(
    signal: AbortSignal,
  ): Promise<{ readonly names: readonly string[]; readonly isOpen: boolean }> {
    const [zk, path] = [this.#zk, this.#path]
    const [children, ready] = await Promise.all([
      this.#listAfterSync(signal),
      statOf(zk, join(path, READY), signal),
    ])
    const names = membersIn(children)
    const openedZxid = this.#openedZxid
    if (openedZxid === undefined || ready?.czxid === openedZxid)
      return { names, isOpen: ready !== undefined }
    const read = (name: string) => statOf(zk, join(path, name), signal)
    const stats = await zk.budget.map(names, read, { signal, isUrgent: true })
    const isOlder = (_: string, at: number): boolean => (stats[at]?.czxid ?? Infinity) < openedZxid
    return { names: names.filter(isOlder), isOpen: false }
  }

  /** Returns when one of these children is gone or may have changed. */
  async #waitForAnyAbsence(names: readonly string[], signal: AbortSignal): Promise<void> {
    const ends = new AbortController()
    const forget = onAbort(signal, () => ends.abort(signal.reason))
    try {
      await Promise.race(
        names.map(name => waitForAbsence(this.#zk, join(this.#path, name), ends.signal)),
      )
    } finally {
      forget()
      ends.abort()
    }
  }
}

function membersIn(children: readonly string[]): string[] {
  return children.filter(name => name !== READY && name !== PIN).toSorted()
}
