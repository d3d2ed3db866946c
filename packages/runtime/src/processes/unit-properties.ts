/**
 * The one reader of `systemctl show`. A caller runs the command in its own way, and so decides what
 * a failure or a time-out means. To read another property, add its name to the names of its type.
 */

type TextName =
  | 'Id'
  | 'LoadState'
  | 'ActiveState'
  | 'SubState'
  | 'UnitFileState'
  | 'Result'
  | 'StateChangeTimestamp'
  | 'FragmentPath'
  | 'SourcePath'
  | 'DropInPaths'
  | 'Transient'
  | 'CanStart'
  | 'ConditionResult'
  | 'Type'
  | 'Restart'
  | 'RestartKillSignal'
  | 'RemainAfterExit'
  | 'FailureAction'
  | 'SuccessAction'
  | 'User'
  | 'Group'
  | 'SupplementaryGroups'
  | 'AmbientCapabilities'
  | 'Environment'
  | 'WorkingDirectory'

type CommandName =
  `Exec${'Condition' | 'StartPre' | 'Start' | 'StartPost' | 'Reload' | 'Stop' | 'StopPost'}`

const NUMBERS = ['MainPID', 'NRestarts', 'ConditionTimestampMonotonic'] as const
const DEPENDENCIES = [
  'Requires',
  'RequiredBy',
  'RequisiteOf',
  'Wants',
  'WantedBy',
  'BindsTo',
  'BoundBy',
  'ConsistsOf',
  'Upholds',
  'UpheldBy',
  'Conflicts',
  'ConflictedBy',
  'PropagatesStopTo',
  'TriggeredBy',
  'OnFailure',
  'OnSuccess',
] as const

export type DependencyName = (typeof DEPENDENCIES)[number]

export interface ShownCommand {
  readonly program: string
  /** All words, from the program's name on. systemd joins them with spaces, and quotes none. */
  readonly line: string
}

type Values = Record<TextName, string> &
  Record<(typeof NUMBERS)[number], number> &
  Record<CommandName, readonly ShownCommand[]> &
  Record<DependencyName | 'EnvironmentFiles', readonly string[]>

export type PropertyName = keyof Values

/** A property is absent if this version of systemd does not know it, and may be if it is empty. */
export type UnitProperties<Name extends PropertyName> = Readonly<Partial<Pick<Values, Name>>>

/** Matches a property, or the empty line after a unit. Only a command can span several lines. */
const ENTRY = /^(\w+)=(\{ path=[^]*? ; ignore_errors=.*|.*)|^$/gm
const COMMAND = /^\{ path=(.*?) ; argv\[\]=(.*?) ; (?:ignore_errors=|\}$)/s

/** Reads one unit. `run` runs a command, and returns its standard output. */
export async function readUnit<Name extends PropertyName>(
  run: (command: readonly string[]) => Promise<string>,
  unit: string,
  names: readonly Name[],
): Promise<UnitProperties<Name>> {
  const [properties = {}] = parseUnits(await run(showCommand([unit], names)), names)
  return properties as UnitProperties<Name>
}

/** Returns the command that shows units. A pattern also finds inactive units only with `--all`. */
export function showCommand(
  units: readonly string[],
  names: readonly PropertyName[],
  flags: readonly '--all'[] = [],
): readonly string[] {
  return ['systemctl', 'show', ...flags, `--property=${names.join()}`, '--', ...units]
}

/** Parses the output of `showCommand`. Units and properties keep systemd's order. */
export function parseUnits<Name extends PropertyName>(
  output: string,
  names: readonly Name[],
): readonly UnitProperties<Name>[] {
  const units = [new Map<string, readonly string[]>()]
  for (const [, name, text = ''] of output.matchAll(ENTRY)) {
    const unit = units.at(-1)
    if (name === undefined) units.push(new Map())
    else if (isAmong(names, name)) unit?.set(name, [...(unit.get(name) ?? []), text])
  }
  return units
    .filter(unit => unit.size > 0)
    .map(unit => [...unit].map(([name, texts]) => [name, parseValue(name, texts)]))
    .map(Object.fromEntries)
}

/** systemd repeats the property for each command, and for each file with variables. */
function parseValue(name: string, texts: readonly string[]): Values[PropertyName] {
  const [text = ''] = texts
  if (name.startsWith('Exec')) return texts.flatMap(parseCommand)
  if (name === 'EnvironmentFiles') return texts.flatMap(one => /^(.*) \(/.exec(one)?.[1] ?? [])
  if (isAmong(DEPENDENCIES, name)) return text.match(/\S+/g)?.map(unquote) ?? []
  return isAmong(NUMBERS, name) ? Number(text) : text
}

function parseCommand(text: string): readonly ShownCommand[] {
  const [, program, line = ''] = COMMAND.exec(text) ?? []
  return program === undefined ? [] : [{ program, line }]
}

/** Newer versions of systemd quote a unit's name if it has a backslash. */
function unquote(word: string): string {
  return word.startsWith('"') ? word.replace(/\\(.)|"/g, '$1') : word
}

function isAmong(names: readonly string[], name: string): boolean {
  return names.includes(name)
}
