/**
 * Checks every edit that a NameNode reads from the journal and applies. The edit must be at the
 * same position in the edit log at the end of the run. This shows that no NameNode applies an edit
 * twice, or applies an edit that a recovery later drops.
 */
export class AppliedEditsChecker {
  #violation
  /** The applied edits by their position in the log, counted from 1. */
  #applied = new Map()

  constructor(violation) {
    this.#violation = violation
  }

  on(seen) {
    if (seen.kind === 'finalLog') return this.#judge(seen.entries)
    if (seen.kind !== 'entryApplied') return
    const known = this.#applied.get(seen.place)
    if (known === undefined) this.#applied.set(seen.place, new Set([seen.entry]))
    else known.add(seen.entry)
  }

  #judge(entries) {
    for (const [place, applied] of this.#applied) {
      const found = entries[place - 1]?.entry
      for (const entry of applied) {
        if (entry === found) continue
        const text = `a NameNode read ${entry} as entry ${place} of the log`
        this.#violation(`${text}, the final log has ${found ?? 'none'} there`)
      }
    }
  }
}
