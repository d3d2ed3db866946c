import { onActive } from './lease-faults.ts'
import { pausedInTree } from './tree-spy.ts'

/* A start from an old image, which the stand-in NameNode cannot have, because it has no blocks. */

const STARTING =
  'Safe mode is ON. The reported blocks 3 has reached the threshold 0.9990 of total blocks 3.'
const FROM_FUTURE = `${STARTING} Name node detected blocks with generation stamps in future.`
const NEWER_BLOCK_COUNT = 10
export const OLD_IMAGE_MS = 40_000

/** Changes what the NameNodes' web ports say while the DataNodes have newer blocks. */
export class OldImage {
  /** True while the DataNodes have blocks that are newer than the namespace. */
  hasNewerBlocks = false
  /** If true, an administrator has entered safe mode too, so that its message hides those blocks. */
  isHidden = false
  /** If true, the standbys hear DataNodes, but do not renew their caches of metrics. */
  isCached = false
  /** The NameNodes whose `/jmx` refuses every request. */
  closedIds = new Set()
  #cluster
  /** The NameNode that is in its startup safe mode. Its next process is an ordinary standby. */
  #starting

  constructor(cluster) {
    this.#cluster = cluster
  }

  /** Puts the active NameNode `id` into its startup safe mode. */
  start(id) {
    this.#starting = this.#cluster.runningNameNodes.get(id)
    this.#starting.setSafeMode(true)
  }

  /** Lets the DataNodes report their blocks. */
  report(id) {
    this.hasNewerBlocks = true
    this.#cluster.observe({ kind: 'newerBlocksFound', node: id })
  }

  /** True if that NameNode protects newer blocks, so that Hadoop would refuse `-safemode leave`. */
  isHeldBy(nameNode) {
    return this.hasNewerBlocks && nameNode === this.#starting
  }

  /** The operator gives the blocks up, or brings the right image. */
  end() {
    this.hasNewerBlocks = false
    this.#starting?.setSafeMode(false)
    this.#starting = undefined
    this.#cluster.observe({ kind: 'newerBlocksGone' })
  }

  /** Wraps the function that starts the web server of the NameNode `id`. */
  wrapHttp(id, startHttp) {
    return (address, answer) =>
      startHttp(address, (target, request) => {
        if (this.closedIds.has(id)) return Promise.resolve(json(403, {}))
        const [name, attribute] = decodeURIComponent(target).split('get=')[1]?.split('::') ?? []
        const value = this.#attributesOf(id)[attribute]
        if (value === undefined) return answer(target, request)
        return Promise.resolve(json(200, { beans: [{ name, [attribute]: value }] }))
      })
  }

  #attributesOf(id) {
    const count = this.hasNewerBlocks ? NEWER_BLOCK_COUNT : 0
    if (this.#cluster.runningNameNodes.get(id) !== this.#starting) {
      const cached = this.isCached && { MillisSinceLastLoadedEdits: 1, NumLiveDataNodes: 3 }
      return { PendingDataNodeMessageCount: count, BytesWithFutureGenerationStamps: 0, ...cached }
    }
    const message = this.hasNewerBlocks ? FROM_FUTURE : STARTING
    return { BytesWithFutureGenerationStamps: count, ...(!this.isHidden && { Safemode: message }) }
  }
}

function json(status, value) {
  const body = new TextEncoder().encode(JSON.stringify(value))
  return { status, headers: { 'Content-Length': String(body.length) }, body }
}

/** The regular survey, the limits of its queries, and the next survey of the safe mode. */
const NOTICES_MS = 25_000
/** `roleHeld` is reported several times a second, as long as it is true. */
const HELD_GAP_MS = 300
/** The time in which a NameNode carries out a step-down that was requested before the pause. */
const STEPS_DOWN_MS = 500

/**
 * Checks that the pause reaches the coordination service while a NameNode protects newer blocks, and
 * that no controller activates a NameNode from then on. That the pause ends is part of convergence.
 */
export class NewerBlocksChecker {
  #violation
  #cluster
  /** Defined while a NameNode protects the blocks, or has died doing so. */
  #protection

  constructor(violation, cluster) {
    this.#violation = violation
    this.#cluster = cluster
  }

  on(seen) {
    if (seen.kind === 'newerBlocksFound') this.#protection = { node: seen.node, heldMs: -Infinity }
    const protection = this.#protection
    if (protection === undefined) return
    // An activation deletes the blocks, and a NameNode that has stepped down no longer reports them.
    const hasMoved = seen.kind === 'nameNodeState' && seen.state === 'active'
    const isLost = seen.kind === 'nameNodeEnded' && seen.node === protection.node
    if (seen.kind === 'newerBlocksGone' || hasMoved || (isLost && !protection.isPaused))
      this.#protection = undefined
    if (seen.kind === 'roleHeld' && seen.node === protection.node) this.#onRoleHeld(protection)
    if (seen.kind === 'transitionSent' && seen.call === 'transitionToActive' && protection.isPaused)
      this.#violation(`the controller of ${seen.by} activated ${seen.to}, which deletes blocks`)
  }

  #onRoleHeld(protection) {
    const cluster = this.#cluster
    const { node } = protection
    const { now } = cluster.sim
    if (protection.isPaused || !cluster.isAnswering(node) || !cluster.canWriteZnodes(node)) return
    if (now - protection.heldMs > HELD_GAP_MS)
      Object.assign(protection, { sinceMs: now, storedMs: undefined })
    protection.heldMs = now
    if (pausedInTree().includes(node)) protection.storedMs ??= now
    else if (now - protection.sinceMs > NOTICES_MS)
      this.#violation(`${node} protects newer blocks, but failovers are not paused`)
    if (now - protection.storedMs < STEPS_DOWN_MS || protection.storedMs === undefined) return
    protection.isPaused = true
    cluster.count('newer blocks protected')
  }
}

/** The NameNode finds newer blocks. `baton resume` refuses until they are gone. */
function newerBlocks({ world, random, undoAfter }, id) {
  const { oldImage } = world
  if (oldImage.hasNewerBlocks || world.isPaused || !world.runningNameNodes.has(id)) return
  oldImage.isHidden = random.chance(0.3)
  oldImage.start(id)
  oldImage.report(id)
  undoAfter(random.between(5000, OLD_IMAGE_MS), () => oldImage.end())
}

export const OLD_IMAGE_FAULTS = { newerBlocks: onActive(newerBlocks) }
