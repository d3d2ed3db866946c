/**
 * A value that all programs see and any may change (Curator `SharedValue`).
 *
 * Guaranteed: every program has the last value soon after it was set; `trySetValue` writes only over
 * the value that was seen.
 */
import { CreateMode, isCode } from '@baton/client'
import type { CallOptions, Data, ZooKeeper } from '@baton/client'
import { withCallOptions } from './call-options.ts'
import { NodeCache } from './node-cache.ts'
import { createIfAbsent, createWithParents, NO_DATA } from './own-znode.ts'
import { checkListener } from './report.ts'
import type { Listener } from './report.ts'

export interface VersionedValue<T> {
  readonly value: T
  readonly version: number
}

/** The version of a znode that was not there when we looked. */
const ABSENT = -1

export class SharedValue {
  readonly #zk: ZooKeeper
  readonly #path: string
  readonly #seed: Data
  readonly #cache: NodeCache

  /** `seed` is written where there is no value yet. */
  constructor(zk: ZooKeeper, path: string, seed: Data, onChange?: Listener<[Data]>) {
    this.#zk = zk
    this.#path = path
    this.#seed = seed
    this.#cache = new NodeCache(zk, path)
    if (onChange !== undefined) this.onChange(onChange)
  }

  /** Resolves when the value is known. */
  start(options: CallOptions = {}): Promise<void> {
    const subject = { operation: 'start', path: this.#path, isWrite: true }
    return withCallOptions(this.#zk, subject, options, async signal => {
      await createIfAbsent(this.#zk, this.#path, this.#seed, CreateMode.persistent, { signal })
      await this.#cache.start({ signal })
    })
  }

  get value(): Data {
    return this.versioned.value
  }

  /** For `trySetValue`. */
  get versioned(): VersionedValue<Data> {
    const { node } = this.#cache
    return {
      value: node === undefined ? this.#seed : node.data,
      version: node?.stat.version ?? ABSENT,
    }
  }

  async setValue(value: Data, options: CallOptions = {}): Promise<void> {
    await this.#zk.setData(this.#path, value ?? NO_DATA, options)
  }

  /** False: it has changed since, and stays. */
  async trySetValue(
    seen: VersionedValue<unknown>,
    value: Data,
    options: CallOptions = {},
  ): Promise<boolean> {
    const [zk, path, { version }] = [this.#zk, this.#path, seen]
    try {
      // To the servers -1 is any version.
      if (version === ABSENT) {
        await createWithParents(zk, path, value, CreateMode.persistent, options)
      } else await zk.setData(path, value ?? NO_DATA, { ...options, version })
      return true
    } catch (error) {
      if (isCode(error, 'badVersion', 'nodeExists', 'noNode')) return false
      throw error
    }
  }

  /** Is told of every later value, until the returned function is called. */
  onChange(listener: Listener<[Data]>): () => void {
    checkListener(listener)
    return this.#cache.onChange(() => listener(this.value))
  }

  close(): void {
    this.#cache.close()
  }
}
