/**
 * Detects a takeover by comparing the JournalNodes' promised epochs with a baseline. The baseline
 * is their promised epochs at a time when no other controller could have been taking over. A
 * baseline is needed because the controller cannot ask its NameNode for its writer epoch. The
 * baseline gives only bounds for that epoch.
 */
import { isMajority, majorityOf, maxOf } from '@baton/runtime'

/** One entry per JournalNode: its `promisedEpoch`, or null if it did not answer. */
export type Epochs = readonly (number | null)[]

/** True if a majority of the JournalNodes has answered. */
export function hasMajority(epochs: Epochs): boolean {
  return isMajority(epochs.filter(epoch => epoch !== null).length, epochs.length)
}

/**
 * Returns the highest epoch that a majority of the JournalNodes has promised or exceeded. Returns
 * undefined if fewer than a majority have answered.
 */
export function majorityEpoch(epochs: Epochs): number | undefined {
  const descending = epochs.filter(epoch => epoch !== null).sort((a, b) => b - a)
  return descending[majorityOf(epochs.length) - 1]
}

/**
 * True if a majority of the JournalNodes shows that no other controller has raised the promised
 * epoch since `baseline` was recorded. A controller that takes over asks a majority for their
 * epochs and chooses a higher one. Its epoch is therefore above the epoch that a majority had in
 * the baseline. So a JournalNode counts as unchanged if its epoch is the same as before, or if it
 * has only caught up with the baseline's majority.
 */
export function isUnchangedAtMajority(baseline: Epochs, current: Epochs): boolean {
  const floor = majorityEpoch(baseline) ?? -Infinity
  const unchanged = current.filter(
    (epoch, at) => epoch !== null && (epoch === baseline[at] || epoch <= floor),
  )
  return isMajority(unchanged.length, current.length)
}

/** True if a majority has promised `epoch`, and no JournalNode that has answered a higher one. */
export function isNewestAtMajority(epoch: number, current: Epochs): boolean {
  return majorityEpoch(current) === epoch && current.every(one => one === null || one <= epoch)
}

/**
 * Returns the epoch that a majority has promised, if it is certainly above the NameNode's own.
 *
 * The baseline must contain the answers of a majority from after the NameNode became active. That
 * majority shares a JournalNode with the one that promised the NameNode's epoch, so the NameNode's
 * epoch is at most the highest in the baseline.
 */
export function newerEpochAtMajority(baseline: Epochs, current: Epochs): number | undefined {
  const ceiling = maxOf(baseline.map(epoch => epoch ?? -Infinity))
  const epoch = majorityEpoch(current)
  return epoch !== undefined && epoch > ceiling ? epoch : undefined
}
