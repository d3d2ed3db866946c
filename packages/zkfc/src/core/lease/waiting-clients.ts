/** A period in which every check found client requests waiting in a frozen NameNode's sockets. */
export interface WaitingClients {
  readonly sinceMs: number
  readonly checkedMs: number
}

/**
 * Records one more check that found client requests waiting in a frozen NameNode's sockets. If the
 * previous check is more than `gapMsMax` old, the controller was stalled and does not know what
 * happened in between. The waiting time is then counted again from now.
 */
export function addCheck(
  before: WaitingClients | null,
  { nowMs, gapMsMax }: { readonly nowMs: number; readonly gapMsMax: number },
): WaitingClients {
  const isUnbroken = before !== null && nowMs - before.checkedMs <= gapMsMax
  return { sinceMs: isUnbroken ? before.sinceMs : nowMs, checkedMs: nowMs }
}
