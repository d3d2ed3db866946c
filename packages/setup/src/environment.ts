/**
 * Carries the first NameNode's JVM flags and variables to the NameNodes that systemd starts. They
 * may come from hadoop-env.sh, from a unit or from somebody's shell, so the running process counts.
 * Everything is carried, apart from the exceptions in this file.
 */
import type { Variables } from './machine.ts'
import { ENV_FILE, evaluate, keysOf, linesFile, scriptOf, withScriptLines } from './site.ts'
import type { FileContent, Site } from './site.ts'

export interface Environment {
  readonly flags: readonly string[]
  readonly variables: Variables
  /** The names of the flags and variables whose values name the first host. */
  readonly ofFirstHost: readonly string[]
  /** False if the values come only from the plain assignments in hadoop-env.sh. */
  readonly isOfProcess: boolean
}

/** Hadoop's scripts derive these flags from the paths and names of each host. */
const DERIVED_FLAG =
  /^-(?:Dproc_|Dyarn\.|Dhadoop\.(?:log\.|home\.dir|id\.str)|Djava\.library\.path=[^:]*\/lib\/native$|cp$|classpath$)/

const UNCARRIED_VARIABLES = [
  // A login sets these.
  /^(?:_|HOME|USER|LOGNAME|SHELL|SHLVL|PATH|(?:OLD)?PWD|MAIL|HOSTNAME|DISPLAY|EDITOR|PAGER|STY|KRB5CCNAME|PS\d)$/,
  /^(?:SSH_|XDG_|SUDO_|DBUS_|LS_|LESS|HIST|MOTD_|TMUX|(?:COLOR)?TERM|BASH|SELINUX_|which_)|\W/,
  // systemd sets these.
  /^(?:INVOCATION_ID|JOURNAL_STREAM|NOTIFY_SOCKET|PIDFILE|SYSTEMD_\w+|MEMORY_PRESSURE_\w+|[A-Z]+_DIRECTORY)$/,
  // These describe the installation of a host, or Hadoop's scripts turn them into flags.
  /^(?:CLASSPATH|JAVA_HOME|\w+_OPTS|HADOOP_HEAPSIZE\w*)$/,
  /^(?:HADOOP|HDFS|YARN|MAPRED)_(?:\w+_)?(?:HOME|PREFIX|DIR|PROCESSED|LOGGER|LOGFILE|IDENT_STRING|OS_TYPE|USER|SLAVES|WORKERS|NAMES)$/,
]

/** Hadoop's scripts set these values by themselves. */
const DEFAULT_VARIABLES: Variables = { MALLOC_ARENA_MAX: '4' }

const ROOT_LOGGER = '-Dhadoop.root.logger'

/** Any flag or variable may be secret, so they are in a file that only the NameNode's account reads. */
export const PRIVATE_FILE = '/etc/baton/namenode.env'
const FLAGS_VARIABLE = 'BATON_NAMENODE_OPTS'

/**
 * A unit cannot pass the variables, because `su -` in an init script drops them. These lines come
 * first, as the script may use the variables. Root must not run a file of another user, hence `-O`.
 * Hadoop 2 has the command in its arguments, and Hadoop 3 in HADOOP_USER_PARAMS.
 */
const FIRST_LINES = `# Added by baton init: a NameNode gets the variables that the first NameNode ran with.
# Before you change a JVM flag of the NameNode here, see whether ${PRIVATE_FILE} overrides it.
if [[ -O ${PRIVATE_FILE} ]] && [[ " $* \${HADOOP_USER_PARAMS[*]-} " == *" namenode "* ]]; then
  . ${PRIVATE_FILE}
fi

`

/**
 * A unit may set a flag too, and an agent that is loaded twice can end the JVM. The heap must come
 * last, but never lowers the script's own: the operator may have raised that, together with -Xms.
 */
const LAST_LINES = `
# Added by baton init: the flags in ${PRIVATE_FILE} override the rest of ${ENV_FILE},
# except for a larger -Xmx in HDFS_NAMENODE_OPTS.
for baton_flag in \${${FLAGS_VARIABLE}-}; do
  [[ "$baton_flag $HDFS_NAMENODE_OPTS" =~ ^-Xmx([0-9]+[kmgtKMGT]?).*-Xmx([0-9]+[kmgtKMGT]?) ]] &&
    (($(numfmt --from=iec "\${BASH_REMATCH[1]^^}") < $(numfmt --from=iec "\${BASH_REMATCH[2]^^}"))) && continue
  [[ $baton_flag != -Xm* && " \${HADOOP_OPTS-} $HDFS_NAMENODE_OPTS " == *" $baton_flag "* ]] ||
    [[ $baton_flag =~ ^-(java)?agent && " \${HADOOP_OPTS-} $HDFS_NAMENODE_OPTS" == *" \${baton_flag%%=*}"* ]] ||
    export HDFS_NAMENODE_OPTS="$HDFS_NAMENODE_OPTS $baton_flag"
done
`

/** Returns the part of a flag that a later flag must repeat to override it. */
function nameOf(flag: string): string {
  const [name = flag] = /^-X(?:m[xsn]|ss|loggc)|^-(?:D|XX:|javaagent|agent)[^=]*/.exec(flag) ?? []
  return name.replace(/^-XX:[+-]/, '-XX:')
}

function byName(words: readonly string[]): ReadonlyMap<string, string> {
  // An option such as --add-opens may have its value in the next word.
  const flags = words
    .join(' ')
    .replace(/(?<!\S)(--[\w-]+)\s+(?=\w)/g, '$1=')
    .match(/(?<!\S)[-@]\S+/g)
  return new Map(flags?.map(flag => [nameOf(flag), flag]))
}

/** Returns the flags that Hadoop's scripts give to a NameNode with this host's hadoop-env.sh. */
function scriptedFlags(site: Site): ReadonlyMap<string, string> {
  const { isHadoop2 } = site.installation
  const env = evaluate(site.installation, scriptOf(site))
  const size = (flag: string, value = ''): string => value && flag + value.replace(/\d$/, '$&m')
  return byName([
    isHadoop2 ? '-Xmx1000m -Djava.net.preferIPv4Stack=true' : '',
    '-Dhadoop.policy.file=hadoop-policy.xml -Dhadoop.security.logger=INFO,RFAS',
    // In Hadoop 2, only a line in hadoop-env.sh turns this variable into a flag.
    isHadoop2 ? '' : `-Dhdfs.audit.logger=${env['HDFS_AUDIT_LOGGER'] || 'INFO,NullAppender'}`,
    env['HADOOP_ROOT_LOGGER'] ? `${ROOT_LOGGER}=${env['HADOOP_ROOT_LOGGER']}` : '',
    size('-Xmx', env['HADOOP_HEAPSIZE_MAX'] || env['HADOOP_HEAPSIZE']),
    size('-Xms', env['HADOOP_HEAPSIZE_MIN']),
    env['HADOOP_OPTS'] ?? '',
    env['HADOOP_NAMENODE_OPTS'] ?? env['HDFS_NAMENODE_OPTS'] ?? '',
  ])
}

/** True for a value from hadoop-env.sh that only a shell can compute, such as one with the date. */
function needsShell(value = ''): boolean {
  return /[$`]/.test(value)
}

/** Reads the environment of the first NameNode, whose host has these names and addresses. */
export function readEnvironment(site: Site, hostNames: readonly string[]): Environment {
  const { running } = site.installation
  const isOfProcess = running !== undefined && Object.keys(running.env).length > 0
  const isKnown = ([, value]: readonly [string, string | undefined]): boolean =>
    isOfProcess || !needsShell(value)
  const flags = [...(isOfProcess ? byName(running.flags) : scriptedFlags(site))]
    .filter(([, flag]) => !DERIVED_FLAG.test(flag))
    .filter(isKnown)
  const variables = Object.entries(
    isOfProcess ? running.env : evaluate(site.installation, scriptOf(site)),
  )
    .filter(([name, value]) => value && !UNCARRIED_VARIABLES.some(pattern => pattern.test(name)))
    .filter(isKnown)
  const ofFirstHost = [...flags, ...variables]
    .filter(([, value]) =>
      value
        ?.toLowerCase()
        .split(/[=:,]/)
        .some(word => hostNames.includes(word)),
    )
    .map(([name]) => name)
  return {
    flags: flags.map(([, flag]) => flag),
    variables: Object.fromEntries(variables),
    ofFirstHost,
    isOfProcess,
  }
}

/** Returns the variables with which a new unit continues the log of the running NameNode. */
export function logVariables({ installation: { running }, machine }: Site): readonly string[] {
  const flags = byName(running?.flags ?? [])
  const valueOf = (name: string) => flags.get(name)?.slice(name.length + 1)
  const variables = {
    HADOOP_LOG_DIR: valueOf('-Dhadoop.log.dir'),
    HADOOP_LOGFILE: valueOf('-Dhadoop.log.file')?.replace(`-${machine.hostName}.log`, '-%H.log'),
    HADOOP_ROOT_LOGGER: valueOf(ROOT_LOGGER),
    HADOOP_IDENT_STRING: valueOf('-Dhadoop.id.str'),
    HADOOP_PID_DIR: running?.env['HADOOP_PID_DIR'],
  }
  return Object.entries(variables).flatMap(([name, value]) => (value ? [`${name}=${value}`] : []))
}

interface Carried {
  readonly site: Site
  /** The content of `PRIVATE_FILE`. */
  readonly variablesFile: FileContent
  /** The same with the heap, for the tools that load the namespace outside the unit. */
  readonly toolsFile: FileContent
  /** These lists have only names, because a value may be secret. */
  readonly added: readonly string[]
  readonly different: readonly string[]
}

/** Adds what this host's hadoop-env.sh lacks. The other daemons of the host are not affected. */
export function carryEnvironment(site: Site, first: Environment, isStandby: boolean): Carried {
  const own = scriptedFlags(site)
  const wanted = byName(first.flags)
  const paths = [...keysOf(site)].filter(([key]) => key.endsWith('.dir')).join()
  const movesStorage = (name: string): boolean =>
    name === '-Dhadoop.tmp.dir' || paths.includes(`\${${name.slice(2)}}`)
  const staysBehind = (name: string): boolean =>
    isStandby && (first.ofFirstHost.includes(name) || movesStorage(name))
  // The unit sets the root logger, unless hadoop-env.sh overrides that.
  const missing = [...wanted].filter(
    ([name, flag]) => own.get(name) !== flag && (name !== ROOT_LOGGER || own.has(name)),
  )
  // A second flag would not override an agent, but load it again.
  const keepsOwn = (name: string): boolean =>
    needsShell(own.get(name)) || (own.has(name) && /^-(?:java)?agent/.test(name))
  const flags = new Map(missing.filter(([name]) => !staysBehind(name) && !keepsOwn(name)))

  const before = evaluate(site.installation, scriptOf(site))
  const lacking = Object.entries(first.variables).filter(
    ([name, value]) => (before[name] ?? DEFAULT_VARIABLES[name]) !== value,
  )
  const after = evaluate(site.installation, scriptOf(site), Object.fromEntries(lacking))
  const applies = (name: string, value = ''): boolean =>
    after[name]?.includes(value) || !after[name] || needsShell(after[name])
  const variables = new Map(lacking.filter(([name]) => !staysBehind(name)))
  const added = [
    ...flags.keys(),
    ...[...variables].filter(([name, value]) => applies(name, value)).map(([name]) => name),
  ]
  if (flags.size > 0) variables.set(FLAGS_VARIABLE, [...flags.values()].join(' '))
  const heap = flags.get('-Xmx')
  const surplus = [...own].filter(([name, flag]) => !wanted.has(name) && !DERIVED_FLAG.test(flag))
  return {
    site: variables.size === 0 ? site : withScriptLines(site, LAST_LINES, FIRST_LINES),
    variablesFile: variablesFile([...variables]),
    toolsFile: variablesFile([
      ...variables,
      ...Object.entries(
        heap ? { HADOOP_HEAPSIZE_MAX: heap.slice('-Xmx'.length), HADOOP_OPTS: heap } : {},
      ),
    ]),
    added,
    different: [...missing, ...lacking, ...surplus]
      .map(([name]) => name)
      .filter(name => !added.includes(name) && name !== '-XX:StartAttachListener'),
  }
}

function variablesFile(variables: readonly (readonly [string, string | undefined])[]): FileContent {
  return linesFile(
    variables.map(([name, value = '']) => `export ${name}="${value.replace(/["\\$`]/g, '\\$&')}"`),
    0o600,
  )
}
