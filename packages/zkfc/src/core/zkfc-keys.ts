/**
 * The controller's own configuration keys. `deploy/settings.md` explains them. Hadoop's keys are in
 * `@baton/hadoop`.
 */
import { bytes, each, flag, lenientFlag, ms, row, text, word } from '@baton/runtime/settings'
import type { ValueType } from '@baton/runtime/settings'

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
  /** The time limit for deleting the breadcrumb after the NameNode has confirmed standby. */
  crumbDeleteMs: row('baton.zkfc.breadcrumb-delete.limit.ms', ms(1), 2000),
  /**
   * Whether to skip fencing the address in the breadcrumb if its host name no longer resolves and
   * the NameNode has a new configured address.
   */
  trustConfiguredAddress: row('baton.zkfc.breadcrumb.trust-configured-address', lenientFlag, false),
  fenceConnectTimeoutMs: row('baton.zkfc.graceful-fence.connect-timeout.ms', ms(1), 2000),
  /**
   * How long the controller tries to prove that its failed NameNode's process has exited, before it
   * leaves the election. With that proof, the NameNode needs no fencing.
   */
  processEvidenceMs: row('baton.zkfc.process-evidence.limit.ms', ms(), 1000),
  threadDumpBytesMax: row('baton.zkfc.thread-dump.bytes.max', bytes(), 65_536),
  ...each(
    { since: '0.2' },
    {
      /** True if the controller waits for ZooKeeper and creates the parent znode itself. */
      isUnattended: row('baton.zkfc.unattended', flag, false),
      fencesDeadProcess: row('baton.zkfc.fence-dead-process', lenientFlag, false),
      /** An active NameNode that is proven to hang for this long is killed. 0 disables that. */
      hungLimitMs: row('baton.zkfc.hung-namenode.limit.ms', ms(), 12_000),
      /**
       * How long a NameNode that writes edits may leave a health call unanswered. With 0, only the
       * health timeout applies.
       */
      busyLimitMs: row('baton.zkfc.busy-namenode.limit.ms', ms(), 300_000),
      /**
       * The lease time. If the controller cannot confirm for this long that no other NameNode is
       * taking over, it freezes its active NameNode with SIGSTOP. 0 disables the lease.
       */
      leaseMs: row('baton.zkfc.lease.ms', lease, 4000),
      /**
       * An active NameNode that no DataNode reaches for this long, while a standby can serve, hands
       * its role over. 0 disables that.
       */
      handoverAfterMs: row('baton.zkfc.handover.after.ms', ms(), 60_000),
      /** Whether the controller has the edit log rolled when a JournalNode returns. */
      rollsEdits: row('baton.zkfc.roll-edits', flag, true),
      /** The interval between dry runs of the fencing methods. With 0, they run only at startup. */
      rehearsalIntervalMs: row('baton.zkfc.fencing-rehearsal.interval.ms', ms(), 300_000),
    },
  ),
}

/**
 * `STATE_DIRECTORY` and `HTTP_ADDRESS` are declared as text here, and are parsed in `config.ts`.
 */
export const STATE_DIRECTORY = row('baton.zkfc.state-dir', text, undefined, { unit: 'directory' })
export const HTTP_ADDRESS = row('baton.zkfc.http-address', text, undefined, {
  unit: 'port, or host:port',
  since: '0.2',
})
