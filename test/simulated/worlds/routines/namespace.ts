/** The namespace of the model. Each file has one block, so a block stands for its file. */
export class Namespace {
  /** The highest generation stamp that has been handed out. */
  stamp = 1000
  /** The `stamp` and `isOpen` of each block, by its id. */
  blocks = new Map()
  /** The start time of the rolling upgrade, until it is finalized. */
  rollingUpgradeMs

  static from(image) {
    return Object.assign(new Namespace(), structuredClone(image.namespace))
  }

  toImage(txid) {
    return { txid, namespace: structuredClone({ ...this }) }
  }

  /** Applies an op of the edit log. See `toOp`. */
  apply(op) {
    if (op.kind !== 'addEntry') return
    const { kind, id, stamp, isOpen, lastStamp = 0, timeMs } = JSON.parse(op.entry)
    if (kind === 'block') this.blocks.set(id, { stamp, isOpen })
    if (kind === 'rollingUpgradeStarted') this.rollingUpgradeMs = timeMs
    if (kind === 'rollingUpgradeFinalized') this.rollingUpgradeMs = undefined
    this.stamp = Math.max(this.stamp, lastStamp)
  }

  /** True if a replica with this stamp has the data of the block `id`. */
  accepts(id, stamp) {
    const block = this.blocks.get(id)
    return block !== undefined && (block.isOpen ? stamp >= block.stamp : stamp === block.stamp)
  }
}

/** Wraps an edit of the model in an op of Hadoop's format. No JournalNode reads the body of an op. */
export function toOp(edit) {
  return { kind: 'addEntry', path: '/edits', count: 1, entry: JSON.stringify(edit) }
}
