/** Tells systemd to change something. Throws `CommandFailure` if that fails. */
import { must } from '@baton/host/access/commands'
import type { Host } from './host.ts'

export function systemctl(host: Host, ...words: readonly string[]): Promise<string> {
  return must(host, ['systemctl', ...words])
}
