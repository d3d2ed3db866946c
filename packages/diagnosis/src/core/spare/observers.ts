/** What a restart does to an observer, and how the operator restores its state. */
import type { NameNodeView, ObserverView } from './cluster.ts'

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
