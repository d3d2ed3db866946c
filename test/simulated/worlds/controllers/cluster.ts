import { HAServiceProtocol, IpcClient, IpcError, RemoteException } from '@baton/hadoop'
import { Simulation } from '@baton/simulation'
import { ControlClient } from '@baton/zkfc'
import { HANGING_PROGRAM } from '../fault-points.ts'
import { AcknowledgedEditsChecker } from './acknowledged-edits.ts'
import { AppliedEditsChecker } from './applied-edits.ts'
import { BreadcrumbChecker } from './breadcrumb.ts'
import { clusterConf, jvmEntries, RPC_PORT, ZKFC_PORT } from './cluster-conf.ts'
import { whyNotConverged } from './convergence.ts'
import { FalseWaitChecker } from './false-wait.ts'
import { runFence, SSH_LOGIN } from './fences.ts'
import { GentleFencingChecker } from './gentle-fencing.ts'
import { PatienceChecker } from './patience.ts'
import { PausedChecker } from './paused.ts'
import { readFinalLog } from './final-log.ts'
import { epochOn, JOURNAL_HOSTS } from './journal-quorum.ts'
import { spyOnJournal } from './journal-spy.ts'
import { JustifiedKillChecker } from './justified-kill.ts'
import { KeptRoleChecker } from './kept-role.ts'
import { LockOwnerChecker } from './lock-owner.ts'
import { NewerBlocksChecker, OldImage } from './old-image.ts'
import { OneActiveChecker } from './one-active.ts'
import { RISKS } from './risks.ts'
import { Slot } from '../slot.ts'
import { lockWatchers, pausedInTree, spyOnTree } from './tree-spy.ts'
import { controllerMain, formatMain, journalNodeMain, nameNodeMain } from './programs.ts'
import { serverMain } from './programs.ts'
import { WatchdogChecker } from './watchdog.ts'
import { runWriter } from './writer.ts'

const CONVERGES_MS = 60_000
const OPERATOR_MS = 15_000
const POLL_MS = 250
const WRITER_RESTART_MS = 1000
const FORCED = { source: 'userForced' }
const BY_HAND_MS = 3000
/**
 * How long the checks wait after automatic failover has been paused. By then, every call to a
 * NameNode that a controller began before the pause has ended.
 */
const BEGUN_ENDS_MS = 7000
/** The time that an undisturbed controller may need to finish an activation or a restart. */
const SETTLES_MS = 500
/** A link with this delay looks cut, because a controller waits only 240 ms for a connection. */
const CUT_DELAY_MS = 100
/** A controller that could not read its lease file tries again within this time. */
const READ_AGAIN_MS = 5000

/**
 * A cluster in virtual time: a coordination server, JournalNodes, NameNodes with their controllers,
 * and one client that writes.
 */
export class Cluster {
  sim
  nodes
  random
  server
  writer
  journalNodes = new Map()
  nameNodes = new Map()
  controllers = new Map()
  /** The NameNode and controller objects of the simulated processes that are running, by id. */
  runningNameNodes = new Map()
  runningControllers = new Map()
  /** The time at which a fault last stalled each NameNode's process, by NameNode id. */
  stalledMs = new Map()
  /** The lock and the breadcrumb, as the coordination server has them. */
  znodes = {}
  /** The controller's process that has last connected with each session, by session id. */
  sessions = new Map()
  /** What each NameNode lacks to answer calls, and until when, by NameNode id. See `makeBusy`. */
  busy = new Map()
  /** The NameNodes that have automatic failover off from their next start on. */
  manualIds = new Set()
  /** The JournalNodes whose hosts run without their disks. */
  unmounted = new Set()
  /** True while a majority of the JournalNodes has old files, so that the journal can have a gap. */
  hasGoneBack = false
  oldImage = new OldImage(this)
  count
  #checkers
  fenceMode
  /** The lines of `dfs.ha.fencing.methods`. */
  methods
  /** Returns the delay of the next answer of a NameNode to its own controller. */
  answerDelayMs = () => 0
  /** The delay of a NameNode's answers to the other controllers. */
  remoteDelayMs = 0
  /** The time at which each NameNode's last delayed answer arrives, by NameNode id. */
  lateAnswerMs = new Map()
  /**
   * True if the controllers cannot inspect the processes of their NameNodes, and so cannot detect a
   * hang that way.
   */
  isBlind
  /** While this is true, each new watchdog exits at once. */
  cannotStartWatchdogs = false
  /** What the sockets of a frozen active NameNode show, as far as they are not idle. */
  sockets
  /** True in a random run until the first fault other than a small step of a clock. */
  isUndisturbed
  options
  acknowledgedCount = 0
  /** The time at which the client started the most recent write that was acknowledged. */
  lastAcknowledgedMs = -Infinity
  #servingJournalNodes = new Set()
  #stopSpying = []

  /**
   * Creates the cluster from these options. `first` is the NameNode whose controller starts first,
   * so that it becomes active. `wrapRuntime` wraps the runtime of each process. With `hasJvms`, the
   * NameNodes have web ports.
   */
  constructor(options) {
    this.options = options
    this.fenceMode = options.fenceMode
    this.methods = options.methods ?? ['shell(fence)']
    this.isBlind = options.isBlind ?? false
    this.sockets = options.sockets
    this.isUndisturbed = options.isUndisturbed ?? false
    this.count = options.count ?? (() => {})
    const traceMax = options.traceMax ?? 2000
    this.sim = new Simulation({ seed: options.seed, traceMax })
    if (options.hasNameServers) this.sim.network.lookupMs = 1
    this.nodes = options.nodes
    this.random = this.sim.random.fork('cluster')
    const violation = text => this.sim.fail('a checker', text)
    this.#checkers = [
      new AcknowledgedEditsChecker(violation),
      new AppliedEditsChecker(violation),
      new OneActiveChecker(violation, this),
      new BreadcrumbChecker(violation, options.lease),
      new JustifiedKillChecker(violation, this),
      new GentleFencingChecker(violation, this),
      new LockOwnerChecker(violation),
      new WatchdogChecker(violation, this),
      new PatienceChecker(violation, this),
      new PausedChecker(violation, this),
      new NewerBlocksChecker(violation, this),
      new FalseWaitChecker(violation, this),
      new KeptRoleChecker(violation, () => this.count('role kept over a restart')),
    ]
    this.server = this.#slot('zk', 'server', (runtime, self) => serverMain(this, runtime, self))
    for (const id of this.nodes) this.#addNode(id)
    this.writer = this.#slot('client', 'writer', runtime =>
      runWriter(runtime, this.nodes, seen => this.#onWriter(seen)),
    )
    for (const name of JOURNAL_HOSTS) this.#addJournalNode(name)
    // Use separate random number streams for the network delays of these hosts. Their traffic then
    // does not influence which controller learns first that the lock is free.
    for (const host of [...JOURNAL_HOSTS, 'client']) this.sim.network.setApart(host)
    this.sim.onLog = ({ process, message, fields }) => {
      // The NameNodes belong to the world in which the controllers are judged.
      if (process.name !== 'namenode') return
      if (message === 'edit log segment begun') {
        const { txid, writerEpoch } = fields
        return this.#onSegment(txid, writerEpoch)
      }
      if (message !== 'NameNode state changed') return
      const { to } = fields
      this.observe({ kind: 'nameNodeState', node: process.host.name, pid: process.pid, state: to })
    }
  }

  /**
   * Passes an observed event to all invariant checkers. The events are observed from outside the
   * code under test: in network traffic, the server's znodes, the JournalNodes' disks, the
   * processes, and the real effects of fencing. The checkers never rely on what a controller
   * reports about itself.
   */
  observe(seen) {
    this.count(seen.kind)
    for (const checker of this.#checkers) checker.on(seen)
    for (const trigger of this.#triggers) trigger(seen)
  }

  /** Counts an exception that the manual's remaining risks allow, and returns true. */
  excuse(sentence) {
    this.count(`known limit: ${sentence}`)
    return true
  }

  /** Calls `run` with the next event that satisfies `isIt`, after `delayMs()`. */
  once(isIt, delayMs, run) {
    const { sim } = this
    const trigger = seen => {
      if (!isIt(seen)) return
      this.#triggers.delete(trigger)
      sim.schedule(sim.now + delayMs(), () => this.#isSettling || run(seen))
    }
    this.#triggers.add(trigger)
  }
  #triggers = new Set()
  #isSettling = false

  onEvent(event) {
    this.count(`event ${event.kind}`)
    if (event.failure === 'missingEdits')
      this.observe({ kind: 'waitForEdits', node: event.namenodeId })
    this.options.onEvent?.(event)
  }

  conf(id) {
    const methods = ['dfs.ha.fencing.methods', this.methods.join('\n')]
    const jvm = this.options.hasJvms ? jvmEntries(this.nodes) : []
    return clusterConf(this.nodes, id, [methods, ...jvm, ...(this.options.entries ?? [])])
  }

  get updateCommittedTxid() {
    return this.options.updateCommittedTxid ?? false
  }

  wrap(runtime, label) {
    return this.options.wrapRuntime?.(runtime, label) ?? runtime
  }

  /** Formats and starts the whole cluster. Resolves once a NameNode accepts writes. */
  async start() {
    this.#stopSpying = [spyOnTree(applied => this.#onTree(applied)), this.#spyOnJournal()]
    for (const slot of [this.server, ...this.journalNodes.values()]) slot.start()
    await this.sim.runUntil(() => this.#servingJournalNodes.size === JOURNAL_HOSTS.length)
    await this.format()
    for (const slot of this.nameNodes.values()) slot.start()
    const { first } = this.options
    if (first !== undefined) {
      this.controllers.get(first)?.start()
      await this.sim.runUntil(() => this.activeControllers().length === 1)
    }
    for (const slot of this.controllers.values()) slot.start()
    this.writer.start()
    this.#poll()
    await this.sim.runUntil(() => this.acknowledgedCount > 0)
    if (this.options.isQuiet) this.writer.process.pause()
  }

  /** Formats the cluster as an operator would. */
  async format(main = formatMain) {
    let isFormatted = false
    this.sim.host('admin').spawn('format', async runtime => {
      await main(this.conf(this.nodes[0] ?? ''), runtime)
      isFormatted = true
    })
    await this.sim.runUntil(() => isFormatted)
  }

  /** Wipes the coordination server's disk. */
  loseData() {
    this.server.host.disk.wipe()
    this.forgetTree()
  }

  /** Tells the checkers that no client has caused the next difference in the znodes. */
  forgetTree() {
    this.#isTreeLost = true
  }
  #isTreeLost = false

  async settle() {
    await this.converge()
    await this.end()
  }

  /**
   * Waits for the cluster to recover. From now on fencing does not fail or hang, but it may still
   * report success without any effect.
   */
  async converge() {
    const { sim } = this
    this.#isSettling = true
    this.#pauses.clear()
    this.writer.process?.resume()
    const lies = this.fenceMode() === 'lies'
    if (!this.options.lease) this.fenceMode = () => (lies ? 'lies' : 'really')
    // A controller that has lost its lease file cannot know that it froze its NameNode with
    // SIGSTOP, so it never resumes that NameNode. An operator would have to restart the NameNode,
    // and this loop does that.
    for (const process of this.#unkept)
      if (process?.frozen && this.excuse(RISKS.frozenForGood)) process.kill()
    const healedMs = sim.now
    const why = () => whyNotConverged(this, healedMs)
    let hasResumed = false
    while (why() !== undefined) {
      if (sim.now - healedMs > CONVERGES_MS) throw sim.failure(why())
      // Without an active NameNode, only an operator can end the pause for newer blocks.
      const isStuck = this.activeNameNodes().length === 0 && sim.now - healedMs > OPERATOR_MS
      if (isStuck && !hasResumed && pausedInTree().length > 0) {
        hasResumed = true
        this.tellControllers('resume', (control, to) => control.resume(to))
      }
      await sim.runFor(POLL_MS)
    }
  }

  /**
   * Stops all processes except the JournalNodes. Then reads the edit log from them and checks it.
   */
  async end() {
    this.dispose()
    const isJournalNode = slot => this.journalNodes.get(slot.host.name) === slot
    for (const slot of this.slots) {
      slot.supervised = isJournalNode(slot)
      if (!slot.supervised) slot.process?.kill()
    }
    this.sim.network.healAll()
    const conf = this.conf(this.nodes[0] ?? '')
    const start = () => {
      for (const slot of this.journalNodes.values()) {
        if (!slot.host.up) slot.host.restart()
        slot.start()
      }
    }
    const entries = await readFinalLog(this.sim, conf, this.#segmentEpochs, start)
    this.observe({ kind: 'finalLog', entries })
    await this.sim.runFor(0)
  }

  dispose() {
    for (const stop of this.#stopSpying) stop()
  }

  /** Sends a request to a controller as haadmin would, and notes the answer in the trace. */
  ask(what, run) {
    this.sim.host('admin').spawn(what, async (runtime, self) => {
      const ipc = new IpcClient(runtime, { user: 'hdfs', callerContext: 'CLI' })
      const answer = await run(ipc).then(
        () => 'ok',
        error => {
          if (error instanceof IpcError) return error.message
          if (error instanceof RemoteException) return error.shortMessage
          throw error
        },
      )
      this.sim.note('admin', what, answer)
      self.exit(0)
    })
  }

  /**
   * Sends a request to every controller, and repeats it until each controller has answered. `run`
   * sends the request to one controller.
   */
  tellControllers(what, run, onTold = () => {}) {
    this.sim.host('admin').spawn(what, async (runtime, self) => {
      const ipc = new IpcClient(runtime, { user: 'hdfs', callerContext: 'CLI' })
      const limits = { rpcTimeoutMs: 3000, connectTimeoutMs: 1000 }
      const control = new ControlClient(ipc, limits)
      const tell = async host => {
        for (;;) {
          const answer = await run(control, { host, port: ZKFC_PORT })
          if (answer.kind === 'answered') return
          if (answer.kind === 'foreign') throw answer.error
          await this.sim.sleep(200)
        }
      }
      await Promise.all(this.nodes.map(tell))
      onTold()
      self.exit(0)
    })
  }

  /**
   * Pauses automatic failover for `durationMs`, or until the returned function is called. Only one
   * pause can be in effect at a time.
   */
  pauseRoles(durationMs) {
    const { sim } = this
    const endMs = sim.now + durationMs
    const untilMs = Math.floor(sim.wallTimeAtStartMs + endMs)
    let isStrict = true
    let isTold = false
    this.isPaused = true
    this.#endStrictPause = () => {
      isStrict = false
      this.observe({ kind: 'pauseOver' })
    }
    const sinceMs = sim.now
    const begin = () => {
      if (this.#outages.some(each => each.isDisk && each.untilMs > sinceMs)) this.endangerPause()
      if (!isStrict) return
      this.observe({ kind: 'paused' })
      if (sim.now + 2 * BY_HAND_MS < endMs) this.#moveByHand(endMs)
    }
    this.tellControllers(
      'pause',
      (control, to) => control.pause(to, { reason: 'a fault', untilMs }),
      () => {
        isTold = true
        sim.schedule(sim.now + BEGUN_ENDS_MS, begin)
      },
    )
    sim.schedule(endMs, this.#endStrictPause)
    const end = () => {
      // `baton resume` refuses while safe mode protects blocks.
      if (this.#isMovedByHand || this.oldImage.hasNewerBlocks)
        return sim.schedule(sim.now + 100, end)
      this.#endStrictPause()
      // A request to pause that is still being repeated may arrive after this one, and undo it.
      const isFinal = isTold
      this.tellControllers(
        'resume',
        (control, to) => control.resume(to),
        () => (isFinal ? (this.isPaused = false) : end()),
      )
    }
    return end
  }

  /**
   * Makes another NameNode active, as an operator does with `haadmin --forcemanual`. That command
   * refuses to activate a NameNode while another is active or unreachable. So this method first
   * makes the old active NameNode a standby. The operator gives up rather than send a forced
   * command after the pause has ended at `endMs`, which no controller could make safe.
   */
  #moveByHand(endMs) {
    const from = this.activeControllers()[0]
    if (from === undefined) return
    const to = this.sim.random
      .fork(`by hand/${this.sim.now}`)
      .pick(this.nodes.filter(id => id !== from))
    this.#isMovedByHand = true
    this.ask('by hand', async ipc => {
      const tell = (host, method) => {
        const connectTimeoutMs = endMs - this.sim.now - BY_HAND_MS
        const address = { host, port: RPC_PORT }
        if (connectTimeoutMs <= 0) throw new IpcError('aborted', address, 'the pause ends too soon')
        return ipc.call(address, method, FORCED, { rpcTimeoutMs: BY_HAND_MS, connectTimeoutMs })
      }
      try {
        for (const id of this.nodes.filter(id => id !== to)) {
          const { state } = await tell(id, HAServiceProtocol.getServiceStatus)
          if (state === 'active') await tell(id, HAServiceProtocol.transitionToStandby)
        }
        await tell(to, HAServiceProtocol.transitionToActive)
        this.observe({ kind: 'movedByHand', from, to })
      } finally {
        this.#isMovedByHand = false
      }
    })
  }
  #isMovedByHand = false
  isPaused = false
  /**
   * While automatic failover is paused, the simulation checks that no controller changes a
   * NameNode's state. This function ends that check for the current pause.
   */
  #endStrictPause = () => {}

  /** Called on a fault of a clock or a state directory, which may end a pause early on one host. */
  endangerPause() {
    if (this.isPaused && this.excuse(RISKS.shortPause)) this.#endStrictPause()
  }

  /** Cuts the host's power, and restarts all its processes after `downMs`. */
  crashHost(host, downMs) {
    if (!host.up) return
    host.crash()
    this.sim.schedule(this.sim.now + downMs, () => {
      host.restart()
      for (const slot of this.slots) if (slot.host === host) slot.start()
    })
  }

  /** Kills a controller `delayMs` after its NameNode has received the next transitionToActive. */
  killInActivation(id, delayMs = 0) {
    this.once(
      ({ kind, call, node }) =>
        kind === 'transitionReceived' && call === 'transitionToActive' && node === id,
      () => delayMs,
      () => this.controllers.get(id).process?.kill({ sockets: 'end' }),
    )
  }

  /** Stops a controller as SIGTERM does. */
  stopController(id, mode) {
    this.#stopped.add(this.controllers.get(id).process)
    void this.runningControllers.get(id).stop(mode)
  }
  #stopped = new WeakSet()

  isStopping(controllerProcess) {
    return this.#stopped.has(controllerProcess)
  }

  /**
   * Makes a NameNode accept connections but hold back calls. If it lacks `handlers`, all calls wait.
   * If it lacks its `lock`, as while it loads edits, it still reports its health and state. If it lacks
   * room in its `queue`, it rejects all calls as too busy.
   */
  makeBusy(id, durationMs, what) {
    const untilMs = Math.max(this.sim.now + durationMs, this.busy.get(id)?.untilMs ?? 0)
    this.busy.set(id, { what, untilMs })
  }

  /** True if this NameNode runs, and is neither stalled, frozen nor busy. */
  isAnswering(id) {
    const isBusy = this.sim.now < this.busy.get(id)?.untilMs
    return this.nameNodes.get(id).process?.paused === false && !isBusy
  }

  /** Makes each lookup take `lookupMs`, and returns a function that repairs the name servers. */
  slowLookups(lookupMs) {
    const { sim } = this
    const outages = this.nodes.map(id => ({ id, fromMs: sim.now, untilMs: Infinity }))
    for (const outage of outages) this.#outages.push(outage)
    sim.network.lookupMs = lookupMs
    return () => {
      for (const outage of outages) outage.untilMs = sim.now + lookupMs + READ_AGAIN_MS
      sim.network.lookupMs = 1
    }
  }

  pauseNameNode(id, durationMs) {
    const running = this.nameNodes.get(id)?.process
    if (running === undefined) return
    this.observe({ kind: 'nameNodePaused', node: id, pid: running.pid })
    // A frozen process counts as paused, although no fault may have stalled it yet.
    if (!running.paused || running.frozen) this.stalledMs.set(id, this.sim.now)
    running.stall(durationMs)
  }

  /** Cuts `hosts` off from all others except `except`. Returns a function that reconnects them. */
  cutOff(hosts, except = []) {
    const { network } = this.sim
    const others = [...this.sim.hosts]
      .map(({ name }) => name)
      .filter(name => !except.includes(name))
    const pairs = hosts.flatMap(a => others.filter(b => b !== a).map(b => [a, b]))
    for (const pair of pairs) network.cut(...pair)
    return () => {
      for (const pair of pairs) network.heal(...pair)
    }
  }

  /**
   * Stalls the process `target` just before it handles the first event (such as a timer or incoming
   * data) whose kind satisfies `isIt`.
   */
  pauseAt(target, isIt, durationMs) {
    this.#pauses.add({ target, isIt, durationMs })
    this.sim.beforeTurn = (process, kind) => {
      for (const pause of this.#pauses) {
        if (pause.target !== process || !pause.isIt(kind)) continue
        this.#pauses.delete(pause)
        this.sim.note(process.label, 'stopped before', kind)
        this.count(`paused before ${kind}`)
        process.stall(pause.durationMs)
      }
    }
  }
  #pauses = new Set()

  get slots() {
    const { server, writer, journalNodes, nameNodes, controllers } = this
    const many = [journalNodes, nameNodes, controllers]
    return [server, writer, ...many.flatMap(slots => [...slots.values()])]
  }

  activeNameNodes() {
    return this.nodes.filter(id => this.runningNameNodes.get(id)?.state === 'active')
  }

  /** True if the running controller of `id` has a watch on the lock. */
  watchesLock(id) {
    const { process } = this.controllers.get(id)
    return process !== undefined && lockWatchers().some(one => this.sessions.get(one) === process)
  }

  /** The controllers that call themselves active. Faults and tests aim with this; checkers do not. */
  activeControllers() {
    return this.nodes.filter(id => this.runningControllers.get(id)?.status().role === 'active')
  }

  /**
   * Records that controller `id` has lost its lease file while the current process of its NameNode
   * runs. The controller can then no longer keep its lease for that process.
   */
  forgetLease(id) {
    this.observe({ kind: 'stateLost', node: id })
    this.#unkept.add(this.nameNodes.get(id)?.process)
  }
  #unkept = new Set()

  /**
   * Makes the state directory of controller `id` fail with `code`, or hang if there is none. Returns
   * a function that repairs it.
   */
  failStateDisk(id, code) {
    const { disk } = this.sim.host(id)
    const repair = code === undefined ? disk.hang() : disk.fail({ code, pathPart: '/state' })
    const failure = { id, isDisk: true, fromMs: this.sim.now, untilMs: Infinity }
    this.endangerPause()
    this.#outages.push(failure)
    return () => {
      failure.untilMs = this.sim.now + READ_AGAIN_MS
      repair()
    }
  }
  /** The periods in which a controller that starts lacks its state directory or a name server. */
  #outages = []

  /** True if controller `id` has lost its lease file, or was started in an outage that lasts. */
  cannotResumeLease(id) {
    const startedMs = this.controllers.get(id).process?.startedAtMs
    const isUnread = each =>
      each.id === id && each.fromMs <= startedMs && this.sim.now < each.untilMs
    return this.#unkept.has(this.nameNodes.get(id)?.process) || this.#outages.some(isUnread)
  }

  isBlocked(...names) {
    const { network } = this.sim
    const [one, other] = names.map(name => network.find(name))
    return network.blocked(one, other) || network.blocked(other, one)
  }

  /** True if a connection between two hosts cannot be opened, or only with a long delay. */
  isCutOff(one, other) {
    const { network } = this.sim
    const { maxMs } = network.link(network.find(one), network.find(other))
    return maxMs > CUT_DELAY_MS || this.isBlocked(one, other)
  }

  /** True if this NameNode, its controller and ZooKeeper all run and reach each other. */
  isInContact(id) {
    const slots = [this.nameNodes.get(id), this.controllers.get(id), this.server]
    return slots.every(({ process }) => process?.paused === false) && !this.isCutOff(id, 'zk')
  }

  /** False if a fault keeps controller `id` from getting a prompt answer to a write in ZooKeeper. */
  canWriteZnodes(id) {
    const { process, host } = this.server
    const isPrompt = process?.paused === false && host.disk.latency.syncMaxMs < CUT_DELAY_MS
    return isPrompt && !this.controllers.get(id).process?.paused && !this.isCutOff(id, 'zk')
  }

  /** The time at which controller `id` last started or resumed, or Infinity if it is down. */
  controllerBackMs(id) {
    const process = this.controllers.get(id)?.process
    return Math.max(process?.startedAtMs ?? Infinity, process?.resumedAtMs ?? 0)
  }

  #addJournalNode(name) {
    const main = (runtime, self) =>
      journalNodeMain(this, name, runtime, self, () => this.#servingJournalNodes.add(name))
    this.journalNodes.set(name, this.#slot(name, 'journalnode', main))
    const host = this.sim.host(name)
    host.disk.onOperation = ({ kind, path }) => {
      const mayBeNew = kind === 'syncDirectory' && path.endsWith('/current')
      if (mayBeNew) {
        this.#onWriterEpoch(epochOn(host, 'writer'))
        this.#onPromise(name, epochOn(host, 'promised'))
      }
      return undefined
    }
  }

  #addNode(id) {
    const host = this.sim.host(id)
    host.onExec((command, options, _host, context) =>
      command.includes('-N') || command.includes('-G')
        ? SSH_LOGIN
        : this.#fence(id, command, options, context),
    )
    this.nameNodes.set(
      id,
      this.#slot(id, 'namenode', (runtime, self) => nameNodeMain(this, id, runtime, self), {
        onStart: ({ pid }) => this.observe({ kind: 'nameNodeStarted', node: id, pid }),
        onExit: ({ pid }) => {
          this.runningNameNodes.delete(id)
          this.observe({ kind: 'nameNodeEnded', node: id, pid })
        },
      }),
    )
    this.controllers.set(
      id,
      this.#slot(id, 'zkfc', (runtime, self) => controllerMain(this, id, runtime, self), {
        onStart: () => this.observe({ kind: 'controllerStarted', node: id }),
        onExit: (process, { kind }) => {
          this.runningControllers.delete(id)
          const wasStopped = kind === 'exit' && this.#stopped.has(process)
          this.observe({ kind: 'controllerEnded', node: id, wasStopped })
        },
      }),
    )
  }

  #slot(host, name, main, more = {}) {
    const restartMs = () => this.random.between(200, WRITER_RESTART_MS)
    return new Slot({ host: this.sim.host(host), name, main, restartMs, ...more })
  }

  async #fence(by, command, { env, signal }, context) {
    const picked = command[0] === HANGING_PROGRAM ? 'hangs' : this.fenceMode()
    const isSsh = command[0] === 'ssh'
    // Only a script can lie, because `sshfence` checks that the process is gone.
    const mode = isSsh && picked === 'lies' ? 'fails' : picked
    const target = isSsh ? command.at(-2) : (env['target_namenodeid'] ?? '?')
    const onAbort = () => context.killed || this.observe({ kind: 'fenceCanceled', by, target })
    signal?.addEventListener('abort', onAbort)
    this.count(`fence ${mode}`)
    this.sim.note(by, `fence ${target}`, mode)
    this.observe({ kind: 'fenceStarted', by, target, isSsh })
    return runFence({
      mode,
      isSsh,
      context,
      random: this.random,
      rangeMs: this.options.fenceRangeMs,
      sleep: ms => this.sim.sleep(ms),
      isBlocked: () => this.isBlocked(by, target),
      killNameNode: () => this.nameNodes.get(target)?.process?.kill(),
      onEnded: result => {
        signal?.removeEventListener('abort', onAbort)
        this.observe({ kind: 'fenceEnded', by, target, ...result })
      },
    })
  }

  #spyOnJournal() {
    return spyOnJournal({
      applied: (entry, place) => this.observe({ kind: 'entryApplied', entry, place }),
      broken: ({ kind, message }) => {
        if (kind !== 'gap' || !this.hasGoneBack) this.sim.fail('the journal', `${kind}: ${message}`)
      },
    })
  }

  #onWriter(seen) {
    if (seen.kind === 'writeAcknowledged') {
      this.acknowledgedCount += 1
      this.lastAcknowledgedMs = this.sim.now
    }
    this.observe(seen)
  }

  #onTree({ session, before: known, after, closesSession }) {
    const before = this.#isTreeLost ? { lock: undefined, crumb: undefined } : known
    this.znodes = after
    if (this.#isTreeLost) this.observe({ kind: 'treeChanged', session, before, after })
    this.#isTreeLost = false
    const moved = before.lock?.owner !== after.lock?.owner || before.crumb !== after.crumb
    if (moved) {
      this.sim.note('tree', 'changed', `lock ${after.lock?.names} crumb ${after.crumb}`)
      this.observe({ kind: 'treeChanged', session, before, after })
    }
    if (closesSession) this.observe({ kind: 'sessionClosed', session })
  }

  #onPromise(name, epoch) {
    this.#promises.set(name, Math.max(epoch, this.#promises.get(name) ?? 0))
    const [, ofMajority] = [...this.#promises.values()].sort((a, b) => b - a)
    if (ofMajority === undefined || ofMajority <= this.#promised) return
    this.#promised = ofMajority
    this.observe({ kind: 'epochPromised', epoch: ofMajority })
  }
  #promises = new Map()
  #promised = 0

  /**
   * Records that a NameNode has started an edit log segment in `epoch`. This proves that a majority
   * of the JournalNodes has promised that epoch, and that the recovery of the log is complete.
   */
  #onWriterEpoch(epoch) {
    if (epoch <= this.#epoch) return
    this.#epoch = epoch
    this.observe({ kind: 'epochInForce', epoch })
  }
  #epoch = 0

  /**
   * Checks that no two writer epochs start a segment at the same txid. It is called once a majority
   * of the JournalNodes has the segment's first operation.
   */
  #onSegment(txid, epoch) {
    const other = this.#segmentEpochs.get(txid)
    this.#segmentEpochs.set(txid, epoch)
    if (other === undefined) return
    this.sim.fail('a checker', `segment ${txid} began in epoch ${other} and in epoch ${epoch}`)
  }
  #segmentEpochs = new Map()

  /** Reports a controller that has had the lock and an active NameNode for `SETTLES_MS`. */
  #noteRole() {
    const { sim, znodes } = this
    const node = this.activeNameNodes().find(id => id === znodes.lock?.names && id === znodes.crumb)
    const isHeld = node !== undefined && this.isInContact(node) && this.watchesLock(node)
    if (!isHeld || node !== this.#role?.node)
      this.#role = isHeld ? { node, sinceMs: sim.now } : undefined
    if (!isHeld) return
    const sinceMs = Math.max(
      this.#role.sinceMs,
      this.controllerBackMs(node),
      this.lateAnswerMs.get(node) ?? 0,
    )
    if (sim.now >= sinceMs + SETTLES_MS) this.observe({ kind: 'roleHeld', node })
  }
  #role

  #poll() {
    this.sim.schedule(this.sim.now + POLL_MS, () => {
      this.#noteRole()
      this.observe({ kind: 'polled' })
      this.#poll()
    })
  }
}
