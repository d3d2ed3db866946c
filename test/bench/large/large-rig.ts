import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { audit } from '../../real/lab/audit.ts'
import { Cluster } from '../../real/lab/cluster.ts'
import { CLIENT_HOST, DATA_NODE_HOST } from '../../real/lab/hosts.ts'
import type { Hosts } from '../../real/lab/hosts.ts'
import type { Part } from '../../real/lab/part.ts'
import { PLAIN_SETUP, PORTS } from '../../real/lab/schedule.ts'
import type { Special } from '../../real/lab/site-files.ts'
import { MORE_PORTS } from '../../real/lab/traits.ts'
import { canConnect, mustRun, until } from '../../support/child.ts'
import type { Child, Teardown } from '../../support/child.ts'
import { EditWriter } from '../../support/edit-writer.ts'
import type { ControllerKind } from '../../support/hadoop-cluster.ts'
import { BATON, ROOT } from '../../support/paths.ts'
import { NAMESERVICE } from '../../support/site.ts'

export interface Sizes {
  readonly files: number
  readonly datanodes: number
  readonly clients: number
}

const SETUP = { ...PLAIN_SETUP, fencing: 'sshfence,true' } as const
const [SERVICE_PORT] = MORE_PORTS.rpc
/** A NameNode also has its jars and selectors open. */
const OTHER_OPEN_FILES = 1000
/** Hadoop's controller cannot be asked whether it has joined the election, which takes less than this. */
const JOINING_MS = 3000
const STATUS_PATIENCE_MS = 30_000

/** A cluster of the laboratory with many files, simulated DataNodes and clients, and a writer. */
export class LargeRig {
  readonly cluster: Cluster
  readonly writer: EditWriter
  readonly #teardown: Teardown
  readonly #sizes: Sizes
  #controllers: ControllerKind | undefined
  #clients: { readonly child: Child; readonly nameNode: Child } | undefined

  private constructor(teardown: Teardown, sizes: Sizes, cluster: Cluster) {
    this.#teardown = teardown
    this.#sizes = sizes
    this.cluster = cluster
    const pace = { threads: 2, pauseMs: 100 }
    this.writer = new EditWriter(cluster.probe, ['nn1', 'nn2'], 'written/edit', pace)
    teardown.add(() => this.writer.stop())
  }

  static async start(teardown: Teardown, sizes: Sizes): Promise<LargeRig> {
    const needed = sizes.datanodes + Math.max(sizes.datanodes, sizes.clients) + OTHER_OPEN_FILES
    if (Number(await mustRun(['sh', '-c', 'ulimit -Hn'])) < needed) {
      throw new Error(`a process needs ${needed} open files: raise ulimit -Hn, or lower --clients`)
    }
    // The disk has room for three images.
    const diskMegabytes = 256 + Math.ceil(sizes.files / 4000)
    const specialOf = (hosts: Hosts): Special => largeSite(hosts, sizes)
    const cluster = await Cluster.start(teardown, BATON, SETUP, specialOf, diskMegabytes)
    return new LargeRig(teardown, sizes, cluster)
  }

  /** Makes the cluster whole under these controllers, and returns a description of it. */
  async prepare(controllers: ControllerKind): Promise<string> {
    const { cluster } = this
    if (controllers !== this.#controllers) {
      await this.#restartEnded()
      await cluster.reset(SETUP, controllers)
      this.#controllers = controllers
    }
    const active = await this.active()
    await Promise.all([this.#restartEnded(), this.#moveClientsTo(active)])
    const doubt = await this.#untilControllersAreReady()
    await this.untilWritten()
    const count = (folder: string) => readdirSync(`/proc/${active.child.pid}/${folder}`).length
    return `${active.name} is active, with ${count('task')} threads and ${count('fd')} open files${doubt}`
  }

  async active(): Promise<Part> {
    const find = async () => {
      const names = await this.cluster.probe.active()
      return names.length === 1 && this.cluster.partsOf(names[0])[0]
    }
    return until('one NameNode is active', find, { everyMs: 250 })
  }

  async untilWritten(): Promise<void> {
    const { length } = this.writer.acknowledged
    await until('a write succeeds', () => this.writer.acknowledged.length > length)
  }

  /** Counts the dumps of `jstack` by the JVMs' log of safepoints, and those of `/stacks`. */
  threadDumpCount(): number {
    const dump = /Safepoint "PrintThreads"|Process Thread Dump/g
    return this.cluster.partsOf('nn').flatMap(({ child }) => child.log.match(dump) ?? []).length
  }

  /** Counts the stalls and full heaps that the running controllers have reported. */
  stallAlarmCount(): number {
    const alarm = /^.*(its NameNode has (served|kept)|may soon stall)/gm
    return this.cluster.partsOf('zkfc').flatMap(({ child }) => child?.log.match(alarm) ?? []).length
  }

  async #restartEnded(): Promise<void> {
    const parts = this.cluster.parts.filter(({ child }) => child !== undefined)
    for (const part of parts) part.start()
    const isWhole = async () => (await this.cluster.problem()) === undefined
    const watch = parts.map(({ child }) => child)
    await until('both NameNodes have all block reports', isWhole, { everyMs: 1000, watch })
  }

  async #moveClientsTo(active: Part): Promise<void> {
    if (this.#clients?.nameNode === active.child) return
    await this.#clients?.child.kill()
    const { cluster } = this
    const nameNode = { host: cluster.address(active.host), port: PORTS.rpc }
    const command = crowd('clients', { count: this.#sizes.clients, nameNode })
    const logFile = join(cluster.logs, 'clients.log')
    rmSync(logFile, { force: true })
    const child = this.#teardown.start({
      name: 'clients',
      command: cluster.hosts.asUser(CLIENT_HOST, command),
      logFile,
    })
    this.#clients = { child, nameNode: active.child }
    await until('the clients connect', () => /^connected$/m.test(child.log), { watch: [child] })
  }

  /** Returns a remark if `baton status` stays discontent. The measurement shows whether it is right. */
  async #untilControllersAreReady(): Promise<string> {
    for (const { name, host, child } of this.cluster.partsOf('zkfc')) {
      const listens = () => canConnect(this.cluster.address(host), PORTS.zkfc)
      await until(`${name} listens`, listens, { everyMs: 250, watch: [child] })
    }
    if (this.#controllers === 'java') return sleep(JOINING_MS, '')
    const { exitCode, text } = await audit(this.cluster, STATUS_PATIENCE_MS)
    return exitCode === 0 ? '' : `, but baton status exits with ${exitCode}: ${text}`
  }
}

function crowd(role: 'datanodes' | 'clients', options: object): string[] {
  const node = [process.execPath, '--conditions=source', '--import', 'tsx']
  return ['env', '-C', ROOT, ...node, 'test/bench/large/crowd.ts', role, JSON.stringify(options)]
}

function largeSite(hosts: Hosts, { files, datanodes }: Sizes): Special {
  const nameNodes = [1, 2].map(host => ({ host: hosts.address(host), port: SERVICE_PORT }))
  const servicePorts = nameNodes.map(({ host, port }, at) => [
    `dfs.namenode.servicerpc-address.${NAMESERVICE}.nn${at + 1}`,
    `${host}:${port}`,
  ])
  const heapMegabytes = 1000 + Math.ceil(files / 1000)
  const probe = `NODE_OPTIONS=--import=${new URL('block-probe.mjs', import.meta.url)}`
  const ip = hosts.address(DATA_NODE_HOST)
  return {
    formatClass: 'org.apache.hadoop.hdfs.server.namenode.FormatWithFiles',
    javaFlags: [
      ...[`-Dfiles=${files}`, '-Dblocks=true'],
      // A small young generation keeps the pauses of the serial collector short.
      ...[`-Xms${heapMegabytes}m`, `-Xmx${heapMegabytes}m`, '-Xmn200m'],
      ...['-XX:+StartAttachListener', '-Xlog:safepoint'],
    ],
    simulatedDataNodes: crowd('datanodes', { count: datanodes, files, ip, nameNodes }),
    launcher: part => (part.startsWith('zkfc') ? ['env', probe] : []),
    core: { 'ipc.server.read.threadpool.size': '4', 'ipc.server.listen.queue.size': '4096' },
    hdfs: {
      ...Object.fromEntries(servicePorts),
      'dfs.namenode.handler.count': '200',
      'dfs.namenode.service.handler.count': '100',
      // Safe mode lasts until the last block report has arrived.
      'dfs.namenode.safemode.min.datanodes': `${datanodes}`,
      'dfs.namenode.safemode.replication.min': '3',
      'dfs.namenode.safemode.threshold-pct': '1',
    },
  }
}
