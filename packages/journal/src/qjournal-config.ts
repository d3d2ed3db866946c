/** Reads the writer's settings from a NameNode's configuration, with Hadoop's keys and defaults. */
import {
  ProblemCollector,
  QJOURNAL_KEYS,
  QJOURNAL_MAJORITY_KEYS,
  QJOURNAL_TIMEOUT_KEYS,
} from '@baton/hadoop'
import type { Configuration } from '@baton/hadoop'
import { maxOf } from '@baton/runtime'
import type { QuorumTimeouts } from './core/writer/writer-options.ts'

/** The fields of `QuorumJournalOptions` that come from the configuration. */
export interface ConfiguredQuorum {
  readonly timeouts: QuorumTimeouts
  readonly queuedEditsBytesMax: number
  readonly updateCommittedTxid: boolean
  readonly opBytesMax: number
}

/**
 * Returns the longest time that a writer waits for a majority of the JournalNodes to answer a call.
 * After that time the call has failed, and the answers received so far no longer count. Throws a
 * `ConfigurationError` if a timeout key is invalid.
 */
export function majorityWaitMsMax(conf: Configuration): number {
  return maxOf(Object.values(conf.readAll(QJOURNAL_MAJORITY_KEYS)))
}

/** Reads the settings. Throws one `ConfigurationError` that names all invalid keys. */
export function qjournalOptions(conf: Configuration): ConfiguredQuorum {
  const problems = new ProblemCollector()
  const timeouts = conf.readAll(QJOURNAL_TIMEOUT_KEYS, problems)
  const { isTailed, ...limits } = conf.readAll(QJOURNAL_KEYS, problems)
  problems.throwIfAny()
  return { timeouts, ...limits, updateCommittedTxid: isTailed }
}
