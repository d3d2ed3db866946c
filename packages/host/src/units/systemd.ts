/** Asks systemd about its units. */
import { readUnit } from '@baton/runtime/unit-properties'
import type { PropertyName, ShownCommand, UnitProperties } from '@baton/runtime/unit-properties'
import { must } from '../access/commands.ts'
import type { HostReader } from '../access/host-reader.ts'
/** The units of init scripts are in `generator.late`. */
const UNIT_PATH = [
  ...['/etc', '/run', '/usr/local/lib', '/usr/lib', '/lib'].map(root => `${root}/systemd/system`),
  ...['generator.early', 'generator', 'generator.late'].map(name => `/run/systemd/${name}`),
]

export interface Unit {
  readonly name: string
  /** False if the unit is missing or masked. */
  readonly isLoaded: boolean
  readonly isMasked: boolean
  /** False if the unit has `RefuseManualStart=`. */
  readonly canStart: boolean
  /** The file of the unit. It is empty for a temporary unit. */
  readonly file: string
  /** True also while the unit starts or stops, or waits for its restart. */
  readonly isActive: boolean
  readonly isEnabled: boolean
  readonly isInitScript: boolean
  /** 0 if the unit has no main process. */
  readonly mainPid: number
  /** How often systemd has restarted the service by itself. */
  readonly restarts: number
  readonly type: string
  /** The value of `Restart=`. */
  readonly restart: string
  /** The program of the first `ExecStart=`, or Hadoop's script if env only passes on to that. */
  readonly program: string
}

const PROPERTIES = [
  'Id',
  'LoadState',
  'FragmentPath',
  'Transient',
  'ActiveState',
  'UnitFileState',
  'WantedBy',
  'SourcePath',
  'MainPID',
  'CanStart',
  'NRestarts',
  'Type',
  'Restart',
  'ExecStart',
] as const

export function hasSystemd(host: HostReader): Promise<boolean> {
  return host.stat('/run/systemd/system').then(Boolean)
}

/** Asks systemd for properties of a unit. Throws `CommandFailure` if systemd does not answer. */
export function propertiesOf<Name extends PropertyName>(
  host: HostReader,
  unit: string,
  names: readonly Name[],
): Promise<UnitProperties<Name>> {
  return readUnit(command => must(host, command), unit, names)
}

export async function unitOf(host: HostReader, name: string): Promise<Unit> {
  const shown = await propertiesOf(host, name, PROPERTIES)
  const { SourcePath = '', FragmentPath = '', ActiveState = '', WantedBy = [] } = shown
  const isInitScript = SourcePath.includes('/init.d/')
  return {
    name: shown.Id || name,
    isLoaded: shown.LoadState === 'loaded',
    isMasked: shown.LoadState === 'masked',
    canStart: shown.CanStart !== 'no',
    file: shown.Transient === 'yes' ? '' : FragmentPath,
    isActive: !['inactive', 'failed'].includes(ActiveState),
    isEnabled: isInitScript ? WantedBy.length > 0 : shown.UnitFileState === 'enabled',
    isInitScript,
    mainPid: shown.MainPID ?? 0,
    restarts: shown.NRestarts ?? 0,
    type: shown.Type ?? '',
    restart: shown.Restart ?? '',
    program: shown.ExecStart?.map(programOf)[0] ?? '',
  }
}

/** systemd shows the arguments without quotes, so a space ends a path only before another path. */
function programOf({ program, line }: ShownCommand): string {
  const behindEnv = /^\/usr\/bin\/env (\/(?:[^;$ ]| (?!\/))*\/hdfs) namenode(?: |$)/.exec(line)
  return behindEnv?.[1] ?? program
}

/**
 * Lists the names of the installed services, without templates. `systemctl list-unit-files` would
 * keep systemd busy for a second or more.
 */
export async function listServices(host: HostReader): Promise<readonly string[]> {
  const names = (await Promise.all(UNIT_PATH.map(directory => host.list(directory)))).flat()
  return [...new Set(names.filter(name => /[^@]\.service$/.test(name)))].sort()
}
