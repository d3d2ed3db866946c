import type { HostIo } from '../access/host-io.ts'

const ANSWER_WITHIN_MS = 5_000

/** Asks systemd for properties of a unit. The result is empty if systemd does not answer. */
export async function showUnit<Name extends string>(
  io: HostIo,
  unit: string,
  names: readonly Name[],
): Promise<Partial<Record<Name, string>>> {
  const { exec } = await io.runtime()
  const { stdout } = await exec.run(['systemctl', 'show', `--property=${names.join(',')}`, unit], {
    env: { PATH: io.env['PATH'] ?? '/usr/bin:/bin', LC_ALL: 'C' },
    timeoutMs: ANSWER_WITHIN_MS,
  })
  return Object.fromEntries([...stdout.matchAll(/^(\w+)=(.*)$/gm)].map(match => match.slice(1)))
}
