/**
 * A JSON configuration that is stored in a znode. Changes reach all programs without a restart.
 *
 * The `value` property is always valid. If the znode's data cannot be parsed, the error is reported
 * and the last valid value is kept. The property has the value of the `initial` option until a
 * valid value has been read, and while the znode does not exist.
 */
import { checkOptions, CreateMode } from '@baton/client'
import type { CallOptions, Data, ZooKeeper } from '@baton/client'
import { ifThere } from './keep-trying.ts'
import { NodeCache } from './node-cache.ts'
import { createIfAbsent } from './own-znode.ts'
import { withCallOptions } from './call-options.ts'
import { Listeners, report } from './report.ts'
import type { Listener } from './report.ts'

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
  readonly #initial: T
  readonly #parse: (json: unknown) => T
  readonly #cache: NodeCache
  readonly #listeners: Listeners<[T]>
  readonly #onBad: Listeners<[unknown]>
  #value: T

  constructor(zk: ZooKeeper, path: string, options: LiveConfigurationOptions<T>) {
    const name = `LiveConfiguration ${path}`
    checkOptions(name, options, { initial: true, parse: true, onChange: true, onBad: true })
    this.#zk = zk
    this.#path = path
    this.#initial = options.initial
    this.#value = options.initial
    this.#parse = options.parse ?? (json => json as T)
    this.#listeners = new Listeners(zk, name, options.onChange)
    this.#onBad = new Listeners(zk, name, options.onBad)
    this.#cache = new NodeCache(zk, path, node => this.#read(node?.data))
  }

  /**
   * Starts watching the configuration's znode. Resolves when the znode has been read for the first
   * time, or has been found not to exist.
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
    const data = Buffer.from(`${JSON.stringify(value, undefined, 2)}\n`)
    this.#parse(JSON.parse(String(data)))
    const subject = { operation: 'set', path: this.#path, isWrite: true }
    await withCallOptions(this.#zk, subject, options, signal => this.#write(data, signal))
  }

  close(): void {
    this.#cache.close()
  }

  async #write(data: Data, signal: AbortSignal): Promise<void> {
    const zk = this.#zk
    const path = this.#path
    for (;;) {
      const set = await ifThere(zk, () => zk.setData(path, data, { signal }))
      if (set !== undefined) return
      if (await createIfAbsent(zk, path, data, CreateMode.persistent, { signal })) return
    }
  }

  /**
   * Updates the configuration from the znode's data. If the znode does not exist (`data` is
   * undefined), the configuration reverts to the `initial` value.
   */
  #read(data: Data | undefined): void {
    try {
      const isAbsent = data === undefined
      this.#value = isAbsent ? this.#initial : this.#parse(JSON.parse(String(data ?? '')))
    } catch (error) {
      report(this.#zk, `keeping the last valid configuration: reading ${this.#path}`, error)
      return this.#onBad.tell(error)
    }
    this.#listeners.tell(this.#value)
  }
}
