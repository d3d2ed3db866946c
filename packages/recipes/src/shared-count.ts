/**
 * A 32-bit integer that several programs share (Curator `SharedCount`). It is stored in a
 * `SharedValue` and has the same guarantees.
 */
import type { CallOptions, Data, ZooKeeper } from '@baton/client'
import { checkListener, checkRecipe } from './report.ts'
import type { Listener } from './report.ts'
import { SharedValue } from './shared-value.ts'
import type { VersionedValue } from './shared-value.ts'

export class SharedCount {
  readonly #value: SharedValue

  constructor(zk: ZooKeeper, path: string, seed: number, onChange?: Listener<[number]>) {
    checkRecipe('SharedCount', zk, path)
    this.#value = new SharedValue(zk, path, encodeCount(seed))
    if (onChange !== undefined) this.onChange(onChange)
  }

  start(options?: CallOptions): Promise<void> {
    return this.#value.start(options)
  }

  get count(): number {
    return this.versioned.value
  }

  /** The count together with the version of its znode. Pass this object to `trySetCount`. */
  get versioned(): VersionedValue<number> {
    const { value, version } = this.#value.versioned
    return { value: decodeCount(value), version }
  }

  setCount(count: number, options?: CallOptions): Promise<void> {
    return this.#value.setValue(encodeCount(count), options)
  }

  /**
   * Sets the count only if it has not changed since `seen` was read. Returns false if it has
   * changed.
   */
  trySetCount(
    seen: VersionedValue<number>,
    count: number,
    options?: CallOptions,
  ): Promise<boolean> {
    return this.#value.trySetValue(seen, encodeCount(count), options)
  }

  /**
   * Registers a listener that is called with the new count after each change. Returns a function
   * that removes the listener.
   */
  onChange(listener: Listener<[number]>): () => void {
    checkListener(listener)
    return this.#value.onChange(value => listener(decodeCount(value)))
  }

  /** Registers a listener for errors in the background. Returns a function that removes it. */
  onError(listener: Listener<[Error]>): () => void {
    return this.#value.onError(listener)
  }

  close(): void {
    this.#value.close()
  }
}

function encodeCount(count: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeInt32BE(count)
  return bytes
}

function decodeCount(data: Data): number {
  return Buffer.from(data ?? []).readInt32BE()
}
