/** Works out the adoption of one running daemon, and what speaks against it. It changes nothing. */
import { dirname } from 'node:path'
import { lockedBy, openFilesOf, type Daemon } from '@baton/host/daemons/daemons'
import type { Obstacle } from '@baton/host/access/obstacle'
import { sideEffectsOf } from '@baton/host/daemons/side-effects'
import { unitsFor } from '@baton/host/daemons/starter'
import { unitOf } from '@baton/host/units/systemd'
import { confProblem, writeProblem } from '../operations/account-files.ts'
import { lostAtRestart } from '../operations/attributes.ts'
import { scriptFor } from '../operations/hadoop-script.ts'
import type { Host, HostFile } from '../operations/host.ts'
import { NAME_NODE_UNIT, nameNodeUnit, type PlannedUnit } from '../operations/name-node-unit.ts'
import { recordStart, type StartRecord } from '../operations/start-record.ts'
import { dropInPath } from '../operations/unit-writing.ts'
import {
  batonUnitFiles,
  capabilitiesOf,
  DROP_IN,
  inheritedLines,
  redirectHadoopScripts,
} from './added-files.ts'
import type { Identity, Surroundings, Trial } from './cluster.ts'
import { withheldVariables } from './identity.ts'
import {
  findBindsToObstacles,
  findConflictsObstacles,
  forwardingFiles,
  isBlocking,
  isForwarding,
  oldUnitsOf,
  sideEffectsOfOldUnits,
} from './old-names.ts'
import { updatedAdoption } from './outdated.ts'
import { keepsUnit, readRecords, type Adoption, type Adoptions } from './records.ts'
import { startsSameHadoop } from './unit-hadoop.ts'
import type { Warning } from './warnings.ts'

/** The adoption of a daemon that runs outside the unit that it should have. */
export interface Proposal {
  readonly adoption: Adoption
  readonly isUnitInstalled: boolean
  /** The names of the flags that the NameNode's new unit would lose, add or double. */
  readonly differences: readonly string[]
  /** The program of the unit that Baton supplies for a NameNode. */
  readonly program: string | undefined
  /** What the operations on a host would refuse. */
  readonly obstacles: readonly Obstacle[]
  /** What the new process would lack, as in "the variable LD_PRELOAD". */
  readonly losses: readonly string[]
  /** The numbers of the capabilities that the new unit grants. */
  readonly capabilities: readonly number[]
  /** How the NameNode was started outside the unit that it returns to. */
  readonly outside: StartRecord | undefined
  /** True if the site's unit may start another Hadoop than the one that runs outside it. */
  readonly mayChangeHadoop: boolean
  /** True for a NameNode whose init script does not run at a boot. */
  readonly missesBoot: boolean
  /** The files that the adoption would overwrite. */
  readonly occupied: readonly string[]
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
  readonly warning: Warning | undefined
}

interface DaemonToAdopt {
  readonly daemon: Daemon
  readonly identity: Identity
  readonly record: Adoption | undefined
  /** The NameNode beside a controller, and the unit that the same plan gives it. */
  readonly nameNode: Daemon | undefined
  readonly nameNodeUnit: string | undefined
  readonly tried: Trial | undefined
}

export async function propose(around: Surroundings, subject: DaemonToAdopt): Promise<Proposal> {
  const { host, profile } = around
  const { daemon, identity, record } = subject
  const { part } = identity
  const records = await readRecords(host)
  const own = await (part === 'namenode'
    ? planNameNodeUnit(around, subject)
    : planBatonUnit(host, subject))
  const unit = await unitOf(host, own.unit)
  const habits = await redirectHadoopScripts(host, { part, unit: own.unit, profile }, daemon)
  const current = await currentStart(host, subject)
  // A daemon that has left its new unit still has the same way back.
  const start = record?.start.by === 'unit' ? record.start : current
  const known = record === undefined ? [] : oldUnitsOf(record)
  const named = (await unitsFor(host, part)).map(({ name }) => name)
  const oldUnits = [
    ...new Set([...known, ...named, ...(start.by === 'unit' ? [start.unit] : [])]),
  ].filter(name => name !== own.unit && name !== `baton-${part}.service`)
  const earlier = record?.files.filter(file => !isBlocking(file) && !isForwarding(file)) ?? []
  const forwarding = forwardingFiles({ unit: own.unit, start }, oldUnits)
  const all = [...earlier, ...own.files, ...habits.files, ...forwarding]
  const files = [...new Map(all.map(file => [file.path, file])).values()]
  const blocking = record?.files.filter(isBlocking).map(({ path }) => path) ?? []
  const adoption: Adoption = {
    // A NameNode that returns to the site's unit keeps its files, and so their format.
    format:
      record !== undefined && keepsUnit(record) && own.unit === record.unit ? record.format : 2,
    part,
    isFinished: false,
    unit: own.unit,
    wasEnabled:
      record?.wasEnabled ?? (part === 'namenode' && (unit.isEnabled || unit.isInitScript)),
    identity,
    pid: daemon.process.pid,
    start,
    files,
    obsolete: [...(record?.obsolete ?? []), ...blocking],
    directories: await newDirectories(host, files, records),
  }
  const isReturn = part === 'namenode' && record?.unit === own.unit && current.by !== 'unit'
  const isKept = keepsUnit(adoption)
  const earlierHadoop = record?.identity.env['HADOOP_HOME']
  return {
    adoption,
    isUnitInstalled: unit.isLoaded || part === 'namenode',
    differences: own.differences,
    program: own.program,
    obstacles: await findObstacles(host, daemon, adoption),
    losses: await listLostSettings(host, daemon, adoption),
    capabilities: await capabilitiesOf(host, daemon),
    outside: isReturn && (record.isFinished || isKept) ? current : undefined,
    mayChangeHadoop:
      isReturn && isKept && !(await startsSameHadoop(host, own.unit, daemon, earlierHadoop)),
    missesBoot: unit.isInitScript && !unit.isEnabled,
    occupied: await findOccupiedPaths(host, files, records),
    links: await findLinkProblems(host, files),
    overrides: part === 'namenode' ? [] : await findOverridingDropIns(host, own.unit),
    editedFiles: part === 'namenode' ? await editedSinceStart(host, daemon) : [],
    ...(await examineDataDirectories(host, subject)),
    warning: habits.warning,
  }
}

/** A unit that was started earlier may still count as active, although it does not run the daemon. */
async function currentStart(host: Host, { daemon, record }: DaemonToAdopt): Promise<StartRecord> {
  const { starter, software, kind, process } = daemon
  const isUnstopped = record?.isFinished === false && record.pid === process.pid
  if (isUnstopped && record.start.by !== 'unit') return record.start
  const isStale =
    starter.by === 'unit' && record?.isFinished && oldUnitsOf(record).includes(starter.unit.name)
  if (starter.by === 'unit' && !isStale) return recordStart(host, daemon)
  const script =
    software === 'java' && kind !== 'server' ? await scriptFor(host, daemon) : undefined
  const exact = script?.differences.length === 0 ? script : undefined
  return recordStart(host, { ...daemon, starter: { by: 'hand' } }, exact)
}

async function planNameNodeUnit(
  around: Surroundings,
  { daemon, record }: DaemonToAdopt,
): Promise<PlannedUnit> {
  const { host } = around
  const { starter } = daemon
  const isElsewhere = starter.by === 'unit' && starter.unit.name !== record?.unit
  // A NameNode that was started with options, as in a rolling upgrade, returns to the site's unit.
  if (record !== undefined && keepsUnit(record) && !isElsewhere) {
    const { files } = await updatedAdoption(around, record, daemon)
    return { unit: record.unit, files, differences: [] }
  }
  const usual = await unitOf(host, NAME_NODE_UNIT)
  const free = usual.isLoaded || usual.file !== '' ? 'baton-namenode.service' : usual.name
  const unit = record === undefined || keepsUnit(record) ? free : record.unit
  return nameNodeUnit(host, daemon, { unit, name: DROP_IN })
}

async function planBatonUnit(host: Host, subject: DaemonToAdopt): Promise<PlannedUnit> {
  const { daemon, identity, nameNode: running, tried } = subject
  const current = running?.starter.by === 'unit' ? running.starter.unit.name : undefined
  // The controller can freeze the NameNode only with the same user and group.
  const model = identity.part === 'zkfc' && running?.user === daemon.user ? running : daemon
  const files = batonUnitFiles({
    identity,
    gid: model.process.gid,
    inherited: await inheritedLines(host, daemon),
    directories: tried?.directories ?? [],
    nameNodeUnit: subject.nameNodeUnit ?? current,
  })
  return { unit: `baton-${identity.part}.service`, files, differences: [] }
}

async function findObstacles(
  host: Host,
  daemon: Daemon,
  adoption: Adoption,
): Promise<readonly Obstacle[]> {
  const found = await Promise.all([
    confProblem(host, daemon),
    sideEffectsOf(host, daemon),
    sideEffectsOfOldUnits(host, adoption),
    findBindsToObstacles(host, adoption),
    findConflictsObstacles(host, adoption),
    keepsUnit(adoption) ? sideEffectsOf(host, { kind: daemon.kind, unit: adoption.unit }) : [],
    ...adoption.files.map(({ path }) => writeProblem(host, path)),
  ])
  return found.flatMap(one => one ?? [])
}

/** The site's own unit gives a NameNode what it gave it before. */
async function listLostSettings(
  host: Host,
  daemon: Daemon,
  adoption: Adoption,
): Promise<readonly string[]> {
  if (keepsUnit(adoption)) return []
  const withheld = adoption.part === 'zkfc' ? withheldVariables(daemon) : []
  return [
    ...(await lostAtRestart(host, daemon, 'unit')),
    ...withheld.map(name => `the variable ${name}`),
  ]
}

async function examineDataDirectories(
  host: Host,
  { daemon: { kind, process }, tried }: DaemonToAdopt,
): Promise<Pick<Proposal, 'openDirectories' | 'missingDirectories' | 'isUpgrading'>> {
  const locked = await lockedBy(host, process)
  const logs = (await openFilesOf(host, process)).filter(path =>
    /\/version-2\/log\.\w+$/.test(path),
  )
  const previous = await Promise.all(locked.map(directory => host.stat(`${directory}/previous`)))
  const named = kind === 'namenode' ? (tried?.directories ?? []) : []
  const found = await Promise.all(named.map(directory => host.stat(directory)))
  return {
    openDirectories:
      kind === 'namenode'
        ? locked
        : [...locked, ...logs.map(path => dirname(path))].map(path => dirname(path)),
    missingDirectories: named.filter((_, at) => found[at] === undefined),
    isUpgrading: previous.some(Boolean),
  }
}

/** A file with the same text is no obstacle, because operators copy the site files to all hosts. */
async function findOccupiedPaths(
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
async function findOverridingDropIns(host: Host, unit: string): Promise<readonly string[]> {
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

async function findLinkProblems(
  host: Host,
  files: readonly HostFile[],
): Promise<readonly string[]> {
  const directories = files.filter(file => file.refusesLink).map(({ path }) => dirname(path))
  const targets = await Promise.all(directories.map(path => host.readLink(path)))
  return directories.filter((_, at) => targets[at] !== undefined)
}

export async function newDirectories(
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
