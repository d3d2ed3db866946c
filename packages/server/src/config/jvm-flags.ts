/**
 * The system properties that ZooKeeper's JVM would get from `zkServer.sh` (ZooKeeper 3.9
 * `zkServer.sh`, `zkEnv.sh`) or from Debian's init script. Many settings exist only as such flags.
 *
 * The flags come from environment variables, which shell scripts beside zoo.cfg may change. Scripts
 * that contain only assignments are evaluated here. Any other script needs bash. Only the server
 * runs bash: a command that inspects a configuration must not execute anything in it.
 */
import type { Exec } from '@baton/runtime'
import { runFlagFiles } from './run-flag-files.ts'
import { applyAssignments, type Variables } from './shell-assignments.ts'

export const DEBIAN_FILE = 'environment'

/** The shell scripts beside zoo.cfg that may set JVM flags, in the order in which they run. */
export const FLAG_FILES: readonly string[] = [DEBIAN_FILE, 'zookeeper-env.sh', 'java.env']

/**
 * The environment variables from which the JVM itself reads flags. A script's assignment to one of
 * them has an effect only if the variable is exported.
 */
const JVM_VARIABLES = ['JAVA_TOOL_OPTIONS', 'JDK_JAVA_OPTIONS', '_JAVA_OPTIONS']

export interface FlagSources {
  /** The absolute path of the directory of zoo.cfg. */
  readonly directory: string
  /** The name of zoo.cfg in that directory. */
  readonly configName: string
  /** The text of each of the `FLAG_FILES` that exists, by name and in their order. */
  readonly scripts: ReadonlyMap<string, string>
  readonly environment: Variables
  /** Runs bash. If this is undefined, only the plain assignments in the scripts are applied. */
  readonly exec?: Exec | undefined
}

export interface JvmFlags {
  /** The name and value of each `-D` flag. A later flag overrides an earlier one. */
  readonly properties: readonly (readonly [string, string])[]
  /**
   * True if `properties` is certainly correct. False if a script could only be evaluated by bash,
   * and bash was not run.
   */
  readonly isExact: boolean
  /** The flag that limits the JVM's heap, such as `-Xmx32g`. */
  readonly heapFlag: string | undefined
  readonly warnings: readonly string[]
}

/**
 * Returns the JVM flags from the environment and the scripts beside zoo.cfg. Throws `ConfigError`
 * with the file and the line if a script cannot be run to its end.
 */
export async function readJvmFlags(sources: FlagSources): Promise<JvmFlags> {
  const { directory, configName, scripts, exec } = sources
  const environment = startEnvironment(sources)
  const variables = { ...environment }
  let needsShell: { readonly file: string; readonly line: number } | undefined
  for (const [name, text] of scripts) {
    variables['ZOOCFGDIR'] = directory
    if (name === 'java.env') variables['ZOOCFG'] = `${directory}/${configName}`
    // A script that sets ZOOCFGDIR can change which java.env is read, so only bash can evaluate it.
    // This rule does not apply to Debian's file `environment`, which always sets ZOOCFGDIR.
    const special = name === DEBIAN_FILE ? JVM_VARIABLES : [...JVM_VARIABLES, 'ZOOCFGDIR']
    const line = applyAssignments(text, variables, special)
    if (line !== undefined) needsShell ??= { file: `${directory}/${name}`, line }
  }
  if (needsShell === undefined) return collectFlags(variables, scripts, [])
  if (exec === undefined) {
    const warning =
      `${needsShell.file} line ${needsShell.line} is not a plain assignment. This command does not run` +
      ' the script, so it may miss JVM flags that the server gets'
    return { ...collectFlags(variables, scripts, [warning]), isExact: false }
  }
  const debianFile = scripts.has(DEBIAN_FILE) ? DEBIAN_FILE : undefined
  const result = await runFlagFiles(exec, {
    directory,
    configName,
    debianFile,
    environment,
    needsShell,
    shellVariables: [
      'JAVA_OPTS',
      'SERVER_JVMFLAGS',
      'JVMFLAGS',
      'ZK_SERVER_HEAP',
      'ZOO_DATADIR_AUTOCREATE_DISABLE',
    ],
    exportedVariables: JVM_VARIABLES,
  })
  return collectFlags(result.variables, scripts, result.warnings)
}

/** Adds the variables that `zkEnv.sh` sets before it reads the scripts. */
function startEnvironment({ directory, environment }: FlagSources): Variables {
  // Guess the `bin` directory: in ZooKeeper's release archive, it is beside the `conf` directory.
  const { ZOOBINDIR = `${directory}/../bin` } = environment
  return { ...environment, ZOOCFGDIR: directory, ZOOBINDIR, ZOOKEEPER_PREFIX: `${ZOOBINDIR}/..` }
}

function collectFlags(
  variables: Variables,
  scripts: FlagSources['scripts'],
  warnings: readonly string[],
): JvmFlags {
  const shellWords = (name: string): string[] => variables[name]?.match(/[^ \t\n]+/g) ?? []
  const flags = [
    ...jvmWords(variables['JAVA_TOOL_OPTIONS']),
    ...jvmWords(variables['JDK_JAVA_OPTIONS']),
    ...(variables['ZOO_DATADIR_AUTOCREATE_DISABLE']
      ? ['-Dzookeeper.datadir.autocreate=false']
      : []),
    ...(scripts.has(DEBIAN_FILE) ? shellWords('JAVA_OPTS') : []),
    ...shellWords('ZK_SERVER_HEAP').map(megabytes => `-Xmx${megabytes}m`),
    ...shellWords('SERVER_JVMFLAGS'),
    ...shellWords('JVMFLAGS'),
    ...jvmWords(variables['_JAVA_OPTIONS']),
  ]
  const properties = flags.flatMap(flag => {
    const [, name, value = ''] = /^-D([^=]+)(?:=(.*))?$/s.exec(flag) ?? []
    return name === undefined ? [] : [[name, value] as const]
  })
  const unread = flags
    .filter(flag => /^(@|-XX:VMOptionsFile=)/.test(flag))
    .map(flag => `JVM flag ${flag}: this file is not read; move its -D flags to SERVER_JVMFLAGS`)
  // As in the JVM, a size overrides a percentage.
  const heapFlag =
    flags.findLast(flag => /^(-Xmx|-XX:MaxHeapSize=)/.test(flag)) ??
    flags.findLast(flag => flag.startsWith('-XX:MaxRAMPercentage='))
  return { properties, heapFlag, isExact: true, warnings: [...warnings, ...unread] }
}

/** Splits options as the JVM does, which honors quotes, unlike the shell's word splitting. */
function jvmWords(options = ''): string[] {
  const words = options.match(/(?:"[^"]*"|'[^']*'|[^\s"'])+/g) ?? []
  return words.map(word => word.replace(/"([^"]*)"|'([^']*)'/g, '$1$2'))
}
