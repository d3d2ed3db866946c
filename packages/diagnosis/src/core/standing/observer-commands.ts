/** The commands that make an observer a standby, and a standby an observer. */
import { batonCmdOnOne } from '@baton/hadoop/cluster-commands'

/** With automatic failover, Hadoop refuses both without --forcemanual. Neither moves the active role. */
export function transitionCommand(
  to: 'Standby' | 'Observer',
  id: string,
  isAutomatic: boolean,
): string {
  return batonCmdOnOne('haadmin', `-transitionTo${to}${isAutomatic ? ' --forcemanual' : ''} ${id}`)
}
