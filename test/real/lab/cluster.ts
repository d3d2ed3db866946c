import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { canConnect, run, until, untilListens } from '../../support/child.ts'
import type { Child, ChildOptions, Ended, Teardown } from '../../support/child.ts'
import { fourLetterWord } from '../../support/four-letter-word.ts'
import { untilWatchesLock } from '../../support/hadoop-cluster.ts'
import type { ControllerKind } from '../../support/hadoop-cluster.ts'
import { MAIN } from '../../support/java.ts'
import { NameNodeProbe } from '../../support/name-node-probe.ts'
import type { NamespaceFabric } from '../../support/namespace-fabric.ts'
import { BATON } from '../../support/paths.ts'
import { startRelay } from '../../support/relay.ts'
import { NAMESERVICE } from '../../support/site.ts'
import { unitEnvironment } from '../../support/systemd-unit.ts'
import { BUSY_DISK_MEGABYTES, withBusySite } from './busy-site.ts'
import { DATA_NODES, daemonsOf, emptyCoordinationData } from './daemons.ts'
import { jaasFlags, java, writeData } from './daemons.ts'
import type { Daemon } from './daemons.ts'
import { Hosts } from './hosts.ts'
import { Part } from './part.ts'
import { logIn, readBean } from './probes.ts'
import { PORTS } from './schedule.ts'
import type { Setup } from './schedule.ts'
import { writeSecrets } from './secrets.ts'
import { configuration, nameNodesOf, parentZnode } from './site-files.ts'
import { serverAddresses, stateDirectory, writeSiteFiles } from './site-files.ts'
import type { Site, Special } from './site-files.ts'

/** The choices of a setup that `reset` can change on a running cluster. */
const CHANGEABLE = ['fencing', 'clients', 'load', 'journal', 'zookeeper']
const OBSERVER = 'nn-observer'

/** A complete HDFS that runs one schedule after another. */
export class Cluster {
  readonly parts: Part[] = []
  readonly hosts: Hosts
  readonly fabric: NamespaceFabric
  /** The NameNodes' `hadoop.log.dir`. */
  readonly directory: string
  readonly logs: string
  controllers: ControllerKind = 'baton'
  /** Asks nn1 to nn3, each from its own host, which no failure of the network hinders. */
  probe = new NameNodeProbe({})
  /** Asks nn1 to nn3 through the network, as a client does. */
  clientProbe = new NameNodeProbe({})
  /** Is like `probe`, but also knows the Observer and the second nameservice. */
  #probeOfAll = new NameNodeProbe({})
  #site: Site
  readonly #teardown: Teardown
  readonly #program: readonly string[]

  private constructor(teardown: Teardown, program: readonly string[], site: Site) {
    this.#teardown = teardown
    this.#program = program
    this.#site = site
    this.hosts = site.hosts
    this.fabric = site.hosts.fabric
    this.directory = site.hosts.directory
    this.logs = join(this.directory, 'logs')
    mkdirSync(this.logs)
  }

  /** Starts all but the controllers. `program` is Node and the bundle of Baton in a checkout. */
  static async start(
    teardown: Teardown,
    program: readonly string[],
    setup: Setup,
    specialOf: (hosts: Hosts) => Special | Promise<Special>,
    diskMegabytes = setup.edits > 0 ? BUSY_DISK_MEGABYTES : undefined,
  ): Promise<Cluster> {
    const checkout = join(program[1], '../../../../..')
    const hosts = await Hosts.create(teardown, setup, checkout, diskMegabytes)
    const site = { hosts, setup, special: withBusySite(await specialOf(hosts), setup), run: 0 }
    await writeSecrets(hosts, setup.kerberos !== 'none' || setup.web === 'https')
    writeSiteFiles(site)
    await writeData(site)
    const cluster = new Cluster(teardown, program, site)
    await cluster.#start()
    return cluster
  }

  /** True if `reset` can give the cluster this setup. */
  fits(setup: Setup): boolean {
    const isFine = (key: string) => CHANGEABLE.includes(key) || setup[key] === this.#site.setup[key]
    return Object.keys(setup).every(isFine)
  }

  /** Returns the numbers of the hosts that a word of a schedule names. */
  hostsOf(place: string): readonly number[] {
    return this.hosts.of(place)
  }

  /** Returns all addresses of a place. This process counts as a client. */
  addressesOf(place: string): string[] {
    const own = ['clients', 'all'].includes(place) ? [this.fabric.ownHost] : []
    return [...this.hostsOf(place).flatMap(host => this.hosts.addresses(host)), ...own]
  }

  /** Returns the daemons that a word names: `jn1`, all `jn`, or all on `host1`. */
  partsOf(word: string): Part[] {
    return this.parts.filter(
      ({ name, host }) =>
        [name, name.replace(/\d$/, '')].includes(word) || this.hostsOf(word).includes(host),
    )
  }

  address(host: number): string {
    return this.hosts.address(host)
  }

  disk(host: number): string {
    return this.hosts.disk(host)
  }

  stateDirectory(host: number): string {
    return stateDirectory(this.#site, host)
  }

  /** The parent of this run's lock and breadcrumb. */
  get znode(): string {
    return `${parentZnode(this.#site)}/${NAMESERVICE}`
  }

  baton(host: number, args: readonly string[], input?: string): Promise<Ended> {
    return this.#run(host, [...this.#program, ...args], input)
  }

  /** Runs `baton zkcli` on a NameNode's host, with the login of its controller. */
  zkcli(host: number, args: readonly string[]): Promise<Ended> {
    const servers = serverAddresses(this.hosts, PORTS.zookeeper).join(',')
    const login = `CLIENT_JVMFLAGS=${jaasFlags(this.#site, host)}`
    return this.#run(host, ['env', login, ...this.#program, 'zkcli', '-server', servers, ...args])
  }

  hadoop(host: number, tool: keyof typeof MAIN, args: readonly string[]): Promise<Ended> {
    return this.#run(host, [...java(this.hosts, host, MAIN[tool]), ...args])
  }

  /** Fetches a JMX bean from the NameNode on a host. */
  bean(host: number, name: string): Promise<Record<string, unknown>> {
    return readBean(this.#site, host, name)
  }

  /** Starts a program of `test/real/peers/java` as the site's user. */
  startJava(program: string, name: string, host: number, args: readonly string[]): Child {
    const command = [...java(this.hosts, host, program), ...args]
    return this.#teardown.start({ name, ...this.#options({ name, host, command }) })
  }

  /** Adds `baton client-agent`, which has only the capability that its unit grants. */
  addAgent(host: number): Part {
    // The agent is always this checkout's, whichever release is under test.
    const command = [...BATON, 'client-agent']
    return this.#add(() => ({ name: 'agent', host, command, unit: 'baton-client-agent.service' }))
  }

  /** Changes keys in the hdfs-site.xml of all hosts, until the next `reset`. */
  configure(hdfs: Special['hdfs']): void {
    const { special } = this.#site
    writeSiteFiles({ ...this.#site, special: { ...special, hdfs: { ...special.hdfs, ...hdfs } } })
  }

  /** Makes nn1 active under new controllers, and replaces the servers if the setup has others. */
  async reset(setup: Setup, controllers: ControllerKind): Promise<void> {
    await this.#deactivate()
    const { setup: earlier, run: count } = this.#site
    this.#site = { ...this.#site, setup, run: count + 1 }
    this.controllers = controllers
    writeSiteFiles(this.#site)
    await this.#replaceServers(earlier)

    const nameNodes = nameNodesOf(this.#site)
    const firsts = nameNodes.filter(({ suffix }) => suffix.endsWith('1'))
    const controllerOf = ({ suffix }): Part => this.partsOf(`zkfc${suffix}`)[0]
    // The second format needs the parent znode that the first one creates.
    for (const first of firsts) {
      succeeded(await this.baton(first.host, ['zkfc', '-formatZK', '-nonInteractive']))
      controllerOf(first).start()
    }
    for (const first of firsts) {
      const isActive = async () => (await this.#probeOfAll.state(first.id)) === 'active'
      const options = { everyMs: 250, watch: [controllerOf(first).child] }
      await until(`${first.id} is active`, isActive, options)
    }
    if (setup.observer === 'yes') await this.#probeOfAll.forceObserver(OBSERVER)
    const others = nameNodes.filter(each => !firsts.includes(each)).map(controllerOf)
    for (const part of others) part.start()
    // The controller of an Observer stays out of the election.
    for (const { child } of others.filter(part => part.name !== 'zkfc-observer')) {
      await untilWatchesLock(child, 250)
    }
  }

  /**
   * Ends the controllers and makes a standby active. The active NameNode and the Observer would answer
   * from memory, and so hide an edit that the JournalNodes have lost.
   */
  async activateAnother(): Promise<void> {
    const served = await this.#deactivate()
    const [{ name }] = this.partsOf('nn').filter(part => !served.includes(part.name))
    await this.probe.forceActive(name)
  }

  /** Ends the controllers, sends the NameNodes that serve clients to standby, and returns their names. */
  async #deactivate(): Promise<readonly string[]> {
    await end(this.parts.filter(({ name }) => name.startsWith('zkfc')))
    const served: string[] = []
    for (const { id } of nameNodesOf(this.#site)) {
      const state = await this.#probeOfAll.state(id, 60_000)
      if (state !== 'active' && state !== 'observer') continue
      await this.#probeOfAll.forceStandby(id)
      served.push(id)
    }
    return served
  }

  /** Returns what does not work yet, or undefined if the cluster is whole. */
  async problem(): Promise<string | undefined> {
    const dead = this.parts.find(part => part.child !== undefined && part.running === undefined)
    if (dead !== undefined) return `${dead.name} does not run`
    const ofServers = await this.#problemOfServers()
    if (ofServers !== undefined) return ofServers
    for (const { id, host } of nameNodesOf(this.#site)) {
      const state = await this.#probeOfAll.state(id)
      if (!['active', 'standby', 'observer'].includes(state)) return `${id} does not answer`
      // A NameNode that exits during the request is found by the next call.
      const read = (bean: string) =>
        this.bean(host, bean).catch((error: unknown) => ({ FSState: String(error) }))
      const { FSState } = await read('FSNamesystemState')
      if (FSState !== 'Operational') return `the state of ${id} is ${FSState}`
      if (this.#site.special.simulatedDataNodes !== undefined) continue
      // After a cut, TCP may hold back the DataNodes' reports of new blocks for many seconds.
      const { LiveNodes = '{}' } = await read('NameNodeInfo')
      const heard = Object.values(JSON.parse(LiveNodes)).filter(one => one.lastContact <= 3)
      if (heard.length !== DATA_NODES.length) return `${id} lacks DataNodes`
    }
    return undefined
  }

  async #problemOfServers(): Promise<string | undefined> {
    for (const { name, host } of this.partsOf('zk')) {
      const answer = await fourLetterWord(this.fabric.clientAddress(host), 'srvr')
      if (!answer.includes('Mode: ')) return `${name} does not serve`
    }
    for (const { name, host } of this.partsOf('jn')) {
      if (!(await canConnect(this.address(host), PORTS.journal))) return `${name} does not listen`
    }
    return undefined
  }

  /** Returns the processor time that this process and all of its children have used. */
  cpuMs(): number {
    const children = readFileSync(`/proc/self/task/${process.pid}/children`, 'utf8')
    const pids = [process.pid, ...children.split(' ').filter(pid => pid !== '')]
    // Fields 14 to 17 count the hundredths of a second of a process and of its former children.
    const ticks = pids.flatMap(pid =>
      readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1].split(' ').slice(11, 15),
    )
    return ticks.reduce((total, each) => total + 10 * Number(each), 0)
  }

  async #start(): Promise<void> {
    const daemons = (): readonly Daemon[] => daemonsOf(this.#site, this.#program, this.controllers)
    for (const at of daemons().keys()) this.#add(() => daemons()[at])
    for (const [kind, port] of Object.entries({ dns: 53, kdc: 88 })) {
      for (const part of this.partsOf(kind)) {
        part.start()
        await untilListens(part.child, port, this.address(part.host))
      }
    }
    await this.#connectProbes()
    for (const part of this.parts) if (!part.name.startsWith('zkfc')) part.start()
    await this.#untilNo(() => this.problem())
  }

  async #connectProbes(): Promise<void> {
    const login = await logIn(this.#site)
    const [relays, own, direct] = [{}, {}, {}]
    for (const { id, host } of nameNodesOf(this.#site)) {
      const target = { host: this.address(host), port: PORTS.rpc }
      const wrap = (command: readonly string[]) => this.fabric.command(host, command)
      const path = join(this.directory, `${id}.sock`)
      relays[id] = { rpc: await startRelay(this.#teardown, { path, target, wrap }) }
      if (!this.hostsOf('namenodes').includes(host)) continue
      own[id] = relays[id]
      direct[id] = { host: target.host, rpc: target.port }
    }
    const probes = [relays, own, direct].map(ports => new NameNodeProbe(ports, login))
    this.#teardown.add(() => probes.forEach(probe => probe.close()))
    ;[this.#probeOfAll, this.probe, this.clientProbe] = probes
  }

  /** The journals keep their data, as in a migration. The coordination service starts afresh. */
  async #replaceServers(earlier: Setup): Promise<void> {
    const { journal, zookeeper } = this.#site.setup
    const journalNodes = journal === earlier.journal ? [] : this.partsOf('jn')
    const servers = zookeeper === earlier.zookeeper ? [] : this.partsOf('zk')
    await end([...journalNodes, ...servers])
    if (servers.length > 0) await emptyCoordinationData(this.hosts)
    for (const part of [...journalNodes, ...servers]) part.start()
    await this.#untilNo(() => this.#problemOfServers())
  }

  async #untilNo(problem: () => Promise<string | undefined>): Promise<void> {
    let last: string | undefined
    const isOver = async (): Promise<boolean> => (last = await problem()) === undefined
    const watch = this.parts.flatMap(({ running }) => running ?? [])
    await until('the cluster starts', isOver, { everyMs: 1000, watch }).catch((cause: unknown) => {
      throw new Error(`the cluster did not start: ${last}`, { cause })
    })
  }

  #add(daemon: () => Daemon): Part {
    const { name, host } = daemon()
    const part = new Part(this.#teardown, name, host, () => this.#options(daemon()))
    this.parts.push(part)
    return part
  }

  #options({ name, host, command, unit, isSystem }: Daemon): Omit<ChildOptions, 'name'> {
    const launched = [...(this.#site.special.launcher?.(name) ?? []), ...command]
    return {
      command: isSystem
        ? this.hosts.asRoot(host, launched)
        : this.hosts.asUser(host, launched, name === 'agent' ? 'net_admin' : undefined),
      logFile: join(this.logs, `${name}.log`),
      stdin: 'pipe',
      env: {
        ...(unit && unitEnvironment(unit)),
        HADOOP_CONF_DIR: configuration(this.hosts, host),
        SERVER_JVMFLAGS: jaasFlags(this.#site, host).join(' '),
      },
    }
  }

  #run(host: number, command: readonly string[], input?: string): Promise<Ended> {
    const env = { HADOOP_CONF_DIR: configuration(this.hosts, host) }
    return run(this.hosts.asUser(host, command), { env, input })
  }
}

async function end(parts: readonly Part[]): Promise<void> {
  for (const part of parts) {
    const release = part.holdDown('SIGKILL')
    await part.child?.exited
    release()
  }
}

export function succeeded(ended: Ended): Ended {
  if (ended.exitCode !== 0)
    throw new Error(`a command exited with ${ended.exitCode}: ${ended.text}`)
  return ended
}
