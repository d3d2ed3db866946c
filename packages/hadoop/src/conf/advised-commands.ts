/**
 * Makes the commands in advice act on the cluster that the advice is about.
 *
 * The program that shows the advice renders each built command with the nameservice, the configuration
 * and the account. Users' text and quoted logs have no built commands, and stay as they are.
 */
import { shellWord } from '@baton/runtime'
import { renderCommands, type ClusterCommand, type ReaderOptions } from './cluster-commands.ts'
import type { Configuration } from './configuration.ts'
import { markSentAdvice } from './sent-advice.ts'

/** Renders each built command with the options that it needs. A second call changes nothing. */
export type CompleteCommands = (text: string) => string

const SELECTING_FLAGS = {
  ns: '-ns ',
  'required-ns': '-ns ',
  property: '-D dfs.nameservice.id=',
  uri: '-fs hdfs://',
}

/**
 * `nameservice` is undefined if the advice is about all nameservices, or about an unknown one. A
 * command that needs one then gets a placeholder.
 */
export function commandCompleter(
  conf: Configuration,
  nameservice: string | undefined,
): CompleteCommands {
  return text => renderCommands(markSentAdvice(text), one => optionsFor(one, conf, nameservice))
}

function optionsFor(
  command: ClusterCommand,
  conf: Configuration,
  nameservice: string | undefined,
): ReaderOptions {
  const { directory, file, isFromEnvironment, account: hdfsAccount = 'hdfs' } = conf.origin
  if (command.program === 'other') return { hdfsAccount }
  // sudo removes HADOOP_CONF_DIR from the environment.
  const changesUser = (command.account ?? 'reader') !== 'reader'
  const named = isFromEnvironment && !changesUser ? undefined : directory
  const selecting = selectNameservice(command, conf, nameservice)
  if (command.program === 'baton') {
    const beforeSubcommand = option('--conf ', file ?? named)
    return { hdfsAccount, beforeSubcommand, afterSubcommand: selecting }
  }
  const afterSubcommand = [...option('-conf ', file), ...selecting]
  return { hdfsAccount, beforeSubcommand: option('--config ', named), afterSubcommand }
}

function selectNameservice(
  { program, selection }: ClusterCommand,
  conf: Configuration,
  nameservice: string | undefined,
): readonly string[] {
  if (selection === 'none' || isImplied(conf, nameservice, program)) return []
  const placeholder = selection === 'required-ns' ? placeholderIn(conf) : undefined
  return option(SELECTING_FLAGS[selection], nameservice ?? placeholder)
}

function option(flag: string, value: string | undefined): readonly string[] {
  return value === undefined ? [] : [flag + shellWord(value)]
}

function placeholderIn(conf: Configuration): string | undefined {
  const hasSeveral = (key: string): boolean | undefined => conf.getRaw(key)?.includes(',')
  const isFederated = hasSeveral('dfs.internal.nameservices') ?? hasSeveral('dfs.nameservices')
  return isFederated ? 'NAMESERVICE' : undefined
}

/** Returns true if `program` finds this nameservice in the site files without an option. */
function isImplied(conf: Configuration, nameservice: string | undefined, program: string): boolean {
  const isOnly = (key: string, ...values: readonly string[]): boolean =>
    conf.sourceOf(key) !== '-D' && values.includes(conf.getRaw(key)?.trim() ?? '')
  const uri = `hdfs://${nameservice}`
  return (
    isOnly('dfs.nameservices', nameservice ?? '') &&
    (program === 'baton' || isOnly('fs.defaultFS', uri, `${uri}/`))
  )
}

/** Returns a copy of `record` with complete commands in those of `fields` that it has. */
export function completeFields<Field extends string, T extends Partial<Record<Field, string>>>(
  complete: CompleteCommands,
  record: T,
  fields: readonly Field[],
): T {
  const completed = fields.flatMap(field => {
    const text = record[field]
    return text === undefined ? [] : [[field, complete(text)]]
  })
  return { ...record, ...Object.fromEntries(completed) }
}
