/*
 * Computes how long a successor must wait until the old controller's lease has expired.
 *
 * The lease runs for the lease time from the moment at which the old controller sent its last
 * request that was answered with a confirmation. That request is at least as old as the younger of
 * these:
 *
 * - The last lease probe that a JournalNode of the successor's majority has answered. A
 *   confirmation from the JournalNodes needs the answers of a majority, and two majorities share a
 *   JournalNode. Each JournalNode reports the age of that probe when it promises the successor's
 *   epoch. Its later answers show the new epoch, so they confirm nothing.
 * - The successor's first sight of the current version of the lease znode. A confirmation from
 *   ZooKeeper needs a committed write of that znode, and it must come before the successor takes
 *   the lock.
 *
 * An unknown age counts as zero, and the successor then waits for the whole lease time.
 * `test/simulated/modelcheck/lease/takeover-model.ts` checks this argument.
 */
import { minOf } from '@baton/runtime'

/**
 * The successor waits this much longer than the lease time, to allow for clocks that run at
 * different rates.
 */
export const LEASE_MARGIN_MS = 1000

/** How long a successor needs to ask the old NameNode to step down, and to wait out its lease. */
export function takeoverMs(times: {
  readonly gracefulFenceTimeoutMs: number
  readonly leaseMs: number
}): number {
  return times.gracefulFenceTimeoutMs + times.leaseMs + LEASE_MARGIN_MS
}

export interface LeaseAges {
  readonly leaseMs: number
  /**
   * True if the old controller marks its requests to the JournalNodes as lease probes. If it
   * does not, the JournalNodes cannot know when they last answered one.
   */
  readonly marksProbes: boolean
  /** How long the successor has seen the current version of the lease znode. */
  readonly renewalAgeMs: number
  /** One entry for each JournalNode of a majority. Hadoop's JournalNodes report no age. */
  readonly probeAgesMs: readonly (number | undefined)[]
}

/** Returns the time that is left until the lease has certainly expired. */
export function remainingLeaseMs(ages: LeaseAges): number {
  const { leaseMs, marksProbes, renewalAgeMs, probeAgesMs } = ages
  const silentMs = marksProbes ? Math.min(renewalAgeMs, minOf(probeAgesMs.map(ms => ms ?? 0))) : 0
  return Math.max(0, leaseMs + LEASE_MARGIN_MS - silentMs)
}
