/** The controller's own configuration keys. Hadoop's keys are in `@baton/hadoop`. */
import { bytes, flag, lenientFlag, ms, row, text, word } from '@baton/runtime/settings'
import type { ValueType } from '@baton/runtime/settings'

const onStop: ValueType<'keep' | 'handOver'> = {
  unit: 'keep, hand-over',
  read: text => (word('keep', 'hand-over').read(text) === 'keep' ? 'keep' : 'handOver'),
}

const lease: ValueType<number> = {
  unit: 'ms, at least 1000, or 0',
  read(text) {
    const value = ms().read(text)
    if (value === 0 || value >= 1000) return value
    throw new RangeError('expected 1000 ms or more, or 0 to switch it off')
  },
}

const HUNG_LIMIT_MS = 12_000

export const ZKFC_KEYS = {
  leaseMs: row('baton.zkfc.lease.ms', lease, 4000, {
    reason:
      'The controller freezes an active NameNode that is cut off within this time, so another' +
      ' can take over without fencing. 0: never',
  }),
  hungLimitMs: row('baton.zkfc.hung-namenode.limit.ms', ms(), HUNG_LIMIT_MS, {
    reason:
      'The controller kills an active NameNode that provably hangs this long. Unless this key is' +
      ' set, a suspended one gets the health timeout. 0: it kills none, and waits for a busy one as usual',
  }),
  busyLimitMs: row('baton.zkfc.busy-namenode.limit.ms', ms(), 300_000, {
    reason:
      'How long a silent NameNode that writes edits stays active. With 0, or a lowered health' +
      ' timeout, a busy NameNode gets only that timeout',
  }),
  handoverAfterMs: row('baton.zkfc.handover.after.ms', ms(), 60_000, {
    reason:
      'An active NameNode that no DataNode reaches this long hands over to a standby that' +
      ' hears them. 0: never. The controller notices the loss within half this time. With over 200' +
      " DataNodes, the controller uses the NameNode's own count of stale ones, which can be five minutes late",
  }),
  rollsEdits: row('baton.zkfc.roll-edits', flag, true, {
    reason:
      'Rolls the edit log so that a returned JournalNode counts again. Needs a healthy' +
      ' majority without it, no safe mode and no pause. Repeats wait 12 s, doubling to ten' +
      ' minutes',
  }),
  rehearsalIntervalMs: row('baton.zkfc.fencing-rehearsal.interval.ms', ms(), 300_000, {
    reason:
      'How often the controller rehearses fencing, give or take a tenth. 0: only at its start and after a change',
  }),
  onStop: row('baton.zkfc.on-stop', onStop, 'keep', {
    reason: 'On SIGTERM, the NameNode stays active for a restart, or hands over to a ready standby',
  }),
  fencesDeadProcess: row('baton.zkfc.fence-dead-process', lenientFlag, false, {
    reason: 'Fences a NameNode even if its process is gone, as Hadoop does',
  }),
  processEvidenceMs: row('baton.zkfc.process-evidence.limit.ms', ms(), 1000, {
    reason:
      'How long a failover waits for the exit of a NameNode whose port has closed. A proven exit' +
      ' replaces fencing.' +
      ' 0: no attempt',
  }),
  fenceConnectTimeoutMs: row('baton.zkfc.graceful-fence.connect-timeout.ms', ms(1), 2000, {
    reason: 'How long a failover waits for a host that accepts no connection. Hadoop waits 40 s',
  }),
  backoffBaseMs: row('baton.zkfc.activation-backoff.base.ms', ms(1), 1000, {
    reason: 'The wait after a failed activation. It doubles with each failure',
  }),
  backoffMaxMs: row('baton.zkfc.activation-backoff.max.ms', ms(1), 30_000, {
    reason: 'The longest wait after a failed activation',
  }),
  crumbDeleteMs: row('baton.zkfc.breadcrumb-delete.limit.ms', ms(1), 2000, {
    reason: 'How long the controller tries to delete the breadcrumb after stepping down',
  }),
  trustConfiguredAddress: row(
    'baton.zkfc.breadcrumb.trust-configured-address',
    lenientFlag,
    false,
    {
      reason:
        "If the breadcrumb's host name no longer resolves, fencing the configured address" +
        ' suffices. Only for names that vanish with their process, as in Kubernetes',
    },
  ),
  isUnattended: row('baton.zkfc.unattended', flag, false, {
    reason:
      'For containers: the controller waits for the coordination service, and runs `-formatZK`' +
      ' if nobody has',
  }),
  threadDumpBytesMax: row('baton.zkfc.thread-dump.bytes.max', bytes(), 65_536, {
    reason: "How much of a hung NameNode's thread dump is kept. 0: no dump",
  }),
}

/**
 * `STATE_DIRECTORY` and `HTTP_ADDRESS` are declared as text here, and are parsed in `config.ts`.
 */
export const STATE_DIRECTORY = row('baton.zkfc.state-dir', text, undefined, {
  unit: 'directory',
  reason:
    "Holds the controller's events and session secret, so keep other users out. Unset:" +
    ' `${hadoop.tmp.dir}/baton`',
})
export const HTTP_ADDRESS = row('baton.zkfc.http-address', text, undefined, {
  unit: '[host:]port',
  reason:
    'Where the controller serves metrics and health. The default host is that of its RPC' + ' port',
})

/**
 * A hung NameNode is killed well before the health timeout expires, so that it needs no fencing. One
 * that somebody else holds gets that whole timeout, unless the operator has set a shorter limit. A
 * limit of 0 switches off only the kill: the controller still observes and reports a hang.
 */
export function limitsOfHang(
  keys: Record<'hungLimitMs' | 'healthTimeoutMs', number> & { readonly isHungLimitSet: boolean },
): Record<'hungLimitMs' | 'heldLimitMs', number> & { readonly killsHung: boolean } {
  const { healthTimeoutMs } = keys
  const killsHung = keys.hungLimitMs > 0
  const limitMs = killsHung ? keys.hungLimitMs : HUNG_LIMIT_MS
  return {
    killsHung,
    hungLimitMs: Math.min(limitMs, healthTimeoutMs * 0.8),
    heldLimitMs: Math.min(killsHung && keys.isHungLimitSet ? limitMs : Infinity, healthTimeoutMs),
  }
}
