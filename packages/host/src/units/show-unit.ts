import { readUnit, type PropertyName, type UnitProperties } from '@baton/runtime/unit-properties'
import type { HostIo } from '../access/host-io.ts'

const ANSWER_WITHIN_MS = 5_000

/** Asks systemd for properties of a unit. The result is empty if systemd does not answer. */
export async function showUnit<Name extends PropertyName>(
  io: HostIo,
  unit: string,
  names: readonly Name[],
): Promise<UnitProperties<Name>> {
  const { exec } = await io.runtime()
  const options = {
    env: { PATH: io.env['PATH'] ?? '/usr/bin:/bin', LC_ALL: 'C' },
    timeoutMs: ANSWER_WITHIN_MS,
  }
  return readUnit(async command => (await exec.run(command, options)).stdout, unit, names)
}
