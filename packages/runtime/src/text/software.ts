/** The program that a member of the cluster runs, as far as its own answers show that. */
export interface Software {
  /** `java` is the daemon of Hadoop or ZooKeeper. Null if no answer shows which it is. */
  readonly implementation: 'baton' | 'java' | null
  /** The release of Baton, Hadoop or ZooKeeper. Null if the member does not report it. */
  readonly version: string | null
}

export const UNKNOWN_SOFTWARE: Software = { implementation: null, version: null }

const NAMES = { baton: 'Baton', java: 'Java' } as const

export function softwareText({ implementation, version }: Software): string {
  if (implementation === null) return 'unknown'
  const name = NAMES[implementation]
  return version === null ? `${name}, version unknown` : `${name} ${version}`
}
