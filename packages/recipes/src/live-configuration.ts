/**
 * A JSON configuration that is stored in a znode. Changes reach all programs without a restart.
 *
 * The `value` property is always valid. If the znode's data cannot be parsed, the error is reported
 * and the last valid value is kept. The property has the value of the `initial` option until a
 * valid value has been read, and while the znode does not exist or has never had data.
 */
import { checkOptions } from '@baton/client'
import type { CallOptions, Data, ZooKeeper } from '@baton/client'
import { writeAndSee } from './call-options.ts'
import { DataZnode } from './data-znode.ts'
import { isBlank } from './pin.ts'
import { checkRecipe, Errors, report } from './report.ts'
import type { Listener, Listeners } from './report.ts'
import { TreeCache } from './tree-cache.ts'
import type { ChildData } from './tree-cache.ts'

export interface LiveConfigurationOptions<T> {
  readonly initial: T
  /** Validates the JSON value and throws if it is invalid. By default, any JSON is accepted. */
  readonly parse?: (json: unknown) => T
  readonly onChange?: Listener<[T]>
  /** Called with the error if the znode contains an invalid value. The error is also logged. */
  readonly onBad?: Listener<[unknown]>
}

export class LiveConfiguration<T> {
  readonly #zk: ZooKeeper
  readonly #path: string
  readonly #znode: DataZnode
  readonly #initial: T
  readonly #parse: (json: unknown) => T
  readonly #cache: TreeCache
  readonly #errors: Errors
  readonly #listeners: Listeners<[T]>
  readonly #onBad: Listeners<[unknown]>
  #value: T

  constructor(zk: ZooKeeper, path: string, options: LiveConfigurationOptions<T>) {
    checkRecipe('LiveConfiguration', zk, path)
    const name = `LiveConfiguration ${path}`
    if (options === undefined) throw new RangeError(`${name}: expected the options { initial }`)
    checkOptions(name, options, { initial: true, parse: true, onChange: true, onBad: true })
    this.#zk = zk
    this.#path = path
    this.#initial = options.initial
    this.#value = options.initial
    this.#parse = options.parse ?? (json => json as T)
    this.#errors = new Errors(zk, name)
    this.#listeners = this.#errors.listeners(options.onChange)
    this.#onBad = this.#errors.listeners(options.onBad)
    this.#cache = new TreeCache(zk, path, { depthMax: 0 })
    this.#znode = new DataZnode(zk, path, this.#cache)
    this.#cache.onError(error => this.#errors.tell(error))
    this.#cache.onChange(() => this.#read(this.#cache.get(path)))
  }

  /**
   * Starts watching the configuration's znode. Resolves when the znode has been read for the first
   * time, or has been found not to exist. Rejects if it cannot be read, and keeps trying.
   */
  start(options?: CallOptions): Promise<void> {
    return this.#cache.start(options)
  }

  get value(): T {
    return this.#value
  }

  /**
   * Registers a listener that is called with each new valid value of the configuration. Returns a
   * function that removes the listener.
   */
  onChange(listener: Listener<[T]>): () => void {
    return this.#listeners.add(listener)
  }

  /**
   * Writes a new value to the znode as JSON. The value is first validated with the `parse` option.
   * If `parse` throws, this method rejects with that error and writes nothing.
   */
  async set(value: T, options: CallOptions = {}): Promise<void> {
    const json = JSON.stringify(value, undefined, 2)
    if (json === undefined)
      throw new RangeError(`set ${this.#path}: JSON cannot hold a value of type ${typeof value}`)
    const data = Buffer.from(`${json}\n`)
    this.#decode(data)
    const [zk, path] = [this.#zk, this.#path]
    const subject = { operation: 'set', path, view: this.#cache }
    await writeAndSee(zk, subject, options, signal => this.#znode.overwrite(data, signal))
  }

  /** Registers a listener for errors in the background. Returns a function that removes it. */
  onError(listener: Listener<[Error]>): () => void {
    return this.#errors.add(listener)
  }

  close(): void {
    this.#cache.close()
    this.#listeners.clear()
  }

  #decode(data: Data): T {
    // Some editors begin a file with a byte order mark.
    const value = this.#parse(JSON.parse(String(data ?? '').replace(/^\uFEFF/, '')))
    const what = `the option parse of LiveConfiguration ${this.#path}`
    if (value instanceof Promise) value.catch((error: unknown) => this.#errors.report(what, error))
    if (value === undefined || value instanceof Promise)
      report(this.#zk, what, 'it must return the valid value, and must not be async')
    return value
  }

  /**
   * Updates the configuration from the znode's data. If the znode does not exist, or was created
   * empty, as a lock does with its parents, the configuration has the `initial` value.
   */
  #read(node: ChildData | undefined): void {
    try {
      const isAbsent = node === undefined || isBlank(node.stat)
      this.#value = isAbsent ? this.#initial : this.#decode(node.data)
    } catch (error) {
      report(this.#zk, `keeping the last valid configuration: reading ${this.#path}`, error)
      return this.#onBad.tell(error)
    }
    this.#listeners.tell(this.#value)
  }
}
