/**
 * The arguments of a haadmin command, parsed as by the GnuParser of commons-cli: options may appear
 * anywhere, `-x` equals `--x`, and `--` ends the options.
 */
export interface ParsedArguments {
  readonly options: ReadonlySet<string>
  /** The number of options, including repeated ones, as Hadoop counts them. */
  readonly optionCount: number
  readonly args: readonly string[]
}

/** Splits `argv` into options and arguments. Returns undefined if an option is not in `known`. */
export function parseOptions(
  argv: readonly string[],
  known: readonly string[],
): ParsedArguments | undefined {
  const options = new Set<string>()
  const args: string[] = []
  let optionCount = 0
  for (const [index, arg] of argv.entries()) {
    if (arg === '--') {
      for (const rest of argv.slice(index + 1)) args.push(rest)
      break
    }
    if (!arg.startsWith('-') || arg === '-') {
      args.push(arg)
      continue
    }
    const name = arg.replace(/^--?/, '')
    if (!known.includes(name)) return undefined
    options.add(name)
    optionCount += 1
  }
  return { options, optionCount, args }
}
