import { readFileSync, writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { until } from './child.ts'
import type { Child, Teardown } from './child.ts'
import { startClientAgent } from './client-agent.ts'
import { eventsIn } from './controller-events.ts'
import { Ensemble, serversOf } from './ensemble.ts'
import type { Fabric } from './ensemble.ts'
import { HadoopCluster } from './hadoop-cluster.ts'
import type { ClusterOptions, ControllerKind, NameNodeId } from './hadoop-cluster.ts'
import { classesOf, javaCommand, quickestHadoop } from './java.ts'
import { NamespaceFabric } from './namespace-fabric.ts'
import { temporaryDirectory } from './paths.ts'
import { createSshKey, sshServerCommand } from './ssh-server.ts'

const HOST: Readonly<Record<NameNodeId, number>> = { nn1: 1, nn2: 2 }
const IDS = ['nn1', 'nn2'] as const
const TAKE_OVER_MS_MAX = 180_000

/** The timing of a failover: how long the standby took to become active after a fault. */
export interface TakeoverVerdict {
  /** The time from the fault until the new NameNode reported that it is active. */
  readonly totalMs: number
  /** The part of `totalMs` that the NameNode itself spent in `transitionToActive`. */
  readonly ownMs: number
  /** The steps of the failover with their durations, as Baton's controller logged them. */
  readonly steps: string
}

export interface HostClusterOptions extends Pick<
  ClusterOptions,
  'hdfs' | 'morePorts' | 'core' | 'nameNodeProgram' | 'classPath' | 'javaFlags'
> {
  /**
   * If true, the coordination servers and JournalNodes run on hosts 3 to 5 instead of sharing hosts
   * with the NameNodes.
   */
  readonly hasServerHosts?: boolean
  /**
   * The number of further hosts, on which the cluster itself starts nothing. If there are any, all
   * hosts are behind a gateway (see `NamespaceFabric.useGateway`).
   */
  readonly spareHosts?: number
}

/**
 * A cluster of three hosts, each in its own network namespace. Every host runs a coordination
 * server and a JournalNode. The first two also run a NameNode, its controller and an ssh server.
 * All configuration keys have their defaults, and `sshfence` is the only fencing method, as in most
 * clusters.
 */
export class HostCluster {
  readonly fabric: NamespaceFabric
  readonly ensemble: Ensemble
  readonly hadoop: HadoopCluster
  /** The numbers of all hosts, without the spare hosts, which have the next numbers. */
  readonly hosts: readonly number[]
  /** Wraps a command so that it runs on a host and can resolve the names of all hosts. */
  readonly command: Fabric['command']
  readonly #teardown: Teardown
  readonly #ssh: SshServers
  #controllers: ControllerKind

  private constructor(
    parts: Pick<HostCluster, 'fabric' | 'ensemble' | 'hadoop' | 'hosts' | 'command'>,
    teardown: Teardown,
    ssh: SshServers,
    controllers: ControllerKind,
  ) {
    this.fabric = parts.fabric
    this.ensemble = parts.ensemble
    this.hadoop = parts.hadoop
    this.hosts = parts.hosts
    this.command = parts.command
    this.#teardown = teardown
    this.#ssh = ssh
    this.#controllers = controllers
  }

  /**
   * Starts the cluster. `controllers` selects Baton's or Hadoop's controllers. The coordination
   * servers and the JournalNodes are always Baton's.
   */
  static async start(
    teardown: Teardown,
    controllers: ControllerKind,
    { hasServerHosts = false, spareHosts = 0, ...options }: HostClusterOptions = {},
  ): Promise<HostCluster> {
    const { path: directory, remove } = temporaryDirectory('hosts')
    teardown.add(remove)
    const hosts = hasServerHosts ? [1, 2, 3, 4, 5] : [1, 2, 3]
    const fabric = await NamespaceFabric.create(hosts.length + spareHosts)
    teardown.add(() => fabric.close())
    if (spareHosts > 0) await fabric.useGateway()
    const named = withNames(fabric, hosts.length + spareHosts, directory)
    const serverFabric = hasServerHosts ? shifted(named, IDS.length) : named
    const ensemble = await Ensemble.start({
      servers: serversOf('bbb'),
      teardown,
      fabric: serverFabric,
      directory: join(directory, 'ensemble'),
    })
    const ssh = await SshServers.create(teardown, fabric, directory)
    for (const id of IDS) await ssh.start(id)
    const hadoop = await HadoopCluster.start({
      teardown,
      fabric: named,
      journalFabric: serverFabric,
      connectString: ensemble.connectString,
      ...options,
      hdfs: {
        'dfs.ha.fencing.methods': 'sshfence',
        'dfs.ha.fencing.ssh.private-key-files': ssh.key,
        'baton.fencing.ssh.rehearsal': undefined,
        ...options.hdfs,
      },
      journalNodes: ['baton', 'baton', 'baton'],
    })
    const cluster = new HostCluster(
      { fabric, ensemble, hadoop, hosts, command: named.command },
      teardown,
      ssh,
      controllers,
    )
    await cluster.haveLeader('nn1', false)
    await hadoop.startControllers({ nn1: controllers, nn2: controllers }, 'nn1')
    return cluster
  }

  /**
   * Replaces Hadoop's controllers with Baton's while the NameNodes keep running. Afterwards nn1 is
   * active.
   */
  async exchangeControllers(): Promise<void> {
    const { hadoop } = this
    for (const id of IDS) await hadoop.controllers.get(id)?.kill()
    this.#controllers = 'baton'
    const first = hadoop.startController('baton', 'nn1')
    // The new controller gets the lock only after the killed controller's session has expired.
    const hasLock = (): boolean => eventsIn(first.log).some(({ kind }) => kind === 'lockAcquired')
    await until('our controller has the lock', hasLock, { watch: [first] })
    await hadoop.untilActive('nn1')
    hadoop.startController('baton', 'nn2')
    await hadoop.untilWatches('nn2')
  }

  /** True if the host of each NameNode also runs a coordination server and a JournalNode. */
  get #sharesHosts(): boolean {
    return this.hosts.length === this.ensemble.servers.length
  }

  hostOf(id: NameNodeId): number {
    return HOST[id]
  }

  /** Starts a program of `test/peers/java` on a host, with the configuration of the cluster. */
  startJava(program: string, name: string, host: number, args: readonly string[]): Child {
    const { configuration, directory } = this.hadoop
    const java = javaCommand('hadoop', program, {
      flags: ['-Xms16m', '-Xmx192m', ...quickestHadoop(), `-Dhadoop.log.dir=${directory}`],
      classPath: [configuration, classesOf(program)],
    })
    return this.#teardown.start({
      name,
      command: this.command(host, [...java, ...args]),
      logFile: join(directory, 'logs', `${name}.log`),
      cwd: directory,
      stdin: 'pipe',
    })
  }

  /** Starts `baton client-agent` on a spare host. */
  startClientAgent(host: number): Promise<Child> {
    const { configuration, directory } = this.hadoop
    const onHost = (command: readonly string[]): readonly string[] => this.command(host, command)
    return startClientAgent(this.#teardown, {
      onHost,
      configuration,
      logs: join(directory, 'logs'),
    })
  }

  /**
   * Waits until the controller of the active NameNode offers a lease. The lease is the controller's
   * guarantee that this NameNode stops answering if its host is cut off from the network. Hadoop's
   * controllers have no lease, so with them this method returns at once.
   */
  async untilReady(active: NameNodeId): Promise<void> {
    const controller = this.hadoop.controllers.get(active)
    if (this.#controllers === 'java' || controller === undefined) return
    const hasPromised = (): boolean =>
      eventsIn(controller.log).some(
        event => event.kind === 'leaseChanged' && event.what !== 'problem',
      )
    await until(`the controller of ${active} has given its promise`, hasPromised, {
      watch: [controller],
    })
  }

  /**
   * Imitates a power loss of the NameNode's host. The host is cut off from the network before its
   * processes are killed. As in a real power loss, the other hosts then do not see its TCP
   * connections close.
   */
  async powerOff(id: NameNodeId): Promise<void> {
    const host = HOST[id]
    this.fabric.isolate(host)
    await this.fabric.untilCut()
    await Promise.all([
      this.hadoop.nameNodes.get(id)?.kill(),
      this.hadoop.controllers.get(id)?.kill(),
      ...(this.#sharesHosts
        ? [this.hadoop.journalNodes.get(host - 1)?.kill(), this.ensemble.server(host).kill()]
        : []),
      this.#ssh.kill(id),
    ])
  }

  /**
   * Imitates a boot of the NameNode's host: repairs the network, and starts all processes of that
   * host.
   */
  async powerOn(id: NameNodeId): Promise<void> {
    const host = HOST[id]
    this.fabric.heal()
    await this.#ssh.start(id)
    if (this.#sharesHosts) {
      this.ensemble.server(host).start()
      await this.hadoop.startJournalNode(host - 1)
    }
    await this.startNameNode(id)
    this.hadoop.startController(this.#controllers, id)
    await this.ensemble.serving()
    await this.hadoop.untilWatches(id)
  }

  async startNameNode(id: NameNodeId): Promise<void> {
    await this.hadoop.startNameNode(id)
    await this.hadoop.untilStandby(id)
  }

  /**
   * Cuts the NameNode's host off from the other hosts. The test can still reach all hosts, like a
   * client that is connected to both sides of the partition.
   */
  async cutOff(id: NameNodeId): Promise<void> {
    for (const other of this.hosts.filter(host => host !== HOST[id])) {
      this.fabric.cut(HOST[id], other)
      this.fabric.cut(other, HOST[id])
    }
    await this.fabric.untilCut()
  }

  /**
   * Restarts the ensemble's leader until the leader is on the host of NameNode `id` (if `isThere`
   * is true) or on another host (if it is false).
   */
  async haveLeader(id: NameNodeId, isThere: boolean): Promise<void> {
    const { ensemble } = this
    await until(`the leader is ${isThere ? '' : 'not '}beside ${id}`, async () => {
      const leader = await ensemble.leader()
      if ((leader.sid === HOST[id]) === isThere) return true
      // When the leader stops, the remaining server with the highest id becomes the leader.
      await leader.stop()
      await ensemble.leader()
      leader.start()
      await ensemble.serving()
      return false
    })
  }

  /**
   * Waits until NameNode `to` is active, and returns the timing of the failover. `faultAt` is the
   * wall-clock time of the fault. Returns undefined if `to` is not active within `withinMs` after
   * the fault.
   */
  async takeover(
    to: NameNodeId,
    faultAt: number,
    withinMs = TAKE_OVER_MS_MAX,
  ): Promise<TakeoverVerdict | undefined> {
    let isActive = false
    while (!isActive && Date.now() < faultAt + withinMs) {
      isActive = (await this.hadoop.probe.state(to)) === 'active'
      if (!isActive) await sleep(10)
    }
    if (!isActive) return undefined
    const totalMs = Date.now() - faultAt
    const controller = this.hadoop.controllers.get(to)
    if (this.#controllers === 'java') return { totalMs, ownMs: 0, steps: '' }
    const { steps, at } = await until(`the controller of ${to} tells of it`, () =>
      eventsIn(controller?.log ?? '').find(
        event => event.kind === 'failoverEnded' && event.ok && event.at >= faultAt,
      ),
    )
    const ownMs = steps.find(({ name }) => name === 'activation')?.durationMs ?? 0
    const lockMs = at - faultAt - steps.reduce((sum, { durationMs }) => sum + durationMs, 0)
    const all = [{ name: 'until it began', durationMs: lockMs }, ...steps]
    const text = all.map(({ name, durationMs }) => `${name} ${seconds(durationMs)}`).join(', ')
    return { totalMs, ownMs, steps: text }
  }
}

/**
 * Gives each host an /etc/hosts with the names of all hosts. The hosts cannot reach a DNS server,
 * so each of Hadoop's frequent lookups would otherwise block for seconds.
 */
export function withNames(fabric: NamespaceFabric, count: number, directory: string): Fabric {
  const hosts = Array.from({ length: count }, (_, at) => at + 1)
  const names = hosts.map(host => `${fabric.clientAddress(host).host} host${host}`)
  const files = {
    hosts: [`127.0.0.1 localhost ${hostname()}`, ...names],
    'resolv.conf': ['nameserver 127.0.0.1'],
  }
  const mounts = Object.entries(files).map(([name, lines]) => {
    writeFileSync(join(directory, name), `${lines.join('\n')}\n`)
    return `mount --bind '${join(directory, name)}' /etc/${name}`
  })
  const prefix = ['unshare', '-m', 'sh', '-ec', `${mounts.join('\n')}\nexec "$@"`, 'sh']
  return {
    clientAddress: host => fabric.clientAddress(host),
    peerAddress: (viewer, host) => fabric.peerAddress(viewer, host),
    command: (host, command) => fabric.command(host, [...prefix, ...command]),
  }
}

/** Wraps the test network `fabric` so that server number n runs on host number n + `offset`. */
function shifted(fabric: Fabric, offset: number): Fabric {
  return {
    clientAddress: sid => fabric.clientAddress(sid + offset),
    peerAddress: (viewer, sid) => fabric.peerAddress(viewer + offset, sid + offset),
    command: (sid, command) => fabric.command(sid + offset, command),
  }
}

/** Runs an sshd on the host of each NameNode. */
class SshServers {
  readonly key: string
  readonly #teardown: Teardown
  readonly #fabric: NamespaceFabric
  readonly #directory: string
  readonly #children = new Map<NameNodeId, Child>()

  private constructor(teardown: Teardown, fabric: NamespaceFabric, directory: string) {
    this.key = join(directory, 'key')
    this.#teardown = teardown
    this.#fabric = fabric
    this.#directory = directory
  }

  static async create(
    teardown: Teardown,
    fabric: NamespaceFabric,
    directory: string,
  ): Promise<SshServers> {
    const servers = new SshServers(teardown, fabric, directory)
    await createSshKey(servers.key)
    return servers
  }

  async start(id: NameNodeId): Promise<void> {
    const file = join(this.#directory, `sshd-${id}`)
    const address = this.#fabric.clientAddress(HOST[id]).host
    const sshd = sshServerCommand(file, { address, key: this.key })
    const command = this.#fabric.command(HOST[id], sshd)
    const child = this.#teardown.start({ name: `sshd-${id}`, command, logFile: `${file}.log` })
    this.#children.set(id, child)
    const listens = (): boolean => readFileSync(child.logFile, 'utf8').includes('Server listening')
    await until(`sshd of ${id} listens`, listens, { watch: [child] })
  }

  async kill(id: NameNodeId): Promise<void> {
    await this.#children.get(id)?.kill()
  }
}

export function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`
}
