/** Reads systemd's journal on a host. */
import { until } from '../../support/child.ts'
import type { SystemdHost } from './host.ts'

interface JournalLine {
  readonly SYSLOG_IDENTIFIER: string
  readonly PRIORITY: string
  readonly MESSAGE: string
}

/** Returns the lines that the processes of a unit have written to the journal. */
export async function journal(host: SystemdHost, unit: string): Promise<JournalLine[]> {
  const text = await host.mustRun(`journalctl --all --output=json _SYSTEMD_UNIT=${unit}.service`)
  return (text.match(/.+/g) ?? []).map(line => JSON.parse(line) as JournalLine)
}

/** Waits until the journal of a unit has a line with this text, and returns that line. */
export function untilLogged(host: SystemdHost, unit: string, text: string): Promise<JournalLine> {
  const find = async () => (await journal(host, unit)).find(({ MESSAGE }) => MESSAGE.includes(text))
  return until(`${unit} logs "${text}"`, find, { everyMs: 500 })
}
