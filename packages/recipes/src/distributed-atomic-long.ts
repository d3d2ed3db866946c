/**
 * A 64-bit counter that several programs share (Curator `DistributedAtomicLong`).
 *
 * If a call resolves, its change was applied exactly once. If the connection breaks and the client
 * cannot find out whether the change was applied, the call rejects with an error whose
 * `mayHaveHappened` property is true.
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
  /**
   * The version of the counter's znode. It is undefined if the znode does not exist, in which case
   * the counter's value is 0.
   */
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

  /** Sets the value if it equals `expected`. Otherwise returns false and leaves it unchanged. */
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
    // As in Curator, a znode without data represents the value 0. Such a znode exists if an
    // operator created it by hand, or if it was created as the parent of another znode.
    if (data.length === 0) return { value: 0n, version: found.stat.version }
    if (data.length !== 8) {
      throw new TypeError(`${this.#path} holds ${data.length} bytes, but a counter must have 8`)
    }
    return { value: data.readBigInt64BE(), version: found.stat.version }
  }

  /**
   * Replaces the counter's value with `next(value)`, and retries if another client wrote first. If
   * `next` returns undefined, the counter stays unchanged.
   */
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

  /**
   * Writes `value` if the znode still has `version`. Returns false if the write was certainly not
   * applied, for example because another client wrote first. The caller can then safely retry.
   */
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
      // These errors mean that another client created, changed or deleted the znode after this
      // client read it. The write was not applied, so the caller can retry.
      const isOvertaken =
        version === undefined ? isCode(error, 'nodeExists') : isCode(error, 'badVersion', 'noNode')
      if (isOvertaken) return false
      if (!isOutage(this.#zk, error)) throw error
      if (!error.mayHaveHappened) return false
      // The reply was lost. If the znode's version is unchanged, the write was not applied. If the
      // version has changed or cannot be read, the outcome is unknown, so throw the original error.
      if (await this.#isStillAt(version, signal).catch(() => false)) return false
      throw error
    }
  }

  /**
   * True if the znode still has `version` after a sync with the leader. The caller uses this check
   * after the reply to a write was lost: an unchanged version proves that the write has not been
   * applied and never will be.
   */
  async #isStillAt(version: number | undefined, signal: AbortSignal): Promise<boolean> {
    await keepTrying(this.#zk, () => this.#zk.sync(this.#path, { signal }))
    return (await this.#read(signal)).version === version
  }
}
