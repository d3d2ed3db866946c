/**
 * Lets a fixed number of members start and finish a task together (Curator
 * `DistributedDoubleBarrier`).
 *
 * Each member calls `enter` before the task and `leave` after it. `enter` resolves only when all
 * members have called it. `leave` resolves only when all members have called it or have died.
 *
 * The persistent znode `ready` opens the barrier for the members whose znodes are older than it.
 * Any other member waits for the next round, because the earlier members may all be dead. It has no
 * znode meanwhile, for which they would wait in `leave`.
 */
import { CreateMode, describeValue, EventType, isCode, onAbort } from '@baton/client'
import type { CallOptions, ReadOptions, WatchedEvent, ZooKeeper } from '@baton/client'
import { waitForAbsence, waitForChange } from './changes.ts'
import { afterSync, childrenOf, ifThere, keepTrying, remove } from './keep-trying.ts'
import { createIfAbsent, createWithParents, join, nameOf, uuid } from './own-znode.ts'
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
  #isInside = false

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

  /**
   * Enters the barrier, and resolves when the required number of members have entered it. If a
   * round is under way, the call waits for the next one.
   */
  async enter(options: CallOptions = {}): Promise<void> {
    const zk = this.#zk
    // A member that has skipped `leave` would wait for its own earlier round.
    if (this.#isInside) deleteInBackground(zk, { path: this.#own })
    this.#isInside = false
    // Use a new znode name for each call of `enter`. If an earlier call was aborted, its znode is
    // being deleted in the background. With the same name, that deletion could remove the new
    // znode.
    const own = join(this.#path, uuid(zk))
    this.#own = own
    this.#openedZxid = undefined
    const subject = { operation: 'enter', path: this.#path, writes: 'inSteps' } as const
    try {
      await withCallOptions(zk, subject, options, async signal => {
        do await this.#waitForEarlierRound(signal)
        while (!(await this.#passOrWithdraw(own, signal)))
        this.#isInside = true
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
    this.#isInside = false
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

  /** Waits until there is no `ready`. It deletes one whose members have all left or died. */
  async #waitForEarlierRound(signal: AbortSignal): Promise<void> {
    const [zk, path] = [this.#zk, this.#path]
    const ready = join(path, READY)
    const read = () => afterSync(zk, path, signal, () => zk.exists(ready, { signal }))
    for (;;) {
      const stat = await keepTrying(zk, read)
      if (stat === undefined) return
      const names = membersIn(await childrenOf(zk, path, { signal }))
      const [member] = await this.#olderThan(stat.czxid, names, signal)
      if (member === undefined) return remove(zk, ready, { signal })
      await this.#waitForAnyAbsence([member, READY], signal)
    }
  }

  /** Waits until the barrier opens. Returns false if it has opened just before this member came. */
  async #passOrWithdraw(own: string, signal: AbortSignal): Promise<boolean> {
    const [zk, path] = [this.#zk, this.#path]
    const ready = join(path, READY)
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
    let arrivedZxid = Infinity
    do {
      // The znode disappears with a lost session, so each attempt creates it.
      arrivedZxid = Math.min(arrivedZxid, await this.#arrive(own, signal))
      const children = await childrenOf(zk, path, { signal })
      if (children.includes(READY)) {
        const openedZxid = (await statOf(zk, ready, signal))?.czxid ?? 0
        if (arrivedZxid < openedZxid) this.#openedZxid = openedZxid
        else await remove(zk, own, { signal })
        return arrivedZxid < openedZxid
      }
      if (membersIn(children).length >= this.#memberCount) {
        await createIfAbsent(zk, ready, null, CreateMode.persistent, { signal, container: path })
        break
      }
    } while (!(await waitForChange(zk, opening)))
    this.#openedZxid = (await statOf(zk, ready, signal))?.czxid ?? 0
    return true
  }

  /** Creates this member's znode, unless an earlier attempt has done so, and returns its `czxid`. */
  async #arrive(own: string, signal: AbortSignal): Promise<number> {
    const [zk, options] = [this.#zk, { signal, container: this.#path }]
    try {
      const create = () => createWithParents(zk, own, null, CreateMode.ephemeral, options)
      return (await keepTrying(zk, create)).stat.czxid
    } catch (error) {
      if (!isCode(error, 'nodeExists')) throw error
      return (await statOf(zk, own, signal))?.czxid ?? Infinity
    }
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
    return { names: await this.#olderThan(openedZxid, names, signal), isOpen: false }
  }

  async #olderThan(zxid: number, names: readonly string[], signal: AbortSignal): Promise<string[]> {
    const read = (name: string) => statOf(this.#zk, join(this.#path, name), signal)
    const stats = await this.#zk.budget.map(names, read, { signal, isUrgent: true })
    return names.filter((_, at) => (stats[at]?.czxid ?? Infinity) < zxid)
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
