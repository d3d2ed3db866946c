/*
 * The preconditions of a takeover that a standby's controller checks only for a command such as
 * `baton status`. No controller asks for them, and they never enter the state machine. So a wrong
 * result cannot prevent a failover, change who tries the lock first, or permit a kill.
 *
 * | obstacle        | the takeover would fail or serve no data, because                          |
 * | nameDirectories | the NameNode cannot begin a segment in its own directories, so it exits    |
 * | localSegment    | an in-progress segment there has no header, so the NameNode exits once     |
 * | journalWebPorts | the NameNode may find no JournalNode to download edits from, and then exits |
 * | upgrade         | the NameNode has missed an upgrade, so the DataNodes cannot register there |
 * | electionAcl     | an ACL forbids the controller to create the lock                           |
 * | breadcrumbAcl   | an ACL forbids it to overwrite the breadcrumb, which a step-down deletes   |
 *
 * A member that the controller does not reach is no obstacle by itself. The forecast counts it as lost.
 * Neither is a question without an answer, because a healthy standby may be busy. The verdict names it.
 */
import { isMajority } from '@baton/runtime'
import type { Obstacle } from './readiness.ts'
import type { TakeoverVerdict, UnreachedMember } from './takeover.ts'

/** A fact is undefined if there is nothing to judge, and `unanswered` if its query has failed or is late. */
export type Asked<Fact> = Fact | undefined | 'unanswered'

export interface Preconditions {
  readonly unreached: readonly UnreachedMember[]
  readonly editDirectories: Asked<EditDirectories>
  readonly journalWebPorts: Asked<JournalWebPorts>
  readonly versions: Asked<StorageVersions>
  readonly closedZnode: Asked<ClosedZnode>
}

export function isKnown<Fact>(fact: Asked<Fact>): fact is Fact {
  return fact !== undefined && fact !== 'unanswered'
}

/** A znode whose ACL forbids a write that a takeover needs. */
export interface ClosedZnode {
  readonly kind: 'electionAcl' | 'breadcrumbAcl'
  readonly path: string
}

export interface JournalWebPorts {
  /** The web ports that this host cannot connect to, although their JournalNodes answer its calls. */
  readonly closed: readonly string[]
  /** The number of web ports whose tests have not ended in time. */
  readonly untestedCount: number
  readonly journalNodeCount: number
}

/** What a look at a directory of the NameNode has shown for certain. */
export interface DirectoryFacts {
  /** True if the look has failed or has taken too long, so that the directory may have any fault. */
  readonly isUnexamined?: boolean | undefined
  /** Why the NameNode could not create a file there. */
  readonly fault?: string | undefined
  /** The names of the in-progress segments that have no valid header. */
  readonly headerless?: readonly string[] | undefined
}

export interface EditDirectory extends DirectoryFacts {
  readonly path: string
  /** Hadoop always requires a shared directory (Hadoop 3.4.3 `FSNamesystem.getRequiredNamespaceEditsDirs`). */
  readonly isRequired: boolean
}

/** The directories to which the running NameNode writes its edits, including a shared one. */
export interface EditDirectories {
  readonly inUse: readonly EditDirectory[]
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
  facts: Preconditions,
): TakeoverVerdict {
  const { unreached, editDirectories, journalWebPorts, versions, closedZnode } = facts
  const unchecked = listUnchecked(facts)
  const isOutOfElection = verdict.obstacles.some(({ kind }) => kind === 'election')
  const ofActivation = [
    ...(isKnown(editDirectories) ? checkDirectories(id, editDirectories, isOutOfElection) : []),
    ...(isKnown(journalWebPorts) ? checkWebPorts(id, journalWebPorts) : []),
  ]
  const found = [
    ...ofActivation,
    ...(isKnown(versions) ? checkUpgrade(id, versions) : []),
    // A controller that may not even read, or has no session, has an obstacle that says so.
    ...(isOutOfElection ? [] : checkAcl(id, closedZnode)),
  ]
  return {
    ...verdict,
    isPossible: verdict.isPossible && found.length === 0,
    obstacles: [...found, ...verdict.obstacles],
    unreached,
    ...(ofActivation.length > 0 && { mayFailWithLock: true }),
    ...(unchecked.length > 0 && { unchecked }),
  }
}

function listUnchecked(facts: Preconditions): readonly string[] {
  const { editDirectories: directories, journalWebPorts: ports, versions, closedZnode } = facts
  const isUnexamined = isKnown(directories) && directories.inUse.some(one => one.isUnexamined)
  const mayLackPorts =
    isKnown(ports) && !lacksWebPorts(ports) && lacksWebPorts(ports, ports.untestedCount)
  return [
    ...(directories === 'unanswered' || isUnexamined ? ['the edit directories'] : []),
    ...(ports === 'unanswered' || mayLackPorts ? ["the JournalNodes' web ports"] : []),
    ...(versions === 'unanswered' ? ['the storage version'] : []),
    ...(closedZnode === 'unanswered' ? ['the ACLs of the election'] : []),
  ]
}

const isUnwritable = ({ fault }: EditDirectory): boolean => fault !== undefined
/** Hadoop 3.4.3 `FileJournalManager.recoverUnfinalizedSegments` fails for such a directory. */
const failsRecovery = (one: EditDirectory): boolean => isUnwritable(one) || !!one.headerless?.length

/** Hadoop 3.4.3 `JournalSet.mapJournalsAndReportErrors` and `NameNodeResourcePolicy`. */
export function lacksDirectories(
  { inUse, countMin }: EditDirectories,
  isLost = failsRecovery,
): boolean {
  const leftCount = inUse.filter(one => !one.isRequired && !isLost(one)).length
  return inUse.filter(isLost).some(({ isRequired }) => isRequired || leftCount < countMin)
}

/** `mayWrite` is true if the NameNode may be active. Each segment then begins without a header. */
function checkDirectories(
  id: string,
  directories: EditDirectories,
  mayWrite: boolean,
): readonly Obstacle[] {
  const { inUse } = directories
  if (lacksDirectories(directories, isUnwritable)) {
    const paths = inUse.filter(isUnwritable).map(({ path, fault }) => `${path} (${fault})`)
    return [{ kind: 'nameDirectories', text: `${id} cannot write to ${paths.join(' or ')}` }]
  }
  if (mayWrite || !lacksDirectories(directories)) return []
  const files = inUse.flatMap(({ path, headerless = [] }) =>
    headerless.map(name => `${path}/current/${name}`),
  )
  return [{ kind: 'localSegment', text: `${id} has no valid header in ${files.join(' and ')}` }]
}

/**
 * A NameNode asks a majority for its segments, and downloads each from any of them. So it is sure to
 * find a source unless the closed ports can make up that majority.
 */
export function lacksWebPorts(ports: JournalWebPorts, furtherClosedCount = 0): boolean {
  return isMajority(ports.closed.length + furtherClosedCount, ports.journalNodeCount)
}

function checkWebPorts(id: string, ports: JournalWebPorts): readonly Obstacle[] {
  if (!lacksWebPorts(ports)) return []
  const text = `the host of ${id} cannot connect to the JournalNodes' web ports ${ports.closed.join(', ')}`
  return [{ kind: 'journalWebPorts', text }]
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

function checkAcl(id: string, closedZnode: Asked<ClosedZnode>): readonly Obstacle[] {
  if (!isKnown(closedZnode)) return []
  const text = `the ACL of ${closedZnode.path} does not let the controller of ${id} write`
  return [{ kind: closedZnode.kind, text }]
}
