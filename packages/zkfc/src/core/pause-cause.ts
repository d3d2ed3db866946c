import type { Pause } from './pause-requests.ts'

/** A stored pause may have only the words of its reason, and no `cause`. */
export function causeOfPause({ cause, reason }: Pause): Pause['cause'] {
  const words = 'its controller was stopped, and a failover would end the protection of safe mode'
  return cause ?? (reason.startsWith(words) ? 'safeMode' : undefined)
}

/** Says when a pause for safe mode ends. The words follow "The pause". */
export function describeEndOfPause({
  namenodeId: id,
  hasFutureBlocks,
}: Pick<Pause, 'namenodeId' | 'hasFutureBlocks'>): string {
  return hasFutureBlocks
    ? 'ends by itself when an active NameNode no longer has to protect those blocks'
    : `ends by itself when the controller of ${id} runs again, or when ${id} leaves safe mode or stops`
}
