/** Says what a restart does to an observer, and which commands change its state. */
import type { CompleteCommands } from '@baton/hadoop'
import type { Software } from '@baton/runtime'
import type { ObserverView } from '../spare/cluster.ts'
import { transitionCommand } from '../status/advice/observer-commands.ts'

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
