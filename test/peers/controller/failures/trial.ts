import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { mustRun, until } from '../../../harness/child.ts'
import type { Child, Teardown } from '../../../harness/child.ts'
import { EditWriter } from '../../../harness/edit-writer.ts'
import { FrozenDisk } from '../../../harness/frozen-disk.ts'
import type { ControllerKind, HadoopCluster, NameNodeId } from '../../../harness/hadoop-cluster.ts'
import { HostCluster } from '../../../harness/host-cluster.ts'
import type { HostClusterOptions } from '../../../harness/host-cluster.ts'
import { quickestHadoop } from '../../../harness/java.ts'
import { temporaryDirectory } from '../../../harness/paths.ts'
import { APPLICATION_HOSTS, Applications } from './applications.ts'
import type { ApplicationKind } from './applications.ts'
import { innerPid, NameNodeWatch } from './name-node-watch.ts'

export const IDS = ['nn1', 'nn2'] as const
/** The hosts of the JournalNodes and coordination servers in a cluster with `hasServerHosts`. */
export const SERVER_HOSTS = [3, 4, 5] as const
const WRITER_PAUSE_MS = 200
/**
 * The number of writes that each client completes before the fault. These writes take about 5 s.
 */
const FIRST_WRITES = 25

/** The options in which the cluster of one failure scenario differs from the default cluster. */
export interface Setup extends Omit<HostClusterOptions, 'template' | 'launcher' | 'spareHosts'> {
  /**
   * The names of extra file systems that a scenario can freeze. Each is mounted at
   * `<scratch>/<name>/disk`.
   */
  readonly disks?: readonly string[]
  /** The number of the writer's threads. Default 1. */
  readonly clients?: number
  /** The kinds of applications besides `agent`. By default these are `default` and `advised`. */
  readonly applications?: readonly ApplicationKind[]
  /** A command prefix, such as `unshare ...`, with which the NameNode nn1 is started. */
  readonly nameNodeLauncher?: readonly string[]
  /** Returns a command prefix with which the controller of NameNode `id` is started. */
  readonly controllerLauncher?: (id: NameNodeId, nn1Pid: number) => readonly string[]
}

/** The folders that are prepared once and then used by all clusters of a test run. */
export interface Shared {
  readonly template: string
  /** The folder with the compiled `TroubledNameNode`. */
  readonly classes: string
}

type Parts = Pick<
  Trial,
  'kind' | 'cluster' | 'writer' | 'applications' | 'watches' | 'disks' | 'scratch'
>

/**
 * A running cluster for one failure scenario, in which nn1 is active and clients keep writing.
 * Its methods are the steps that the scenarios use, such as cutting a host off the network.
 */
export class Trial {
  readonly kind: ControllerKind
  readonly cluster: HostCluster
  /** An impatient client, which measures when the cluster serves. */
  readonly writer: EditWriter
  readonly applications: Applications
  readonly watches: Readonly<Record<NameNodeId, NameNodeWatch>>
  readonly disks: ReadonlyMap<string, FrozenDisk>
  /** A folder for the files that the failure scenario creates. */
  readonly scratch: string
  /** The NameNodes that the failure scenario has killed on purpose. */
  readonly victims = new Set<NameNodeId>()
  /**
   * The numbers of the hosts that are currently cut off from the network, including from the
   * clients.
   */
  readonly unplugged = new Set<number>()
  /** The wall-clock time of the most recent fault that may lead to a failover. */
  faultAt = Date.now()

  private constructor(parts: Parts) {
    this.kind = parts.kind
    this.cluster = parts.cluster
    this.writer = parts.writer
    this.applications = parts.applications
    this.watches = parts.watches
    this.disks = parts.disks
    this.scratch = parts.scratch
  }

  static async start(
    teardown: Teardown,
    kind: ControllerKind,
    shared: Shared,
    setup: (scratch: string) => Setup = () => ({}),
  ): Promise<Trial> {
    const { path: scratch, remove } = temporaryDirectory('failure')
    teardown.add(remove)
    const { disks: names = [], clients = 1, applications: kinds, ...rest } = setup(scratch)
    const { nameNodeLauncher = [], controllerLauncher = () => [], ...options } = rest
    const disks = new Map<string, FrozenDisk>()
    for (const name of names) disks.set(name, await mountDisk(teardown, join(scratch, name)))
    const cluster = await HostCluster.start(teardown, kind, {
      hasGateway: false,
      ...options,
      javaFlags: [...quickestHadoop(), ...(options.javaFlags ?? [])],
      spareHosts: APPLICATION_HOSTS,
      template: shared.template,
      nameNodeProgram: 'TroubledNameNode',
      classPath: [shared.classes],
      launcher: (name, { nameNodes }) => {
        if (name === 'nn1') return nameNodeLauncher
        if (name === 'nn2') return []
        const id = name === 'zkfc-nn1' ? 'nn1' : 'nn2'
        return controllerLauncher(id, innerPid(nameNodes.get('nn1')?.pid ?? 0))
      },
    })
    // Unfreeze the file systems during the teardown, because a process that is blocked on a frozen
    // file system cannot be killed.
    for (const disk of disks.values()) teardown.add(() => disk.thaw())
    const watches = {
      nn1: await NameNodeWatch.start(teardown, cluster, 'nn1'),
      nn2: await NameNodeWatch.start(teardown, cluster, 'nn2'),
    }
    const applications = await Applications.start(cluster, kinds ?? ['default', 'advised'])
    const pace = { threads: clients, pauseMs: WRITER_PAUSE_MS }
    const writer = new EditWriter(cluster.hadoop.probe, IDS, 'edits', pace)
    teardown.add(() => writer.stop())
    return new Trial({ kind, cluster, writer, applications, watches, disks, scratch })
  }

  get hadoop(): HadoopCluster {
    return this.cluster.hadoop
  }

  nameNode(id: NameNodeId): Child {
    return started(this.hadoop.nameNodes.get(id))
  }

  controller(id: NameNodeId): Child {
    return started(this.hadoop.controllers.get(id))
  }

  async untilWritten(count = FIRST_WRITES): Promise<void> {
    const target = this.writer.acknowledged.length + count
    await until(`${count} more writes`, () => this.writer.acknowledged.length >= target)
  }

  /**
   * Waits until the NameNode is active, or returns without an error after `withinMs`. With Hadoop's
   * controllers, the NameNode may never become active.
   */
  async waitForActive(id: NameNodeId, withinMs = 40_000): Promise<void> {
    const deadline = Date.now() + withinMs
    while (this.watches[id].state !== 'active' && Date.now() < deadline) await sleep(10)
  }

  /** Runs `action` while the applications rest, and the writer only reads. */
  async withoutWrites(action: () => Promise<unknown>): Promise<void> {
    await this.applications.whileResting(() => this.writer.whileReading(action))
  }

  /**
   * Drops the packets from nn1's host to the RPC ports of the JournalNodes, and waits until changes
   * of all applications wait for them. The cluster needs `hasServerHosts`.
   */
  async blockEdits(): Promise<void> {
    const { fabric } = this.cluster
    await this.applications.leaveChangesWaiting(this.nameNode('nn1'), async () => {
      this.faultAt = Date.now()
      for (const [at, host] of SERVER_HOSTS.entries()) {
        fabric.cut(1, host, this.hadoop.journalNodes.get(at)?.rpc.port)
      }
      await fabric.untilCut()
    })
  }

  signalJournalNodes(signal: NodeJS.Signals): void {
    for (const { child } of this.hadoop.journalNodes.values()) child.signal(signal)
  }

  /**
   * Stops the JournalNodes. Waits until their hosts have acknowledged one batch of edits, and changes
   * of all applications wait for the answer.
   */
  async holdAnswers(): Promise<void> {
    await this.applications.leaveChangesWaiting(this.nameNode('nn1'), () =>
      this.signalJournalNodes('SIGSTOP'),
    )
    const targets = [...this.hadoop.journalNodes.values()].map(({ rpc }) => `dport = :${rpc.port}`)
    const list = ['ss', '-Htn', 'state', 'established', targets.join(' or ')]
    await until('the hosts of the JournalNodes have acknowledged all bytes', async () => {
      // The second column is the number of bytes that the other side has not acknowledged.
      return !/^\d+ +[1-9]/m.test(await mustRun(this.cluster.fabric.command(1, list)))
    })
  }

  /** Cuts the given hosts off from each other, from all other hosts and from the clients. */
  async unplugAtOnce(hosts: readonly number[]): Promise<void> {
    this.faultAt = Date.now()
    for (const host of hosts) this.cluster.fabric.isolate(host)
    await this.cluster.fabric.untilCut()
    for (const host of hosts) this.unplugged.add(host)
  }

  /**
   * Cuts the hosts off while no write is in progress. Otherwise that write would wait for the
   * JournalNodes, and after 20 s the NameNode would exit by itself.
   */
  async unplug(hosts: readonly number[]): Promise<void> {
    await this.withoutWrites(() => this.unplugAtOnce(hosts))
  }

  plugIn(): void {
    this.cluster.fabric.heal()
    this.unplugged.clear()
  }

  async outage(hosts: readonly number[], forMs: number): Promise<void> {
    await this.unplug(hosts)
    await this.plugInAfter(forMs)
  }

  async plugInAfter(ms: number): Promise<void> {
    await sleep(ms)
    this.plugIn()
  }

  async powerOff(id: NameNodeId): Promise<void> {
    this.victims.add(id)
    this.faultAt = Date.now()
    await this.cluster.powerOff(id)
    this.unplugged.add(this.cluster.hostOf(id))
  }

  async killNameNode(id: NameNodeId): Promise<void> {
    this.victims.add(id)
    this.faultAt = Date.now()
    await this.nameNode(id).kill()
  }

  /**
   * Tells the test's NameNode wrapper (`TroubledNameNode.java`) to simulate a fault, such as
   * `deadlock 0`, and waits until the wrapper has picked up that order.
   */
  async trouble(id: NameNodeId, order: string): Promise<void> {
    const file = join(this.hadoop.directory, `trouble-${id}`)
    writeFileSync(file, order)
    await until(`${id} has begun: ${order}`, () => !existsSync(file))
    this.faultAt = Date.now()
  }

  startController(id: NameNodeId): void {
    this.hadoop.startController(this.kind, id)
  }

  /**
   * Stops a controller as `systemctl stop` does. The systemd unit of Baton's controller sends
   * SIGUSR2 for that, and Hadoop's controller gets SIGTERM.
   */
  async stopController(id: NameNodeId): Promise<void> {
    this.controller(id).signal(this.kind === 'baton' ? 'SIGUSR2' : 'SIGTERM')
    await this.controller(id).exited
  }

  /**
   * Fails over to nn2 and back to nn1, so that nn1 writes to the JournalNodes with a newer epoch.
   */
  async failOverAndBack(): Promise<void> {
    await this.hadoop.failOver('baton', 'nn2')
    await this.hadoop.failOver('baton', 'nn1')
    await this.untilWritten()
  }

  /** Runs a `baton` command, and throws if its exit code is not 0. */
  async baton(command: string, args: readonly string[]): Promise<void> {
    const { exitCode, text } = await this.hadoop.baton(command, args)
    if (exitCode !== 0) throw new Error(`baton ${command} exited with ${exitCode}: ${text}`)
  }
}

async function mountDisk(teardown: Teardown, directory: string): Promise<FrozenDisk> {
  mkdirSync(directory)
  const disk = await FrozenDisk.create(directory)
  if (disk === undefined) throw new Error(`cannot mount a disk in ${directory}: run as root`)
  teardown.add(() => disk.close())
  return disk
}

function started(child: Child | undefined): Child {
  if (child === undefined) throw new Error('the process was never started')
  return child
}
