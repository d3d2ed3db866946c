/**
 * The controller's own keys, one row each: `deploy/settings.md` says what they are for. Hadoop's stand
 * in `@baton/hadoop`.
 */
import { bytes, each, flag, lenientFlag, ms, row, text, word } from '@baton/runtime/settings'
import type { Setting, ValueType } from '@baton/runtime/settings'
import { FENCING_METHODS } from './fencing/methods.ts'

const onStop: ValueType<'keep' | 'handOver'> = {
  unit: 'keep, hand-over',
  read: text => (word('keep', 'hand-over').read(text) === 'keep' ? 'keep' : 'handOver'),
}

const lease: ValueType<number> = {
  ...ms(1000),
  read(text) {
    const value = ms().read(text)
    if (value === 0 || value >= 1000) return value
    throw new RangeError('expected 1000 ms or more, or 0 to switch it off')
  },
}

export const ZKFC_KEYS = {
  onStop: row('baton.zkfc.on-stop', onStop, 'keep'),
  backoffBaseMs: row('baton.zkfc.activation-backoff.base.ms', ms(1), 1000),
  backoffMaxMs: row('baton.zkfc.activation-backoff.max.ms', ms(1), 30_000),
  /** How long leaving the election may wait for the breadcrumb when standby is confirmed. */
  crumbDeleteMs: row('baton.zkfc.breadcrumb-delete.limit.ms', ms(1), 2000),
  /** A breadcrumb's stored address that no longer resolves counts as fenced with the new one. */
  trustConfiguredAddress: row('baton.zkfc.breadcrumb.trust-configured-address', lenientFlag, false),
  fenceConnectTimeoutMs: row('baton.zkfc.graceful-fence.connect-timeout.ms', ms(1), 2000),
  /** How long leaving the election may wait for the proof that the process is gone. */
  processEvidenceMs: row('baton.zkfc.process-evidence.limit.ms', ms(), 1000),
  threadDumpBytesMax: row('baton.zkfc.thread-dump.bytes.max', bytes(), 65_536),
  ...each(
    { since: '0.2' },
    {
      /** Waits for the coordination service, and makes the parent znode there. */
      isUnattended: row('baton.zkfc.unattended', flag, false),
      fencesDeadProcess: row('baton.zkfc.fence-dead-process', lenientFlag, false),
      /** An active NameNode that is proven to hang for so long is ended; 0: never. */
      hungLimitMs: row('baton.zkfc.hung-namenode.limit.ms', ms(), 12_000),
      /** A NameNode that works may be silent for so long; 0: work is not looked at. */
      busyLimitMs: row('baton.zkfc.busy-namenode.limit.ms', ms(), 300_000),
      /** How long evidence lasts that our active NameNode was not replaced; 0: nothing is promised. */
      leaseMs: row('baton.zkfc.lease.ms', lease, 4000),
      /** 0: the fencing methods are rehearsed at the start alone. */
      rehearsalIntervalMs: row('baton.zkfc.fencing-rehearsal.interval.ms', ms(), 300_000),
    },
  ),
}

/** What they say is found out with more than the row. */
export const STATE_DIRECTORY = row('baton.zkfc.state-dir', text, undefined, { unit: 'directory' })
export const HTTP_ADDRESS = row('baton.zkfc.http-address', text, undefined, {
  unit: 'port, or host:port',
  since: '0.2',
})

export const ZKFC_SETTINGS: readonly Setting[] = [
  ...Object.values(ZKFC_KEYS),
  STATE_DIRECTORY,
  HTTP_ADDRESS,
  ...FENCING_METHODS.flatMap(({ keys }) => Object.values(keys)),
]
