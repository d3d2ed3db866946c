/**
 * Makes the commands in advice act on the cluster that the advice is about.
 *
 * Rules and daemons write a command in its short form, such as `baton resume`, because they do not
 * know how the reader finds the cluster. The program that shows the advice adds the nameservice,
 * the configuration and the account. Users' text and quoted logs have no marks, and stay as they are.
 */
import { mapCommands, shellWord } from '@baton/runtime'
import type { Configuration } from './configuration.ts'
import { markSentAdvice } from './sent-advice.ts'

/** Adds the necessary options to each marked command. A second call changes nothing. */
export type CompleteCommands = (text: string) => string

/**
 * The commands that act on a cluster, by the option that selects a nameservice. Commands that start
 * a daemon or change its directories are not listed: they must use the files of the daemon's host.
 */
const COMMANDS = {
  '-ns ':
    'status|check|switchover|pause|resume|retry|history|explain|haadmin|client-config|console|fence test|journal (?:ls|verify|compare|tail|recover)',
  // An advised drill names its nameservice itself, and ok-to-stop judges all of them.
  '': 'drill|ok-to-stop',
  '-D dfs.nameservice.id=': 'zkfc(?= (?:-D \\S+ )?-formatZK)',
  '-fs hdfs://': 'dfsadmin|dfs(?= -)|fsck(?= (?:-conf \\S+ )?(?:-fs \\S+ )?/)',
}
const PATTERNS = Object.entries(COMMANDS).map(([option, names]) => ({
  option,
  pattern: new RegExp(`(sudo -u \\S+ )?(?<![\\w/-])(baton|hdfs) (${names})(?![\\w-])`, 'g'),
}))

/** These commands refuse to run in a federation unless they know their nameservice. */
const NEEDS_ONE = /^(?:switchover|pause|resume|retry|haadmin|client-config|fence test)$/

/**
 * `nameservice` is undefined if the advice is about all nameservices, or about an unknown one. A
 * command that needs one then gets a placeholder.
 */
export function commandCompleter(
  conf: Configuration,
  nameservice: string | undefined,
): CompleteCommands {
  const { directory, file, isFromEnvironment, account = 'hdfs' } = conf.origin
  const complete = (text: string, { option, pattern }: (typeof PATTERNS)[number]): string =>
    text.replace(pattern, (all, sudo: string | undefined, program, command, at: number) => {
      // sudo removes HADOOP_CONF_DIR from the environment.
      const isInherited = isFromEnvironment && sudo === undefined
      const named = isInherited ? undefined : directory
      const rest = text.slice(at + all.length)
      const add = (flag: string, value: string | undefined): string =>
        value === undefined || rest.startsWith(` ${flag}`) ? '' : ` ${flag}${shellWord(value)}`
      const chosen = nameservice ?? (NEEDS_ONE.test(command) ? placeholderIn(conf) : undefined)
      const selection =
        option === '' || isImplied(conf, nameservice, program) ? '' : add(option, chosen)
      if (program === 'baton')
        return `${sudo ?? ''}baton${add('--conf ', file ?? named)} ${command}${selection}`
      if (rest.startsWith(' -conf ')) return all
      return `${sudo ?? ''}hdfs${add('--config ', named)} ${command}${add('-conf ', file)}${selection}`
    })
  return text =>
    mapCommands(markSentAdvice(text), command =>
      PATTERNS.reduce(complete, command.replaceAll('sudo -u hdfs ', `sudo -u ${account} `)),
    )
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
