/*
 * The preconditions of a takeover that a standby's controller checks only for a command such as
 * `baton status`. No controller asks for them, and they never enter the state machine. So a wrong
 * result cannot prevent a failover, change who tries the lock first, or permit a kill.
 *
 * | obstacle        | the takeover would fail or serve no data, because                          |
 * | nameDirectories | the NameNode cannot begin a segment in its own directories, so it exits    |
 * | upgrade         | the NameNode has missed an upgrade, so the DataNodes cannot register there |
 * | electionAcl     | an ACL forbids the controller to create the lock                           |
 * | breadcrumbAcl   | an ACL forbids it to overwrite the breadcrumb, which a step-down deletes   |
 *
 * A member that the controller does not reach is no obstacle by itself. The forecast counts it as lost.
 */
import type { Obstacle } from './readiness.ts'
import type { TakeoverVerdict, UnreachedMember } from './takeover.ts'

/** A fact is undefined if it is unknown, which is never an obstacle. */
export interface Preconditions {
  readonly unreached: readonly UnreachedMember[]
  readonly editDirectories: EditDirectories | undefined
  readonly versions: StorageVersions | undefined
  readonly closedZnode: ClosedZnode | undefined
}

/** A znode whose ACL forbids a write that a takeover needs. */
export interface ClosedZnode {
  readonly kind: 'electionAcl' | 'breadcrumbAcl'
  readonly path: string
}

/** The directories in which the running NameNode keeps its own copy of the edits. */
export interface EditDirectories {
  readonly inUse: readonly {
    readonly path: string
    readonly isRequired: boolean
    /** Why the NameNode could not create a file there, if that is certain. */
    readonly fault: string | undefined
  }[]
  /** The value of `dfs.namenode.edits.dir.minimum`. */
  readonly countMin: number
}

/** The `cTime` of our NameNode and of the active one, if both have the same namespace. */
export interface StorageVersions {
  readonly ownCTime: number
  readonly activeCTime: number
  readonly activeId: string
}

/** Returns the verdict on the NameNode `id` with the obstacles and the links that `facts` show. */
export function addPreconditions(
  id: string,
  verdict: TakeoverVerdict,
  { unreached, editDirectories, versions, closedZnode }: Preconditions,
): TakeoverVerdict {
  const ofStorage = editDirectories ? checkDirectories(id, editDirectories) : []
  const found = [
    ...ofStorage,
    ...(versions ? checkUpgrade(id, versions) : []),
    // A controller that may not even read, or has no session, has an obstacle that says so.
    ...(verdict.obstacles.some(({ kind }) => kind === 'election') ? [] : checkAcl(id, closedZnode)),
  ]
  return {
    ...verdict,
    isPossible: verdict.isPossible && found.length === 0,
    obstacles: [...found, ...verdict.obstacles],
    unreached,
    ...(ofStorage.length > 0 && { mayFailWithLock: true }),
  }
}

/** Hadoop 3.4.3 `JournalSet.mapJournalsAndReportErrors` and `NameNodeResourcePolicy`. */
export function lacksDirectories({ inUse, countMin }: EditDirectories): boolean {
  const faulty = inUse.filter(({ fault }) => fault !== undefined)
  const redundant = inUse.filter(({ isRequired }) => !isRequired)
  const leftCount = redundant.filter(({ fault }) => fault === undefined).length
  return faulty.some(({ isRequired }) => isRequired || leftCount < countMin)
}

function checkDirectories(id: string, directories: EditDirectories): readonly Obstacle[] {
  if (!lacksDirectories(directories)) return []
  const faulty = directories.inUse.filter(({ fault }) => fault !== undefined)
  const paths = faulty.map(({ path, fault }) => `${path} (${fault})`).join(' or ')
  return [{ kind: 'nameDirectories', text: `${id} cannot write to ${paths}` }]
}

/**
 * `namenode -upgrade` raises the `cTime`, which is a part of the id with which a DataNode registers.
 * A rolling upgrade keeps it. If ours is the newer one, the active NameNode may be the outdated one.
 */
export function hasMissedUpgrade({ ownCTime, activeCTime }: StorageVersions): boolean {
  return ownCTime < activeCTime
}

function checkUpgrade(id: string, versions: StorageVersions): readonly Obstacle[] {
  if (!hasMissedUpgrade(versions)) return []
  const { ownCTime, activeCTime, activeId } = versions
  const text = `${id} has missed the upgrade of ${activeId} (its cTime is ${ownCTime}, not ${activeCTime})`
  return [{ kind: 'upgrade', text }]
}

function checkAcl(id: string, closedZnode: ClosedZnode | undefined): readonly Obstacle[] {
  if (closedZnode === undefined) return []
  const text = `the ACL of ${closedZnode.path} does not let the controller of ${id} write`
  return [{ kind: closedZnode.kind, text }]
}
