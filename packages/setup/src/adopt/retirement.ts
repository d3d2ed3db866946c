/** Recognizes an adopted daemon that the operator has stopped for good. */
import { unitOf } from '@baton/host/units/systemd'
import type { Host } from '../operations/host.ts'
import { oldUnitsOf } from './old-names.ts'
import type { Adoption } from './records.ts'
import type { DaemonWarning } from './warnings.ts'

/** The state of an adopted daemon whose own unit is stopped and disabled. */
export interface Disabled {
  /** The old units that are still enabled, and would start the daemon at the next boot. */
  readonly startedBy: readonly string[]
}

/** An unfinished adoption or undo disables the unit itself, so that does not count. */
export async function readDisabled(host: Host, record: Adoption): Promise<Disabled | undefined> {
  if (!record.isFinished) return undefined
  const { isLoaded, isMasked, isEnabled, isActive } = await unitOf(host, record.unit)
  // A unit that has gone with Baton's package shows no intent. An undo removes the NameNode's itself.
  const isRemoved = !isLoaded && !isMasked && record.part !== 'namenode'
  if (isEnabled || isActive || isRemoved) return undefined
  const old = await Promise.all(oldUnitsOf(record).map(name => unitOf(host, name)))
  return { startedBy: old.filter(unit => unit.isEnabled).map(({ name }) => name) }
}

export function isRetired(disabled: Disabled | undefined): boolean {
  return disabled?.startedBy.length === 0
}

/** Returns the warning about an adopted daemon that does not run. */
export function describeStopped(
  { part, unit }: Adoption,
  disabled: Disabled | undefined,
): DaemonWarning {
  if (disabled === undefined) return { warning: 'stopped', part, unit }
  if (isRetired(disabled)) return { warning: 'retired', part, unit }
  return { warning: 'startedByOldName', part, unit, oldUnits: disabled.startedBy }
}
