/**
 * A step touches only what its plan names. This file says what else a daemon's unit may start or
 * stop. The unit's name says nothing about that.
 */
import { basename } from 'node:path'
import { parseUnits, showCommand } from '@baton/runtime/unit-properties'
import type { DependencyName, UnitProperties } from '@baton/runtime/unit-properties'
import { cmd } from '@baton/runtime'
import { maskedUnit } from '../units/masked-unit.ts'
import type { HostReader, HostProcess } from '../access/host-reader.ts'
import type { Obstacle } from '../access/obstacle.ts'
import { hasSystemd, propertiesOf } from '../units/systemd.ts'
import { must } from '../access/commands.ts'
import { processesOf, recognize, type Daemon } from './daemons.ts'
import { findForeignCommand } from './foreign-commands.ts'
import { isNamedAfter, kindOfUnit, type DaemonKind } from './starter.ts'

const COMMANDS = [
  'ExecStop',
  'ExecStopPost',
  'ExecCondition',
  'ExecStartPre',
  'ExecStart',
  'ExecStartPost',
  'ExecReload',
] as const
const STOPPED_WITH = [
  'RequiredBy',
  'RequisiteOf',
  'BoundBy',
  'ConsistsOf',
  'PropagatesStopTo',
] as const
const STARTED_WITH = ['Requires', 'Wants', 'BindsTo', 'Upholds'] as const
const CONFLICTS = ['Conflicts', 'ConflictedBy'] as const
/** A JVM exits with 143 after SIGTERM, which many units take for a failure. */
const STARTED_AT_END = ['OnFailure', 'OnSuccess'] as const
const ACTIONS = ['FailureAction', 'SuccessAction'] as const
const PROPERTIES = [
  'LoadState',
  'ActiveState',
  'Type',
  'MainPID',
  'RemainAfterExit',
  'ConditionResult',
  'ConditionTimestampMonotonic',
  'Environment',
  'EnvironmentFiles',
  'WorkingDirectory',
  ...[COMMANDS, STOPPED_WITH, STARTED_WITH, CONFLICTS, STARTED_AT_END, ACTIONS].flat(),
] as const
/** These programs only wait for the daemon, or pass on its output. */
const COMPANION =
  /^(?:-?(?:ba|da|z|k)?sh|su|sudo|runuser|\(sd-pam\)|sleep|tail|tee|cat|logger|systemd-cat|rotatelogs|cronolog)$/

export interface SideEffect extends Obstacle {
  /** True if the obstacle is a running service that depends on the unit. */
  readonly isDependent?: true
}

export interface NamedUnit {
  readonly kind: DaemonKind
  readonly unit: string
}

type Dependencies = readonly Extract<(typeof PROPERTIES)[number], DependencyName>[]

/** What `systemctl show` says about a daemon's unit. */
interface Shown extends NamedUnit, UnitProperties<(typeof PROPERTIES)[number]> {
  readonly units: (keys: Dependencies) => readonly string[]
  readonly isActive: boolean
}

type Check = (host: HostReader, unit: Shown) => Promise<readonly SideEffect[]>

const CHECKS = {
  /** A way back runs a unit even if that now pulls in another one, because its daemon is down. */
  run: [masked, foreignCommands],
  start: [masked, foreignCommands, startedUnits],
  stop: [masked, foreignCommands, stoppedUnits, unitsAtEnd],
  /** This stop passes the option `ALONE` to systemctl. */
  stopAlone: [masked, foreignCommands, boundUnits, unitsAtEnd],
} satisfies Record<string, readonly Check[]>

/**
 * Says why a start or a stop of a daemon, or of a unit for that kind of daemon, may start or stop
 * anything else. Without `action`, it covers both.
 */
export async function sideEffectsOf(
  host: HostReader,
  target: Daemon | NamedUnit,
  action?: keyof typeof CHECKS,
): Promise<readonly SideEffect[]> {
  const checks = new Set(action ? CHECKS[action] : [...CHECKS.start, ...CHECKS.stop])
  const effects: (readonly SideEffect[])[] = []
  for (const unit of 'unit' in target ? [target.unit] : await unitsEndingWith(host, target)) {
    const shown = await show(host, { kind: target.kind, unit })
    for (const check of checks) effects.push(await check(host, shown))
    if (checks.has(unitsAtEnd) && 'process' in target)
      effects.push(await neighbors(host, unit, target))
  }
  return effects.flat()
}

async function show(host: HostReader, { kind, unit }: NamedUnit): Promise<Shown> {
  const properties = await propertiesOf(host, unit, PROPERTIES)
  const units = (keys: Dependencies) => [...new Set(keys.flatMap(key => properties[key] ?? []))]
  const isActive = !['inactive', 'failed'].includes(properties.ActiveState ?? '')
  return { ...properties, kind, unit, units, isActive }
}

/** systemd also stops a service when its main process ends, or its last one. */
async function unitsEndingWith(host: HostReader, daemon: Daemon): Promise<readonly string[]> {
  const { kind, starter, process } = daemon
  if (starter.by === 'unit') return [starter.unit.name]
  if (!(await hasSystemd(host))) return []
  const names = ['Id', 'MainPID'] as const
  const all = parseUnits(await must(host, showCommand(['*.service'], names)), names)
  const units = all.filter(({ MainPID }) => MainPID === process.pid).flatMap(({ Id }) => Id || [])
  const unit = starter.by === 'hand' ? starter.inside : undefined
  if (unit === undefined || units.includes(unit)) return units
  const { MainPID, RemainAfterExit } = await show(host, { kind, unit })
  const endsWithLast = MainPID === 0 && RemainAfterExit === 'no'
  const isLast = (await strangersIn(host, unit, process)).length === 0
  return isNamedAfter(kind, unit) || (endsWithLast && isLast) ? [...units, unit] : units
}

async function masked(_: HostReader, { unit, LoadState }: Shown): Promise<readonly SideEffect[]> {
  return LoadState === 'masked' ? [maskedUnit(unit)] : []
}

async function foreignCommands(host: HostReader, shown: Shown): Promise<readonly SideEffect[]> {
  const { kind, unit } = shown
  const found = await foreignCommandOf(host, shown)
  if (found === undefined) return []
  const own =
    kind === 'server'
      ? `${cmd`zkServer.sh start`} and stop`
      : `${cmd`hdfs --daemon start ${kind}`} and stop ${kind}`
  return [
    {
      text: `${unit} may start or stop more than the ${kind}: its ${found}.`,
      remedy: `Do not stop that unit. With "${cmd`systemctl edit --full ${unit}`}", give it commands for this daemon alone, such as ${own}, and move the rest to other units.`,
    },
  ]
}

async function foreignCommandOf(host: HostReader, shown: Shown): Promise<string | undefined> {
  const { kind, unit, Environment = '', EnvironmentFiles = [], WorkingDirectory = '' } = shown
  const commands = COMMANDS.flatMap(setting =>
    (shown[setting] ?? []).map(command => ({ setting, ...command })),
  )
  const variables = [Environment.replace(/"(\w+)=/g, '$1="')]
  for (const path of EnvironmentFiles) {
    const lines = (await host.stat(path))?.type === 'file' ? await host.read(path) : undefined
    // Unlike a shell, systemd needs no quotes around a path with spaces.
    variables.push(lines?.replace(/^(\w+)=(\/[^"'#\n]*[^"'#\s])$/gm, '$1="$2"') ?? '')
  }
  const directory = WorkingDirectory.replace(/^[!-]/, '') || '/'
  return findForeignCommand(host, {
    kind,
    unit,
    commands,
    environment: variables.join('\n'),
    directory,
  })
}

/** Baton's unit and the old one, which forwards to it, are one service under two names. */
async function servicesOf(
  host: HostReader,
  shown: Shown,
  keys: Dependencies,
): Promise<readonly Shown[]> {
  const { kind } = shown
  const names = shown
    .units(keys)
    .filter(name => name.endsWith('.service') && !isNamedAfter(kind, name))
  const all = await Promise.all(names.map(unit => show(host, { kind, unit })))
  return all.filter(({ LoadState }) => LoadState === 'loaded')
}

async function startedUnits(host: HostReader, shown: Shown): Promise<readonly SideEffect[]> {
  const effects: SideEffect[] = []
  for (const other of await servicesOf(host, shown, STARTED_WITH)) {
    if (!(await wouldStartDaemon(host, other))) continue
    effects.push({
      text: `systemd would start ${other.unit} together with ${shown.unit}.`,
      remedy: `Start ${other.unit} first, or remove it from Wants=, Requires= and BindsTo= in ${shown.unit}.`,
    })
  }
  for (const other of await servicesOf(host, shown, CONFLICTS)) {
    if (!other.isActive) continue
    effects.push({
      text: `systemd would stop ${other.unit} at the start of ${shown.unit}.`,
      remedy: `Remove Conflicts= from both units, and run ${cmd`systemctl daemon-reload`}.`,
    })
  }
  return effects
}

/** A oneshot that prepares a directory or gets a ticket is part of the daemon's start. */
async function wouldStartDaemon(host: HostReader, other: Shown): Promise<boolean> {
  const { unit, isActive, Type, ConditionResult, ConditionTimestampMonotonic = 0 } = other
  const isSkipped = ConditionResult === 'no' && ConditionTimestampMonotonic > 0
  const kind = kindOfUnit(unit)
  if (isActive || isSkipped || (kind && (await processesOf(host, kind)).length > 0)) return false
  return Type !== 'oneshot' || (await foreignCommandOf(host, other)) !== undefined
}

function boundUnits(host: HostReader, shown: Shown): Promise<readonly SideEffect[]> {
  return stoppedUnits(host, shown, ['BoundBy'])
}

/** A stop also passes through targets. `firstKeys` name the units that it reaches directly. */
async function stoppedUnits(
  host: HostReader,
  shown: Shown,
  firstKeys: Dependencies = STOPPED_WITH,
): Promise<readonly SideEffect[]> {
  if (!shown.isActive) return []
  const { kind } = shown
  const effects: SideEffect[] = []
  /** Each unit that would stop, with the unit through which it would. The loop also sees new ones. */
  const reached = new Map([[shown.unit, shown.unit]])
  for (const [unit, cause] of reached) {
    const one = unit === shown.unit ? shown : await show(host, { kind, unit })
    const keys = one === shown ? firstKeys : STOPPED_WITH
    for (const name of one.units(keys)) if (!reached.has(name)) reached.set(name, unit)
    if (one === shown || !one.isActive || !unit.endsWith('.service') || isNamedAfter(kind, unit))
      continue
    effects.push({
      text: `systemd would stop ${unit} together with ${shown.unit}.`,
      remedy: `In ${unit}, replace Requires=, BindsTo= or PartOf= with Wants= for ${cause}, and run ${cmd`systemctl daemon-reload`}. If ${cause} has PropagatesStopTo=, remove that.`,
      isDependent: true,
    })
  }
  return effects
}

/** A unit that only sends a message at a failure is harmless. */
async function unitsAtEnd(host: HostReader, shown: Shown): Promise<readonly SideEffect[]> {
  const settings = ACTIONS.filter(key => !['', 'none'].includes(shown[key] ?? '')).map(
    key => `${key}=${shown[key]}`,
  )
  for (const key of STARTED_AT_END) {
    for (const other of await servicesOf(host, shown, [key])) {
      if (kindOfUnit(other.unit) || (await foreignCommandOf(host, other)))
        settings.push(`${key}=${other.unit}`)
    }
  }
  return settings.map(setting => ({
    text: `${shown.unit} has ${setting}, which the end of the ${shown.kind} may set off.`,
    remedy: `Remove that setting with "${cmd`systemctl edit --full ${shown.unit}`}".`,
  }))
}

async function neighbors(
  host: HostReader,
  unit: string,
  daemon: Daemon,
): Promise<readonly SideEffect[]> {
  // Baton's own units run nothing but the daemon and its fencing programs.
  if (daemon.software === 'baton') return []
  const names = (await strangersIn(host, unit, daemon.process))
    .map(one => ({ pid: one.pid, name: recognize(one)?.kind ?? basename(one.args[0] ?? '') }))
    .filter(({ name }) => name !== daemon.kind)
    .map(({ pid, name }) => `${name.replace(/\s.*/s, '')} (process ${pid})`)
  if (names.length === 0) return []
  return [
    {
      text: `${unit} runs not only the ${daemon.kind}, but also ${names.join(', ')}.`,
      remedy: `Take the others out of that unit's commands. Then stop each without systemctl, and start it in a unit of its own.`,
    },
  ]
}

/** Lists the processes of a unit apart from the daemon, its ancestors, its children and companions. */
async function strangersIn(
  host: HostReader,
  unit: string,
  daemon: HostProcess,
): Promise<readonly HostProcess[]> {
  const all = await host.processes()
  const lineOf = (pid: number): readonly number[] => {
    const parent = all.find(one => one.pid === pid)?.parentPid
    return parent ? [pid, ...lineOf(parent)] : [pid]
  }
  return all
    .filter(({ cgroup }) => cgroup.split('/').includes(unit))
    .filter(({ pid }) => !lineOf(pid).includes(daemon.pid) && !lineOf(daemon.pid).includes(pid))
    .filter(({ args: [program = ''] }) => !COMPANION.test(basename(program)))
}
