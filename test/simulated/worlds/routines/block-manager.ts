/**
 * What one NameNode process knows about DataNodes and replicas, and its safe mode. It follows
 * `BlockManager` and `BlockManagerSafeMode` of Hadoop 3.4.3.
 */
import { MANUAL_SAFE_MODE_TIP } from '../../../../packages/reference-namenode/src/core/name-node-state.ts'

export const REPLICATION = 3
const BLOCK_BYTES = 1024
const TURN_OFF = 'Safe mode will be turned off automatically'

export class BlockManager {
  /** The last report of each DataNode, with its `process`, `replicas` and `heardMs`. */
  reports = new Map()
  /** The replicas that a standby cannot match with its namespace (`PendingDataNodeMessages`). */
  queued = new Map()
  futureBytes = 0
  isManual = false
  #isStarting = true
  #reachedMs
  #parts

  /** `parts` has `namespace`, `clock`, `extensionMs`, `isInRollback` and `storageInfo`. */
  constructor(parts) {
    this.#parts = parts
    this.#checkSafeMode()
  }

  /** Takes the heartbeat and the block reports of a running DataNode. */
  hear(dataNode, isActive) {
    const { namespace, clock, isInRollback, storageInfo } = this.#parts
    const { process } = dataNode
    const before = this.reports.get(dataNode)
    if (before?.process !== process) dataNode.register(storageInfo)
    const replicas = new Map(dataNode.replicas)
    this.reports.set(dataNode, { process, replicas, heardMs: clock.now() })
    for (const [id, stamp] of replicas) {
      if (namespace.accepts(id, stamp)) continue
      if (!isActive) this.queued.set(`${dataNode.name} ${id}`, { id, stamp })
      const isFromFuture = !namespace.blocks.has(id) && stamp > namespace.stamp
      const isNoticed = isActive && before === undefined && this.#isStarting && !isInRollback
      if (isFromFuture && isNoticed) this.futureBytes += BLOCK_BYTES
    }
  }

  /** Runs after each round of heartbeats. A stale replica stays, as it does for hours in Hadoop. */
  monitor(isActive) {
    const { namespace } = this.#parts
    for (const [key, { id, stamp }] of this.queued)
      if (isActive || namespace.accepts(id, stamp)) this.queued.delete(key)
    this.#checkSafeMode()
    if (!isActive || this.safeModeTip !== undefined) return
    const running = [...this.reports.keys()].filter(({ process }) => process !== undefined)
    for (const { replicas } of running)
      for (const id of replicas.keys()) if (!namespace.blocks.has(id)) replicas.delete(id)
    for (const source of running) if (source.isExcluded) this.#drain(source, running)
  }

  #drain(source, running) {
    for (const [id, stamp] of source.replicas) {
      if (!this.#parts.namespace.accepts(id, stamp)) continue
      for (const { isExcluded, replicas } of running)
        if (!isExcluded && (replicas.get(id) ?? 0) < stamp) replicas.set(id, stamp)
    }
  }

  adminStateOf(dataNode) {
    if (!dataNode.isExcluded) return 'In Service'
    const isCopied = ([id, stamp]) =>
      !this.#parts.namespace.accepts(id, stamp) ||
      [...this.reports].filter(
        ([one, { replicas }]) => one !== dataNode && replicas.get(id) >= stamp,
      ).length >= REPLICATION
    return [...dataNode.replicas].every(isCopied) ? 'Decommissioned' : 'Decommission In Progress'
  }

  /** `hdfs dfsadmin -safemode leave`, or `forceExit`. */
  leaveSafeMode({ isForced = false } = {}) {
    if (this.futureBytes > 0 && !isForced) return
    this.futureBytes = 0
    this.#isStarting = false
    this.isManual = false
  }

  /** Counts the complete blocks, and those of them that a DataNode has reported. */
  countBlocks() {
    const { namespace } = this.#parts
    const reports = [...this.reports.values()]
    const complete = [...namespace.blocks].filter(([, { isOpen }]) => !isOpen)
    const safe = complete.filter(([id, { stamp }]) =>
      reports.some(({ replicas }) => replicas.get(id) === stamp),
    )
    return { total: complete.length, safe: safe.length }
  }

  /** True in the startup safe mode, until enough blocks have been reported. */
  get lacksBlocks() {
    const { total, safe } = this.countBlocks()
    return this.#isStarting && safe < thresholdOf(total)
  }

  #checkSafeMode() {
    const { clock, extensionMs } = this.#parts
    if (!this.#isStarting || this.lacksBlocks) return
    const { total } = this.countBlocks()
    this.#reachedMs ??= clock.now()
    const isOver = total === 0 || clock.now() >= this.#reachedMs + extensionMs
    if (isOver && this.futureBytes === 0) this.#isStarting = false
  }

  /** The reason for safe mode in Hadoop's words, or undefined if safe mode is off. */
  get safeModeTip() {
    if (this.isManual) return MANUAL_SAFE_MODE_TIP
    if (!this.#isStarting) return undefined
    const { total, safe } = this.countBlocks()
    const lacking = thresholdOf(total) - safe
    const progress = lacking > 0 ? `needs additional ${lacking} blocks to reach` : 'has reached'
    const reported = `The reported blocks ${safe} ${progress} the threshold 0.9990 of total blocks ${total}. The minimum number of live datanodes is not required.`
    if (this.futureBytes > 0)
      return `${reported} Name node detected blocks with generation stamps in future.`
    if (lacking > 0) return `${reported} ${TURN_OFF} once the thresholds have been reached.`
    return `${reported} In safe mode extension. ${TURN_OFF} in 1 seconds.`
  }
}

const thresholdOf = total => Math.floor(total * 0.999)
