/**
 * Finds container and TTL znodes that can be deleted (ZooKeeper 3.9 `ContainerManager`). A
 * container is deleted when its last child is gone. A TTL znode is deleted when it has no children
 * and was not modified within its time to live.
 *
 * This class only submits the deletions, at most `znode.container.maxPerMinute` per minute. The
 * prepare stage checks each one again.
 */
import type { Cancel, Clock } from '@baton/runtime'
import type { ServerConfig } from '../config/config.ts'
import type { DataTree } from '../core/tree/data-tree.ts'

export interface ContainerOptions {
  readonly clock: Clock
  readonly tree: () => DataTree
  readonly config: Pick<
    ServerConfig,
    | 'containerCheckIntervalMs'
    | 'containerDeletesPerMinuteMax'
    | 'containerNeverUsedMs'
    | 'extendedTypesEnabled'
  >
  readonly deleteContainer: (path: string) => void
}

/** The interval between two batches of deletions. */
const PORTION_MS = 100
const MINUTE_MS = 60_000
const TTL_MASK = (1n << 40n) - 1n

export class ContainerManager {
  readonly #options: ContainerOptions
  #candidates: string[] = []
  #cancelCheck: Cancel | undefined
  #cancelPortion: Cancel | undefined

  constructor(options: ContainerOptions) {
    this.#options = options
  }

  start(): void {
    const { clock, config } = this.#options
    this.#cancelCheck = clock.every(config.containerCheckIntervalMs, () => this.check())
  }

  stop(): void {
    this.#cancelCheck?.()
    this.#cancelPortion?.()
    this.#candidates = []
  }

  /** Scans for deletable znodes, unless deletions from the previous scan are still pending. */
  check(): void {
    if (this.#candidates.length > 0) return
    const { config } = this.#options
    const tree = this.#options.tree()
    const candidates: string[] = []
    for (const path of tree.containers()) if (this.#isUnused(path)) candidates.push(path)
    if (config.extendedTypesEnabled) {
      for (const path of tree.ttls()) if (this.#isExpired(path)) candidates.push(path)
    }
    // Reverse the array to keep the order of the scan: `#proposeDeletions` takes the last element
    // first.
    this.#candidates = candidates.reverse()
    this.#proposeDeletions()
  }

  #proposeDeletions(): void {
    const { config, clock, deleteContainer } = this.#options
    const perMinuteMax = config.containerDeletesPerMinuteMax
    const portion = Math.max(1, Math.floor((perMinuteMax * PORTION_MS) / MINUTE_MS))
    for (let i = 0; i < portion; i++) {
      const path = this.#candidates.pop()
      if (path === undefined) return
      // Check the znode again: the scan may be minutes old, and a client may have used it since.
      if (this.#isDeletable(path)) deleteContainer(path)
    }
    if (this.#candidates.length === 0) return
    const delayMs = Math.max(PORTION_MS, (portion * MINUTE_MS) / perMinuteMax)
    this.#cancelPortion = clock.after(delayMs, () => this.#proposeDeletions())
  }

  #isDeletable(path: string): boolean {
    const kind = this.#options.tree().get(path)?.kind
    return kind === 'ttl' ? this.#isExpired(path) : kind === 'container' && this.#isUnused(path)
  }

  #isUnused(path: string): boolean {
    const { tree, config, clock } = this.#options
    const neverUsedMs = config.containerNeverUsedMs
    const node = tree().get(path)
    if (node === undefined || node.childCount > 0) return false
    if (node.cversion > 0) return true
    return neverUsedMs > 0 && clock.wallTime() - node.mtime > neverUsedMs
  }

  #isExpired(path: string): boolean {
    const { tree, clock } = this.#options
    const node = tree().get(path)
    if (node === undefined || node.childCount > 0) return false
    const ttlMs = Number(node.ephemeralOwner & TTL_MASK)
    return ttlMs > 0 && clock.wallTime() - node.mtime > ttlMs
  }
}
