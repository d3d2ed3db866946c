/**
 * Settings that all programs share and that are live: a change is there at once, without a restart.
 *
 * Guaranteed: `value` is always a good one. What does not parse is reported, and the last good value
 * stays; where there was none yet, or the znode is absent, the one given as default.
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
  /** Throws on a bad text; a schema library's `parse` will do. Absent: any JSON is good. */
  readonly parse?: (json: unknown) => T
  readonly onChange?: Listener<[T]>
  /** Told of a bad one, beside the log. */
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

  /** Resolves when the znode has been read, or is known to be absent. */
  start(options?: CallOptions): Promise<void> {
    return this.#cache.start(options)
  }

  get value(): T {
    return this.#value
  }

  /** Is told of every later good value, until the returned function is called. */
  onChange(listener: Listener<[T]>): () => void {
    return this.#listeners.add(listener)
  }

  /** Writes it for all, as JSON. A bad one is refused here: it throws what `parse` throws. */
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

  /** undefined: there is no znode, so the default holds again. */
  #read(data: Data | undefined): void {
    try {
      const isAbsent = data === undefined
      this.#value = isAbsent ? this.#initial : this.#parse(JSON.parse(String(data ?? '')))
    } catch (error) {
      report(this.#zk, `the last good configuration stays: reading ${this.#path}`, error)
      return this.#onBad.tell(error)
    }
    this.#listeners.tell(this.#value)
  }
}
