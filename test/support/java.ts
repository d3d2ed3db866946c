import { createHash } from 'node:crypto'
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
} from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { join } from 'node:path'
import { execaSync } from 'execa'
import { ROOT } from './paths.ts'

/**
 * The name of a POM in `test/real/peers/maven`, which lists the jars to fetch. A suffix `@VERSION`
 * selects another release than the one in the POM.
 */
export type JavaPeer =
  | 'curator'
  | 'hadoop'
  | `hadoop@${string}`
  | 'hadoop-benchmark'
  | 'hadoop-httpfs'
  | 'hadoop-keys'
  | 'hadoop-routers'
  | 'hbase'
  | 'zookeeper'
  | `zookeeper@${string}`
  | 'zookeeper-3.4'
  | 'zookeeper-admin'
  | 'zookeeper-releases'

/**
 * JVM flags that make Java start faster. Use them for daemons whose speed the test does not
 * measure. With these flags, `javaCommand` also gives Hadoop an archive of its classes.
 */
export const QUICK_JAVA: readonly string[] = ['-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1']

/** The main classes of the Java daemons and tools. */
export const MAIN = {
  nn: 'org.apache.hadoop.hdfs.server.namenode.NameNode',
  jn: 'org.apache.hadoop.hdfs.qjournal.server.JournalNode',
  zk: 'org.apache.zookeeper.server.quorum.QuorumPeerMain',
  zkfc: 'org.apache.hadoop.hdfs.tools.DFSZKFailoverController',
  haadmin: 'org.apache.hadoop.hdfs.tools.DFSHAAdmin',
  dfsadmin: 'org.apache.hadoop.hdfs.tools.DFSAdmin',
  dfs: 'org.apache.hadoop.fs.FsShell',
  oev: 'org.apache.hadoop.hdfs.tools.offlineEditsViewer.OfflineEditsViewer',
} as const

let archive: string | undefined

export interface JavaOptions {
  /** JVM flags. The default is `QUICK_JAVA`. */
  readonly flags?: readonly string[]
  /** Further folders and jars for the class path. */
  readonly classPath?: readonly string[]
}

/** Returns the command that runs a Java program. The caller appends the program's arguments. */
export function javaCommand(
  peers: JavaPeer | readonly JavaPeer[],
  main: string,
  { flags = QUICK_JAVA, classPath = [] }: JavaOptions = {},
): string[] {
  const jars = [peers].flat().map(peer => `${jarsOf(peer)}/*`)
  // Keep the JVM's files out of /tmp. The JVM ignores TMPDIR, so it is given the temporary
  // directory explicitly, and its file of performance counters is turned off.
  const places = ['-XX:-UsePerfData', `-Djava.io.tmpdir=${tmpdir()}`]
  const network = '-Djava.net.preferIPv4Stack=true'
  const java = ['java', ...flags, ...places, network]
  const isQuickHadoop = peers === 'hadoop' && QUICK_JAVA.every(flag => flags.includes(flag))
  if (!isQuickHadoop) return [...java, '-cp', [...classPath, ...jars].join(':'), main]
  archive ??= hadoopArchive()
  // The JVM uses an archive only if the class path begins with the jars from which it was made.
  const paths = [...jars, ...classPath].join(':')
  return [...java, `-XX:SharedArchiveFile=${archive}`, '-cp', paths, main]
}

/**
 * Returns an archive from which the JVM maps Hadoop's classes. That halves the CPU time of a start.
 * The archive is made on first use, and kept in the user's cache.
 */
function hadoopArchive(): string {
  const source = join(ROOT, 'test/real/peers/java/LoadClasses.java')
  const jdk = execaSync('java', ['--version']).stdout
  const hash = createHash('sha256').update(readFileSync(source)).update(jarsOf('hadoop'))
  const folder = cached(`archive-${hash.update(jdk).digest('hex').slice(0, 12)}`, aside => {
    const flags = ['-XX:+UseSerialGC', `-XX:ArchiveClassesAtExit=${join(aside, 'hadoop.jsa')}`]
    execaSync('java', [...javaCommand('hadoop', source, { flags }).slice(1), aside])
  })
  return join(folder, 'hadoop.jsa')
}

/**
 * Returns the folder with the jars of a Java program such as Hadoop or ZooKeeper. The jars are
 * fetched from Maven on first use, and kept in the user's cache.
 */
export function jarsOf(peer: JavaPeer): string {
  const [file = '', release] = peer.split('@')
  const pom = join(ROOT, 'test/real/peers/maven', `${file}.xml`)
  const version = createHash('sha256').update(readFileSync(pom)).digest('hex').slice(0, 12)
  return cached(`${peer}-${version}`, folder => {
    process.stderr.write(`Fetching ${peer} from Maven into ${peersCache()}\n`)
    const other = release === undefined ? [] : [`-D${file}.version=${release}`]
    const args = ['-q', '-B', '-f', pom, `-DoutputDirectory=${folder}`, ...other]
    const env = { MAVEN_OPTS: process.env['MAVEN_OPTS'] ?? QUICK_JAVA.join(' ') }
    execaSync('mvn', args, { env, stdio: ['ignore', 'inherit', 'inherit'] })
  })
}

/**
 * Compiles a program in `test/real/peers/java` against the jars of `peer`, and returns the folder with
 * its classes. The classes are kept in the user's cache.
 */
export function classesOf(program: string, peer: JavaPeer = 'hadoop'): string {
  const source = join(ROOT, 'test/real/peers/java', `${program}.java`)
  const jars = `${jarsOf(peer)}/*`
  const version = createHash('sha256').update(readFileSync(source)).update(jars).digest('hex')
  return cached(`${program}-${version.slice(0, 12)}`, folder => {
    const quick = QUICK_JAVA.map(flag => `-J${flag}`)
    execaSync('javac', [...quick, '-proc:none', '-cp', jars, '-d', folder, source])
  })
}

/** Returns the folder `name` in the user's cache. If it is missing, `fill` creates its content. */
export function cached(name: string, fill: (folder: string) => void): string {
  const folder = join(peersCache(), name)
  if (!existsSync(folder)) create(folder, fill)
  // Some tests run Java as another user.
  chmodSync(folder, 0o755)
  return folder
}

function create(folder: string, fill: (folder: string) => void): void {
  const aside = mkdtempSync(`${folder}.`)
  try {
    fill(aside)
    // Another test run may have created the same folder meanwhile.
    if (!existsSync(folder)) renameSync(aside, folder)
  } finally {
    rmSync(aside, { recursive: true, force: true })
  }
}

/** Returns the cache folder for the tests' third-party programs, and creates it if it is missing. */
export function peersCache(): string {
  const path = join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'baton-peers')
  mkdirSync(path, { recursive: true })
  return path
}

/** Fetches the jars and archives Hadoop's classes beforehand, so that no test waits for that. */
export function fetchPeers(): void {
  const files = readdirSync(join(ROOT, 'test/real/peers/maven')).map(file =>
    file.replace('.xml', ''),
  )
  const rarelyNeeded = ['hadoop-benchmark', 'hadoop-httpfs', 'hadoop-routers', 'hbase']
  for (const peer of files) if (!rarelyNeeded.includes(peer)) jarsOf(peer as JavaPeer)
  hadoopArchive()
}
