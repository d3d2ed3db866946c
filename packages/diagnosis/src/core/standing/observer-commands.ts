/** The commands that make an observer a standby, and a standby an observer. */
import type { CompleteCommands } from '@baton/hadoop'
import { batonCmdOnOne } from '@baton/hadoop/cluster-commands'
import type { NameNodeFacts, ObserverCommands } from '../facts/facts.ts'

/** With automatic failover, Hadoop refuses both without --forcemanual. Neither moves the active role. */
export function transitionCommand(
  to: 'Standby' | 'Observer',
  id: string,
  isAutomatic: boolean,
): string {
  return batonCmdOnOne('haadmin', `-transitionTo${to}${isAutomatic ? ' --forcemanual' : ''} ${id}`)
}

/** `startsAsObserver` is the value of `dfs.namenode.observer.enabled` in the caller's site files. */
export function describeObserver(
  { id, software, controller }: NameNodeFacts,
  startsAsObserver: boolean,
  complete: CompleteCommands,
): ObserverCommands {
  // Hadoop ignores `dfs.namenode.observer.enabled` before 3.4, so an unknown release may too.
  const [major = 0, minor = 0] = software?.version?.split('.').map(Number) ?? []
  const isAutomatic = controller !== undefined
  return {
    startsAsObserver: startsAsObserver && (major > 3 || (major === 3 && minor >= 4)),
    toStandby: complete(transitionCommand('Standby', id, isAutomatic)),
    toObserver: complete(transitionCommand('Observer', id, isAutomatic)),
  }
}
