import type { View } from '../view.ts'

/**
 * - `critical`: HDFS is unavailable, or its data is in danger.
 * - `error`: HDFS is available, but would not survive the next failure.
 * - `unclear`: the state could not be determined.
 * - `warning`: HDFS would survive a failure, but has less redundancy than it should.
 * - `notice`: for information only.
 */
export const SEVERITIES = ['critical', 'error', 'unclear', 'warning', 'notice'] as const
export type Severity = (typeof SEVERITIES)[number]

export interface Found {
  /** The affected component, as an id or an address. */
  readonly about: string
  /** The id of the NameNode whose fencing the finding is about. */
  readonly fencingOf?: string
  readonly why: string
  /** What the operator should do. It must be safe in every situation that matches the rule. */
  readonly remedy: string
  /** A harmful action that an operator may be tempted to take, and its consequence. */
  readonly never?: string
  /** Why no standby can take over, in a few words: "nn2 is down". */
  readonly gist?: string
}

export interface Rule {
  readonly name: string
  readonly severity: Severity | ((view: View) => Severity)
  readonly find: (view: View) => readonly Found[]
}

/** A problem with one standby is an error only if no other standby can take over. */
export function errorIfNoCandidate({ candidates }: View): Severity {
  return candidates.length === 0 ? 'error' : 'warning'
}
