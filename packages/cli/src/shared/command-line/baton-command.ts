/**
 * The class with which every command of `baton` is declared. It is commander's `Command`, with
 * these additions:
 * - examples, notes and exit codes, which the help and the manual page show;
 * - a handler that is loaded on demand, uses a `CliIo`, and returns an exit code;
 * - output that is wrapped on a terminal, and an error object for `--json`;
 * - long options also work with one dash (`-ns`), as in Hadoop's programs.
 *
 * Every daemon loads this file, so it must import no package of Baton except `runtime`.
 */
import { Command, CommanderError, Option } from 'commander'
import type { ErrorOptions, ParseOptionsResult } from 'commander'
import { CommandFailure, UnusableArgument, UsageError } from '@baton/runtime/command-errors'
import { locateManual } from '../about.ts'
import type { CliIo } from '../io/cli-io.ts'
import { wrapLines, wrappingIo } from '../io/wrapping-io.ts'
import { EXIT } from './exit-codes.ts'
import type { GenericOptions } from './generic-options.ts'
import { formatDocumentation, generateUsage, HELP_FORMAT, joinLines } from './help-format.ts'
import { visibleOptions, type Documentation, type Example } from './help-format.ts'
import type { Handler, JavaStyleHandler } from './invocation.ts'
import {
  asksForJson,
  describeUnhandled,
  printJsonFailure,
  Transcript,
  type Failure,
  type FailureFields,
} from './json-failure.ts'
import { refuseOptionAsValue } from './option-value.ts'
import { endPromptly } from './prompt-end.ts'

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
  /** Describes an error that is not one of `command-errors.ts`, or throws it again. */
  readonly describeOtherError: (error: Error, command: FailedCommand) => Promise<Failure>
}

/** The state of one run of the program, which a command shares with its subcommands. */
interface Run extends Context {
  /** The innermost command that has been selected so far. Errors are reported in its name. */
  selected: BatonCommand
  exitCode: number
  wantsJson: boolean
  readonly transcript: Transcript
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
  #failureFields: FailureFields | undefined
  #hasHandler = false
  #printsData = false
  #interruptedExitCode: number | undefined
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
    this.documentation.notes = joinLines(text)
    return this
  }

  /** Sets the text that follows "Exit code:" in the help. */
  exitCodes(text: string): this {
    this.documentation.exitCodes = joinLines(text)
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

  /** Adds fields to the error object of `--json`, for callers that expect them in any output. */
  addsToJsonFailure(fieldsOf: FailureFields): this {
    this.#failureFields = fieldsOf
    return this
  }

  /** Declares that standard output has records or a file, whose lines must not be wrapped. */
  printsData(): this {
    this.#printsData = true
    return this
  }

  /**
   * For a command that only reads, but handles Ctrl-C: ends it with `exitCode` if it does not end by
   * itself at once. A command without a signal handler does not need this.
   */
  endsPromptlyWith(exitCode: number): this {
    this.#interruptedExitCode = exitCode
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
    return this.#act(async (io, generic) => {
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
    return this.#act(async (io, generic) => (await load())(io, generic))
  }

  /** Parses `argv`, runs the selected command, and resolves with its exit code. */
  async execute(argv: readonly string[], context: Context): Promise<number> {
    const transcript = new Transcript()
    const wantsJson = asksForJson(argv)
    const run: Run = { ...context, selected: this, exitCode: EXIT.ok, wantsJson, transcript }
    this.#join(run)
    let failure: Failure | undefined
    try {
      await this.parseAsync(argv, { from: 'user' })
    } catch (error) {
      // commander throws this error after it has printed the help or the version.
      if (error instanceof CommanderError) return error.exitCode
      failure = await run.selected.#describe(error, run).catch(describeUnhandled)
      wrappingIo(run.io).stderr(failure.text)
    }
    const { exitCode } = failure ?? run
    if (exitCode !== EXIT.ok && run.wantsJson && !transcript.hasOutput) {
      const described = failure ?? transcript.describeFailure(exitCode)
      printJsonFailure(run.io, described, run.selected.#failureFields)
    }
    return exitCode
  }

  /** The name that the user types, such as `baton txnlog show`. */
  get fullName(): string {
    return this.parent === null ? this.name() : `${this.parent.fullName} ${this.name()}`
  }

  /** Returns true if `arg` is an option of this command or a subcommand, and needs a value. */
  needsValue(arg: string): boolean {
    const flag = this.#withTwoDashes(arg)
    const isOwn = this.options.some(
      ({ long, short, required }) => required && (long ?? short) === flag,
    )
    return isOwn || this.commands.some(subcommand => subcommand.needsValue(arg))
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
    const columns = this.#run?.io.columns()
    const [manual] = locateManual([this.documentation.notes])
    const location = manual === undefined ? '' : `\n${wrapLines(manual, columns ?? Infinity)}\n`
    return super.helpInformation() + formatDocumentation(this.documentation, columns) + location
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
    if (args.some(arg => HELP_FLAGS.has(arg))) this.#showHelp(EXIT.ok)
    this.#refuseOptionsAsValues(args)
    return super.parseOptions(args.map(arg => this.#withTwoDashes(arg)))
  }

  /** commander calls this method for a wrong command line. */
  override error(message: string, { code }: ErrorOptions = {}): never {
    if (code === 'commander.excessArguments') throw new UsageError(this.#describeExcessArgument())
    if (code === 'commander.unknownOption' && message.includes("'-D"))
      throw new UsageError('-D needs key=value')
    throw new UsageError(message.replace(/^error: /, '').replace('\n', ' '))
  }

  #act(act: (io: CliIo, generic: GenericOptions) => Promise<number>): this {
    this.#hasHandler = true
    return this.action(async () => {
      const run = this.#run
      if (run === undefined) throw new Error(`${this.fullName} must be run with execute()`)
      // Only now is it known whether `--json` is an option, or the value of another option.
      if (this.javaWords === undefined) run.wantsJson = 'json' in this.optsWithGlobals()
      const io = this.#handlerIo(run)
      const start = (given: CliIo): Promise<number> => act(given, run.generic)
      const code = this.#interruptedExitCode
      run.exitCode = await (code === undefined ? start(io) : endPromptly(io, code, start))
    })
  }

  /** A command that replaces a Java program keeps that program's lines on standard output. */
  #handlerIo({ io, wantsJson, transcript }: Run): CliIo {
    const printsData = this.#printsData || wantsJson || this.javaWords !== undefined
    const shown = wrappingIo(io, { printsData })
    return wantsJson ? transcript.record(shown) : shown
  }

  #join(run: Run): void {
    const { stdout, stderr, columns } = run.io
    this.#run = run
    this.configureOutput({
      writeOut: stdout,
      writeErr: stderr,
      getOutHelpWidth: () => columns() ?? Infinity,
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

  /** commander would take any word for the value of an option. */
  #refuseOptionsAsValues(args: readonly string[]): void {
    for (const [at, arg] of args.entries()) {
      if (arg === '--') return
      if (arg === '--conf' || this.needsValue(arg)) refuseOptionAsValue(arg, args[at + 1] ?? '')
    }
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

  /** Describes an error of this command. Throws an unexpected error again. */
  async #describe(error: unknown, { describeOtherError }: Run): Promise<Failure> {
    if (!(error instanceof Error) || this.javaWords !== undefined) throw error
    const name = this.fullName
    const usageExitCode = this.#usageExitCode
    if (!(error instanceof CommandFailure))
      return describeOtherError(error, { name, usageExitCode })
    const { code, message, remedy } = error
    const text = code === 'usage' ? this.#usageErrorText(message) : `${name}: ${message}\n`
    const isProblem = code === 'failed' || error instanceof UnusableArgument
    return { code, message, remedy, text, exitCode: isProblem ? EXIT.problem : usageExitCode }
  }

  /** A subcommand adds its usage line, because the help of its parent does not show that line. */
  #usageErrorText(message: string): string {
    if (this.#formatUsageError) return this.#formatUsageError(message)
    const usage = this.parent?.parent ? `Usage: ${this.fullName} ${this.usage()}\n` : ''
    return `${this.fullName}: ${message} (see --help)\n${usage}`
  }
}
