import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import { IpcClient } from '@baton/hadoop'
import { NamespaceProtocol } from '@baton/reference-namenode'
import { createNodeRuntime } from '@baton/runtime/node'
import { until } from '../../support/child.ts'
import type { Teardown } from '../../support/child.ts'
import { eventsIn } from '../../support/controller-events.ts'
import { DAEMONS, SERVICES, USUAL_PORTS, type Daemon } from '../../support/stand-in-cluster.ts'
import { StandInCluster, StandInHost } from '../../support/stand-in-cluster.ts'
import type { Client } from './client.ts'
import { startDataNodes } from './data-nodes.ts'

/*
 * A stand-in cluster of three hosts, each with its own loopback address and files. All run a
 * coordination server and a JournalNode, and normally the first two also a NameNode and its
 * controller. The methods of `Host` are the things that an operator can do there.
 */

const EVERY_HOST = {
  core: {
    'ha.zookeeper.session-timeout.ms': '6000',
    'ha.health-monitor.rpc-timeout.ms': '3000',
    'ha.failover-controller.graceful-fence.rpc-timeout.ms': '1000',
  },
  hdfs: {
    'dfs.ha.fencing.ssh.private-key-files': undefined,
    'fs.defaultFS': 'hdfs://mycluster',
    'baton.fencing.ssh.rehearsal': undefined,
    'baton.zkfc.fencing-rehearsal.interval.ms': '1000',
  },
}

/** A unit whose daemon has exited, and that systemd is about to start again. */
interface RestartingUnit {
  readonly daemon: Daemon
  readonly name: string
  readonly journal: string
}

export class Hosts extends StandInCluster<Host> {
  readonly all = [1, 2, 3].map(number => new Host(this, number))
  override servers = this.all
  /** The client that measures the outage, if the current test case has one. */
  client: Client | undefined
  #hasDataNodes = false

  /** Formats the cluster and starts all daemons. Does not wait for an active NameNode. */
  static async start(teardown: Teardown): Promise<Hosts> {
    const hosts = new Hosts('hosts', teardown)
    for (const host of hosts.all) await host.choosePorts()
    hosts.listNameNodes(2)
    await hosts.format()
    for (const daemon of ['namenode', 'baton-zkfc'] as const) {
      for (const host of hosts.all) await host.start(daemon)
    }
    return hosts
  }

  /** Finds a host by its name or its address. */
  host(name: string): Host {
    const found = this.all.find(host => host.name === name || host.address === name)
    if (found === undefined) throw new Error(`there is no host "${name}"`)
    return found
  }

  /** Cuts or restores the network between the NameNodes and the services and clients. */
  setNetworkDown(isDown: boolean): void {
    if (this.client !== undefined) this.client.isCutOff = isDown
    for (const host of this.all) {
      for (const daemon of SERVICES) {
        host.running(daemon).signal(isDown ? 'SIGSTOP' : 'SIGCONT')
      }
    }
  }

  /** Begins a new segment of the edit log, like `hdfs dfsadmin -rollEdits`. */
  async rollEdits(): Promise<void> {
    const client = new IpcClient(createNodeRuntime(), { user: userInfo().username })
    const roll = ({ rpcAddress }: Host): Promise<unknown> =>
      client.call(rpcAddress, NamespaceProtocol.rollEdits, {}, { rpcTimeoutMs: 30_000 })
    try {
      await Promise.any(this.nameNodes.map(roll))
    } finally {
      client.close()
    }
  }

  /** Starts the DataNodes, which then run until the end of the test. */
  startDataNodes(): void {
    if (this.#hasDataNodes) return
    this.#hasDataNodes = true
    const reachable = () => this.nameNodes.filter(host => !host.blocksDataNodes)
    this.teardown.add(startDataNodes(() => reachable().map(host => host.rpcAddress)))
  }

  /** Adds the third NameNode to the files of every host, or removes it. */
  listNameNodes(count: 2 | 3): void {
    this.nameNodes = this.all.slice(0, count)
    for (const host of this.all) host.writeFiles()
  }

  /** Replaces names such as `host1:2181` in `text` with the real addresses. */
  real(text: string): string {
    return text.replaceAll(/host\d(?::\d+)?/g, name => {
      const [host = '', usual] = name.split(':')
      const port = USUAL_PORTS.find(one => String(one) === usual)
      return port === undefined ? this.host(host).address : this.host(host).endpoint(port)
    })
  }

  /** Replaces the real addresses and paths in `text` with names such as `host1:2181`. */
  named(text: string): string {
    let named = text.replaceAll(this.directory, '/etc/baton')
    for (const host of this.all) {
      for (const port of USUAL_PORTS) named = named.replaceAll(String(host.ports[port]), `${port}`)
      named = named.replaceAll(host.address, host.name)
    }
    return named
  }
}

export class Host extends StandInHost<Hosts> {
  readonly name: string
  readonly #number: number
  /**
   * Additional configuration keys that the current test case sets on purpose. Unlike the wrong
   * values below, the simulated operator does not correct them.
   */
  usual: ReadonlyMap<string, string> = new Map()
  /** True if the firewall of this host keeps the DataNodes from its NameNode. */
  blocksDataNodes = false
  /** Additional environment variables of the operator's commands. */
  operatorEnvironment: Readonly<Record<string, string>> = {}
  #restartingUnit: RestartingUnit | undefined
  /**
   * The wrong configuration values that the current test case has written to this host's files, by
   * key.
   */
  readonly #wrong = new Map<string, string>()

  constructor(hosts: Hosts, number: number) {
    const name = `host${number}`
    const directory = join(hosts.directory, name)
    super(hosts, { namenodeId: `nn${number}`, address: `127.0.0.${number}`, directory })
    this.name = name
    this.#number = number
    for (const folder of ['bin', 'server']) mkdirSync(join(directory, folder))
    this.setRestartingUnit(undefined)
  }

  override get environment(): Readonly<Record<string, string>> {
    return {
      ...super.environment,
      PATH: `${join(this.directory, 'bin')}:${process.env['PATH']}`,
      ...this.operatorEnvironment,
    }
  }

  /** Writes this host's `systemctl` and `journalctl`, which print what systemd's would. */
  setRestartingUnit(unit: RestartingUnit | undefined): void {
    this.#restartingUnit = unit
    const installed = DAEMONS.filter(name => name !== 'namenode' && name !== unit?.name)
    const units = [
      ...installed.map(name => `Id=${name}.service\nLoadState=loaded\nActiveState=inactive`),
      ...(unit ? [`Id=${unit.name}.service\nLoadState=loaded\nSubState=auto-restart`] : []),
    ]
    const entry = {
      MESSAGE: unit?.journal,
      PRIORITY: '3',
      __REALTIME_TIMESTAMP: `${Date.now()}000`,
    }
    const journal = unit?.journal ? JSON.stringify(entry) : ''
    const outputs = { systemctl: units.join('\n\n'), journalctl: journal }
    for (const [name, output] of Object.entries(outputs)) {
      const script = `#!/bin/sh\ncat <<'END'\n${output}\nEND\n`
      writeFileSync(join(this.directory, 'bin', name), script, { mode: 0o755 })
    }
  }

  /** Does what systemd does for a unit that it restarts. */
  async restartUnit(): Promise<void> {
    if (this.#restartingUnit !== undefined) await this.startAndWait(this.#restartingUnit.daemon)
    this.setRestartingUnit(undefined)
  }

  /**
   * Starts a daemon, and waits until it listens or has exited. Without this wait, the next action of
   * the operator would race with the start.
   */
  async startAndWait(daemon: Daemon): Promise<void> {
    await this.start(daemon)
    const child = this.running(daemon)
    const isUp = async (): Promise<boolean> => child.exitCode !== undefined || this.listens(daemon)
    await until(`${daemon} listens on ${this.name}`, isUp)
  }

  get rpcAddress(): { readonly host: string; readonly port: number } {
    return { host: this.address, port: this.ports[8020] }
  }

  /**
   * Starts the NameNode, and waits until its controller has noticed that it runs. Because of this
   * wait, the NameNode that a test starts first wins the election.
   */
  async startNameNode(): Promise<void> {
    await this.startAndWait('namenode')
    const controller = this.running('baton-zkfc')
    const health = (): string | undefined =>
      eventsIn(controller.log).findLast(event => event.kind === 'healthChanged')?.to
    const hasNoticed = (): boolean =>
      controller.exitCode !== undefined || health() !== 'notResponding'
    await until(`the controller on ${this.name} notices its NameNode`, hasNoticed)
  }

  /** Restarts the standby NameNode, and waits until its controller watches the lock again. */
  async restartNameNode(): Promise<void> {
    const controller = this.running('baton-zkfc')
    const count = (kind: string): number =>
      eventsIn(controller.log).filter(event => event.kind === kind).length
    const [leftCount, watchCount] = [count('electionLeft'), count('lockHeldByOther')]
    await this.running('namenode').stop()
    await until('the controller has left the election', () => count('electionLeft') > leftCount)
    await this.start('namenode')
    await until('the controller watches the lock', () => count('lockHeldByOther') > watchCount)
  }

  /** Returns `name` as a `Daemon`. Throws if there is no daemon with that name. */
  daemon(name = ''): Daemon {
    const found = DAEMONS.find(one => one === name)
    if (found === undefined) throw new Error(`there is no daemon "${name}"`)
    return found
  }

  async restart(daemon: Daemon): Promise<void> {
    await this.daemons.get(daemon)?.stop()
    await this.start(daemon)
  }

  /** Sends a signal to a daemon, if this host has one. */
  async signal(daemon: Daemon, signal: 'SIGKILL' | 'SIGSTOP'): Promise<void> {
    const child = this.daemons.get(daemon)
    child?.signal(signal)
    if (signal === 'SIGKILL') await child?.exited
  }

  async untilNameNodeEnds(): Promise<void> {
    await this.daemons.get('namenode')?.exited
  }

  async setSafeMode(isOn: boolean): Promise<void> {
    const client = new IpcClient(createNodeRuntime(), { user: userInfo().username })
    const to = this.rpcAddress
    try {
      await client.call(to, NamespaceProtocol.setSafeMode, { on: isOn }, { rpcTimeoutMs: 5_000 })
    } finally {
      client.close()
    }
  }

  /** Writes at least `count` edits to this host's NameNode, by creating deep directories. */
  async writeEdits(count: number): Promise<void> {
    const client = new IpcClient(createNodeRuntime(), { user: userInfo().username })
    const depth = 60
    try {
      for (let done = 0; done < count; done += depth) {
        const path = `/${done}${'/d'.repeat(depth - 1)}`
        await client.call(this.rpcAddress, NamespaceProtocol.mkdir, { path }, { rpcTimeoutMs: 0 })
      }
    } finally {
      client.close()
    }
  }

  /**
   * Makes this host's coordination server the leader. It wins an election against a server that has
   * missed a write.
   */
  async leadEnsemble(): Promise<void> {
    const [current, outdated] = this.cluster.all.filter(host => host !== this)
    if (current === undefined || outdated === undefined) throw new Error('a host is missing')
    const writes = async (): Promise<boolean> => {
      const server = this.endpoint(2181)
      return (await this.baton(`zkcli -server ${server} set /hadoop-ha x`)).exitCode === 0
    }
    await outdated.signal('baton-server', 'SIGKILL')
    await until('the other two servers have committed a write', writes)
    await current.signal('baton-server', 'SIGKILL')
    await outdated.start('baton-server')
    await until(`${this.name} leads the ensemble`, writes)
    await current.start('baton-server')
  }

  /** Gives the NameNode another RPC address in the files of every host. */
  async moveNameNode(): Promise<void> {
    await this.choosePorts([8020])
    for (const host of this.cluster.all) host.writeFiles()
  }

  /** Deletes the data of the coordination server, which must not be running. */
  loseCoordinationData(): void {
    rmSync(join(this.directory, 'server/version-2'), { recursive: true })
  }

  /**
   * Imitates a power loss: stops all processes, and makes the fencing script fail for this host.
   */
  async cutPower(): Promise<void> {
    rmSync(this.pidFile)
    for (const daemon of DAEMONS) await this.signal(daemon, 'SIGSTOP')
  }

  /**
   * Writes a wrong value for a key into this host's files. Passing undefined restores the right
   * value.
   */
  set(key: string, value: string | undefined): void {
    if (value === undefined) this.#wrong.delete(key)
    else this.#wrong.set(key, value)
    this.writeFiles()
  }

  restoreConfiguration(): void {
    this.#wrong.clear()
    this.operatorEnvironment = {}
    this.writeFiles()
  }

  isWrong(key: string): boolean {
    return this.#wrong.has(key)
  }

  writeFiles(): void {
    const core = { ...EVERY_HOST.core, 'ha.zookeeper.quorum': this.cluster.connectString }
    const hdfs = {
      ...EVERY_HOST.hdfs,
      'dfs.ha.namenode.id': this.namenodeId,
      // Commands find the history of a stopped controller through this key.
      'baton.zkfc.state-dir': join(this.stateDirectory, 'baton-zkfc'),
    }
    for (const [key, value] of [...this.usual, ...this.#wrong])
      (key in core ? core : hdfs)[key] = value
    this.writeSite({ core, hdfs })
    const servers = this.cluster.all.map(
      (host, at) => `server.${at + 1}=${host.endpoint(2888)}:${host.ports[3888]}`,
    )
    const zoo = [
      ...['tickTime=1000', 'initLimit=10', 'syncLimit=5', 'admin.enableServer=false'],
      `dataDir=${this.directory}/server`,
      ...[`clientPort=${this.ports[2181]}`, `clientPortAddress=${this.address}`, ...servers],
    ]
    writeFileSync(join(this.conf, 'zoo.cfg'), `${zoo.join('\n')}\n`)
    writeFileSync(join(this.directory, 'server/myid'), `${this.#number}\n`)
  }
}
