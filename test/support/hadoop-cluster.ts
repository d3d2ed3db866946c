import { cpSync, mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { Configuration, openKerberosLogIn } from '@baton/hadoop'
import type { LogIn } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { freePorts, run, until, untilListens } from './child.ts'
import type { Child, Ended, Teardown } from './child.ts'
import type { Fabric } from './ensemble.ts'
import { javaCommand, MAIN, QUICK_JAVA } from './java.ts'
import { JournalNodeProcess } from './journal-node-process.ts'
import type { JournalNodeKind } from './journal-node-process.ts'
import { NameNodeProbe } from './name-node-probe.ts'
import { BATON, temporaryDirectory, withBuild } from './paths.ts'
import { NAMESERVICE, placeKeys, writeSite } from './site.ts'
import type { SiteKeys } from './site.ts'
import { startCoordination } from './zookeeper.ts'
import type { CoordinationKind } from './zookeeper.ts'

export type NameNodeId = 'nn1' | 'nn2'
export type ControllerKind = 'baton' | 'java'
type DaemonName = NameNodeId | `zkfc-${NameNodeId}`

/**
 * Hadoop's command-line tools. Unlike the daemons, they are started without a heap limit and
 * without a NameNode id.
 */
const TOOLS: ReadonlySet<keyof typeof MAIN> = new Set(['haadmin', 'dfsadmin', 'dfs', 'oev'])

/**
 * Short `dfs.qjournal` timeouts, which are set only on the JournalNodes. A JournalNode with an
 * empty disk waits for the longest of these timeouts before it rejoins the quorum. Short values
 * therefore make the tests of a lost disk faster.
 */
const SHORT_WRITE_TIMEOUTS = Object.fromEntries(
  [
    'start-segment',
    'prepare-recovery',
    'accept-recovery',
    'finalize-segment',
    'select-input-streams',
    'get-journal-state',
    'new-epoch',
    'write-txns',
  ].map(name => [`dfs.qjournal.${name}.timeout.ms`, '2000']),
)

export interface ClusterOptions extends SiteKeys {
  readonly teardown: Teardown
  /** The release of Hadoop. The default is the one in `test/real/peers/maven`. */
  readonly release?: string | undefined
  /**
   * The value of `ha.zookeeper.quorum`. By default the cluster starts its own coordination server.
   */
  readonly connectString?: string
  /** Whether the cluster's own coordination server is Baton (the default) or Apache ZooKeeper. */
  readonly coordination?: CoordinationKind
  /** Additional files for the configuration directory, by file name. */
  readonly files?: Readonly<Record<string, string>>
  /**
   * JVM flags for the NameNodes and Java's controllers. Benchmarks pass an empty list, so that they
   * measure Java with its default settings.
   */
  readonly javaFlags?: readonly string[]
  /**
   * A network of three hosts on which the cluster runs. Each host has a JournalNode. nn1 and its
   * controller run on the first host, and nn2 and its controller on the second. By default
   * everything runs on loopback.
   */
  readonly fabric?: Fabric
  /**
   * A folder from `HadoopCluster.createTemplate` with a formatted namespace. The cluster copies
   * this folder, which is faster than formatting.
   */
  readonly template?: string
  /**
   * Returns a wrapper command, such as `setpriv …`, with which a NameNode or controller is started.
   */
  readonly launcher?: (name: DaemonName) => readonly string[]
  /** A Java class or source file whose `main` runs a NameNode. The default is Hadoop's NameNode. */
  readonly nameNodeProgram?: string
  /**
   * The implementation (Baton or Java) of each of the three JournalNodes. The default is Java. If
   * the list is empty, no JournalNode is started, and the option `hdfs` must name a shared edits
   * directory.
   */
  readonly journalNodes?: readonly JournalNodeKind[]
}

interface NodePorts {
  readonly host: string
  readonly rpc: number
  readonly http: number
  readonly zkfc: number
}

const IDS: readonly NameNodeId[] = ['nn1', 'nn2']
export const otherThan = (id: NameNodeId): NameNodeId => (id === 'nn1' ? 'nn2' : 'nn1')

/** Waits until a standby's controller, of either kind, has found the lock taken and watches it. */
export async function untilWatchesLock(controller: Child, everyMs = 25): Promise<void> {
  const watches = (): boolean => /should become standby|lockHeldByOther/.test(controller.log)
  await until(`${controller.name} watches the lock`, watches, { everyMs, watch: [controller] })
}

/** Returns the NameNode's Kerberos login for this configuration, or undefined without Kerberos. */
export async function nameNodeLogIn({ core, hdfs }: SiteKeys): Promise<LogIn | undefined> {
  const entries = Object.entries({ ...core, ...hdfs })
  const conf = Configuration.fromEntries(entries.map(([key, value = '']) => [key, value]))
  const keytab = conf.getTrimmed('dfs.namenode.keytab.file') ?? ''
  const credential = { keytab, principal: 'nn/localhost' }
  return openKerberosLogIn({ conf, runtime: createNodeRuntime(), credential })
}

/** Two real NameNodes and three JournalNodes, without DataNodes. */
export class HadoopCluster {
  readonly directory: string
  readonly connectString: string
  readonly ports: Readonly<Record<NameNodeId, NodePorts>>
  readonly probe: NameNodeProbe
  readonly #options: ClusterOptions
  readonly nameNodes = new Map<NameNodeId, Child>()
  readonly controllers = new Map<NameNodeId, Child>()
  /** The JournalNodes by their index, from 0 to 2. */
  readonly journalNodes = new Map<number, JournalNodeProcess>()
  /** The checkout from which Baton's controllers are started. The default is this one. */
  controllerBuild: string | undefined
  #starts = 0

  private constructor(
    options: ClusterOptions,
    place: { readonly directory: string; readonly connectString: string },
    ports: readonly number[],
    logIn: LogIn | undefined,
  ) {
    this.#options = options
    this.directory = place.directory
    this.connectString = place.connectString
    const at = (index: number): number => ports[index] ?? 0
    this.ports = {
      nn1: { host: this.#host(1), rpc: at(0), http: at(1), zkfc: at(2) },
      nn2: { host: this.#host(2), rpc: at(3), http: at(4), zkfc: at(5) },
    }
    this.probe = new NameNodeProbe(this.ports, logIn)
    options.teardown.add(() => this.probe.close())
  }

  /**
   * Starts the JournalNodes, formats the namespace and starts both NameNodes, but no controller.
   */
  static async start(options: ClusterOptions): Promise<HadoopCluster> {
    const cluster = await HadoopCluster.#create(options)
    if (options.template !== undefined) {
      cluster.#copyTemplate(options.template)
      await cluster.#startJournalNodes()
      await Promise.all(IDS.map(id => cluster.startNameNode(id)))
      return cluster
    }
    await cluster.#format()
    await cluster.startNameNode('nn1')
    // A NameNode opens its port before it can answer, so wait for nn1 before nn2 bootstraps from
    // it.
    await cluster.untilStandby('nn1')
    await cluster.java('nn', 'nn2', ['-bootstrapStandby', '-nonInteractive'])
    await cluster.startNameNode('nn2')
    return cluster
  }

  /**
   * Formats a namespace on Baton's JournalNodes. Returns a folder that later clusters can copy
   * through the option `template`.
   */
  static async createTemplate(teardown: Teardown): Promise<string> {
    const journalNodes = ['baton', 'baton', 'baton'] as const
    const cluster = await HadoopCluster.#create({ teardown, journalNodes, connectString: '' })
    await cluster.#format()
    await Promise.all([...cluster.journalNodes.values()].map(node => node.stop()))
    return cluster.directory
  }

  /** Writes the configuration, and starts only the coordination server, if the cluster needs one. */
  static async #create(options: ClusterOptions): Promise<HadoopCluster> {
    const { teardown, coordination = 'baton' } = options
    const { path: directory, remove } = temporaryDirectory('hadoop')
    teardown.add(remove)
    const zookeeper = { directory: join(directory, 'zookeeper'), teardown }
    const connectString =
      options.connectString ?? (await startCoordination(coordination, zookeeper)).connectString
    const place = { directory, connectString }
    const cluster = new HadoopCluster(
      options,
      place,
      await freePorts(6),
      await nameNodeLogIn(options),
    )
    const indexes = options.journalNodes?.length === 0 ? [] : [0, 1, 2]
    for (const index of indexes) {
      const own = {
        directory: join(directory, `jn${index + 1}`),
        teardown,
        host: cluster.#host(index + 1),
        wrap: (command: readonly string[]) => cluster.#command(index + 1, command),
      }
      cluster.journalNodes.set(index, await JournalNodeProcess.create(own))
    }
    cluster.configure()
    return cluster
  }

  async #startJournalNodes(): Promise<void> {
    await Promise.all([...this.journalNodes.keys()].map(index => this.startJournalNode(index)))
  }

  async #format(): Promise<void> {
    await this.#startJournalNodes()
    await this.java('nn', 'nn1', ['-format', '-nonInteractive', '-clusterId', 'c1'])
  }

  #copyTemplate(template: string): void {
    for (const [index, node] of this.journalNodes) {
      cpSync(join(template, `jn${index + 1}`, 'edits'), node.edits, { recursive: true })
    }
    for (const id of IDS) {
      cpSync(join(template, 'data', 'nn1'), join(this.directory, 'data', id), { recursive: true })
    }
  }

  /**
   * Formats the election znode and starts both controllers. Waits until `first` is active and the
   * other controller watches the lock.
   */
  async startControllers(
    kinds: Readonly<Record<NameNodeId, ControllerKind>>,
    first: NameNodeId = 'nn1',
  ): Promise<void> {
    const second = otherThan(first)
    await this.formatZooKeeper(kinds.nn1)
    this.startController(kinds[first], first)
    await this.untilActive(first)
    this.startController(kinds[second], second)
    await this.untilWatches(second)
  }

  /** Waits until a NameNode is active, and returns it. Fails if both are active. */
  async active(): Promise<NameNodeId> {
    return until('one NameNode is active', () => this.#activeNow(), { watch: this.#running })
  }

  async untilActive(id: NameNodeId): Promise<void> {
    const isActive = async (): Promise<boolean> => (await this.#activeNow()) === id
    await until(`${id} is active`, isActive, { watch: this.#running })
  }

  async untilStandby(id: NameNodeId): Promise<void> {
    const isStandby = async (): Promise<boolean> => (await this.probe.state(id)) === 'standby'
    await until(`${id} is standby`, isStandby, { watch: this.#running })
  }

  /**
   * Waits until the controller of the standby NameNode `id` has seen that the other controller
   * holds the lock znode.
   */
  async untilWatches(id: NameNodeId): Promise<void> {
    const controller = this.controllers.get(id)
    if (controller === undefined) throw new Error(`no controller beside ${id}`)
    await untilWatchesLock(controller)
  }

  /**
   * Runs `haadmin -failover`. Repeats the command until the controller of `to` has rejoined the
   * election and accepts the failover.
   */
  async failOver(tool: ControllerKind, to: NameNodeId): Promise<Ended> {
    const ended = await until(
      `${tool} haadmin -failover to ${to}`,
      async () => {
        const tried = await this.haadmin(tool, ['-failover', otherThan(to), to])
        return tried.exitCode === 0 && tried
      },
      { everyMs: 500, watch: this.#running },
    )
    await this.untilActive(to)
    return ended
  }

  async #activeNow(): Promise<NameNodeId | undefined> {
    const active = await this.probe.active()
    if (active.length > 1) throw new Error('both NameNodes answer active')
    return IDS.find(id => active[0] === id)
  }

  get #running(): readonly Child[] {
    return [...this.controllers.values()].filter(child => child.exitCode === undefined)
  }

  /** Returns the address of a host. Host numbers start at 1. */
  #host(number: number): string {
    return this.#options.fabric?.clientAddress(number).host ?? '127.0.0.1'
  }

  #command(number: number, command: readonly string[]): readonly string[] {
    return this.#options.fabric?.command(number, command) ?? command
  }

  get configuration(): string {
    return join(this.directory, 'conf')
  }

  get nameservice(): string {
    return NAMESERVICE
  }

  get #journalAddresses(): readonly string[] {
    return [...this.journalNodes.values()].map(({ rpc }) => `${rpc.host}:${rpc.port}`)
  }

  /**
   * Writes the configuration files. Changed properties apply to processes that start afterwards.
   */
  configure(changed: SiteKeys = {}): void {
    const { files = {} } = this.#options
    const web = this.#options.hdfs?.['dfs.http.policy'] === 'HTTPS_ONLY' ? 'https' : 'http'
    writeSite(this.configuration, {
      nameNodes: Object.entries(this.ports).map(([id, { host, rpc, http, zkfc }]) => ({
        id,
        host,
        ports: { rpc, [web]: http, zkfc },
        directory: join(this.directory, 'data', id),
      })),
      journalNodes: this.#journalAddresses,
      core: {
        'ha.zookeeper.quorum': this.connectString,
        'hadoop.tmp.dir': join(this.directory, 'tmp'),
        ...this.#options.core,
        ...changed.core,
      },
      hdfs: {
        'dfs.namenode.resource.du.reserved': '1048576',
        'dfs.ha.fencing.methods': 'shell(/bin/true)',
        ...this.#options.hdfs,
        ...changed.hdfs,
      },
      files,
    })
  }

  /** Starts a NameNode and waits until it listens. `args` are options such as `-upgrade`. */
  async startNameNode(id: NameNodeId, args: readonly string[] = []): Promise<Child> {
    const child = this.#spawn(`${id}`, id, this.#javaCommand('nn', id, args))
    this.nameNodes.set(id, child)
    await untilListens(child, this.ports[id].rpc, this.ports[id].host)
    return child
  }

  /**
   * Starts the failover controller of NameNode `id`, and returns without waiting for it to be
   * ready.
   */
  startController(kind: ControllerKind, id: NameNodeId, extra: readonly string[] = []): Child {
    const command =
      kind === 'baton'
        ? withBuild([...BATON, 'zkfc', ...this.#batonOptions(id), ...extra], this.controllerBuild)
        : this.#javaCommand('zkfc', id, extra)
    const child = this.#spawn(`zkfc-${id}`, id, command)
    this.controllers.set(id, child)
    return child
  }

  /**
   * Deletes a controller's state directory. At its next start, the controller then opens a new
   * ZooKeeper session instead of resuming its old one.
   */
  clearControllerState(id: NameNodeId): void {
    rmSync(join(this.directory, 'state', id), { recursive: true, force: true })
  }

  async formatZooKeeper(kind: ControllerKind): Promise<void> {
    const args = ['-formatZK', '-nonInteractive']
    if (kind === 'java') return void (await this.java('zkfc', 'nn1', args))
    const result = await this.baton('zkfc', [...this.#batonOptions('nn1'), ...args])
    if (result.exitCode !== 0) throw new Error(`formatZK: ${result.stderr}${result.stdout}`)
  }

  /** Runs one of Hadoop's tools. If `check` is true and the tool fails, throws with its output. */
  async java(
    kind: keyof typeof MAIN,
    id: NameNodeId,
    args: readonly string[],
    check = true,
    input = '',
  ): Promise<Ended> {
    const command = this.#command(IDS.indexOf(id) + 1, this.#javaCommand(kind, id, args))
    const result = await run(command, { env: this.#environment(), input })
    if (check && result.exitCode !== 0) {
      throw new Error(`${kind} ${args.join(' ')}: exit ${result.exitCode}\n${result.stderr}`)
    }
    return result
  }

  async baton(command: string, args: readonly string[], input = ''): Promise<Ended> {
    const words = this.#command(1, [...BATON, command, ...args])
    return run(words, { env: this.#environment(), input })
  }

  async haadmin(kind: ControllerKind, args: readonly string[]): Promise<Ended> {
    return kind === 'java' ? this.java('haadmin', 'nn1', args, false) : this.baton('haadmin', args)
  }

  #environment(): Record<string, string> {
    return { HADOOP_CONF_DIR: this.configuration }
  }

  #batonOptions(id: NameNodeId): string[] {
    const state = join(this.directory, 'state', id)
    mkdirSync(state, { recursive: true })
    return ['-D', `dfs.ha.namenode.id=${id}`, '-D', `baton.zkfc.state-dir=${state}`]
  }

  #javaCommand(kind: keyof typeof MAIN, id: NameNodeId, args: readonly string[]): string[] {
    const isTool = TOOLS.has(kind)
    const flags = [
      ...(isTool ? [] : ['-Xmx256m']),
      ...(this.#options.javaFlags ?? QUICK_JAVA),
      `-Dhadoop.log.dir=${this.directory}`,
    ]
    const { nameNodeProgram = MAIN.nn, release } = this.#options
    const peer = release === undefined ? 'hadoop' : (`hadoop@${release}` as const)
    const main = kind === 'nn' ? nameNodeProgram : MAIN[kind]
    const command = javaCommand(peer, main, { flags, classPath: [this.configuration] })
    return [...command, ...(isTool ? [] : ['-D', `dfs.ha.namenode.id=${id}`]), ...args]
  }

  /** Starts the JournalNode with this index, from 0 to 2. */
  async startJournalNode(
    index: number,
    kind: JournalNodeKind = this.#options.journalNodes?.[index] ?? 'java',
  ): Promise<Child> {
    // Do not pass the cluster's `dfs.http.policy` on to the JournalNodes, because they have no
    // HTTPS address in this test cluster.
    const plain = { 'dfs.http.policy': undefined }
    const nameNodes = Object.entries(this.ports).map(([id, { host, rpc }]) => ({
      id,
      host,
      ports: { rpc },
    }))
    const own = { ...placeKeys({ nameNodes, journalNodes: this.#journalAddresses }), ...plain }
    const hdfs = { ...SHORT_WRITE_TIMEOUTS, ...this.#options.hdfs, ...own }
    return this.#journalNode(index).start({ kind, hdfs, core: this.#options.core ?? {} })
  }

  journalHttpPort(index: number): number {
    return this.#journalNode(index).http.port
  }

  /** Returns the edits directory of a JournalNode, which contains all of its journals. */
  journalDirectory(index: number): string {
    return this.#journalNode(index).edits
  }

  #journalNode(index: number): JournalNodeProcess {
    const node = this.journalNodes.get(index)
    if (node === undefined) throw new RangeError(`no JournalNode ${index}`)
    return node
  }

  #spawn(name: DaemonName, id: NameNodeId, command: readonly string[]): Child {
    mkdirSync(join(this.directory, 'logs'), { recursive: true })
    this.#starts += 1
    const launcher = this.#options.launcher?.(name) ?? []
    return this.#options.teardown.start({
      name,
      command: this.#command(IDS.indexOf(id) + 1, [...launcher, ...command]),
      logFile: join(this.directory, 'logs', `${name}.${this.#starts}.log`),
      env: this.#environment(),
      cwd: this.directory,
    })
  }
}
