/** What a restart does to an observer, and how the operator restores its state. */
import type { CompleteCommands } from '@baton/hadoop'
import type { Software } from '@baton/runtime'
import { transitionCommand } from '../status/observer-commands.ts'
import type { NameNodeView, ObserverView } from './cluster.ts'

/** What the caller's site files say. */
export interface ObserverSite {
  /** The value of `dfs.namenode.observer.enabled`. */
  readonly startsAsObserver: boolean
  readonly complete: CompleteCommands
}

/** Hadoop ignores `dfs.namenode.observer.enabled` before 3.4, so an unknown release may too. */
function canStartAsObserver({ version }: Software): boolean {
  const [major = 0, minor = 0] = version?.split('.').map(Number) ?? []
  return major > 3 || (major === 3 && minor >= 4)
}

export function viewObserver(
  { id, software }: { readonly id: string; readonly software: Software },
  isAutomatic: boolean,
  { startsAsObserver, complete }: ObserverSite,
): ObserverView {
  return {
    startsAsObserver: startsAsObserver && canStartAsObserver(software),
    toStandby: complete(transitionCommand('Standby', id, isAutomatic)),
    toObserver: complete(transitionCommand('Observer', id, isAutomatic)),
  }
}

/** Returns the advice for a command that works only on a standby. */
export function adviseDetour({ toStandby, toObserver }: ObserverView): string {
  return `As the HDFS superuser, run ${toStandby}, which is safe for an observer. Then repeat this command, and afterwards run ${toObserver}`
}

/** Returns a sentence if this host's NameNode would not be an observer after its stop. */
export function describeReturn({ id, isHere, observer }: NameNodeView): readonly string[] {
  if (!isHere || observer === undefined || observer.startsAsObserver) return []
  return [
    `The observer ${id} would return as a standby, unless it is started with -observer. To make it an observer again, run as the HDFS superuser: ${observer.toObserver}`,
  ]
}
