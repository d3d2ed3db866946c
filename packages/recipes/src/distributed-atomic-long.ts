/**
 * A number that many programs count on (Curator `DistributedAtomicLong`, 64 bits).
 *
 * Guaranteed: what resolved has happened, and once. Where the connection breaks just then and nobody
 * can tell whether it has, the call rejects with `mayHaveHappened`.
 */
import { CreateMode, isCode } from '@baton/client'
import type { CallOptions, ZooKeeper } from '@baton/client'
import { ifThere, isOutage, keepTrying } from './keep-trying.ts'
import { createWithParents } from './own-znode.ts'
import { orAbort, withCallOptions } from './call-options.ts'

export interface Counted {
  readonly before: bigint
  readonly after: bigint
}

interface Present {
  readonly value: bigint
  /** undefined: there is no znode yet, which counts as 0. */
  readonly version: number | undefined
}

export class DistributedAtomicLong {
  readonly #zk: ZooKeeper
  readonly #path: string

  constructor(zk: ZooKeeper, path: string) {
    this.#zk = zk
    this.#path = path
  }

  get(options: CallOptions = {}): Promise<bigint> {
    const subject = { operation: 'get', path: this.#path }
    return withCallOptions(this.#zk, subject, options, async signal => {
      return (await this.#read(signal)).value
    })
  }

  increment(options?: CallOptions): Promise<Counted> {
    return this.add(1n, options)
  }

  decrement(options?: CallOptions): Promise<Counted> {
    return this.add(-1n, options)
  }

  async add(delta: bigint | number, options: CallOptions = {}): Promise<Counted> {
    const add = (value: bigint): bigint => BigInt.asIntN(64, value + BigInt(delta))
    return (await this.#change(add, options)) as Counted
  }

  set(value: bigint | number, options: CallOptions = {}): Promise<Counted> {
    return this.#change(() => BigInt(value), options) as Promise<Counted>
  }

  /** False: it was another one than expected, and stays. */
  async compareAndSet(
    expected: bigint | number,
    value: bigint | number,
    options: CallOptions = {},
  ): Promise<boolean> {
    const change = (present: bigint): bigint | undefined =>
      present === BigInt(expected) ? BigInt(value) : undefined
    return (await this.#change(change, options)) !== undefined
  }

  async #read(signal: AbortSignal): Promise<Present> {
    const read = ifThere(this.#zk, () => this.#zk.getData(this.#path, { signal }))
    const found = await orAbort(signal, read)
    if (found === undefined) return { value: 0n, version: undefined }
    const data = Buffer.from(found.data ?? [])
    // As Curator has it: made by hand, or as the parent of another.
    if (data.length === 0) return { value: 0n, version: found.stat.version }
    if (data.length !== 8) {
      throw new TypeError(`${this.#path} holds ${data.length} bytes; a number has 8`)
    }
    return { value: data.readBigInt64BE(), version: found.stat.version }
  }

  /** `next` gives undefined to leave it as it is. */
  #change(
    next: (value: bigint) => bigint | undefined,
    options: CallOptions,
  ): Promise<Counted | undefined> {
    const subject = { operation: 'change', path: this.#path, isWrite: true }
    return withCallOptions(this.#zk, subject, options, async signal => {
      for (;;) {
        const present = await this.#read(signal)
        const after = next(present.value)
        if (after === undefined) return undefined
        if (await this.#write(after, present.version, signal))
          return { before: present.value, after }
        signal.throwIfAborted()
      }
    })
  }

  /** False: somebody was faster, or it surely did not happen. */
  async #write(value: bigint, version: number | undefined, signal: AbortSignal): Promise<boolean> {
    const data = Buffer.alloc(8)
    data.writeBigInt64BE(value)
    try {
      if (version === undefined) {
        await createWithParents(this.#zk, this.#path, data, CreateMode.persistent, { signal })
      } else {
        await this.#zk.setData(this.#path, data, { version, signal })
      }
      return true
    } catch (error) {
      // The number was made, changed or deleted since we read it.
      const isOvertaken =
        version === undefined ? isCode(error, 'nodeExists') : isCode(error, 'badVersion', 'noNode')
      if (isOvertaken) return false
      if (!isOutage(this.#zk, error)) throw error
      if (!error.mayHaveHappened) return false
      // Who cannot look does not know: the first error says so.
      if (await this.#isStillAt(version, signal).catch(() => false)) return false
      throw error
    }
  }

  /** At the old version: a write has not happened, and will not over a link that is gone. */
  async #isStillAt(version: number | undefined, signal: AbortSignal): Promise<boolean> {
    await keepTrying(this.#zk, () => this.#zk.sync(this.#path, { signal }))
    return (await this.#read(signal)).version === version
  }
}
