/**
 * A value that several programs share and that any of them can change (Curator `SharedValue`).
 *
 * Every program sees the latest value shortly after it was set. `trySetValue` is a compare-and-set:
 * it writes only if the value has not changed since the caller read it.
 */
import { toData } from '@baton/client'
import type { CallOptions, Data, ZooKeeper } from '@baton/client'
import { withCallOptions, writeAndSee } from './call-options.ts'
import { DataZnode } from './data-znode.ts'
import { NO_DATA } from './own-znode.ts'
import { isBlank } from './pin.ts'
import { checkListener, checkRecipe } from './report.ts'
import type { Listener } from './report.ts'
import { TreeCache } from './tree-cache.ts'

export interface VersionedValue<T> {
  readonly value: T
  readonly version: number
}

/** The version number that this class reports while its znode does not exist or is blank. */
const ABSENT = -1

export class SharedValue {
  readonly #zk: ZooKeeper
  readonly #path: string
  readonly #seed: Data
  readonly #znode: DataZnode
  readonly #cache: TreeCache

  /**
   * `seed` is the initial value, which `start` writes if the znode does not exist. It is also the
   * value of a znode that has never had data, such as the parent of a lock.
   */
  constructor(zk: ZooKeeper, path: string, seed: Data | string, onChange?: Listener<[Data]>) {
    checkRecipe('SharedValue', zk, path)
    this.#zk = zk
    this.#path = path
    this.#seed = toData(seed)
    this.#cache = new TreeCache(zk, path, { depthMax: 0 })
    this.#znode = new DataZnode(zk, path, this.#cache)
    if (onChange !== undefined) this.onChange(onChange)
  }

  /** Creates the znode if needed, and resolves when its value has been read. */
  start(options: CallOptions = {}): Promise<void> {
    const subject = { operation: 'start', path: this.#path, writes: 'inSteps' } as const
    return withCallOptions(this.#zk, subject, options, async signal => {
      await this.#znode.seed(this.#seed, signal)
      await this.#cache.start({ signal })
    })
  }

  get value(): Data {
    return this.versioned.value
  }

  /** The value together with the version of its znode. Pass this object to `trySetValue`. */
  get versioned(): VersionedValue<Data> {
    const node = this.#cache.get(this.#path)
    if (node === undefined || isBlank(node.stat)) return { value: this.#seed, version: ABSENT }
    return { value: node.data, version: node.stat.version }
  }

  setValue(value: Data | string, options: CallOptions = {}): Promise<void> {
    const [zk, path, data] = [this.#zk, this.#path, toData(value ?? NO_DATA)]
    const subject = { operation: 'setValue', path, view: this.#cache }
    return writeAndSee(zk, subject, options, signal => this.#znode.overwrite(data, signal))
  }

  /**
   * Sets the value only if it has not changed since `seen` was read. Returns false if it has
   * changed.
   */
  async trySetValue(
    seen: VersionedValue<unknown>,
    value: Data | string,
    options: CallOptions = {},
  ): Promise<boolean> {
    const [zk, path, data] = [this.#zk, this.#path, toData(value ?? NO_DATA)]
    const subject = { operation: 'trySetValue', path, view: this.#cache }
    return writeAndSee(zk, subject, options, signal =>
      // `ABSENT` is -1, which ZooKeeper would take to mean any version.
      seen.version === ABSENT
        ? this.#znode.writeIfUnset(data, signal)
        : this.#znode.writeIfAt(seen.version, data, signal),
    )
  }

  /**
   * Registers a listener that is called with the new value after each change. Returns a function
   * that removes the listener.
   */
  onChange(listener: Listener<[Data]>): () => void {
    checkListener(listener)
    return this.#cache.onChange(() => listener(this.value))
  }

  /** Registers a listener for errors in the background. Returns a function that removes it. */
  onError(listener: Listener<[Error]>): () => void {
    return this.#cache.onError(listener)
  }

  close(): void {
    this.#cache.close()
  }
}
