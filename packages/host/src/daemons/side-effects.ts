/**
 * A step touches only what its plan names. This file says what else a daemon's unit may start or
 * stop. The unit's name says nothing about that.
 */
import { basename } from 'node:path'
import { maskedUnit } from '../units/masked-unit.ts'
import type { HostReader, HostProcess } from '../access/host-reader.ts'
import type { Obstacle } from '../access/setup-error.ts'
import { hasSystemd, systemctl } from '../units/systemd.ts'
import { processesOf, recognize, type Daemon } from './daemons.ts'
import { findForeignCommand } from './foreign-commands.ts'
import { isNamedAfter, kindOfUnit, type DaemonKind } from './starter.ts'

const COMMANDS = ['Stop', 'StopPost', 'Condition', 'StartPre', 'Start', 'StartPost', 'Reload'].map(
  name => `Exec${name}`,
)
const STOPPED_WITH = ['RequiredBy', 'RequisiteOf', 'BoundBy', 'ConsistsOf', 'PropagatesStopTo']
const STARTED_WITH = ['Requires', 'Wants', 'BindsTo', 'Upholds']
const CONFLICTS = ['Conflicts', 'ConflictedBy']
/** A JVM exits with 143 after SIGTERM, which many units take for a failure. */
const STARTED_AT_END = ['OnFailure', 'OnSuccess']
const ACTIONS = ['FailureAction', 'SuccessAction']
const PROPERTIES = [
  'LoadState,ActiveState,Type,MainPID,RemainAfterExit,ConditionResult,ConditionTimestampMonotonic',
  'Environment,EnvironmentFiles,WorkingDirectory',
  ...[COMMANDS, STOPPED_WITH, STARTED_WITH, CONFLICTS, STARTED_AT_END, ACTIONS].flat(),
].join()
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

/** What `systemctl show` says about a daemon's unit. */
interface Shown extends NamedUnit {
  readonly text: string
  readonly value: (key: string) => string
  readonly units: (keys: readonly string[]) => readonly string[]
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
  const text = await systemctl(host, 'show', `--property=${PROPERTIES}`, '--', unit)
  const value = (key: string): string => new RegExp(`^${key}=(.*)$`, 'm').exec(text)?.[1] ?? ''
  // systemd quotes a name that has a backslash.
  const units = (keys: readonly string[]): readonly string[] => [
    ...new Set(
      keys.flatMap(
        key =>
          value(key)
            .replace(/\\(.)|"/g, '$1')
            .match(/\S+/g) ?? [],
      ),
    ),
  ]
  const isActive = !['inactive', 'failed'].includes(value('ActiveState'))
  return { kind, unit, text, value, units, isActive }
}

/** systemd also stops a service when its main process ends, or its last one. */
async function unitsEndingWith(host: HostReader, daemon: Daemon): Promise<readonly string[]> {
  const { kind, starter, process } = daemon
  if (starter.by === 'unit') return [starter.unit.name]
  if (!(await hasSystemd(host))) return []
  const all = await systemctl(host, 'show', '--property=Id,MainPID', '--', '*.service')
  const units = all
    .split('\n\n')
    .filter(block => block.split('\n').includes(`MainPID=${process.pid}`))
    .flatMap(block => /^Id=(.+)$/m.exec(block)?.[1] ?? [])
  const unit = starter.by === 'hand' ? starter.inside : undefined
  if (unit === undefined || units.includes(unit)) return units
  const { value } = await show(host, { kind, unit })
  const endsWithLast = value('MainPID') === '0' && value('RemainAfterExit') === 'no'
  const isLast = (await strangersIn(host, unit, process)).length === 0
  return isNamedAfter(kind, unit) || (endsWithLast && isLast) ? [...units, unit] : units
}

async function masked(_: HostReader, { unit, value }: Shown): Promise<readonly SideEffect[]> {
  return value('LoadState') === 'masked' ? [maskedUnit(unit)] : []
}

async function foreignCommands(host: HostReader, shown: Shown): Promise<readonly SideEffect[]> {
  const { kind, unit } = shown
  const found = await foreignCommandOf(host, shown)
  if (found === undefined) return []
  const own =
    kind === 'server'
      ? 'zkServer.sh start and stop'
      : `hdfs --daemon start ${kind} and stop ${kind}`
  return [
    {
      text: `${unit} may start or stop more than the ${kind}: its ${found}.`,
      remedy: `Do not stop that unit. With "systemctl edit --full ${unit}", give it commands for this daemon alone, such as ${own}, and move the rest to other units.`,
    },
  ]
}

async function foreignCommandOf(host: HostReader, shown: Shown): Promise<string | undefined> {
  const { kind, unit, text, value } = shown
  const listed = [
    ...text.matchAll(/^(Exec\w+)=\{ path=(.*?) ; argv\[\]=(.*?) ; (?:ignore_errors=|\}$)/gms),
  ]
  const commands = COMMANDS.flatMap(setting =>
    listed
      .filter(match => match[1] === setting)
      .map(([, , program = '', line = '']) => ({ setting, program, line })),
  )
  const variables = [value('Environment').replace(/"(\w+)=/g, '$1="')]
  for (const [, path = ''] of text.matchAll(/^EnvironmentFiles=(.*) \(/gm)) {
    const lines = (await host.stat(path))?.type === 'file' ? await host.read(path) : undefined
    // Unlike a shell, systemd needs no quotes around a path with spaces.
    variables.push(lines?.replace(/^(\w+)=(\/[^"'#\n]*[^"'#\s])$/gm, '$1="$2"') ?? '')
  }
  const directory = value('WorkingDirectory').replace(/^[!-]/, '') || '/'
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
  keys: readonly string[],
): Promise<readonly Shown[]> {
  const { kind } = shown
  const names = shown
    .units(keys)
    .filter(name => name.endsWith('.service') && !isNamedAfter(kind, name))
  const all = await Promise.all(names.map(unit => show(host, { kind, unit })))
  return all.filter(({ value }) => value('LoadState') === 'loaded')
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
      remedy: 'Remove Conflicts= from both units, and run systemctl daemon-reload.',
    })
  }
  return effects
}

/** A oneshot that prepares a directory or gets a ticket is part of the daemon's start. */
async function wouldStartDaemon(host: HostReader, other: Shown): Promise<boolean> {
  const { unit, isActive, value } = other
  const isSkipped =
    value('ConditionResult') === 'no' && Number(value('ConditionTimestampMonotonic')) > 0
  const kind = kindOfUnit(unit)
  if (isActive || isSkipped || (kind && (await processesOf(host, kind)).length > 0)) return false
  return value('Type') !== 'oneshot' || (await foreignCommandOf(host, other)) !== undefined
}

function boundUnits(host: HostReader, shown: Shown): Promise<readonly SideEffect[]> {
  return stoppedUnits(host, shown, ['BoundBy'])
}

/** A stop also passes through targets. `firstKeys` name the units that it reaches directly. */
async function stoppedUnits(
  host: HostReader,
  shown: Shown,
  firstKeys = STOPPED_WITH,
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
      remedy: `In ${unit}, replace Requires=, BindsTo= or PartOf= with Wants= for ${cause}, and run systemctl daemon-reload. If ${cause} has PropagatesStopTo=, remove that.`,
      isDependent: true,
    })
  }
  return effects
}

/** A unit that only sends a message at a failure is harmless. */
async function unitsAtEnd(host: HostReader, shown: Shown): Promise<readonly SideEffect[]> {
  const settings = ACTIONS.filter(key => !['', 'none'].includes(shown.value(key))).map(
    key => `${key}=${shown.value(key)}`,
  )
  for (const key of STARTED_AT_END) {
    for (const other of await servicesOf(host, shown, [key])) {
      if (kindOfUnit(other.unit) || (await foreignCommandOf(host, other)))
        settings.push(`${key}=${other.unit}`)
    }
  }
  return settings.map(setting => ({
    text: `${shown.unit} has ${setting}, which the end of the ${shown.kind} may set off.`,
    remedy: `Remove that setting with "systemctl edit --full ${shown.unit}".`,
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
