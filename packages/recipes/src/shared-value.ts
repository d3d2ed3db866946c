/**
 * A value that several programs share and that any of them can change (Curator `SharedValue`).
 *
 * Every program sees the latest value shortly after it was set. `trySetValue` is a compare-and-set:
 * it writes only if the value has not changed since the caller read it.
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

/** The version number that this class reports while its znode does not exist. */
const ABSENT = -1

export class SharedValue {
  readonly #zk: ZooKeeper
  readonly #path: string
  readonly #seed: Data
  readonly #cache: NodeCache

  /** `seed` is the initial value, which `start` writes if the znode does not exist. */
  constructor(zk: ZooKeeper, path: string, seed: Data, onChange?: Listener<[Data]>) {
    this.#zk = zk
    this.#path = path
    this.#seed = seed
    this.#cache = new NodeCache(zk, path)
    if (onChange !== undefined) this.onChange(onChange)
  }

  /** Creates the znode if needed, and resolves when its value has been read. */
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

  /** The value together with the version of its znode. Pass this object to `trySetValue`. */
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

  /**
   * Sets the value only if it has not changed since `seen` was read. Returns false if it has
   * changed.
   */
  async trySetValue(
    seen: VersionedValue<unknown>,
    value: Data,
    options: CallOptions = {},
  ): Promise<boolean> {
    const [zk, path, { version }] = [this.#zk, this.#path, seen]
    try {
      // The znode did not exist when the caller read the value, so create it. Do not call `setData`
      // with the version `ABSENT`: its value is -1, which ZooKeeper takes to mean any version.
      if (version === ABSENT) {
        await createWithParents(zk, path, value, CreateMode.persistent, options)
      } else await zk.setData(path, value ?? NO_DATA, { ...options, version })
      return true
    } catch (error) {
      if (isCode(error, 'badVersion', 'nodeExists', 'noNode')) return false
      throw error
    }
  }

  /**
   * Registers a listener that is called with the new value after each change. Returns a function
   * that removes the listener.
   */
  onChange(listener: Listener<[Data]>): () => void {
    checkListener(listener)
    return this.#cache.onChange(() => listener(this.value))
  }

  close(): void {
    this.#cache.close()
  }
}
