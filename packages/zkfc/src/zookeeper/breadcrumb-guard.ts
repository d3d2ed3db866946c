import type { Watch, ZooKeeper } from '@baton/client'
import type { Cancel, Clock } from '@baton/runtime'
import type { EventSender } from '../history/event-sender.ts'
import type { ZkSessionIo } from './zk-session-io.ts'

export interface BreadcrumbGuardOptions {
  readonly clock: Pick<Clock, 'after'>
  readonly path: string
  readonly zk: Pick<ZkSessionIo, 'client' | 'createBreadcrumb'>
  readonly ownData: () => Uint8Array
  readonly events: Pick<EventSender, 'send'>
  /**
   * Called when the breadcrumb was written. A lease is valid for only one version of the
   * breadcrumb, so it then has to be renewed.
   */
  readonly onChanged: () => void
}

/**
 * The delay before a deleted breadcrumb is written again. `zkfc -formatZK -force` deletes the
 * znodes one by one, and fails if one of them reappears at once.
 */
const RESTORE_AFTER_MS = 500

/**
 * Watches the breadcrumb while our NameNode is active, and writes it again if somebody deletes it.
 * Without the breadcrumb, the next controller would not fence our NameNode. Creating it is safe
 * even if this controller has just lost the lock. If the next controller has already written its
 * own breadcrumb, our `create` fails. Otherwise that controller reads ours and fences our NameNode.
 */
export class BreadcrumbGuard {
  readonly #options: BreadcrumbGuardOptions
  /** The ZooKeeper client that watches the breadcrumb, or undefined while it is not watched. */
  #client: ZooKeeper | undefined
  #cancelTimer: Cancel = () => {}

  constructor(options: BreadcrumbGuardOptions) {
    this.#options = options
  }

  /**
   * Starts or stops watching the breadcrumb. Call this after each input that the controller has
   * handled, and with false at shutdown.
   */
  follow(isNeeded: boolean): void {
    const client = isNeeded ? this.#options.zk.client : undefined
    if (client === this.#client) return
    this.#client = client
    this.#cancelTimer()
    this.#check()
  }

  readonly #watch: Watch = () => {
    this.#options.onChanged()
    this.#check()
  }

  #check(): void {
    const client = this.#client
    const { path } = this.#options
    client?.submit({ kind: 'exists', path, watch: this.#watch }, (error, stat) => {
      if (client !== this.#client || stat !== undefined) return
      this.#later(error === undefined ? () => this.#restore() : () => this.#check())
    })
  }

  #restore(): void {
    const { zk, ownData, events } = this.#options
    zk.createBreadcrumb(ownData(), result => {
      if (!result.ok) return this.#check()
      events.send({ kind: 'breadcrumbWritten', cause: 'another client had deleted it' })
    })
  }

  #later(run: () => void): void {
    this.#cancelTimer()
    this.#cancelTimer = this.#options.clock.after(RESTORE_AFTER_MS, run)
  }
}
