/** Turns the flags and variables of a Java daemon into the settings of Baton's daemon. */
import {
  genericOptionsOf,
  propertyOf,
  wildcardPortsOf,
  type Daemon,
} from '@baton/host/daemons/daemons'
import type { Variables } from '@baton/host/access/host-reader'
import { mayBeSecret } from '@baton/host/secrets/may-be-secret'
import { followLinks } from '../operations/account-files.ts'
import { isSessionVariable } from '../operations/attributes.ts'
import type { Host } from '../operations/host.ts'
import type { Identity, Trial } from './cluster.ts'
import { NOUNS, type Part, type Refusal } from './parts.ts'

/** Baton's units find `baton` and `node` here. The daemon's own folders are added. */
const UNIT_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'

/** systemd, a shell or Baton's units set these variables anew for each start. */
const PER_START_VARIABLES = [
  /^(?:_|SHLVL|(?:SHELL|BASH)OPTS|(?:OLD)?PWD|INVOCATION_ID|JOURNAL_STREAM|NOTIFY_SOCKET|PIDFILE|MAINPID)$/,
  /^(?:RUNTIME|STATE|CACHE|LOGS|CONFIGURATION|CREDENTIALS)_DIRECTORY$/,
  /^(?:SYSTEMD_EXEC_PID$|LISTEN_(?:FDS|FDNAMES|PID)$|WATCHDOG_(?:PID|USEC)$|MEMORY_PRESSURE_)|\W/,
  /^(?:MALLOC_ARENA_MAX|UV_THREADPOOL_SIZE|BATON_READY_FILE|BATON_UNITS)$/,
  // A script that runs hdfs must read hadoop-env.sh again, and HADOOP_OPTS gets the daemon's flags.
  /^(?:\w+_ENV_PROCESSED|(?:HADOOP|HDFS)_(?:ZKFC|JOURNALNODE)_OPTS)$/,
]

/** These variables would change Baton's own process, so not even a fencing script gets them. */
const WITHHELD_VARIABLES = ['NODE_OPTIONS', 'LD_PRELOAD']

/** Only a controller runs the operator's programs, so the other parts need none of these. */
const FENCING_SCRIPT_VARIABLE =
  /^(?:HOME|USER|LOGNAME|SHELL|CLASSPATH|LD_LIBRARY_PATH|\w*JVMFLAGS|\w+_(?:OPTS|PROCESSED|LOGGER|LOGFILE))$/

/** deploy/ansible/roles/baton/files/jvm-settings.sh has this pattern and the next one too. */
const UNCARRIED_FLAG =
  /^-D(?:proc_|yarn\.|com\.sun\.management|java\.library\.path|log4j|logback|[\w.]*\.logger=|(?:hadoop|zookeeper)\.(?:log\.|home\.dir|id\.str|jmx\.))/

/** These flags restrict a JVM, and nothing in Baton takes their place. */
const PROTECTIONS =
  /^-D(java\.security\.(?:manager(?!=(?:dis)?allow)|properties|krb5\.(?:realm|kdc))|jdk\.tls\.(?:server|client)\.(?:protocols|cipherSuites)|https\.(?:protocols|cipherSuites)|javax\.net\.ssl\.keyStore)(?:=.|$)/

const MONITORING = /^-(?:javaagent|agentlib|agentpath|Dcom\.sun\.management\.jmxremote\.port=)/

export async function identityOf(host: Host, part: Part, daemon: Daemon): Promise<Identity> {
  const { user, conf, process } = daemon
  const { uid, gid, cwd } = process
  const krb5File = propertyOf(daemon, 'java.security.krb5.conf')
  const env = {
    ...(await carriedVariables(host, part, process)),
    ...(krb5File && { KRB5_CONFIG: krb5File }),
    ...flagVariables(part, daemon),
  }
  const options = part === 'server' ? [] : await optionsOf(host, daemon)
  return hideValues(host, { part, user, account: { uid, gid }, conf, env, cwd, options })
}

/** Returns the variables of a Java daemon that Baton's daemon gets. */
async function carriedVariables(
  host: Host,
  part: Part,
  { env, uid }: { readonly env: Variables; readonly uid: number },
): Promise<Variables> {
  // Baton takes HOME for Java's user.home, which is always the account's own.
  const isForeignHome = (await host.stat(env['HOME'] ?? ''))?.uid !== uid
  const isCarried = (name: string): boolean => {
    if (
      WITHHELD_VARIABLES.includes(name) ||
      PER_START_VARIABLES.some(pattern => pattern.test(name))
    )
      return false
    if (part === 'zkfc') return name !== 'HOME' || !isForeignHome
    return !isSessionVariable(name) && !FENCING_SCRIPT_VARIABLE.test(name)
  }
  return {
    ...Object.fromEntries(Object.entries(env).filter(([name]) => isCarried(name))),
    PATH: await searchPath(host, env['PATH']),
  }
}

/** Keeps the daemon's order, unless the unit would then find another `baton` or `node`. */
async function searchPath(host: Host, path = ''): Promise<string> {
  const [own, usual] = [path.split(':').filter(one => one.startsWith('/')), UNIT_PATH.split(':')]
  const find = async (folders: readonly string[], name: string): Promise<string | undefined> => {
    const files = await Promise.all(folders.map(folder => host.stat(`${folder}/${name}`)))
    const folder = folders[files.findIndex(Boolean)]
    return folder && (await followLinks(host, `${folder}/${name}`)).path
  }
  const [kept, safe] = [new Set([...own, ...usual]), new Set([...usual, ...own])]
  for (const name of ['baton', 'node']) {
    if ((await find([...kept], name)) !== (await find([...safe], name))) return [...safe].join(':')
  }
  return [...kept].join(':')
}

/**
 * Moves the values of `-D` options into variables, because every account can read a unit and a
 * command line, and the journal stores the latter.
 */
async function hideValues(host: Host, identity: Identity): Promise<Identity> {
  if (identity.part === 'server') return identity
  const env = { ...identity.env }
  const options: string[] = []
  for (const [at, word] of identity.options.entries()) {
    const isKey = word.startsWith('-D') || identity.options[at - 1] === '-D'
    const [, key, value = ''] = (isKey && /^([^=]+)=(?!\$\{env\.)(.+)$/s.exec(word)) || []
    if (key === undefined || !(await mayBeSecret(host, value))) {
      options.push(word)
      continue
    }
    env[`BATON_VALUE_${at}`] = value
    options.push(`${key}=\${env.BATON_VALUE_${at}}`)
  }
  return { ...identity, env, options }
}

/** Lists the variables that the scripts of the Java controller have, and those of Baton's lack. */
export function withheldVariables({ process }: Daemon): readonly string[] {
  return WITHHELD_VARIABLES.filter(name => process.env[name])
}

function flagVariables(part: Part, { flags, software, conf, process: { env } }: Daemon): Variables {
  const kept = flags.filter(flag => /^-(?:D|Xmx)/.test(flag) && !UNCARRIED_FLAG.test(flag))
  if (part !== 'server') {
    // Under Hadoop's scripts, Baton's own daemon has the flags in its environment already.
    const words = software === 'baton' ? (env['HADOOP_OPTS']?.split(/\s+/) ?? []) : kept
    const properties = words.filter(flag => flag.startsWith('-D') && !UNCARRIED_FLAG.test(flag))
    return { HADOOP_CONF_DIR: conf, HADOOP_OPTS: properties.join(' ') }
  }
  // zookeeper-env.sh may replace SERVER_JVMFLAGS. Both it and zoo.cfg override this variable.
  const quoted = kept.map(flag =>
    flag.replace(/[\s'"]/g, one => (one === '"' ? `'"'` : `"${one}"`)),
  )
  return {
    JAVA_TOOL_OPTIONS: [env['JAVA_TOOL_OPTIONS'] ?? '', ...quoted].join(' ').trim(),
    ...(software === 'baton' && {
      SERVER_JVMFLAGS: env['SERVER_JVMFLAGS'],
      JVMFLAGS: env['JVMFLAGS'],
    }),
  }
}

/** A site file may refer to a system property, as in `${hadoop.log.dir}`. Baton has only keys. */
async function optionsOf(host: Host, daemon: Daemon): Promise<readonly string[]> {
  const names = (await host.list(daemon.conf, daemon.process)).filter(name =>
    name.endsWith('-site.xml'),
  )
  const texts = await Promise.all(
    names.map(name => host.read(`${daemon.conf}/${name}`, daemon.process)),
  )
  const used = [
    ...texts
      .join()
      .replaceAll('\0', '')
      .matchAll(/\$\{([^} $]+)\}/g),
  ]
  const keys = new Set(['hadoop.tmp.dir', ...used.map(([, name = '']) => name)])
  const properties = [...keys].flatMap(key => {
    const value = propertyOf(daemon, key)
    return value === undefined ? [] : ['-D', `${key}=${value}`]
  })
  return [...properties, ...genericOptionsOf(daemon)]
}

/** Lets a server listen on every interface with each port on which ZooKeeper does. */
export async function withWildcardAddresses(
  host: Host,
  { process }: Daemon,
  identity: Identity,
  ports: Trial['narrowPorts'],
): Promise<Identity> {
  const wide = ports.length === 0 ? [] : await wildcardPortsOf(host, process)
  const keys = ports.filter(({ port }) => wide.includes(port)).map(({ key }) => key)
  return {
    ...identity,
    options: [...identity.options, ...keys.flatMap(key => ['-D', `${key}=0.0.0.0`])],
  }
}

export function lostProtections(part: Part, { flags }: Daemon): readonly Refusal[] {
  return flags.flatMap(flag => {
    const [, name] = PROTECTIONS.exec(flag) ?? []
    if (name === undefined) return []
    const text = `The ${NOUNS[part]} runs with -D${name}, a protection that Baton cannot honor.`
    return {
      text,
      remedy: 'If you can do without that flag, restart the daemon without it first.',
      kind: 'unsupported',
    }
  })
}

export function hasMonitoring({ flags }: Daemon): boolean {
  return flags.some(flag => MONITORING.test(flag))
}
