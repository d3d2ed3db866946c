/**
 * Builds the commands that advice asks to run against a cluster.
 *
 * Rules and daemons do not know how the reader finds the cluster. A built command therefore reads as
 * its short form, such as `baton resume`, and carries its description in its mark. The program that
 * shows the advice spells it out with the reader's options.
 */
import { cmd, mapCommands, markCommand } from '@baton/runtime'

/** `other` stands for a program that reads no site files. Its words are all in `args`. */
const PROGRAMS = ['baton', 'hdfs', 'other'] as const

/**
 * How a command selects its nameservice: not at all or in its `args`, with `-ns`, with a `-ns` that a
 * federation requires, with `-D dfs.nameservice.id`, or with `-fs`.
 */
const SELECTIONS = ['none', 'ns', 'required-ns', 'property', 'uri'] as const

/** A command runs as the reader, as root, as the HDFS account, or as a user whom the reader names. */
const ACCOUNTS = ['reader', 'root', 'hdfs', 'user'] as const

export interface ClusterCommand {
  readonly program: (typeof PROGRAMS)[number]
  /** The fixed words before the options, such as `journal ls`. */
  readonly subcommand: string
  readonly selection: (typeof SELECTIONS)[number]
  /** The remaining words, quoted for a shell. */
  readonly args?: string
  readonly account?: (typeof ACCOUNTS)[number]
  /** The words that run the command in another place, such as `kubectl exec POD --`. */
  readonly launcher?: string
  /** True if the command has backticks around it in pipes, logs and JSON. */
  readonly isQuoted?: boolean
}

/** What the reader's shell needs in addition to the short form of a command. */
export interface ReaderOptions {
  readonly hdfsAccount?: string
  readonly beforeSubcommand?: readonly string[]
  readonly afterSubcommand?: readonly string[]
}

declare const IS_BUILT: unique symbol
/** A marked command that carries its description. It goes into a sentence like any other text. */
export type BuiltCommand = string & { readonly [IS_BUILT]: true }

export function clusterCmd(command: ClusterCommand): BuiltCommand {
  const { program, subcommand, selection, account = 'reader', launcher = '', isQuoted } = command
  const form = isQuoted ? 'quoted' : 'bare'
  const description = [program, subcommand, selection, account, `${launcher.length}`, form]
  return markCommand(spell(command), description) as BuiltCommand
}

/** Builds a command of Baton that acts on all nameservices unless `-ns` names one. */
export function batonCmd(subcommand: string, args = ''): BuiltCommand {
  return clusterCmd({ program: 'baton', subcommand, selection: 'ns', args })
}

/** Builds a command of Baton that refuses to run in a federation unless `-ns` names a nameservice. */
export function batonCmdOnOne(subcommand: string, args = ''): BuiltCommand {
  return clusterCmd({ program: 'baton', subcommand, selection: 'required-ns', args })
}

/** Builds a command of `hdfs` that acts on the default file system unless `-fs` names another. */
export function hdfsCmd(subcommand: string, args: string): BuiltCommand {
  return clusterCmd({ program: 'hdfs', subcommand, selection: 'uri', args })
}

/** Builds a command of Baton that always names its nameservice. */
export function batonCmdAt(nameservice: string, subcommand: string, args: string): BuiltCommand {
  const all = `-ns ${nameservice} ${args}`
  return clusterCmd({ program: 'baton', subcommand, selection: 'none', args: all })
}

/** Builds a command of `hdfs` that always names its nameservice, or the address of one NameNode. */
export function hdfsCmdAt(authority: string, subcommand: string, args = ''): BuiltCommand {
  const all = `-fs hdfs://${authority} ${args}`.trimEnd()
  return clusterCmd({ program: 'hdfs', subcommand, selection: 'none', args: all })
}

/** Builds a command of Baton's or Hadoop's controller, which has no option for its nameservice. */
export function zkfcCmd(program: 'baton' | 'hdfs', args: string): BuiltCommand {
  return clusterCmd({ program, subcommand: 'zkfc', selection: 'property', args })
}

/** Builds a command that needs nothing of the cluster but its HDFS account. */
export function hdfsAccountCmd(args: string): BuiltCommand {
  return clusterCmd({ program: 'other', subcommand: '', selection: 'none', args, account: 'hdfs' })
}

export function withSudo(account: 'root' | 'hdfs' | 'user', built: BuiltCommand): BuiltCommand {
  return mapBuilt(built, command => clusterCmd({ ...command, account })) as BuiltCommand
}

export function launchedBy(launcher: string, built: BuiltCommand): BuiltCommand {
  return mapBuilt(built, command => clusterCmd({ ...command, launcher })) as BuiltCommand
}

export function inBackticks(built: BuiltCommand): BuiltCommand {
  return mapBuilt(built, command => clusterCmd({ ...command, isQuoted: true })) as BuiltCommand
}

/** Spells out each built command in `text`. The result has no descriptions, so it is final. */
export function renderCommands(
  text: string,
  optionsFor: (command: ClusterCommand) => ReaderOptions,
): string {
  return mapBuilt(text, command => cmd`${spell(command, optionsFor(command))}`)
}

function spell(
  { program, subcommand, args = '', account = 'reader', launcher = '', isQuoted }: ClusterCommand,
  { hdfsAccount = 'hdfs', beforeSubcommand = [], afterSubcommand = [] }: ReaderOptions = {},
): string {
  const sudo = { reader: '', root: 'sudo', hdfs: `sudo -u ${hdfsAccount}`, user: 'sudo -u USER' }
  const name = program === 'other' ? '' : program
  const words = [
    launcher,
    sudo[account],
    name,
    ...beforeSubcommand,
    subcommand,
    ...afterSubcommand,
    args,
  ]
  const line = words.filter(word => word !== '').join(' ')
  return isQuoted ? `\`${line}\`` : line
}

function mapBuilt(text: string, change: (command: ClusterCommand) => string): string {
  return mapCommands(text, (shortForm, description) => {
    const command = readCommand(shortForm, description)
    return command === undefined ? cmd`${shortForm}` : change(command)
  })
}

/** The description has no free text: the launcher and the arguments are the ends of the short form. */
function readCommand(
  shortForm: string,
  description: readonly string[],
): ClusterCommand | undefined {
  const program = PROGRAMS.find(one => one === description[0])
  const subcommand = description[1] ?? ''
  const selection = SELECTIONS.find(one => one === description[2])
  const account = ACCOUNTS.find(one => one === description[3])
  const isQuoted = description[5] === 'quoted'
  if (program === undefined || selection === undefined || account === undefined) return undefined
  const line = isQuoted ? shortForm.slice(1, -1) : shortForm
  const launcher = line.slice(0, Number(description[4]))
  const head = { launcher, account, program, subcommand, selection }
  return { ...head, args: line.slice(`${spell(head)} `.length), isQuoted }
}
