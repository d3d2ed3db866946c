/*
 * Finds the files that a fencing command starts, also behind programs such as `sudo` and `bash`.
 * A wrong guess would be a false alarm. So the search covers only the first command of a list, and
 * ends at an unknown option and at a path that is relative or contains a variable.
 */

export interface ScriptCall {
  /** An absolute path. */
  readonly file: string
  /** The program that reads the file, as in `bash FILE`. Undefined if the file is executed. */
  readonly interpreter: string | undefined
  /** True behind `sudo`, where the rights of this account do not matter. */
  readonly isOtherUser: boolean
  /** True if the file may run with another PATH than the command began with. */
  readonly hasOtherPath: boolean
}

/** The programs that start another one. Each pattern matches the arguments before that one. */
const WRAPPERS: ReadonlyMap<string, RegExp> = new Map([
  [
    'sudo',
    /^(?:(?:-[nEHSkis]*[ug]\s*\S+|-[nEHSkis]+|--(?:user|group)[= ]\S+|--non-interactive|--preserve-env\S*|--)\s+)*/,
  ],
  [
    'timeout',
    /^(?:(?:-[sk]\s*\w+|--(?:signal|kill-after)[= ]\w+|--foreground|--preserve-status)\s+)*[\d.]+[smhd]?\s+/,
  ],
  ['env', /^(?:(?:-i|-u\s*\w+|--)\s+)*/],
  ['nice', /^(?:-n\s*-?\d+\s+)?/],
  ['nohup', /^/],
  ['exec', /^/],
])
const SHELL = /^(?:ba|da|k|z)?sh$/
const OTHER_INTERPRETER = /^(?:python[\d.]*|perl|ruby)$/
const SHELL_OPTIONS = /^(?:(?:-[euxvl]*o\s+\w+|-[euxvl]+|--)\s+)*/
const INLINE_COMMAND = /^-[euxv]*c\s+(?:'([^']*)'|"([^"\\]*)"|([\w./-]+))(?=\s|$)/
const ASSIGNMENTS = /^\s*(?:\w+=(?:[^\s'"\\`();&|<>]|'[^']*'|"[^"\\`(]*")*\s+)*/
const LITERAL_WORD = /^(?:([\w./+@%-]+)|'([^']+)'|"([^"$`\\]+)")(?:\s+|$|(?=[;&|<>]))/

const DIRECTLY = { interpreter: undefined, isOtherUser: false, hasOtherPath: false }

export function isShell(program: string): boolean {
  return SHELL.test(nameOf(program))
}

/** Lists the files in the order in which they start, so that the script itself comes last. */
export function findScriptCalls(
  command: string,
  outer: Omit<ScriptCall, 'file'> = DIRECTLY,
): readonly ScriptCall[] {
  const [assignments = ''] = ASSIGNMENTS.exec(command) ?? []
  const found = splitOff(LITERAL_WORD, command.slice(assignments.length))
  if (found === undefined) return []
  const how = { ...outer, hasOtherPath: outer.hasOtherPath || /\bPATH=/.test(assignments) }
  const own = found.word.startsWith('/') ? [{ ...how, file: found.word }] : []
  if (how.interpreter !== undefined) return own
  return [...own, ...findCallsBehind(found.word, found.rest, how)]
}

function findCallsBehind(
  program: string,
  args: string,
  how: Omit<ScriptCall, 'file'>,
): readonly ScriptCall[] {
  const name = nameOf(program)
  if (OTHER_INTERPRETER.test(name)) return findScriptCalls(args, { ...how, interpreter: program })
  if (isShell(program)) {
    const rest = args.replace(SHELL_OPTIONS, '')
    const inline = splitOff(INLINE_COMMAND, rest)
    return inline === undefined
      ? findScriptCalls(rest, { ...how, interpreter: program })
      : findScriptCalls(inline.word, { ...how, hasOtherPath: true })
  }
  const options = WRAPPERS.get(name)
  if (options === undefined) return []
  return findScriptCalls(args.replace(options, ''), {
    ...how,
    isOtherUser: how.isOtherUser || name === 'sudo',
    hasOtherPath: how.hasOtherPath || name === 'sudo' || name === 'env',
  })
}

/** `pattern` has one group for each way to quote the word. */
function splitOff(pattern: RegExp, text: string): { word: string; rest: string } | undefined {
  const [matched, ...groups] = pattern.exec(text) ?? []
  if (matched === undefined) return undefined
  return { word: groups.join(''), rest: text.slice(matched.length) }
}

function nameOf(program: string): string {
  return program.replace(/^.*\//, '')
}
