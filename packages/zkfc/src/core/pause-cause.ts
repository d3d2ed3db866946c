import type { Pause } from './pause-requests.ts'

/** A stored pause may have only the words of its reason, and no `cause`. */
export function causeOfPause({ cause, reason }: Pause): Pause['cause'] {
  const words = 'its controller was stopped, and a failover would end the protection of safe mode'
  return cause ?? (reason.startsWith(words) ? 'safeMode' : undefined)
}
