import type { SimRandom } from './sim-random.ts'
import type { Machine } from './world.ts'

/**
 * A write or truncation of a file that has not been synced yet. It keeps the old data, so that a
 * simulated power loss can undo the change. For a truncation, `bytes` is undefined.
 */
interface Pending {
  readonly by: Machine
  readonly at: number
  readonly bytes: Uint8Array | undefined
  sizeBefore: number
  overwritten: Uint8Array
  /**
   * True if a sync failed while this change was pending. As in Linux, a later successful sync does
   * not make the change durable.
   */
  isSyncFailed: boolean
}

const CAPACITY_MIN = 256

/** The content of a file, together with the unsynced changes that a power loss can undo. */
export class SimInode {
  /**
   * The file's bytes. Everything from offset `#size` on is zero. If `truncate` has extended the
   * file, this array can be shorter than the file; the missing bytes count as zeros.
   */
  #bytes = new Uint8Array(0)
  #size = 0
  #pending: Pending[] = []

  get size(): number {
    return this.#size
  }

  read(at: number, length: number): Uint8Array {
    const bytes = new Uint8Array(Math.max(0, Math.min(this.#size - at, length)))
    bytes.set(this.#bytes.subarray(at, at + bytes.length))
    return bytes
  }

  write(by: Machine, at: number, bytes: Uint8Array): void {
    const overwritten = this.read(at, bytes.length)
    const own = bytes.slice()
    const sizeBefore = this.#size
    this.#pending.push({ by, at, bytes: own, sizeBefore, overwritten, isSyncFailed: false })
    this.#put(at, own)
  }

  truncate(by: Machine, size: number): void {
    const overwritten = this.#bytes.slice(size, this.#size)
    const sizeBefore = this.#size
    this.#pending.push({
      by,
      at: size,
      bytes: undefined,
      sizeBefore,
      overwritten,
      isSyncFailed: false,
    })
    this.#resize(size)
  }

  /** Replaces the whole content and makes it durable immediately. */
  fill(bytes: Uint8Array): void {
    this.#resize(0)
    this.#put(0, bytes)
    this.#pending = []
  }

  /**
   * Simulates fsync, which makes the file's pending changes durable. The exception is a change for
   * which an earlier sync failed. A later power loss can still restore the bytes that such a change
   * overwrote, unless they have been written again since. It does not restore the old file size.
   */
  sync(): void {
    const changes = this.#pending
    this.#pending = changes.filter(change => change.isSyncFailed)
    for (const change of this.#pending) {
      const before = new Uint8Array(change.bytes?.length ?? change.overwritten.length)
      before.set(change.overwritten)
      for (const later of changes.slice(changes.indexOf(change) + 1)) {
        if (!later.isSyncFailed && later.bytes !== undefined)
          overlay(before, change.at, later.bytes, later.at)
      }
      change.overwritten = before
      change.sizeBefore = Math.max(change.sizeBefore, this.#size)
    }
  }

  /**
   * Records that a sync of this file failed. After a failed fsync, Linux marks the unwritten pages
   * as clean, so a later sync does not write them. The simulation treats the pending changes in the
   * same way.
   */
  syncFailed(): void {
    for (const change of this.#pending) change.isSyncFailed = true
  }

  /**
   * Simulates how a power loss of `host` affects this file. A random number of the host's oldest
   * unsynced changes survive. The next change can survive in part, either cut short or padded with
   * zeros, and the host's later changes are lost. Changes that other hosts made are kept.
   */
  losePower(host: Machine, random: SimRandom): void {
    const changes = this.#pending
    if (!changes.some(change => change.by === host)) return
    for (const change of changes.toReversed()) this.#undo(change)
    this.#pending = []
    const lostFrom = sampleSurvivors(changes.filter(change => change.by === host).length, random)
    let seen = 0
    for (const change of changes) {
      if (change.by !== host) {
        if (change.bytes === undefined) this.truncate(change.by, change.at)
        else this.write(change.by, change.at, change.bytes)
        continue
      }
      if (seen < lostFrom && !change.isSyncFailed) this.#redo(change)
      else if (seen === lostFrom) this.#tear(change, random)
      seen++
    }
  }

  #redo(change: Pending): void {
    if (change.bytes === undefined) this.#resize(change.at)
    else this.#put(change.at, change.bytes)
  }

  #undo(change: Pending): void {
    this.#resize(change.sizeBefore)
    const kept = change.overwritten.subarray(0, Math.max(0, this.#size - change.at))
    // Restore the bytes that the change overwrote. There are none if the change started beyond the
    // old end of the file.
    if (kept.length > 0) this.#put(change.at, kept)
  }

  #tear(change: Pending, random: SimRandom): void {
    if (change.bytes === undefined) return
    const kind = random.int(3)
    if (kind === 0) return
    const kept = random.int(change.bytes.length + 1)
    this.#put(change.at, change.bytes.subarray(0, kept))
    const end = change.at + change.bytes.length
    if (kind === 2 && this.#size < end) this.#resize(end)
  }

  #put(at: number, bytes: Uint8Array): void {
    const end = at + bytes.length
    if (end > this.#bytes.length) {
      const grown = new Uint8Array(Math.max(CAPACITY_MIN, end, this.#bytes.length * 2))
      grown.set(this.#bytes)
      this.#bytes = grown
    }
    this.#size = Math.max(this.#size, end)
    this.#bytes.set(bytes, at)
  }

  #resize(size: number): void {
    if (size < this.#size) this.#bytes.fill(0, size, this.#size)
    this.#size = size
  }
}

/**
 * Copies data from `bytes` into `under`, wherever the two arrays cover the same part of a file.
 * The first byte of `bytes` is at the file offset `at`, and the first byte of `under` is at the
 * file offset `underAt`. The rest of `under` is left unchanged.
 */
function overlay(under: Uint8Array, underAt: number, bytes: Uint8Array, at: number): void {
  const from = Math.max(at, underAt)
  const to = Math.min(at + bytes.length, underAt + under.length)
  if (from < to) under.set(bytes.subarray(from - at, to - at), from - underAt)
}

/**
 * Picks how many of `count` unsynced changes survive a power loss. There are three equally likely
 * outcomes: none, all, or a random number of them.
 */
export function sampleSurvivors(count: number, random: SimRandom): number {
  const kind = random.int(3)
  if (kind === 0) return 0
  return kind === 1 ? count : random.int(count + 1)
}
