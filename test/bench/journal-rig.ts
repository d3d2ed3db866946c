import { join } from 'node:path'
import { readFileSync } from 'node:fs'
import type { LogIn } from '@baton/hadoop'
import type { Address } from '@baton/runtime'
import { canConnect, freePorts, Teardown, until } from '../support/child.ts'
import type { Child } from '../support/child.ts'
import { nameNodeLogIn } from '../support/hadoop-cluster.ts'
import { javaCommand, MAIN } from '../support/java.ts'
import type { JournalNodeKind } from '../support/journal-node-process.ts'
import { BATON, temporaryDirectory, withBuild } from '../support/paths.ts'
import { writeSite } from '../support/site.ts'
import type { SiteKeys } from '../support/site.ts'
import { unitEnvironment } from '../support/systemd-unit.ts'

const HOST = '127.0.0.1'
const CLOCK_TICKS_PER_SECOND = 100

/** One JournalNode, Baton's or Java's, in a temporary directory. */
export class JournalRig {
  readonly kind: JournalNodeKind
  readonly address: Address
  readonly httpUrl: string
  readonly directory: string
  readonly #teardown = new Teardown()
  readonly #site: Parameters<typeof writeSite>[1]
  #child: Child | undefined
  #build: string | undefined
  /** The time from the JournalNode's most recent start until it listened on its port. */
  startMs = Number.NaN
  /** The login for writers, if Kerberos is used. */
  readonly logIn: LogIn | undefined

  private constructor(
    kind: JournalNodeKind,
    [port = 0, httpPort = 0, closedPort = 0]: readonly number[],
    { core, hdfs }: SiteKeys,
    logIn: LogIn | undefined,
  ) {
    this.logIn = logIn
    const directory = temporaryDirectory(`bench-journal-${kind}`)
    this.#teardown.add(directory.remove)
    this.directory = directory.path
    this.kind = kind
    this.address = { host: HOST, port }
    this.httpUrl = `http://${HOST}:${httpPort}`
    const ports = { rpc: port, http: httpPort }
    const closed = { rpc: closedPort, http: closedPort }
    this.#site = {
      ownJournalNode: { host: HOST, ports, directory: join(directory.path, 'edits') },
      // The sample files name hosts that do not exist, and their lookups would be measured too.
      nameNodes: ['nn1', 'nn2'].map(id => ({ id, host: HOST, ports: closed })),
      core: { 'ha.zookeeper.quorum': undefined, ...core },
      hdfs: {
        'dfs.namenode.shared.edits.dir': undefined,
        'dfs.ha.automatic-failover.enabled': 'false',
        ...hdfs,
        // By default, Java's JournalNode limits transfers to 50 MB/s. Turn that limit off, because
        // the benchmark measures the highest possible speed.
        'dfs.image.transfer.bandwidthPerSec': '0',
      },
    }
    this.configure({})
  }

  /** Adds properties to hdfs-site.xml for the next start. */
  configure(more: Readonly<Record<string, string>>): void {
    writeSite(this.configuration, { ...this.#site, hdfs: { ...this.#site.hdfs, ...more } })
  }

  /** Configures a JournalNode, but does not start it. `build` is the folder of another Baton. */
  static async create(
    kind: JournalNodeKind,
    site: SiteKeys = {},
    build?: string,
  ): Promise<JournalRig> {
    const rig = new JournalRig(kind, await freePorts(3), site, await nameNodeLogIn(site))
    rig.#build = build
    return rig
  }

  static async start(
    kind: JournalNodeKind,
    site: SiteKeys = {},
    build?: string,
  ): Promise<JournalRig> {
    const rig = await JournalRig.create(kind, site, build)
    try {
      await rig.restart()
      return rig
    } catch (error) {
      await rig.stop()
      throw error
    }
  }

  /** Starts `count` JournalNodes of one kind. */
  static async startAll(kind: JournalNodeKind, count: number): Promise<readonly JournalRig[]> {
    const rigs: JournalRig[] = []
    try {
      while (rigs.length < count) rigs.push(await JournalRig.start(kind))
      return rigs
    } catch (error) {
      await stopAll(rigs)
      throw error
    }
  }

  /** Starts the JournalNode on its existing files. Kills it first if it is running. */
  async restart(javaHeap = '256m'): Promise<void> {
    await this.kill()
    const java = { flags: [`-Xmx${javaHeap}`], classPath: [this.configuration] }
    const begunMs = performance.now()
    const child = this.#teardown.start({
      name: `journalnode-${this.kind}`,
      command:
        this.kind === 'java'
          ? javaCommand('hadoop', MAIN.jn, java)
          : withBuild([...BATON, 'journalnode'], this.#build),
      logFile: join(this.directory, 'log'),
      env: {
        ...unitEnvironment('baton-journalnode.service'),
        HADOOP_CONF_DIR: this.configuration,
      },
      cwd: this.directory,
    })
    this.#child = child
    const listens = (): Promise<boolean> => canConnect(HOST, this.address.port)
    await until('the JournalNode', listens, { everyMs: 5, watch: [child] })
    this.startMs = performance.now() - begunMs
  }

  /** Kills the JournalNode with SIGKILL. */
  async kill(): Promise<void> {
    await this.#child?.kill()
  }

  /** Kills the JournalNode and removes its files. */
  async stop(): Promise<void> {
    await this.#teardown.run()
  }

  get pid(): number | undefined {
    return this.#child?.pid
  }

  get log(): string {
    return this.#child?.log ?? ''
  }

  /** The processor seconds that the JournalNode has used since its start. */
  get cpuSeconds(): number {
    const text = readFileSync(`/proc/${this.#child?.pid}/stat`, 'utf8')
    const fields = text.slice(text.lastIndexOf(')') + 2).split(' ')
    return (Number(fields[11]) + Number(fields[12])) / CLOCK_TICKS_PER_SECOND
  }

  get memoryMB(): number {
    return (this.#child?.residentBytes() ?? Number.NaN) / 1_000_000
  }

  get configuration(): string {
    return join(this.directory, 'conf')
  }
}

/** Stops all JournalNodes, even if stopping one of them fails. */
export async function stopAll(rigs: readonly JournalRig[]): Promise<void> {
  const outcomes = await Promise.allSettled(rigs.map(rig => rig.stop()))
  const failed = outcomes.find(outcome => outcome.status === 'rejected')
  if (failed !== undefined) throw failed.reason
}
