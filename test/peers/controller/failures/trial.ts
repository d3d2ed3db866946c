import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { until } from '../../../harness/child.ts'
import type { Child, Teardown } from '../../../harness/child.ts'
import { EditWriter } from '../../../harness/edit-writer.ts'
import { FrozenDisk } from '../../../harness/frozen-disk.ts'
import type { ControllerKind, HadoopCluster, NameNodeId } from '../../../harness/hadoop-cluster.ts'
import { HostCluster } from '../../../harness/host-cluster.ts'
import type { HostClusterOptions } from '../../../harness/host-cluster.ts'
import { temporaryDirectory } from '../../../harness/paths.ts'
import { innerPid, NameNodeWatch } from './name-node-watch.ts'

export const IDS = ['nn1', 'nn2'] as const
const WRITER_PAUSE_MS = 200
/**
 * The number of writes that each client completes before the fault. These writes take about 5 s.
 */
const FIRST_WRITES = 25

/** The options in which the cluster of one failure scenario differs from the default cluster. */
export interface Setup extends Omit<HostClusterOptions, 'template' | 'launcher'> {
  /**
   * The names of extra file systems that a scenario can freeze. Each is mounted at
   * `<scratch>/<name>/disk`.
   */
  readonly disks?: readonly string[]
  /** The number of clients. Default 1. */
  readonly clients?: number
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

/**
 * A running cluster for one failure scenario, in which nn1 is active and a client keeps writing.
 * Its methods are the steps that the scenarios use, such as cutting a host off the network.
 */
export class Trial {
  readonly kind: ControllerKind
  readonly cluster: HostCluster
  readonly writer: EditWriter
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

  private constructor(
    parts: Pick<Trial, 'kind' | 'cluster' | 'writer' | 'watches' | 'disks' | 'scratch'>,
  ) {
    this.kind = parts.kind
    this.cluster = parts.cluster
    this.writer = parts.writer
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
    const { disks: names = [], clients = 1, ...rest } = setup(scratch)
    const { nameNodeLauncher = [], controllerLauncher = () => [], ...options } = rest
    const disks = new Map<string, FrozenDisk>()
    for (const name of names) disks.set(name, await mountDisk(teardown, join(scratch, name)))
    const cluster = await HostCluster.start(teardown, kind, {
      ...options,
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
    const pace = { threads: clients, pauseMs: WRITER_PAUSE_MS }
    const writer = new EditWriter(cluster.hadoop.probe, IDS, 'edits', pace)
    teardown.add(() => writer.stop())
    return new Trial({ kind, cluster, writer, watches, disks, scratch })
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

  /**
   * Cuts the given hosts off from each other, from all other hosts and from the clients. The cut is
   * made while no write is in progress. Otherwise that write would wait for the JournalNodes, and
   * after 20 s the NameNode would exit by itself.
   */
  async unplug(hosts: readonly number[]): Promise<void> {
    await this.writer.whileReading(async () => {
      this.faultAt = Date.now()
      for (const host of hosts) this.cluster.fabric.isolate(host)
      await this.cluster.fabric.untilCut()
    })
    for (const host of hosts) this.unplugged.add(host)
  }

  plugIn(): void {
    this.cluster.fabric.heal()
    this.unplugged.clear()
  }

  async outage(hosts: readonly number[], forMs: number): Promise<void> {
    await this.unplug(hosts)
    await sleep(forMs)
    this.plugIn()
  }

  async powerOff(id: NameNodeId): Promise<void> {
    this.victims.add(id)
    this.faultAt = Date.now()
    await this.cluster.powerOff(id)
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
