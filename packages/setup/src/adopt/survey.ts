/** Collects what a plan needs to know. Nothing here changes the host. */
import { dirname } from 'node:path'
import { findDaemons, lockedBy, openFilesOf, type Daemon } from '../host/daemons.ts'
import { scriptFor, scriptProblems } from '../host/hadoop-script.ts'
import type { Host, HostFile } from '../host/host.ts'
import { NAME_NODE_UNIT, nameNodeUnit } from '../host/name-node-unit.ts'
import { recordStart, startProblems } from '../host/start-record.ts'
import { unitsFor } from '../host/starter.ts'
import { dropInPath, hasSystemd, unitOf, type Unit } from '../host/systemd.ts'
import { SetupError } from '../host/setup-error.ts'
import { batonUnitFiles, DROP_IN, holdBack, keepHabits } from './added-files.ts'
import type { Cluster, Failed, Identity, Lock, Trial, View } from './cluster.ts'
import { whyForeign } from './foreign-server.ts'
import { identityOf, withWildcards } from './identity.ts'
import type { Part, Risk } from './parts.ts'
import { keepsUnit, readRecords, type Adoption, type Adoptions } from './records.ts'

export interface Request {
  readonly parts: readonly Part[]
  /** With `all`, a part that this host lacks is no mistake. */
  readonly isAll: boolean
  readonly isUndo: boolean
  readonly isDryRun: boolean
  readonly accepted: readonly Risk[]
}

export interface Surroundings {
  readonly host: Host
  readonly cluster: Cluster
  /** The text of deploy/shellprofile.d/baton-units.sh. */
  readonly profile: string
}

/** The adoption of a daemon that runs outside the unit that it should have. */
export interface Proposal {
  readonly adoption: Adoption
  readonly isUnitInstalled: boolean
  /** The names of the flags that the NameNode's new unit would lose, add or double. */
  readonly differences: readonly string[]
  /** The files that the adoption would overwrite. */
  readonly obstacles: readonly string[]
  /** The directories for new files that are symbolic links, and must not be. */
  readonly links: readonly string[]
  /** The drop-ins that would override the account or the command of the adoption. */
  readonly overrides: readonly string[]
  /** The site files that have changed since the NameNode's start. */
  readonly editedFiles: readonly string[]
  /** The directories in which the Java daemon has its data open. */
  readonly openDirectories: readonly string[]
  /** The directories that the NameNode's files name, but that do not exist. */
  readonly missingDirectories: readonly string[]
  readonly isUpgrading: boolean
  readonly warning: string | undefined
}

export interface PartFacts {
  readonly part: Part
  readonly daemons: readonly Daemon[]
  readonly record: Adoption | undefined
  /** Why `all` leaves this coordination server alone. */
  readonly whyForeign?: string
  readonly proposal?: Proposal
  /** Why the old daemon could not be started again. */
  readonly startProblems?: readonly string[]
  /** The running services that systemd would stop together with the daemon. */
  readonly dependents?: readonly string[]
  readonly trial?: Trial | Failed
  readonly view?: View | Failed
}

export interface Survey {
  readonly parts: Readonly<Record<Part, PartFacts>>
  /** Absent if no daemon would stop. */
  readonly lock?: Lock | Failed
  readonly servers: readonly string[]
}

/** True if the process runs in the unit of the adoption, and is not the one that was to be replaced. */
export function isAdopted(
  { starter, process, software, kind }: Daemon,
  record?: Adoption,
): boolean {
  if (starter.by !== 'unit') return false
  if (software === 'baton') return true
  const isNew = record?.isFinished === true || record?.pid !== process.pid
  return kind === 'namenode' && starter.unit.name === record?.unit && isNew
}

export async function surveyHost(around: Surroundings, request: Request): Promise<Survey> {
  const { host, cluster } = around
  if (!(await hasSystemd(host))) {
    throw new SetupError(
      'failure',
      'baton adopt needs systemd. See deploy/migrate.md for the steps by hand.',
    )
  }
  const [all, records] = await Promise.all([findDaemons(host), readRecords(host)])
  const ask = async (part: Part, nameNode?: PartFacts): Promise<PartFacts> => {
    const facts = { part, daemons: all.filter(({ kind }) => kind === part), record: records[part] }
    if (!request.parts.includes(part)) return facts
    return surveyPart(around, request, facts, { all, nameNode })
  }
  const [journalnode, server, namenode] = await Promise.all([
    ask('journalnode'),
    ask('server'),
    ask('namenode'),
  ])
  const parts = { journalnode, server, namenode, zkfc: await ask('zkfc', namenode) }
  const views = Object.values(parts).flatMap(({ view }) => (view && 'groups' in view ? view : []))
  // This host's ZooKeeper may belong to another ensemble than the one that HDFS uses.
  const ofHdfs = views.filter(({ groups }) => groups.some(({ nameNodes }) => nameNodes.length > 0))
  const members = [...ofHdfs, ...views].find(view => view.servers.length > 0)?.servers ?? []
  const servers = members.map(({ address }) => address)
  if (views.length === 0) return { parts, servers }
  if (servers.length === 0)
    return { parts, servers, lock: { failure: 'the site files name no ZooKeeper for a failover.' } }
  return { parts, servers, lock: await cluster.lock(servers, request.isDryRun ? 'read' : 'take') }
}

async function surveyPart(
  around: Surroundings,
  { isUndo, isAll }: Request,
  facts: PartFacts,
  { all, nameNode }: { readonly all: readonly Daemon[]; readonly nameNode: PartFacts | undefined },
): Promise<PartFacts> {
  const { host, cluster } = around
  const { part, daemons, record } = facts
  const [daemon, another] = daemons
  if (another !== undefined) return facts
  const stops = async (identity: Identity, { starter }: Daemon): Promise<Partial<PartFacts>> => ({
    view: await cluster.view(await askerOf(host, identity)),
    dependents: starter.by === 'unit' ? await runningOf(host, starter.unit.dependents) : [],
  })
  if (isUndo) {
    if (record === undefined || keepsUnit(record)) return facts
    if (daemon !== undefined && !isAdopted(daemon, record)) return facts
    return {
      ...facts,
      startProblems: await wayBackProblems(host, record),
      ...(part === 'zkfc' && { trial: await cluster.trial(record.identity) }),
      ...(daemon && (await stops(record.identity, daemon))),
    }
  }
  if (daemon === undefined || isAdopted(daemon, record)) return facts
  if (daemon.conf === '') return facts
  if (isAll && part === 'server' && record === undefined) {
    const why = await whyForeign(around, daemon, all)
    if (why !== undefined) return { ...facts, whyForeign: why }
  }
  if (daemon.starter.by === 'manager') return facts
  const plain = await identityOf(host, part, daemon)
  const trial = await cluster.trial(plain)
  const tried = 'problems' in trial ? trial : undefined
  const identity = await withWildcards(host, daemon, plain, tried?.narrowPorts ?? [])
  const proposal = await propose(around, { daemon, identity, record, nameNode, tried })
  return {
    ...facts,
    proposal,
    startProblems: await startProblems(host, proposal.adoption.start),
    trial,
    ...(await stops(identity, daemon)),
  }
}

/** Hadoop's scripts and Java may have changed since the adoption, so the script is tried again. */
async function wayBackProblems(host: Host, { start }: Adoption): Promise<readonly string[]> {
  const problems = await startProblems(host, start)
  if (problems.length > 0 || start.by !== 'script') return problems
  const [hdfs = '', option] = start.command
  return option === '--daemon' ? scriptProblems(host, start, hdfs) : []
}

/** A JournalNode's account may not be allowed to ask about the cluster, but a NameNode's always is. */
export async function askerOf(host: Host, identity: Identity): Promise<Identity> {
  if (identity.part !== 'journalnode') return identity
  const nameNode = (await findDaemons(host, 'namenode')).find(({ conf }) => conf === identity.conf)
  return nameNode === undefined ? identity : identityOf(host, 'namenode', nameNode)
}

async function runningOf(host: Host, names: readonly string[]): Promise<readonly string[]> {
  const units = await Promise.all(names.map(name => unitOf(host, name)))
  return units.filter(({ isActive }) => isActive).map(({ name }) => name)
}

interface Subject {
  readonly daemon: Daemon
  readonly identity: Identity
  readonly record: Adoption | undefined
  readonly nameNode: PartFacts | undefined
  readonly tried: Trial | undefined
}

async function propose({ host, profile }: Surroundings, subject: Subject): Promise<Proposal> {
  const { daemon, identity, record } = subject
  const { part } = identity
  const own = await (part === 'namenode' ? ofNameNode(host, subject) : ofBaton(subject))
  const unit = await unitOf(host, own.unit)
  const habits = await keepHabits(host, { part, unit: own.unit, profile }, daemon)
  const isOld = ({ name }: Unit): boolean => name !== own.unit && name !== `baton-${part}.service`
  const old = [
    ...(await unitsFor(host, part)),
    ...(daemon.starter.by === 'unit' ? [daemon.starter.unit] : []),
  ]
  const held = old.filter(isOld).map(({ name }) => holdBack(name, own.unit))
  const all = [...(record?.files ?? []), ...own.files, ...held, ...habits.files]
  const files = [...new Map(all.map(file => [file.path, file])).values()]
  const records = await readRecords(host)
  const usesScript = daemon.starter.by !== 'unit' && daemon.software === 'java' && part !== 'server'
  const script = usesScript ? await scriptFor(host, daemon) : undefined
  const exact = script?.differences.length === 0 ? script : undefined
  const locked = await lockedBy(host, daemon.process)
  const logs = (await openFilesOf(host, daemon.process)).filter(path =>
    /\/version-2\/log\.\w+$/.test(path),
  )
  const previous = await Promise.all(locked.map(directory => host.stat(`${directory}/previous`)))
  const named = part === 'namenode' ? (subject.tried?.directories ?? []) : []
  const found = await Promise.all(named.map(directory => host.stat(directory)))
  return {
    adoption: {
      format: 1,
      part,
      isFinished: false,
      unit: own.unit,
      wasEnabled: record?.wasEnabled ?? (part === 'namenode' && unit.isEnabled),
      identity,
      pid: daemon.process.pid,
      // A daemon that has left its new unit still has the same way back.
      start: record?.start.by === 'unit' ? record.start : await recordStart(host, daemon, exact),
      files,
      directories: await newDirectories(host, files, records),
    },
    isUnitInstalled: unit.isLoaded || part === 'namenode',
    differences: own.differences,
    obstacles: await obstaclesAmong(host, files, records),
    links: await linksAmong(host, files),
    overrides: part === 'namenode' ? [] : await overridesOf(host, own.unit),
    editedFiles: part === 'namenode' ? await editedSinceStart(host, daemon) : [],
    openDirectories:
      part === 'namenode'
        ? locked
        : [...locked, ...logs.map(path => dirname(path))].map(path => dirname(path)),
    missingDirectories: named.filter((_, at) => found[at] === undefined),
    isUpgrading: previous.some(Boolean),
    warning: habits.warning,
  }
}

interface NewUnit {
  readonly unit: string
  readonly files: readonly HostFile[]
  readonly differences: readonly string[]
}

async function ofNameNode(host: Host, { daemon, record }: Subject): Promise<NewUnit> {
  const usual = await unitOf(host, NAME_NODE_UNIT)
  const free = usual.isLoaded || usual.file !== '' ? 'baton-namenode.service' : usual.name
  const isOwn = record?.files.some(({ path }) => path.endsWith(`/${record.unit}`))
  return nameNodeUnit(host, daemon, { unit: record && isOwn ? record.unit : free, name: DROP_IN })
}

async function ofBaton({ daemon, identity, nameNode, tried }: Subject): Promise<NewUnit> {
  const [running] = nameNode?.daemons ?? []
  const current = running?.starter.by === 'unit' ? running.starter.unit.name : undefined
  // The controller can freeze the NameNode only with the same user and group.
  const model = identity.part === 'zkfc' && running?.user === daemon.user ? running : daemon
  const files = batonUnitFiles({
    identity,
    group: model.group,
    directories: tried?.directories ?? [],
    nameNodeUnit: nameNode?.proposal?.adoption.unit ?? current,
  })
  return { unit: `baton-${identity.part}.service`, files, differences: [] }
}

/** A file with the same text is no obstacle, because operators copy the site files to all hosts. */
async function obstaclesAmong(
  host: Host,
  files: readonly HostFile[],
  records: Adoptions,
): Promise<readonly string[]> {
  const own = Object.values(records).flatMap(record => record.files.map(({ path }) => path))
  const found = await Promise.all(files.map(({ path }) => host.read(path)))
  return files
    .filter(({ path, text }, at) => (found[at] ?? text) !== text && !own.includes(path))
    .map(({ path }) => path)
}

/** systemd reads drop-ins in the order of their names. */
async function overridesOf(host: Host, unit: string): Promise<readonly string[]> {
  const own = dropInPath(unit, DROP_IN)
  const paths = (await host.list(dirname(own))).map(name => `${dirname(own)}/${name}`)
  const later = paths.filter(path => path.endsWith('.conf') && path > own)
  const texts = await Promise.all(later.map(path => host.read(path)))
  return later.filter((_, at) => /^\s*(?:ExecStart|User|Group)\s*=/m.test(texts[at] ?? ''))
}

async function editedSinceStart(host: Host, { conf, process }: Daemon): Promise<readonly string[]> {
  const paths = [`${conf}/core-site.xml`, `${conf}/hdfs-site.xml`]
  const files = await Promise.all(paths.map(path => host.stat(path)))
  return paths.filter((_, at) => (files[at]?.modifiedAtMs ?? 0) > process.startedAtMs)
}

async function linksAmong(host: Host, files: readonly HostFile[]): Promise<readonly string[]> {
  const directories = files.filter(file => file.refusesLink).map(({ path }) => dirname(path))
  const targets = await Promise.all(directories.map(path => host.readLink(path)))
  return directories.filter((_, at) => targets[at] !== undefined)
}

async function newDirectories(
  host: Host,
  files: readonly HostFile[],
  records: Adoptions,
): Promise<readonly string[]> {
  const created = Object.values(records).flatMap(({ directories }) => directories)
  const missing = new Set<string>()
  for (const file of files) {
    let path = dirname(file.path)
    for (; created.includes(path) || !(await host.stat(path)); path = dirname(path))
      missing.add(path)
  }
  return [...missing].sort((a, b) => b.length - a.length)
}
