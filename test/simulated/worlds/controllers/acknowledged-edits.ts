/**
 * Checks that only one NameNode at a time gets edits acknowledged, even if fencing does nothing:
 *
 * - Every acknowledged edit is in the final log.
 * - An edit that begins after a new epoch took effect is not acknowledged in an older epoch.
 * - An edit that begins after an acknowledgement in epoch e is not acknowledged in an epoch before
 *   e.
 *
 * The rules use the start of an edit because replies can be delayed: an edit that became durable in
 * time may be acknowledged after the next epoch has begun. The epoch of an edit is known only after
 * the logs have been read.
 */
export class AcknowledgedEditsChecker {
  #violation
  #epoch = 0
  /** The acknowledged edits, in the order of their acknowledgement. */
  #acknowledged = []
  #begun = new Map()

  constructor(violation) {
    this.#violation = violation
  }

  on(seen) {
    switch (seen.kind) {
      case 'epochInForce':
        if (seen.epoch <= this.#epoch) {
          this.#violation(`epoch ${seen.epoch} came into force after epoch ${this.#epoch}`)
        }
        this.#epoch = Math.max(this.#epoch, seen.epoch)
        return
      case 'writeBegun':
        this.#begun.set(seen.entry, {
          epoch: this.#epoch,
          acknowledged: this.#acknowledged.length,
        })
        return
      case 'writeAcknowledged':
        this.#acknowledged.push(seen.entry)
        return
      case 'finalLog':
        return this.#judge(seen.entries)
      default:
    }
  }

  #judge(entries) {
    const epochs = new Map(entries.map(({ entry, epoch }) => [entry, epoch]))
    if (epochs.size !== entries.length) this.#violation('the final log holds an edit twice')
    let highest = 0
    /** Element n is the highest epoch among the first n acknowledged edits. */
    const highestOf = [0]
    for (const entry of this.#acknowledged) {
      const epoch = epochs.get(entry)
      if (epoch === undefined) {
        this.#violation(`the acknowledged edit ${entry} is not in the final log`)
        continue
      }
      this.#judgeEpoch(entry, epoch, highestOf)
      highest = Math.max(highest, epoch)
      highestOf.push(highest)
    }
  }

  #judgeEpoch(entry, epoch, highestOf) {
    const begun = this.#begun.get(entry)
    if (begun === undefined) return this.#violation(`nobody wrote the acknowledged edit ${entry}`)
    if (epoch < begun.epoch) {
      const text = `was acknowledged in epoch ${epoch} though it began in epoch ${begun.epoch}`
      this.#violation(`edit ${entry} ${text}`)
    }
    const before = highestOf[Math.min(begun.acknowledged, highestOf.length - 1)] ?? 0
    if (epoch >= before) return
    const text = `was acknowledged in epoch ${epoch} after edits of epoch ${before}`
    this.#violation(`edit ${entry} ${text}: epochs went back`)
  }
}
