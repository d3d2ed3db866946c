/**
 * Carries the first NameNode's JVM flags and variables to the NameNodes that systemd starts. They
 * may come from hadoop-env.sh, from a unit or from somebody's shell, so the running process counts.
 * Everything is carried, apart from the exceptions in this file.
 */
import { findLogin } from '@baton/host/access/accounts'
import {
  ATTACH_FLAG,
  byName,
  isAgent,
  isCollector,
  lackedFlags,
  nameOf,
} from '@baton/host/daemons/flags'
import type { Jvm } from '@baton/host/daemons/flags'
import { tryScript } from '@baton/host/daemons/try-script'
import { isSessionVariable } from '../../operations/attributes.ts'
import { withTrialDirectory } from '../../operations/trial-directory.ts'
import type { Variables } from './machine.ts'
import {
  ENV_FILE,
  evaluateAssignments,
  flagsVariableOf,
  keysOf,
  linesFile,
  scriptOf,
} from './site.ts'
import { textFile, withScriptLines } from './site.ts'
import type { FileContent, Files, Site } from './site.ts'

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
  /^(?:HOME|USER|LOGNAME|SHELL|PATH)$/,
  // These describe the installation of a host, or Hadoop's scripts turn them into flags.
  /^(?:CLASSPATH|JAVA_HOME|\w+_OPTS|HADOOP_HEAPSIZE\w*)$/,
  /^(?:HADOOP|HDFS|YARN|MAPRED)_(?:\w+_)?(?:HOME|PREFIX|DIR|PROCESSED|LOGGER|LOGFILE|IDENT_STRING|OS_TYPE|USER|SLAVES|WORKERS|NAMES)$/,
]

/** Hadoop's scripts set these values by themselves. */
const DEFAULT_VARIABLES: Variables = { MALLOC_ARENA_MAX: '4' }

/** In the foreground, Hadoop would not write its usual log files without these variables. */
export const UNIT_LOGGERS = { HADOOP_ROOT_LOGGER: 'INFO,RFA', HADOOP_SECURITY_LOGGER: 'INFO,RFAS' }
export const UNIT_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'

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
  [[ $baton_flag != -Xm* && $baton_flag != -XX:-* && " \${HADOOP_OPTS-} $HDFS_NAMENODE_OPTS " == *" $baton_flag "* ]] ||
    [[ $baton_flag =~ ^-(java)?agent && " \${HADOOP_OPTS-} $HDFS_NAMENODE_OPTS" == *" \${baton_flag%%=*}"* ]] ||
    export HDFS_NAMENODE_OPTS="$HDFS_NAMENODE_OPTS $baton_flag"
done
`

export function isDerivedFlag(flag: string): boolean {
  return DERIVED_FLAG.test(flag)
}

/** Returns the files for a trial in `copy`, where hadoop-env.sh reads a copy of `PRIVATE_FILE`. */
export function trialFiles(files: Files, variables: FileContent, copy: string): Files {
  const script = files.get(ENV_FILE)
  if (script === undefined) return files
  const name = '.baton-namenode.env'
  const text = Buffer.from(script.bytes)
    .toString('latin1')
    .replaceAll(PRIVATE_FILE, `${copy}/${name}`)
  return new Map([
    ...files,
    [name, variables],
    [ENV_FILE, { ...script, bytes: Buffer.from(text, 'latin1') }],
  ])
}

/** Returns the NameNode that this host's scripts would start with these inherited variables. */
type Start = (inherited: Variables) => Promise<Jvm>

/**
 * Calls `use` with a function that runs Hadoop's script over the site's files. If that is impossible,
 * as without Hadoop or without root, the function guesses, and the steps verify the result.
 */
async function withHadoopScript<T>(site: Site, use: (start: Start) => Promise<T>): Promise<T> {
  const { host } = site.machine
  const { hdfs, hadoopHome, javaHome, confDirectory: directory } = site.installation
  const guess = (inherited: Variables): Jvm => ({
    flags: [...guessedFlags(site).values()],
    env: evaluateAssignments(site.installation, scriptOf(site), inherited),
  })
  const account = await findLogin(host, site.installation.account)
  if (!account || (await host.run(['true'], { as: account })).code !== 0)
    return use(async inherited => guess(inherited))
  const files = (copy: string) => trialFiles(site.files, textFile(''), copy)
  return withTrialDirectory(host, { directory, files, account }, copy =>
    use(async inherited => {
      const login = { PATH: UNIT_PATH, USER: account.name, HOME: account.home, JAVA_HOME: javaHome }
      const variables = {
        ...login,
        ...UNIT_LOGGERS,
        HADOOP_HOME: hadoopHome,
        ...inherited,
        HADOOP_CONF_DIR: copy,
      }
      const tried = await tryScript(host, { hdfs, kind: 'namenode', account, variables })
      return tried.ok
        ? (JSON.parse(JSON.stringify(tried.value).replaceAll(copy, directory)) as Jvm)
        : guess(inherited)
    }),
  )
}

/** Guesses a NameNode's flags from the plain assignments in this host's hadoop-env.sh. */
function guessedFlags(site: Site): ReadonlyMap<string, string> {
  const { isHadoop2 } = site.installation
  const env = evaluateAssignments(site.installation, scriptOf(site))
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
  const flags = [...(isOfProcess ? byName(running.flags) : guessedFlags(site))]
    .filter(([, flag]) => !DERIVED_FLAG.test(flag))
    .filter(isKnown)
  const variables = Object.entries(
    isOfProcess ? running.env : evaluateAssignments(site.installation, scriptOf(site)),
  )
    .filter(
      ([name, value]) =>
        value &&
        !isSessionVariable(name) &&
        !UNCARRIED_VARIABLES.some(pattern => pattern.test(name)),
    )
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
    HADOOP_LOGFILE: valueOf('-Dhadoop.log.file')?.replace(`-${machine.host.name}.log`, '-%H.log'),
    HADOOP_ROOT_LOGGER: valueOf(ROOT_LOGGER),
    HADOOP_SECURITY_LOGGER: valueOf('-Dhadoop.security.logger'),
    HADOOP_IDENT_STRING: valueOf('-Dhadoop.id.str'),
    HADOOP_PID_DIR: running?.env['HADOOP_PID_DIR'],
  }
  return Object.entries(variables).flatMap(([name, value]) => (value ? [`${name}=${value}`] : []))
}

interface CarriedEnvironment {
  readonly site: Site
  /** The content of `PRIVATE_FILE`. */
  readonly variablesFile: FileContent
  /** The same with the heap, for the tools that load the namespace outside the unit. */
  readonly toolsFile: FileContent
  /** These lists have only names, because a value may be secret. */
  readonly added: readonly string[]
  readonly different: readonly string[]
}

/** Adds what this host's scripts lack. The other daemons of the host are not affected. */
export function carryEnvironment(
  site: Site,
  first: Environment,
  isStandby: boolean,
): Promise<CarriedEnvironment> {
  return withHadoopScript(site, start => carryFlagsAndVariables(site, { first, isStandby, start }))
}

/** Returns the names of the flags that a NameNode would get, although the first one lacks them. */
function findExtraFlags({ flags }: Jvm, first: Environment): readonly string[] {
  const wanted = byName(first.flags)
  const found = lackedFlags(flags, first.flags).filter(
    flag => !isDerivedFlag(flag) && flag !== ATTACH_FLAG,
  )
  return found.map(nameOf).filter(name => !wanted.has(name) && name !== ROOT_LOGGER)
}

async function carryFlagsAndVariables(
  site: Site,
  {
    first,
    isStandby,
    start,
  }: { readonly first: Environment; readonly isStandby: boolean; readonly start: Start },
): Promise<CarriedEnvironment> {
  const wanted = byName(first.flags)
  const paths = [...keysOf(site)].filter(([key]) => key.endsWith('.dir')).join()
  const movesStorage = (name: string): boolean =>
    name === '-Dhadoop.tmp.dir' || paths.includes(`\${${name.slice(2)}}`)
  const staysBehind = (name: string): boolean =>
    isStandby && (first.ofFirstHost.includes(name) || movesStorage(name))
  const before = (await start({})).env
  const lacking = Object.entries(first.variables).filter(
    ([name, value]) => (before[name] ?? DEFAULT_VARIABLES[name]) !== value,
  )
  const carried = lacking.filter(([name]) => !staysBehind(name))

  // The first NameNode's shell may have replaced a default of the scripts. A space does that too.
  const rootLogger = wanted.get(ROOT_LOGGER)?.slice(ROOT_LOGGER.length + 1)
  const startWith = async (blanked: readonly string[]) => {
    const variables = new Map([...carried, ...blanked.map(name => [name, ' '] as const)])
    const jvm = await start({
      ...Object.fromEntries(variables),
      ...(rootLogger && { HADOOP_ROOT_LOGGER: rootLogger }),
    })
    return { variables, jvm, surplus: findExtraFlags(jvm, first) }
  }
  let best = await startWith([])
  const ownVariable = flagsVariableOf(site)
  for (const blanked of [[ownVariable], ['HADOOP_OPTS'], [ownVariable, 'HADOOP_OPTS']]) {
    if (best.surplus.length === 0 || !first.isOfProcess) break
    const next = await startWith(blanked)
    if (next.surplus.length < best.surplus.length) best = next
  }
  const { variables, jvm, surplus } = best
  const own = byName(jvm.flags)

  // The unit sets the root logger, unless hadoop-env.sh overrides that.
  const missing = [...byName(lackedFlags(first.flags, jvm.flags))].filter(
    ([name]) => name !== ROOT_LOGGER || own.has(name),
  )
  // A second flag would not override an agent, but load it again.
  const keepsOwn = (name: string): boolean =>
    needsShell(own.get(name)) || (own.has(name) && isAgent(name))
  const flags = new Map(missing.filter(([name]) => !staysBehind(name) && !keepsOwn(name)))
  // Java does not start with two collectors.
  for (const name of first.flags.some(isCollector) ? surplus : []) {
    if (isCollector(own.get(name) ?? '')) flags.set(name, name.replace(':', ':-'))
  }
  const applies = (name: string, value = ''): boolean =>
    jvm.env[name]?.includes(value) || !jvm.env[name] || needsShell(jvm.env[name])
  const added = [
    ...flags.keys(),
    ...[...variables].filter(([name, value]) => applies(name, value)).map(([name]) => name),
  ]
  if (flags.size > 0) variables.set(FLAGS_VARIABLE, [...flags.values()].join(' '))
  const heap = flags.get('-Xmx')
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
    different: [...[...missing, ...lacking].map(([name]) => name), ...surplus].filter(
      name => !added.includes(name) && name !== nameOf(ATTACH_FLAG),
    ),
  }
}

function variablesFile(variables: readonly (readonly [string, string | undefined])[]): FileContent {
  return linesFile(
    variables.map(([name, value = '']) => `export ${name}="${value.replace(/["\\$`]/g, '\\$&')}"`),
    0o600,
  )
}
