/**
 * What a finding is about. An id alone is ambiguous, because every nameservice may have an `nn1`,
 * and a host may have that name too. Code compares subjects, and only screens use their names.
 */

/** The name of all subjects of a kind, and how a single one is named if its id is not enough. */
const NAMES = {
  namenode: { all: 'NameNodes' },
  zkfc: { all: 'controllers', prefix: 'controller of ' },
  journalnode: { all: 'JournalNodes' },
  server: { all: 'coordination service' },
  datanode: { all: 'DataNode' },
  fencing: { all: 'fencing', prefix: 'fencing of ' },
  nameservice: { all: 'nameservices' },
  znode: { all: 'znodes' },
  host: { all: 'hosts' },
  thisHost: { all: 'this host' },
  caller: { all: 'this user' },
  configuration: { all: 'configuration' },
  nameServers: { all: 'name servers' },
  journalLists: { all: 'lists of JournalNodes' },
  serverLists: { all: 'lists of coordination servers' },
  controllerLists: { all: "clients' lists of servers" },
} as const

export type SubjectKind = keyof typeof NAMES

/** A subject within one nameservice, as a rule of the status names it. */
export interface SubjectRef {
  readonly kind: SubjectKind
  /**
   * The id of the NameNode, also for its controller and its fencing. The address of a JournalNode or
   * a coordination server. The name of anything else. Null means all of this kind.
   */
  readonly id: string | null
}

export interface Subject extends SubjectRef {
  /** Null for a journal that belongs to no known nameservice. */
  readonly nameservice: string | null
  /** Null unless the subject is on one known host. */
  readonly host: string | null
}

export interface About<S extends SubjectRef = SubjectRef> {
  readonly subjects: readonly S[]
}

/** The subjects of a finding, and their names for a screen. */
export interface Named extends About<Subject> {
  readonly about: string
}

/** Returns the field that says what a rule has found fault with. */
export function about(kind: SubjectKind, id: string | null = null): About {
  return { subjects: [{ kind, id }] }
}

export function aboutFencing(id: string): About & { readonly fencingOf: string } {
  return { ...about('fencing', id), fencingOf: id }
}

function nameSubject({ kind, id }: SubjectRef): string {
  const { all, prefix = '' }: { all: string; prefix?: string } = NAMES[kind]
  return id === null ? all : prefix + id
}

/** Derives the field `about`. No other code sets it. */
export function named(subjects: readonly Subject[]): Named {
  return { about: [...new Set(subjects.map(nameSubject))].join(', '), subjects }
}

export function isAbout(
  { subjects = [] }: Partial<About>,
  kind: SubjectKind,
  id: string | null = null,
): boolean {
  return subjects.some(one => one.kind === kind && one.id === id)
}

/** True for a NameNode, its controller and its fencing, which belong to a single nameservice. */
export function isAtNameNode({ kind }: SubjectRef): boolean {
  return kind === 'namenode' || kind === 'zkfc' || kind === 'fencing'
}

export function listNameservices({ subjects = [] }: Partial<About<Subject>>): readonly string[] {
  return [...new Set(subjects.flatMap(({ nameservice }) => nameservice ?? []))]
}

/** True if `whole` is the daemon, all daemons of its kind, or its nameservice. */
export function includesDaemon(whole: SubjectRef, daemon: SubjectRef): boolean {
  if (whole.kind === 'nameservice') return true
  return whole.kind === daemon.kind && (whole.id === null || whole.id === daemon.id)
}

function isSameSubject(one: Subject, other: Subject): boolean {
  return one.nameservice === other.nameservice && one.kind === other.kind && one.id === other.id
}

/** True if each subject of `part` is also one of `whole`. */
export function hasSubjectsOf(
  { subjects: whole = [] }: Partial<About<Subject>>,
  { subjects: part = [] }: Partial<About<Subject>>,
): boolean {
  return part.length > 0 && part.every(one => whole.some(other => isSameSubject(one, other)))
}

export function haveSameSubjects(
  one: Partial<About<Subject>>,
  other: Partial<About<Subject>>,
): boolean {
  return hasSubjectsOf(one, other) && hasSubjectsOf(other, one)
}

/** Returns each subject of the findings once. */
export function listSubjectsOf(findings: readonly Partial<About<Subject>>[]): readonly Subject[] {
  const all = findings.flatMap(({ subjects = [] }) => subjects)
  return all.filter((one, at) => all.findIndex(other => isSameSubject(one, other)) === at)
}
