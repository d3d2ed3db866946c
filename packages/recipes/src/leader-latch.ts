/**
 * One of many leads until it ends or is lost; then the next one does (Curator `LeaderLatch`).
 *
 * Guaranteed: at most one leader among those whose clock runs; the longest waiting comes next; who
 * loses its session lines up again by itself. Not guaranteed: that a leader which stands still for
 * longer than its session time-out notices before it acts; its lease has a fencing token for that.
 */
import { checkOptions } from '@baton/client'
import type { CallOptions, ZooKeeper } from '@baton/client'
import { childrenOf, ifThere } from './keep-trying.ts'
import type { Lease } from './lease.ts'
import { join } from './own-znode.ts'
import { untilAnyAborts, orAbort, withCallOptions } from './call-options.ts'
import { Listeners } from './report.ts'
import { Task } from './task.ts'
import { acquireInQueue, fifoQueue } from './wait-queue.ts'
import type { WaitQueue } from './wait-queue.ts'

export interface LeaderLatchOptions {
  /** How the others see this one. Absent: ''. */
  readonly id?: string
  readonly isLeader?: (lease: Lease) => unknown
  readonly notLeader?: () => unknown
}

export interface Participant {
  readonly id: string
  readonly isLeader: boolean
}

export class LeaderLatch {
  readonly #zk: ZooKeeper
  readonly #queue: WaitQueue
  readonly #task: Task
  readonly #isLeader: Listeners<[Lease]>
  readonly #notLeader: Listeners<[]>
  #lease: Lease | undefined

  constructor(zk: ZooKeeper, path: string, options: LeaderLatchOptions = {}) {
    const name = `LeaderLatch ${path}`
    checkOptions(name, options, { id: true, isLeader: true, notLeader: true })
    this.#zk = zk
    this.#queue = fifoQueue(path, 'latch-', Buffer.from(options.id ?? ''))
    this.#task = new Task(zk, name)
    this.#isLeader = new Listeners(zk, name, options.isLeader)
    this.#notLeader = new Listeners(zk, name, options.notLeader)
  }

  /** Takes part in the election, and again after every loss, until `close`. */
  start(): this {
    this.#task.start(async signal => {
      while (!signal.aborted) await this.#leadOnce(signal)
    })
    return this
  }

  get hasLeadership(): boolean {
    return this.#lease?.isHeld === true
  }

  /** Resolves with the lease as soon as this one leads; rejects where it never can. */
  untilLeader(options: CallOptions = {}): Promise<Lease> {
    const subject = { operation: 'untilLeader', path: this.#queue.directory }
    return withCallOptions(this.#zk, subject, options, signal => {
      if (this.#lease?.isHeld === true) return Promise.resolve(this.#lease)
      let forget = (): void => {}
      const led = new Promise<Lease>(resolve => (forget = this.#isLeader.add(resolve)))
      return orAbort(this.#task.failure, orAbort(signal, led)).finally(forget)
    })
  }

  /** In the order in which they will lead. */
  participants(options: CallOptions = {}): Promise<readonly Participant[]> {
    return participantsOf(this.#zk, this.#queue, options)
  }

  /** Gives the leadership back, if it has it. */
  async close(): Promise<void> {
    await this.#task.close()
  }

  async #leadOnce(signal: AbortSignal): Promise<void> {
    const lease = await acquireInQueue(this.#zk, this.#queue, signal)
    this.#lease = lease
    this.#isLeader.tell(lease)
    await untilAnyAborts(signal, lease.signal)
    this.#lease = undefined
    this.#notLeader.tell()
    await lease.release()
  }
}

/** All in the queue, by the ids in their znodes. */
export async function participantsOf(
  zk: ZooKeeper,
  queue: WaitQueue,
  options: CallOptions,
): Promise<readonly Participant[]> {
  const names = queue.sorted(await childrenOf(zk, queue.directory, options))
  const asked = names.map(name =>
    ifThere(zk, () => zk.getData(join(queue.directory, name), options)),
  )
  const there = (await Promise.all(asked)).filter(one => one !== undefined)
  return there.map(({ data }, at) => ({ id: String(data ?? ''), isLeader: at === 0 }))
}
