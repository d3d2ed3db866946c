/** A dump that takes longer may meet the NameNode's own work, so the rest of its time counts. */
const DUMP_MS_MAX = 2000
/** This share of a CPU counts even during a dump, so that a barely busy NameNode stays busy. */
const COUNTED_SHARE = 0.1
/** What a request to `/jmx` costs, generously. */
const REQUEST_MS = 5

/** Tells the NameNode's own use of the processor from what the sampler's requests cost it. */
export class OwnCost {
  #last = { totalMs: 0, workMs: 0, atMs: -Infinity }
  #dumpEndMs = -Infinity
  #requestCount = 0

  countRequest(): void {
    this.#requestCount += 1
  }

  beginDump(nowMs: number): void {
    this.#dumpEndMs = nowMs + DUMP_MS_MAX
  }

  endDump(): void {
    this.#dumpEndMs = -Infinity
  }

  /** Takes the processor time of the process, and returns the part of it that was work. */
  subtractFrom(totalMs: number, atMs: number): number {
    const last = this.#last
    const grownMs = Math.max(0, totalMs - last.totalMs - this.#requestCount * REQUEST_MS)
    this.#requestCount = 0
    const mostMs = last.atMs < this.#dumpEndMs ? (atMs - last.atMs) * COUNTED_SHARE : Infinity
    this.#last = { totalMs, atMs, workMs: last.workMs + Math.round(Math.min(grownMs, mostMs)) }
    return this.#last.workMs
  }
}
