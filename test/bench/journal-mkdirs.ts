import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { userInfo } from 'node:os'
import { formatAddress } from '@baton/runtime'
import { HAServiceProtocol, IpcClient } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { freePorts, run, Teardown, untilListens } from '../support/child.ts'
import { javaCommand, MAIN } from '../support/java.ts'
import type { JournalNodeKind } from '../support/journal-node-process.ts'
import { temporaryDirectory } from '../support/paths.ts'
import { writeSite } from '../support/site.ts'
import { JournalRig, stopAll } from './journal-rig.ts'

/** Hadoop's own benchmark, from the tests jar of hadoop-hdfs. */
const BENCHMARK = 'org.apache.hadoop.hdfs.server.namenode.NNThroughputBenchmark'
const THREADS = 64
/**
 * The number of directories that are created before the measurement, to warm up the NameNode's JIT
 * compiler.
 */
const WARM_COUNT = 40_000
const COUNT = 40_000
const TRANSITION = { rpcTimeoutMs: 60_000 }
const LOG4J = `log4j.rootLogger=WARN,c
log4j.logger.${BENCHMARK}=INFO
log4j.appender.c=org.apache.log4j.ConsoleAppender
log4j.appender.c.target=System.err
log4j.appender.c.layout=org.apache.log4j.PatternLayout
log4j.appender.c.layout.ConversionPattern=%d{ISO8601} %p %c{2} %m%n
`

export interface MkdirsLoad {
  readonly perSecond: number
  /**
   * The number of processor cores that a JournalNode kept busy, averaged over the three
   * JournalNodes.
   */
  readonly cores: number
  /** The memory use of a JournalNode after the load, averaged over the three JournalNodes. */
  readonly memoryMB: number
}

/**
 * Runs Hadoop's NNThroughputBenchmark against a real NameNode with three JournalNodes of one kind.
 */
export async function measureMkdirs(kind: JournalNodeKind): Promise<MkdirsLoad> {
  const rigs = await JournalRig.startAll(kind, 3)
  const teardown = new Teardown()
  try {
    const nameNode = await NameNode.start(rigs, teardown)
    await nameNode.mkdirs('/warm', WARM_COUNT)
    const before = rigs.map(rig => rig.cpuSeconds)
    const { perSecond, elapsedMs } = await nameNode.mkdirs('/measured', COUNT)
    const used = rigs.map((rig, at) => rig.cpuSeconds - (before[at] ?? 0))
    return {
      perSecond,
      cores: (1_000 * mean(used)) / elapsedMs,
      memoryMB: mean(rigs.map(rig => rig.memoryMB)),
    }
  } finally {
    await teardown.run()
    await stopAll(rigs)
  }
}

function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length
}

/** An active NameNode without DataNodes. The other NameNode of its HA pair never runs. */
class NameNode {
  readonly #directory: string
  readonly #address: { readonly host: string; readonly port: number }

  private constructor(directory: string, port: number) {
    this.#directory = directory
    this.#address = { host: '127.0.0.1', port }
  }

  static async start(rigs: readonly JournalRig[], teardown: Teardown): Promise<NameNode> {
    const directory = temporaryDirectory('bench-namenode')
    teardown.add(directory.remove)
    const [port = 0, ...ports] = await freePorts(4)
    const nameNode = new NameNode(directory.path, port)
    nameNode.#configure(rigs, [port, ...ports])
    await nameNode.#run(MAIN.nn, [...IS_NN1, '-format', '-nonInteractive', '-clusterId', 'c1'])
    const child = teardown.start({
      name: 'namenode',
      command: nameNode.#command(MAIN.nn, IS_NN1),
      logFile: join(directory.path, 'log'),
      cwd: directory.path,
    })
    await untilListens(child, port)
    await nameNode.#activate()
    return nameNode
  }

  /** Creates `count` directories below `baseName` with 64 threads. */
  async mkdirs(
    baseName: string,
    count: number,
  ): Promise<{ readonly perSecond: number; readonly elapsedMs: number }> {
    const output = await this.#run(BENCHMARK, [
      '-fs',
      `hdfs://${formatAddress(this.#address)}`,
      '-op',
      'mkdirs',
      '-threads',
      String(THREADS),
      '-dirs',
      String(count),
      '-dirsPerDir',
      '100',
      '-baseDirName',
      baseName,
      '-keepResults',
    ])
    const perSecond = Number(/Ops per sec: ([\d.]+)/.exec(output)?.[1])
    const elapsedMs = Number(/Elapsed Time: (\d+)/.exec(output)?.[1])
    if (!(perSecond > 0 && elapsedMs > 0)) throw new Error(`no figures in:\n${output}`)
    return { perSecond, elapsedMs }
  }

  #configure(rigs: readonly JournalRig[], ports: readonly number[]): void {
    const [rpc1 = 0, http1 = 0, rpc2 = 0, http2 = 0] = ports
    const { host } = this.#address
    const directory = join(this.#directory, 'name')
    writeSite(this.#configuration, {
      nameNodes: [
        { id: 'nn1', host, ports: { rpc: rpc1, http: http1 }, directory },
        { id: 'nn2', host, ports: { rpc: rpc2, http: http2 } },
      ],
      journalNodes: rigs.map(({ address }) => formatAddress(address)),
      files: { 'log4j.properties': LOG4J },
      core: { 'hadoop.tmp.dir': join(this.#directory, 'tmp') },
      hdfs: {
        'dfs.ha.automatic-failover.enabled': 'false',
        'dfs.namenode.resource.du.reserved': '1048576',
      },
    })
    mkdirSync(join(this.#directory, 'tmp'), { recursive: true })
  }

  async #activate(): Promise<void> {
    const client = new IpcClient(createNodeRuntime(), { user: userInfo().username })
    try {
      const request = { source: 'user' } as const
      await client.call(this.#address, HAServiceProtocol.transitionToActive, request, TRANSITION)
    } finally {
      client.close()
    }
  }

  /** Runs a Java program and returns its output. Rejects with the output if the program fails. */
  async #run(main: string, args: readonly string[]): Promise<string> {
    const { exitCode, text } = await run(this.#command(main, args))
    if (exitCode !== 0) throw new Error(`${main}: exit ${exitCode}\n${text}`)
    return text
  }

  #command(main: string, args: readonly string[]): readonly string[] {
    const flags = ['-Xmx1g', `-Dhadoop.log.dir=${this.#directory}`]
    const options = { flags, classPath: [this.#configuration] }
    return [...javaCommand(['hadoop', 'hadoop-benchmark'], main, options), ...args]
  }

  get #configuration(): string {
    return join(this.#directory, 'conf')
  }
}

const IS_NN1 = ['-D', 'dfs.ha.namenode.id=nn1']
