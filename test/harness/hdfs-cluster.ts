import { join } from 'node:path'
import { Application } from './application.ts'
import { until } from './child.ts'
import type { Child, Teardown } from './child.ts'
import type { ControllerKind, HadoopCluster, NameNodeId } from './hadoop-cluster.ts'
import { HostCluster } from './host-cluster.ts'
import type { HostClusterOptions } from './host-cluster.ts'
import { nameNodeBean } from './name-node-beans.ts'

const DATA_NODES = ['dn1', 'dn2', 'dn3'] as const

export type HdfsClusterOptions = Omit<HostClusterOptions, 'spareHosts'>

/**
 * A complete HDFS: a `HostCluster`, one more host with three DataNodes, and two more hosts for
 * applications. Packets to a host that is off or cut off vanish, as they do behind a router.
 */
export class HdfsCluster {
  readonly hosts: HostCluster
  readonly hadoop: HadoopCluster
  /** The numbers of the three additional hosts. */
  readonly dataNodeHost: number
  readonly applicationHost: number
  /** The host for applications with `baton client-agent`, which `hosts.startClientAgent` starts. */
  readonly agentHost: number
  /** The process that runs all DataNodes. */
  dataNodes: Child

  private constructor(hosts: HostCluster) {
    this.hosts = hosts
    this.hadoop = hosts.hadoop
    this.dataNodeHost = hosts.hosts.length + 1
    this.applicationHost = hosts.hosts.length + 2
    this.agentHost = hosts.hosts.length + 3
    this.dataNodes = this.startDataNodes()
  }

  /** Starts the cluster, and waits until all DataNodes have registered with both NameNodes. */
  static async start(
    teardown: Teardown,
    controllers: ControllerKind,
    options: HdfsClusterOptions = {},
  ): Promise<HdfsCluster> {
    // By default, a restarted NameNode stays in safe mode for 30 s after the block reports.
    const hdfs = { 'dfs.namenode.safemode.extension': '0', ...options.hdfs }
    const hosts = await HostCluster.start(teardown, controllers, {
      ...options,
      hdfs,
      spareHosts: 3,
    })
    const cluster = new HdfsCluster(hosts)
    await cluster.untilHasDataNodes('nn1')
    await cluster.untilHasDataNodes('nn2')
    return cluster
  }

  /** Starts a process with one DataNode for each name. The defaults are those of `dataNodes`. */
  startDataNodes(host = this.dataNodeHost, names: readonly string[] = DATA_NODES): Child {
    const address = this.hosts.fabric.clientAddress(host).host
    const directories = names.map(name => join(this.hadoop.directory, 'data', name))
    return this.hosts.startJava('DataNodes', `datanodes-${host}`, host, [address, ...directories])
  }

  /** Waits until the NameNode counts all DataNodes as live, and has left safe mode. */
  async untilHasDataNodes(id: NameNodeId): Promise<void> {
    const { host, http } = this.hadoop.ports[id]
    const hasAll = async (): Promise<boolean> => {
      const bean = await nameNodeBean(http, 'FSNamesystemState', host)
      return bean['NumLiveDataNodes'] === DATA_NODES.length && bean['FSState'] === 'Operational'
    }
    await until(`${id} has all DataNodes`, hasAll, { everyMs: 250, watch: [this.dataNodes] })
  }

  /** Drops the packets between the DataNodes and a NameNode's host, until `hosts.fabric.heal()`. */
  async blockDataNodes(id: NameNodeId): Promise<void> {
    const { fabric } = this.hosts
    fabric.cut(this.dataNodeHost, this.hosts.hostOf(id))
    fabric.cut(this.hosts.hostOf(id), this.dataNodeHost)
    await fabric.untilCut()
  }

  /** Returns the client settings that `baton client-config` recommends for this cluster. */
  async clientConfig(): Promise<Readonly<Record<string, string>>> {
    const { exitCode, stdout, text } = await this.hadoop.baton('client-config', ['--json'])
    if (exitCode !== 0) throw new Error(`baton client-config exited with ${exitCode}: ${text}`)
    return JSON.parse(stdout) as Record<string, string>
  }

  /**
   * Follows the steps of `baton client-config --fast` for the applications' host, and returns the
   * client settings. The cluster must have been started with the write timeout that it asks for.
   */
  async fastClientConfig(): Promise<Readonly<Record<string, string>>> {
    const { exitCode, stdout, text } = await this.hadoop.baton('client-config', [
      '--fast',
      '--json',
    ])
    const retries = /tcp_retries2=(\d+)/.exec(text)?.[1]
    if (exitCode !== 0 || retries === undefined || text.includes('write-txns')) {
      throw new Error(`the cluster is not ready for baton client-config --fast: ${text}`)
    }
    await this.hosts.fabric.setSysctl(
      this.applicationHost,
      'net.ipv4.tcp_retries2',
      Number(retries),
    )
    return JSON.parse(stdout) as Record<string, string>
  }

  /**
   * Starts an application that writes below `/NAME`, and waits until it works. `settings` override
   * the cluster's configuration.
   */
  async startApplication(
    name: string,
    settings: Readonly<Record<string, string>> = {},
    host = this.applicationHost,
  ): Promise<Application> {
    return Application.start(this.hosts, { name, host, settings })
  }
}
