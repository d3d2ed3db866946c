/** Asks systemd about its units. */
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
  /** The services that systemd stops together with this unit. */
  readonly dependents: readonly string[]
}

const PROPERTIES =
  'Id,LoadState,FragmentPath,Transient,ActiveState,UnitFileState,WantedBy,SourcePath,MainPID,' +
  'CanStart,NRestarts,Type,Restart,ExecStart,RequiredBy,BoundBy,ConsistsOf'

export function systemctl(host: HostReader, ...words: readonly string[]): Promise<string> {
  return must(host, ['systemctl', ...words])
}

export function hasSystemd(host: HostReader): Promise<boolean> {
  return host.stat('/run/systemd/system').then(Boolean)
}

export async function unitOf(host: HostReader, name: string): Promise<Unit> {
  const shown = await systemctl(host, 'show', `--property=${PROPERTIES}`, '--', name)
  const value = (key: string): string => new RegExp(`^${key}=(.*)$`, 'm').exec(shown)?.[1] ?? ''
  const isInitScript = value('SourcePath').includes('/init.d/')
  return {
    name: value('Id') || name,
    isLoaded: value('LoadState') === 'loaded',
    isMasked: value('LoadState') === 'masked',
    canStart: value('CanStart') !== 'no',
    file: value('Transient') === 'yes' ? '' : value('FragmentPath'),
    isActive: !['inactive', 'failed'].includes(value('ActiveState')),
    isEnabled: isInitScript ? value('WantedBy') !== '' : value('UnitFileState') === 'enabled',
    isInitScript,
    mainPid: Number(value('MainPID')),
    restarts: Number(value('NRestarts')),
    type: value('Type'),
    restart: value('Restart'),
    program: programOf(value('ExecStart')),
    dependents: ['RequiredBy', 'BoundBy', 'ConsistsOf']
      .flatMap(key => value(key).split(' '))
      .filter(one => one.endsWith('.service')),
  }
}

/** systemd shows the arguments without quotes, so a space ends a path only before another path. */
function programOf(shown: string): string {
  const behindEnv = /argv\[\]=\/usr\/bin\/env (\/(?:[^;$ ]| (?!\/))*\/hdfs) namenode /.exec(shown)
  return (behindEnv ?? /path=([^;]*) ;/.exec(shown))?.[1] ?? ''
}

/**
 * Lists the names of the installed services, without templates. `systemctl list-unit-files` would
 * keep systemd busy for a second or more.
 */
export async function listServices(host: HostReader): Promise<readonly string[]> {
  const names = (await Promise.all(UNIT_PATH.map(directory => host.list(directory)))).flat()
  return [...new Set(names.filter(name => /[^@]\.service$/.test(name)))].sort()
}
