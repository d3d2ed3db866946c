/** The hosts and daemons of a site, which an operator starts and stops. */
import { JournalEpochs } from '@baton/journal'
import { majorityOf } from '@baton/runtime'
import { readZooCfg, startServer } from '@baton/server'
import { Simulation } from '@baton/simulation'
import { describeEvent } from '@baton/zkfc'
import { Zkfc } from '@baton/zkfc/daemon'
import { NAMESERVICE } from '../controllers/cluster-conf.ts'
import { runFence, SSH_LOGIN } from '../controllers/fences.ts'
import { startJournalNode } from '../controllers/journal-quorum.ts'
import { localProcesses, orEnd } from '../controllers/programs.ts'
import { watchdogStarter } from '../controllers/watchdog.ts'
import { Slot } from '../slot.ts'
import { Clients } from './clients.ts'
import { DataNode } from './data-node.ts'
import { HadoopController } from './hadoop-controller.ts'
import { HarmChecker } from './harm.ts'
import { NameDirectory } from './name-directory.ts'
import { NameNode } from './name-node.ts'
import { siteConf, siteEntries, zooCfg } from './site-files.ts'

const DATA_HOSTS = ['h1', 'h2', 'h3', 'h4']
/** The controller's unit does not restart it after these. */
const FINAL_EXIT_CODES = [3, 4, 5]

/** A daemon that is restarted after an exit, but only until the operator stops it. */
class Unit extends Slot {
  supervised = false
  /** The object of the running daemon, once that has started. */
  daemon

  constructor(options) {
    super(options)
    this.part = options.name
  }

  start() {
    if (this.supervised) super.start()
  }
}

export class Site {
  hadoopVersion = '3.4.3'
  /** These three have one entry for each NameNode id, which is also the name of its host. */
  nameNodes = new Map()
  controllers = new Map()
  directories = new Map()
  runningNameNodes = new Map()
  journalNodes = new Map()
  servers = new Map()
  /** The option for the next start of a NameNode, by its id. */
  startOptions = new Map()
  /** The times in which daemons were absent, each with `units`, `how`, `fromMs` and `untilMs`. */
  absences = []
  /** The JournalNodes (`units`) that got old files, and when (`atMs`), until a NameNode becomes active. */
  oldCopies
  /** True once a NameNode has done what a real one would not, which ends the checks. */
  differsFromHadoop = false
  /** The last time at which each JournalNode began to serve, by its host. */
  #servingSinceMs = new Map()
  #checker

  constructor(options) {
    this.options = options
    this.count = options.count
    this.sim = new Simulation({ seed: options.seed, traceMax: options.traceMax })
    this.journalHosts = [...options.quorumHosts]
    this.serverHosts = options.hasEnsemble ? options.quorumHosts : ['zk']
    this.dataNodes = DATA_HOSTS.map(host => new DataNode(this.sim.host(host)))
    this.clients = new Clients(this)
    this.#checker = new HarmChecker(this)
    for (const host of this.serverHosts) this.#addServer(host)
    for (const host of this.journalHosts) this.addJournalNode(host)
    for (const id of options.nodes) this.#addNameNode(id)
  }

  observe(seen) {
    this.#checker.on(seen)
  }

  /** Returns the runtime that the daemon `unit` gets. */
  wrap(runtime, _unit) {
    return runtime
  }

  /** All daemons, including the DataNodes. */
  get units() {
    const maps = [this.servers, this.journalNodes, this.nameNodes, this.controllers]
    return [...maps.flatMap(units => [...units.values()]), ...this.dataNodes]
  }

  activeNameNodes() {
    return [...this.runningNameNodes].flatMap(([id, { state }]) => (state === 'active' ? id : []))
  }

  /** True if a majority of the JournalNodes has served the host `id` without a break since `sinceMs`. */
  hasJournalMajority(id, sinceMs = this.sim.now) {
    const wasCutOff = host => this.cutsOf(host).some(({ untilMs }) => untilMs > sinceMs)
    const serving = this.journalHosts.filter(
      host => this.#servingSinceMs.get(host) <= sinceMs && ![host, id].some(wasCutOff),
    )
    return serving.length >= majorityOf(this.journalHosts.length)
  }

  /** Returns the absences in which the host with this name was cut off. */
  cutsOf(name) {
    return this.absences.filter(
      ({ how, units }) => how === 'returns' && units.some(({ host }) => host.name === name),
    )
  }

  /** True if a majority of the coordination servers has been running since `sinceMs`. */
  hasServerMajority(sinceMs) {
    const running = [...this.servers.values()].filter(one => one.process?.startedAtMs <= sinceMs)
    return running.length >= majorityOf(this.servers.size)
  }

  #add(units, host, name, main, onExit = () => {}) {
    const unit = new Unit({
      host: this.sim.host(host),
      name,
      main: (runtime, self) =>
        main(this.wrap(runtime, unit), self, daemon => (unit.daemon = daemon)),
      restartMs: () => 1000,
      onExit: (_, exited) => {
        unit.daemon = undefined
        onExit(exited, unit)
        this.observe({ kind: `${name}Ended`, node: host })
      },
    })
    units.set(host, unit)
  }

  #addServer(host) {
    const { disk } = this.sim.host(host)
    disk.put('/zookeeper/myid', Buffer.from(String(this.serverHosts.indexOf(host) + 1)))
    disk.put('/zoo.cfg', Buffer.from(zooCfg(this)))
    this.#add(this.servers, host, 'server', (runtime, self, onStarted) =>
      orEnd(self, async () => {
        const config = await readZooCfg(runtime.disk, '/zoo.cfg')
        await onStarted(await startServer({ runtime, config })).whenEnded
        self.exit(1)
      }),
    )
  }

  addJournalNode(host) {
    const options = { version: '0.0.0', localAddresses: [this.sim.host(host).ip] }
    const main = async (runtime, _self, onStarted) => {
      onStarted(await startJournalNode(host, runtime, siteEntries(this), options))
      this.#servingSinceMs.set(host, this.sim.now)
      await new Promise(() => {})
    }
    this.#add(this.journalNodes, host, 'journalnode', main, () => this.#servingSinceMs.delete(host))
  }

  #addNameNode(id) {
    this.directories.set(id, new NameDirectory(this))
    this.sim
      .host(id)
      .onExec((command, { env }, _, context) => this.#exec(id, command, env, context))
    const nameNodeMain = async (runtime, self, onStarted) => {
      const nameNode = new NameNode(this, runtime, self)
      const option = this.startOptions.get(id)
      this.startOptions.delete(id)
      await nameNode.start(option)
      this.runningNameNodes.set(id, onStarted(nameNode))
    }
    this.#add(this.nameNodes, id, 'namenode', nameNodeMain, () => this.runningNameNodes.delete(id))
    const controllerMain = (runtime, self, onStarted) =>
      orEnd(self, async () => {
        const controller = onStarted(this.#createController(id, runtime, self))
        await controller.start()
        self.exit((await controller.whenEnded).exitCode)
      })
    this.#add(this.controllers, id, 'zkfc', controllerMain, ({ code }, unit) => {
      if (FINAL_EXIT_CODES.includes(code)) unit.supervised = false
    })
  }

  #createController(id, runtime, self) {
    if (this.options.controller === 'hadoop') return new HadoopController(this, runtime, self)
    return new Zkfc({
      runtime,
      conf: siteConf(this),
      identity: { nameserviceId: NAMESERVICE, namenodeId: id },
      localProcesses: localProcesses(this, id),
      startWatchdog: watchdogStarter(this, self, localProcesses(this, id, 'watchdog')),
      listeners: [event => this.sim.note(`${id}/zkfc`, 'event', describeEvent(event))],
      stateDirectory: '/state',
      user: 'hdfs',
      openJournal: conf => JournalEpochs.open(conf, NAMESERVICE, runtime.network),
    })
  }

  #exec(by, command, env, context) {
    if (command.includes('-N') || command.includes('-G')) return SSH_LOGIN
    const isSsh = command[0] === 'ssh'
    const target = isSsh ? command.at(-2) : env?.['target_namenodeid']
    if (target === undefined) return { exitCode: 0, stdout: '', stderr: '', timedOut: false }
    return this.fence(by, target, isSsh, context)
  }

  /** Runs `sshfence`, which kills the NameNode if its host is up, or else `shell(/bin/true)`. */
  fence(by, target, isSsh, context) {
    this.observe({ kind: 'fenceStarted', by, target })
    return runFence({
      mode: isSsh ? 'really' : 'lies',
      isSsh,
      context,
      random: this.sim.random,
      sleep: ms => this.sim.sleep(ms),
      isBlocked: () => this.sim.network.blocked(this.sim.host(by), this.sim.host(target)),
      killNameNode: () => this.runningNameNodes.get(target)?.process.kill(),
      onEnded: () => {},
    })
  }
}
