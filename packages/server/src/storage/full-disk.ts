/**
 * What a server does where its disk has no room left: it waits, and says so. Nothing that waits was
 * acknowledged, and what was is on the disk, so reads go on as ever. Once there is room the same bytes
 * are written again.
 */
import { DiskError, sleep } from '@baton/runtime'
import type { Clock, Logger } from '@baton/runtime'

const FULL: ReadonlySet<string> = new Set(['ENOSPC', 'EDQUOT'])
const TRIED_AGAIN_MS = 1_000
const TOLD_AGAIN_MS = 60_000

/** By what was to be written: the txn log, or another file of the server. */
const WORDS = {
  log: 'the disk of the txn log is full: writes wait until there is room, and reads go on',
  data: 'the disk of dataDir is full: this server cannot join a leader, or be one, until there is room',
}
const REMEDY = 'Make room on it; autopurge.purgeInterval has old snapshots and logs removed'

type Written = keyof typeof WORDS

export function isOutOfRoom(error: unknown): error is DiskError {
  return error instanceof DiskError && FULL.has(error.code)
}

export class FullDisk {
  readonly #clock: Pick<Clock, 'now' | 'after'>
  readonly #logger: Logger
  /** The two may be on different disks. */
  readonly #shortages = new Map<Written, { readonly sinceMs: number; toldMs: number }>()
  readonly #stopping = new AbortController()

  constructor({ clock, logger }: { clock: Pick<Clock, 'now' | 'after'>; logger: Logger }) {
    this.#clock = clock
    this.#logger = logger
  }

  /** For how long txns have been waiting. 0: none does. */
  get waitingMs(): number {
    const shortage = this.#shortages.get('log')
    return shortage === undefined ? 0 : this.#clock.now() - shortage.sinceMs
  }

  /**
   * Does `write` until there is room for it, and calls `onFull` each time there is none. Rejects with any
   * other error, and once `giveUp` was called.
   */
  async untilThereIsRoom(
    what: Written,
    write: () => Promise<void>,
    onFull?: () => void,
  ): Promise<void> {
    for (;;) {
      try {
        await write()
        return this.#onRoom(what)
      } catch (error) {
        if (this.#stopping.signal.aborted || !isOutOfRoom(error)) throw error
        onFull?.()
        await this.pause(what, error)
      }
    }
  }

  /** Says that there was no room, and resolves when it is time to try again. */
  pause(what: Written, error: DiskError): Promise<void> {
    if (this.#stopping.signal.aborted) return Promise.resolve()
    this.#tell(what, error)
    return sleep(this.#clock, TRIED_AGAIN_MS, this.#stopping.signal)
  }

  /** The server stops: the next write that finds no room fails. */
  giveUp(): void {
    this.#stopping.abort()
  }

  #tell(what: Written, { path, code }: DiskError): void {
    const nowMs = this.#clock.now()
    const shortage = this.#shortages.get(what) ?? { sinceMs: nowMs, toldMs: -Infinity }
    this.#shortages.set(what, shortage)
    if (nowMs - shortage.toldMs < TOLD_AGAIN_MS) return
    shortage.toldMs = nowMs
    this.#logger.error({ path, code }, `${WORDS[what]}. ${REMEDY}`)
  }

  #onRoom(what: Written): void {
    const shortage = this.#shortages.get(what)
    if (shortage === undefined) return
    this.#shortages.delete(what)
    const waitedMs = Math.round(this.#clock.now() - shortage.sinceMs)
    this.#logger.warn({ waitedMs }, 'there is room again: writes go on')
  }
}
