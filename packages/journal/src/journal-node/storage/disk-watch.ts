/**
 * Notices that the disk of a journal hangs, and logs it.
 *
 * A journal with a hung disk refuses nothing and keeps answering from memory, as Hadoop's does. Its
 * writer waits for the disk, which may recover in time, and the lease probes of the controllers go
 * on, so that a hang of all disks freezes no NameNode. The hang is only reported.
 */
import { WatchedDisk } from '@baton/runtime'
import type { Cancel, Clock, Logger, Runtime } from '@baton/runtime'

/** With a probe every two seconds, a hang is logged within 10 s, ZooKeeper's usual `syncLimit`. */
const HUNG_AFTER_MS = 7_000
const CHECK_INTERVAL_MS = 1_000

export class DiskWatch {
  /** The journal must use this disk for all operations that are normally quick. */
  readonly disk: WatchedDisk
  readonly stop: Cancel
  readonly #clock: Clock
  readonly #logger: Logger
  #checkedMs: number
  #isLogged = false

  constructor({ clock, disk, logger }: Pick<Runtime, 'clock' | 'disk' | 'logger'>) {
    this.disk = new WatchedDisk(disk, clock)
    this.#clock = clock
    this.#logger = logger
    this.#checkedMs = clock.now()
    this.stop = clock.every(CHECK_INTERVAL_MS, () => this.#check())
  }

  /** Names the operation that hangs. Undefined if the disk works. */
  get hang(): string | undefined {
    const oldest = this.disk.oldestUnfinished()
    if (oldest === undefined || oldest.ageMs < HUNG_AFTER_MS) return undefined
    return `an operation on ${oldest.path} has not completed for ${Math.floor(oldest.ageMs / 1_000)} s`
  }

  #check(): void {
    const nowMs = this.#clock.now()
    // After a suspension of the process, this timer may fire before the disk's result is delivered.
    const wasSuspended = nowMs - this.#checkedMs > 2 * CHECK_INTERVAL_MS
    this.#checkedMs = nowMs
    const { hang } = this
    if (wasSuspended || this.#isLogged === (hang !== undefined)) return
    this.#isLogged = hang !== undefined
    if (hang === undefined) return this.#logger.info({}, 'the disk of this journal works again')
    const advice = 'Check that disk, and stop no other JournalNode until it works again'
    this.#logger.error({}, `the disk of this journal hangs: ${hang}. ${advice}`)
  }
}
