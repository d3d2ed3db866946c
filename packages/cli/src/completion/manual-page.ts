/** Generates the page for `man baton` in man(7) format, from the declarations of the commands. */
import { BUILD, unmarked } from '@baton/runtime'
import { DEPLOY_DIRECTORY } from '../shared/about.ts'
import type { BatonCommand } from '../shared/command-line/baton-command.ts'
import { optionTerm, visibleOptions } from '../shared/command-line/help-format.ts'

type Row = readonly [term: string, text?: string]

export function manualPage(program: BatonCommand): string {
  const date = (BUILD.commitDate ?? '').slice(0, 'YYYY-MM-DD'.length)
  const subject = program.description().replace(/^./, first => first.toLowerCase())
  return [
    `.TH BATON 1 "${date}" "baton ${BUILD.version}" "Baton"`,
    '.SH NAME',
    `baton \\- ${escape(subject.replace(/\.$/, ''))}`,
    '.SH SYNOPSIS',
    ...usage(program),
    '.SH DESCRIPTION',
    ...details(program),
    '.SH COMMANDS',
    ...program.commands.flatMap(section),
    '',
  ].join('\n')
}

function section(command: BatonCommand): readonly string[] {
  return [
    `.SS ${command.fullName}`,
    ...usage(command),
    ...paragraphs(command.description()),
    ...details(command),
    ...command.commands.filter(subcommand => subcommand.hasOwnHelp).flatMap(section),
  ]
}

function usage(command: BatonCommand): readonly string[] {
  return paragraphs(`${command.fullName} ${command.usage()}`.replaceAll(/\n +(?=baton)/g, '\n\n'))
}

function details(command: BatonCommand): readonly string[] {
  const { examples, notes, exitCodes } = command.documentation
  const help = command.createHelp()
  const args = help
    .visibleArguments(command)
    .map((one): Row => [one.name(), help.argumentDescription(one)])
  const options = visibleOptions(command).map((one): Row => [
    optionTerm(one),
    help.optionDescription(one),
  ])
  const subcommands = command.commands.map((one): Row => [
    one.name(),
    help.subcommandDescription(one),
  ])
  return [
    ...list('Arguments:', args),
    ...list('Options:', options),
    ...list('Commands:', subcommands),
    ...list('Examples:', examples),
    // The page is generated on the build machine, whose paths mean nothing to the reader.
    ...paragraphs(notes.replace(DEPLOY_DIRECTORY, '$(npm root -g)/baton-ha/deploy')),
    ...paragraphs(exitCodes === '' ? '' : `Exit code: ${exitCodes}`),
  ]
}

function list(title: string, rows: readonly Row[]): readonly string[] {
  if (rows.length === 0) return []
  const items = rows.flatMap(([term, text = '']) => [
    '.TP',
    `\\fB${escape(term)}\\fR`,
    ...lines(text),
  ])
  return ['.PP', title, ...items]
}

function paragraphs(text: string): readonly string[] {
  return text === '' ? [] : text.split('\n\n').flatMap(paragraph => ['.PP', ...lines(paragraph)])
}

function lines(text: string): readonly string[] {
  return text.split('\n').map(line => escape(line.trim()))
}

/**
 * Escapes a line of text for roff, the markup language of manual pages. Roff would read a line that
 * starts with a dot or a quote as a formatting command.
 */
function escape(line: string): string {
  // A mark whose description has been escaped could not be removed any more.
  return unmarked(line)
    .replaceAll('\\', '\\e')
    .replaceAll('-', '\\-')
    .replace(/^(?=[.'])/, '\\&')
}
