/**
 * The class with which every command of `baton` is declared. It is commander's `Command`, with
 * these additions:
 * - examples, notes and exit codes, which the help and the manual page show;
 * - a handler that is loaded on demand, uses a `CliIo`, and returns an exit code;
 * - long options also work with one dash (`-ns`), as in Hadoop's programs.
 *
 * Every daemon loads this file, so it must not import other packages of Baton.
 */
import { Command, CommanderError, Option } from 'commander'
import type { ErrorOptions, ParseOptionsResult } from 'commander'
import type { CliIo } from '../io/cli-io.ts'
import { CommandFailure, InputError, UsageError } from './errors.ts'
import { EXIT } from './exit-codes.ts'
import type { GenericOptions } from './generic-options.ts'
import { formatDocumentation, generateUsage, HELP_COLUMNS, HELP_FORMAT } from './help-format.ts'
import { visibleOptions, type Documentation, type Example } from './help-format.ts'
import type { Handler, JavaStyleHandler } from './invocation.ts'

const HELP_FLAGS: ReadonlySet<string> = new Set(['--help', '-help', '-h'])

/** The command that has thrown an error. */
export interface FailedCommand {
  /** The command's name, such as `baton txnlog show`. */
  readonly name: string
  readonly usageExitCode: number
}

/** What the program supplies to the commands. */
export interface Context {
  readonly io: CliIo
  readonly generic: GenericOptions
  /** Reports an error that is not one of `errors.ts` and returns the exit code, or throws it again. */
  readonly reportOtherError: (error: Error, command: FailedCommand) => Promise<number>
}

/** The state of one run of the program, which a command shares with its subcommands. */
interface Run extends Context {
  /** The innermost command that has been selected so far. Errors are reported in its name. */
  selected: BatonCommand
  exitCode: number
}

export class BatonCommand extends Command {
  declare readonly commands: readonly BatonCommand[]
  declare parent: BatonCommand | null
  readonly documentation: Documentation = { examples: [], notes: '', exitCodes: '' }
  /** Lists the words for shell completion. Only a command with Java's syntax has this function. */
  javaWords: (() => Promise<readonly string[]>) | undefined
  /** The subcommand that runs if the user names none. */
  defaultSubcommand: BatonCommand | undefined
  #usage: string | undefined
  #usageExitCode: number = EXIT.usage
  #formatUsageError: ((message: string) => string) | undefined
  #hasHandler = false
  #run: Run | undefined

  constructor(name: string) {
    super(name)
    this.addHelpOption(new Option('-h, --help').hideHelp())
      .helpCommand(false)
      .enablePositionalOptions()
      .exitOverride()
      .configureHelp(HELP_FORMAT)
      .hook('preSubcommand', (_, subcommand) => this.#refuseOptionsBefore(subcommand))
  }

  /** Sets the examples. A subcommand without examples shares the help of its parent. */
  examples(...examples: readonly Example[]): this {
    this.documentation.examples = examples
    return this
  }

  notes(text: string): this {
    this.documentation.notes = text.trim()
    return this
  }

  /** Sets the text that follows "Exit code:" in the help. */
  exitCodes(text: string): this {
    this.documentation.exitCodes = text.trim()
    return this
  }

  /** Sets the exit code for wrong arguments or an unusable configuration. The default is 2. */
  usageExitCode(code: number): this {
    this.#usageExitCode = code
    return this
  }

  /** Replaces the text that is printed for a wrong command line. */
  formatsUsageErrors(format: (message: string) => string): this {
    this.#formatUsageError = format
    return this
  }

  addDefaultCommand(subcommand: BatonCommand): this {
    this.defaultSubcommand = subcommand
    return this.addCommand(subcommand, { isDefault: true })
  }

  runs<Options extends object>(handler: Handler<Options>): this {
    return this.runsLazily(async () => handler)
  }

  /** Like `runs`, but loads the handler only when the command runs, so that help stays fast. */
  runsLazily<Options extends object>(load: () => Promise<Handler<Options>>): this {
    return this.#act(async ({ io, generic }) => {
      const handler = await load()
      const options = this.optsWithGlobals<Options>()
      return handler({ ...generic, io, runtime: await io.runtime(), args: this.args, options })
    })
  }

  /**
   * For a command that replaces a Java program: passes all arguments to a handler that parses them
   * in Java's syntax. Only a leading `--help` is handled here.
   */
  runsWithJavaSyntax(
    load: () => Promise<JavaStyleHandler>,
    words: () => Promise<readonly string[]> = async () => [],
  ): this {
    this.javaWords = words
    return this.#act(async ({ io, generic }) => (await load())(io, generic))
  }

  /** Parses `argv`, runs the selected command, and resolves with its exit code. */
  async execute(argv: readonly string[], context: Context): Promise<number> {
    const run: Run = { ...context, selected: this, exitCode: EXIT.ok }
    this.#join(run)
    try {
      await this.parseAsync(argv, { from: 'user' })
      return run.exitCode
    } catch (error) {
      // commander throws this error after it has printed the help or the version.
      if (error instanceof CommanderError) return error.exitCode
      if (!(error instanceof Error) || run.selected.javaWords !== undefined) throw error
      return run.selected.#report(error, run)
    }
  }

  /** The name that the user types, such as `baton txnlog show`. */
  get fullName(): string {
    return this.parent === null ? this.name() : `${this.parent.fullName} ${this.name()}`
  }

  get hasOwnHelp(): boolean {
    return this.documentation.examples.length > 0 || this.parent?.parent === null
  }

  /** The usage line is generated. Set it only for a command with several forms or Java's syntax. */
  override usage(): string
  override usage(text: string): this
  override usage(text?: string): string | this {
    if (text === undefined) return this.#usage ?? generateUsage(this)
    this.#usage = text
    return this
  }

  override helpInformation(): string {
    return super.helpInformation() + formatDocumentation(this.documentation)
  }

  /** commander calls this method for each command on the command line, from `baton` inwards. */
  override parseOptions(args: string[]): ParseOptionsResult {
    const [first] = args
    const subcommand = this.commands.find(one => one.name() === first)
    if (this.#run !== undefined && this.hasOwnHelp) this.#run.selected = this
    if (subcommand?.hasOwnHelp) return super.parseOptions(args)
    if (this.javaWords !== undefined) {
      return first === '--help' ? this.#showHelp(EXIT.ok) : { operands: [], unknown: [] }
    }
    if (subcommand === undefined) this.#requireSubcommand(first)
    // A help flag counts everywhere. Otherwise `switchover --reason --help` would cause a failover.
    if (args.some(arg => HELP_FLAGS.has(arg))) this.#showHelp(EXIT.ok)
    return super.parseOptions(args.map(arg => this.#withTwoDashes(arg)))
  }

  /** commander calls this method for a wrong command line. */
  override error(message: string, { code }: ErrorOptions = {}): never {
    if (code === 'commander.excessArguments') throw new UsageError(this.#describeExcessArgument())
    throw new UsageError(message.replace(/^error: /, '').replace('\n', ' '))
  }

  #act(act: (run: Run) => Promise<number>): this {
    this.#hasHandler = true
    return this.action(async () => {
      if (this.#run === undefined) throw new Error(`${this.fullName} must be run with execute()`)
      this.#run.exitCode = await act(this.#run)
    })
  }

  #join(run: Run): void {
    const { stdout, stderr, columns } = run.io
    this.#run = run
    this.configureOutput({
      writeOut: stdout,
      writeErr: stderr,
      getOutHelpWidth: () => columns() ?? HELP_COLUMNS,
    })
    for (const subcommand of this.commands) subcommand.#join(run)
  }

  #showHelp(exitCode: number): never {
    this.outputHelp()
    throw new CommanderError(exitCode, 'commander.help', 'the help was printed')
  }

  /** Throws if this command only groups subcommands, and `word` stands in the place of their name. */
  #requireSubcommand(word: string | undefined): void {
    if (this.#hasHandler || this.parent === null || HELP_FLAGS.has(word ?? '')) return
    if (this.defaultSubcommand !== undefined && (word?.startsWith('-') ?? true)) return
    if (word === undefined) this.#showHelp(EXIT.usage)
    const known = this.commands.map(one => one.name()).join(', ')
    throw new UsageError(`unknown command "${word}"; commands: ${known}`)
  }

  /** Throws for a line such as `server --json check`, whose option the subcommand would not parse. */
  #refuseOptionsBefore(subcommand: Command): void {
    const given = this.options.find(option => option.attributeName() in this.opts())
    if (!this.#hasHandler || given === undefined) return
    throw new UsageError(`write ${subcommand.name()} before ${given.long}`)
  }

  #withTwoDashes(arg: string): string {
    const name = /^-([a-z][a-z-]+)(?==|$)/.exec(arg)?.[1]
    const isOption = this.parent !== null && this.options.some(({ long }) => long === `--${name}`)
    return isOption ? `-${arg}` : arg
  }

  #describeExcessArgument(): string {
    const owner = this.#run?.selected ?? this
    const names = visibleOptions(owner).flatMap(({ required, long }) => (required ? [long] : []))
    const advice =
      names.length === 0
        ? ''
        : `; if it is the value of an option, add the option (${names.join(', ')})`
    const [only, second] = this.registeredArguments
    const takes = only && !second ? `: the command takes only one ${only.name()}` : ''
    return `unexpected argument "${this.args[this.registeredArguments.length]}"${takes}${advice}`
  }

  /** Prints an error of this command and returns the exit code. Throws an unexpected error again. */
  async #report(error: Error, { io, reportOtherError }: Run): Promise<number> {
    const name = this.fullName
    const usageExitCode = this.#usageExitCode
    if (error instanceof UsageError) {
      io.stderr(this.#formatUsageError?.(error.message) ?? this.#usageErrorText(error.message))
      return usageExitCode
    }
    if (error instanceof InputError || error instanceof CommandFailure) {
      io.stderr(`${name}: ${error.message}\n`)
      return error instanceof InputError ? usageExitCode : EXIT.problem
    }
    return reportOtherError(error, { name, usageExitCode })
  }

  /** A subcommand adds its usage line, because the help of its parent does not show that line. */
  #usageErrorText(message: string): string {
    const usage = this.parent?.parent ? `Usage: ${this.fullName} ${this.usage()}\n` : ''
    return `${this.fullName}: ${message} (see --help)\n${usage}`
  }
}
