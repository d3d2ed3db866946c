/**
 * Compares the JournalNodes' promised epochs with a baseline. The baseline holds their promised
 * epochs from a time when no other controller could have been taking over. The controller cannot
 * ask its NameNode for its writer epoch, so the baseline gives only bounds for that epoch.
 */

/** One entry per JournalNode: its `promisedEpoch`, or null if it did not answer. */
export type Epochs = readonly (number | null)[]

/** The highest epoch that a majority has reached, or undefined if no majority has answered. */
export function majorityEpoch(epochs: Epochs): number | undefined {
  const descending = epochs.filter(epoch => epoch !== null).sort((a, b) => b - a)
  return descending[Math.floor(epochs.length / 2)]
}

/**
 * Whether a majority shows that no successor has raised the epoch since the baseline.
 *
 * A successor reads a majority and chooses a higher epoch, so its epoch is above the baseline's
 * majority epoch. Each JournalNode that accepts that epoch also changes its own. A JournalNode that
 * merely catches up to the majority epoch has therefore promised nothing to a successor.
 */
export function isUnchangedAtMajority(baseline: Epochs, current: Epochs): boolean {
  const floor = majorityEpoch(baseline) ?? -Infinity
  const unchanged = current.filter(
    (epoch, at) => epoch !== null && (epoch === baseline[at] || epoch <= floor),
  )
  return unchanged.length > current.length / 2
}

/**
 * Returns the epoch that a majority has promised, if it is certainly above the NameNode's own.
 *
 * The baseline must contain the answers of a majority from after the NameNode became active. That
 * majority shares a JournalNode with the one that promised the NameNode's epoch, so the NameNode's
 * epoch is at most the highest in the baseline.
 */
export function newerEpochAtMajority(baseline: Epochs, current: Epochs): number | undefined {
  const ceiling = Math.max(...baseline.map(epoch => epoch ?? -Infinity))
  const epoch = majorityEpoch(current)
  return epoch !== undefined && epoch > ceiling ? epoch : undefined
}
