/** A period in which every check found client requests waiting in a frozen NameNode's sockets. */
export interface WaitingClients {
  readonly sinceMs: number
  readonly checkedMs: number
}

/**
 * Adds a check that found requests waiting. If the previous check is more than `gapMsMax` old, the
 * controller itself was stalled, and the series starts again.
 */
export function addCheck(
  before: WaitingClients | null,
  { nowMs, gapMsMax }: { readonly nowMs: number; readonly gapMsMax: number },
): WaitingClients {
  const isUnbroken = before !== null && nowMs - before.checkedMs <= gapMsMax
  return { sinceMs: isUnbroken ? before.sinceMs : nowMs, checkedMs: nowMs }
}
