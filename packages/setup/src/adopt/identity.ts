/** Turns the flags and variables of a Java daemon into the settings of Baton's daemon. */
import { genericOptionsOf, propertyOf, wildcardPortsOf, type Daemon } from '../host/daemons.ts'
import { isSessionVariable } from '../host/hadoop-script.ts'
import type { Host, Variables } from '../host/host.ts'
import type { Identity, Trial } from './cluster.ts'
import { NOUNS, type Part, type Refusal } from './parts.ts'

/** Baton's units find `baton` and `node` here. Fencing scripts may need the daemon's other folders. */
const PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'

const UNCARRIED_VARIABLES = [
  // systemd or Baton's units set these.
  /^(?:HOME|USER|LOGNAME|SHELL)$/,
  /^(?:MALLOC_ARENA_MAX|NODE_OPTIONS|UV_THREADPOOL_SIZE|BATON_READY_FILE|BATON_UNITS)$/,
  // These were meant for the JVM. A fencing script that runs hdfs must not inherit them.
  /^(?:CLASSPATH|LD_PRELOAD|LD_LIBRARY_PATH|\w*JVMFLAGS|\w+_(?:OPTS|PROCESSED|LOGGER|LOGFILE))$/,
]

const UNCARRIED_FLAG =
  /^-D(?:proc_|yarn\.|com\.sun\.management|java\.library\.path|log4j|logback|[\w.]*\.logger=|(?:hadoop|zookeeper)\.(?:log\.|home\.dir|id\.str|jmx\.))/

/** These flags restrict a JVM, and nothing in Baton takes their place. */
const PROTECTIONS =
  /^-D(java\.security\.(?:manager(?!=(?:dis)?allow)|properties|krb5\.(?:realm|kdc))|jdk\.tls\.(?:server|client)\.(?:protocols|cipherSuites)|https\.(?:protocols|cipherSuites)|javax\.net\.ssl\.keyStore)(?:=.|$)/

const MONITORING = /^-(?:javaagent|agentlib|agentpath|Dcom\.sun\.management\.jmxremote\.port=)/

export async function identityOf(host: Host, part: Part, daemon: Daemon): Promise<Identity> {
  const { user, conf, process } = daemon
  const { uid, gid, cwd } = process
  const carried = Object.entries(process.env).filter(
    ([name]) =>
      !isSessionVariable(name) && !UNCARRIED_VARIABLES.some(pattern => pattern.test(name)),
  )
  const folders = [...PATH.split(':'), ...(process.env['PATH']?.split(':') ?? [])]
  const krb5File = propertyOf(daemon, 'java.security.krb5.conf')
  const env = {
    ...Object.fromEntries(carried),
    PATH: [...new Set(folders.filter(one => one.startsWith('/')))].join(':'),
    ...(krb5File && { KRB5_CONFIG: krb5File }),
    ...flagVariables(part, daemon),
  }
  const options = part === 'server' ? [] : await optionsOf(host, daemon)
  return { part, user, account: { uid, gid }, conf, env, cwd, options }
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
  const names = (await host.list(daemon.conf)).filter(name => name.endsWith('-site.xml'))
  const texts = await Promise.all(names.map(name => host.read(`${daemon.conf}/${name}`)))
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
export async function withWildcards(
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
