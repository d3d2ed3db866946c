/** A simulated site, whose daemons an operator starts and stops. Nothing restarts them by itself. */
import { askWord, readSrvr, ZooKeeper, ZooKeeperError } from '@baton/client'
import { Configuration, IpcClient, IpcError, RemoteException } from '@baton/hadoop'
import { NamespaceProtocol, ReferenceNameNode } from '@baton/reference-namenode'
import { Simulation } from '@baton/simulation'
import { PARENT, RPC_PORT } from '../controllers/cluster-conf.ts'
import { formatZkMain, orEnd } from '../controllers/programs.ts'
import { DAEMONS, nameNodeOptions } from './daemons.ts'
import { connectStringOf, hostOf, NEW_HOSTS, portOf, siteEntries, type Layout } from './layout.ts'

type Part = keyof typeof DAEMONS

export class Site {
  readonly sim: Simulation
  /** The configuration files of all hosts, which daemons and commands read when they start. */
  files: Layout
  /** `localProcesses` reads these two. */
  readonly nameNodes = new Map()
  readonly runningNameNodes = new Map()
  /** The last controller of each host, with the servers that its files named. */
  readonly controllers = new Map()
  /** The daemons that will never run again, each with its `seat` and `part`. */
  readonly retired = []
  readonly #daemons = new Map()
  readonly #directories = new Map()
  readonly #startedWith = new Map()

  constructor(seed: number, layout: Layout) {
    this.sim = new Simulation({ seed })
    this.files = layout
  }

  /** Formats and starts the site. Afterwards it is idle, and h1 is active. */
  async boot(): Promise<this> {
    const { sim, files } = this
    for (const seat of files.journalNodes) this.start(seat, 'journalnode')
    for (const { seat } of files.servers) this.start(seat, 'server')
    for (const host of [...files.nameNodes, ...NEW_HOSTS])
      sim.host(host).onExec((command, { env }) => this.#fence(command, env))
    await this.until(() => this.areAllServing())
    await this.run('h1', async runtime => {
      await formatZkMain(Configuration.fromEntries(siteEntries(files)), runtime)
      await ReferenceNameNode.format(nameNodeOptions('h1', runtime, siteEntries(files)))
    })
    for (const host of files.nameNodes) {
      this.start(host, 'namenode')
      await sim.runUntil(() => this.runningNameNodes.has(host))
      this.start(host, 'zkfc')
      await this.until(() => this.write('h1'))
    }
    await sim.runFor(1_000)
    return this
  }

  /** The only program is the fencing script. It fails if the host is down, so then the lease decides. */
  #fence(command, env) {
    const target = env?.['target_namenodeid']
    const isFenced = command.at(-1) === 'power-off' && this.sim.host(target).up
    if (isFenced) this.kill(target, 'namenode')
    return { exitCode: isFenced ? 0 : 1, stdout: '', stderr: '', timedOut: false }
  }

  edit(changes: Partial<Layout>): void {
    this.files = { ...this.files, ...changes }
  }

  /** Starts a daemon, and first kills the one that runs. `overrides` are added to its site files. */
  start(seat: string, part: Part, overrides = []): void {
    this.kill(seat, part)
    const { files } = this
    const entries = [...siteEntries(files), ...overrides]
    this.#startedWith.set(`${seat}/${part}`, files)
    const given = { site: this, seat, files, entries, directory: this.directoryOf(seat, part) }
    const main = (runtime, self) => orEnd(self, () => DAEMONS[part]({ ...given, runtime, self }))
    const process = this.sim.host(hostOf(seat)).spawn(part, main)
    this.#daemons.set(`${seat}/${part}`, { seat, part, process })
  }

  kill(seat: string, part: Part): void {
    this.processOf(seat, part)?.kill()
  }

  retire(seat: string, part: Part): void {
    this.kill(seat, part)
    this.retired.push({ seat, part })
  }

  /** Returns the files with which a daemon was last started. */
  filesOf(seat: string, part: Part): Layout {
    return this.#startedWith.get(`${seat}/${part}`)
  }

  copyDirectory(part: Part, from: string, to: string): void {
    const [source, target] = [from, to].map(seat => this.sim.host(hostOf(seat)).disk)
    const directory = this.directoryOf(from, part)
    for (const path of source.paths().filter(one => one.startsWith(directory) && source.peek(one)))
      target.put(path.replace(directory, this.directoryOf(to, part)), source.peek(path))
  }

  processOf(seat: string, part: Part) {
    const process = this.#daemons.get(`${seat}/${part}`)?.process
    return process?.alive ? process : undefined
  }

  directoryOf(seat: string, part: Part): string {
    return this.#directories.get(`${seat}/${part}`) ?? `/${seat}/${part}`
  }

  /** Kills a daemon, and gives it an empty directory for its next start. */
  replaceDisk(seat: string, part: Part): void {
    this.kill(seat, part)
    this.#directories.set(`${seat}/${part}`, `/new${this.directoryOf(seat, part)}`)
  }

  /** The running daemons, each with its `seat`, `part` and `process`. */
  get daemons() {
    return [...this.#daemons.values()].filter(({ process }) => process.alive)
  }

  daemonsOn(host: string) {
    return this.daemons.filter(({ seat }) => hostOf(seat) === host)
  }

  /** The hosts that run a daemon. */
  get hosts(): string[] {
    return [...new Set(this.daemons.map(({ seat }) => hostOf(seat)))].toSorted()
  }

  nameNodesIn(state: string): string[] {
    return [...this.runningNameNodes].flatMap(([host, node]) => (node.state === state ? host : []))
  }

  get active(): string | undefined {
    return this.nameNodesIn('active').find(host => this.controllers.has(host))
  }

  /** Runs a command on a host, and resolves with its result. */
  async run(host: string, command) {
    const results = []
    const process = this.sim.host(host).spawn('command', async runtime => {
      results.push(await command(runtime))
    })
    await this.sim.runUntil(() => results.length > 0, { limitMs: 120_000 })
    process.kill()
    return results[0]
  }

  /** Resolves with true if the NameNode of `host` has answered a client's call without an error. */
  call(host: string, method, request = {}, port = RPC_PORT): Promise<boolean> {
    return this.run('client', async runtime => {
      try {
        const client = new IpcClient(runtime, { user: 'hdfs', connectTimeoutMs: 2_000 })
        await client.call({ host, port }, method, request, { rpcTimeoutMs: 5_000 })
        return true
      } catch (error) {
        if (error instanceof IpcError || error instanceof RemoteException) return false
        throw error
      }
    })
  }

  write(host: string): Promise<boolean> {
    return this.call(host, NamespaceProtocol.append, { path: '/log', entry: 'entry' })
  }

  /** Resolves with true if `request` has succeeded in a session at one of the servers `seats`. */
  callEnsemble(seats: readonly string[], request): Promise<boolean> {
    return this.run('client', async runtime => {
      const connectString = connectStringOf(seats)
      const zk = new ZooKeeper({ runtime, connectString, sessionTimeoutMs: 4_000 })
      try {
        await request(zk, { timeoutMs: 5_000 })
        return true
      } catch (error) {
        if (error instanceof ZooKeeperError) return false
        throw error
      }
    })
  }

  /** Writes to the parent of the election, which a new and empty ensemble would lack. */
  writeZnode(seats = this.files.quorum): Promise<boolean> {
    return this.callEnsemble(seats, (zk, limits) => zk.setData(PARENT, '', limits))
  }

  /** Resolves with the `Mode` of a server, or with undefined if it is in no quorum. */
  modeOf(seat: string): Promise<string | undefined> {
    return this.run('client', async runtime => {
      const address = { host: hostOf(seat), port: portOf(seat, 2181) }
      const srvr = readSrvr((await askWord(runtime, address, 'srvr')).text ?? '')
      return srvr.leadsWithoutClients ? 'leader' : srvr.mode
    })
  }

  async hasLeader(): Promise<boolean> {
    for (const { seat, part } of this.daemons)
      if (part === 'server' && (await this.modeOf(seat)) === 'leader') return true
    return false
  }

  async areAllServing(): Promise<boolean> {
    for (const { seat } of this.files.servers) if (!(await this.modeOf(seat))) return false
    return true
  }

  /** Resolves with false if a state is not reached within a minute. */
  async reaches(isReached): Promise<boolean> {
    const untilMs = this.sim.now + 60_000
    while (!(await isReached())) {
      if (this.sim.now > untilMs) return false
      await this.sim.runFor(250)
    }
    return true
  }

  async until(isReached): Promise<void> {
    if (!(await this.reaches(isReached))) throw this.sim.failure(`never reached: ${isReached}`)
  }
}
