/*
 * An ensemble in virtual time. Each server runs the real code on its own host, under a supervisor
 * that restarts it. Clients on other hosts generate load. Everything that the clients see is
 * recorded, and the Zab cores are checked from outside.
 */
import { Simulation } from '@baton/simulation'
import { DiskError, NetworkError } from '@baton/runtime'
import { ZooKeeper } from '@baton/client'
import { parseZooCfg, startServer } from '@baton/server'
import { resolveQuorum } from '../../../../packages/server/test/support/resolve-quorum.ts'
import { Slot } from '../slot.ts'
import { ListOperator } from './list-operator.ts'
import { LEDGER, Load } from './load.ts'
import { OldCopies } from './old-copies.ts'
import { Recorder } from '../../../support/linearizability/recorded-client.ts'
import { ZabChecker } from './zab-checker.ts'
import { spyOnZab } from './zab-spy.ts'

export const TICK_MS = 400
export const CLIENT_PORT = 2181
export const SESSION_TIMEOUT_MS = 4_000
const LIMITS = `tickTime=${TICK_MS}
initLimit=10
syncLimit=5
baton.server.hostTimeoutMs=1000
preAllocSize=16
snapCount=150
commitLogCount=60
4lw.commands.whitelist=*
reconfigEnabled=true
skipACL=yes`
const SPARE_COUNT = 3
const CHANGES_OF_LIST = ['changeList', 'reconfigure']
/** The log message of a server whose tree digest differs from the leader's. */
const DIFFERS = /^the tree of this server is not the leader's/
const EXPECTED = new Set(['PersistenceError', 'ConfigError', 'EpochFileError'])

/** Returns the clock of a busy server, on which every request and every commit waits for a turn. */
function busyClock({ clock, random }) {
  return { ...clock, shareMs: 0, afterTurn: run => void clock.after(random.int(4) / 4, run) }
}

export class Ensemble {
  sim
  options
  /**
   * The connect string of the clients. It includes the spare hosts, on which a server may be added
   * later.
   */
  connectString
  random
  /** The servers that should be running. */
  servers = new Map()
  running = new Map()
  clients = new Map()
  loads = new Map()
  recorder
  checker
  operator
  oldCopies = new OldCopies(this)
  /**
   * The ids of the servers that have the ensemble's data, because they have synchronized with a
   * leader since they last lost their disk.
   */
  whole = new Set()
  /** The errors with which servers exited by themselves. */
  ends = []
  isLoadOver = false
  answerCount = 0
  #slots = new Map()
  #valueCounts = new Map()
  #stopSpying

  /** `options.config` has extra lines for zoo.cfg. `options.count` counts events for the report. */
  constructor(options) {
    this.options = { count: () => {}, ...options }
    this.sim = new Simulation({ seed: options.seed, traceMax: options.traceMax ?? 2000 })
    this.random = this.sim.random.fork('ensemble')
    const count = options.voterCount + options.observerCount
    const sids = Array.from({ length: count }, (_, at) => at + 1)
    const [voters, observers] = [sids.slice(0, options.voterCount), sids.slice(options.voterCount)]
    const isFixed = !CHANGES_OF_LIST.some(kind => options.kinds?.includes(kind))
    const spare = isFixed ? [] : Array.from({ length: SPARE_COUNT }, (_, at) => count + at + 1)
    this.connectString = [...sids, ...spare].map(sid => `s${sid}:${CLIENT_PORT}`).join(',')
    this.operator = new ListOperator(this, { voters, observers, spare })
    this.recorder = new Recorder(() => this.sim.now)
    this.checker = new ZabChecker(text => this.sim.fail('a checker', text))
    this.sim.onLog = ({ process, message }) => {
      if (DIFFERS.test(message)) this.sim.fail(process.label, message)
    }
    this.#stopSpying = spyOnZab(seen => this.#onZab(seen))
    for (const sid of sids) this.addServer(sid)
    for (let at = 1; at <= options.clientCount; at += 1) this.#addClient(`c${at}`)
  }

  dispose() {
    this.#stopSpying()
  }

  host(sid) {
    return this.sim.host(`s${sid}`)
  }

  get sids() {
    return [...this.servers.keys()]
  }

  /** Starts the servers, and then the clients once every server is serving. */
  async start() {
    for (const slot of this.servers.values()) slot.start()
    await this.sim.runUntil(() => this.whyNotServing() === undefined, { limitMs: 60_000 })
    await this.#makeParents()
    for (const slot of this.clients.values()) slot.start()
  }

  async #makeParents() {
    let done = false
    this.sim.host('admin').spawn('parents', async (runtime, self) => {
      const { connectString } = this
      const zk = new ZooKeeper({ runtime, connectString, sessionTimeoutMs: SESSION_TIMEOUT_MS })
      await zk.create(LEDGER, Buffer.from('ledger'))
      await zk.close()
      done = true
      self.exit(0)
    })
    await this.sim.runUntil(() => done, { limitMs: 60_000 })
  }

  /**
   * Returns undefined if every server is serving with the intended quorum configuration. Otherwise
   * it returns a description of what is still missing.
   */
  whyNotServing() {
    return this.whoDoesNotServe() ?? this.operator.isDue ?? this.oldCopies.isDue
  }

  whoDoesNotServe(sids = this.sids) {
    for (const sid of sids) {
      const state = this.stateOf(sid)
      if (!SERVES.has(state)) return `server ${sid} is ${state}`
    }
    return undefined
  }

  stateOf(sid) {
    const running = this.running.get(sid)
    return running === undefined ? 'down' : running.status().serverState
  }

  leader() {
    return this.sids.find(sid => this.stateOf(sid) === 'leader')
  }

  addServer(sid) {
    const slot = this.#slots.get(sid) ?? this.#makeSlot(sid)
    this.#slots.set(sid, slot)
    this.servers.set(sid, slot)
    slot.supervised = true
    return slot
  }

  /** Stops a server and keeps its supervisor from restarting it. The server's disk is kept. */
  removeServer(sid) {
    const slot = this.servers.get(sid)
    this.servers.delete(sid)
    slot.supervised = false
    slot.process?.kill({ sockets: 'end' })
  }

  #makeSlot(sid) {
    const host = this.host(sid)
    const main = (runtime, self) => this.#serverMain(sid, runtime, self)
    return new Slot({
      host,
      name: `server${sid}`,
      main,
      restartMs: () => this.random.between(50, 1_000),
      onExit: () => this.running.delete(sid),
    })
  }

  async #serverMain(sid, runtime, self) {
    // Exit at once if the server was removed from the ensemble while it was waiting to be
    // restarted.
    if (!this.servers.has(sid)) return self.exit(0)
    try {
      await writeMyId(runtime, sid)
      const lines = ['dataDir=/data', LIMITS, ...this.operator.linesOf(sid), this.options.config]
      const zooCfg = parseZooCfg(lines.join('\n'), 'zoo.cfg')
      const config = await resolveQuorum(runtime.disk, zooCfg)
      const clock = this.options.isBusy ? busyClock(runtime) : runtime.clock
      const server = await startServer({ runtime: { ...runtime, clock }, config })
      if (!self.alive) return
      this.running.set(sid, server)
      const { error } = await server.whenEnded
      this.#onEnd(sid, error)
    } catch (error) {
      this.#onEnd(sid, error)
    }
    self.exit(1)
  }

  /**
   * Records the error with which a server has exited. If an injected fault cannot explain that
   * error, the run fails.
   */
  #onEnd(sid, error) {
    if (error === undefined) return
    const known =
      error instanceof NetworkError ||
      error instanceof DiskError ||
      (error instanceof Error && EXPECTED.has(error.name))
    if (!known) throw error
    this.ends.push(`server ${sid}: ${error.message}`)
    this.sim.note(`s${sid}`, 'ended', error.message)
  }

  #addClient(client) {
    const main = (runtime, self) => {
      const { random } = this.sim
      const isGentle = random.fork(`closing/${client}/${self.pid}`).chance(GENTLE_CHANCE)
      const load = new Load(isGentle ? closesGently(runtime) : runtime, {
        client,
        connectString: this.connectString,
        recorder: this.recorder,
        sessionTimeoutMs: SESSION_TIMEOUT_MS,
        random: random.fork(`load/${client}/${this.#valueCounts.get(client) ?? 0}`),
        isOver: () => this.isLoadOver,
        pauseMsMax: this.options.pauseMsMax,
        onAnswer: (request, answer) => {
          if (answer.kind === 'ok' || answer.kind === 'refused') this.answerCount += 1
          this.options.count(`${request.kind} ${answer.kind}`)
        },
      })
      this.loads.set(client, load.continueFrom(this.#valueCounts.get(client) ?? 0))
      load.start()
      return new Promise(() => {})
    }
    const slot = new Slot({
      host: this.sim.host(client),
      name: 'client',
      main,
      restartMs: () => this.random.between(100, 2_000),
      onExit: () => {
        const load = this.loads.get(client)
        this.#valueCounts.set(client, load?.valueCount ?? 0)
        this.recorder.lost(client, load?.current?.session ?? '')
        this.loads.delete(client)
      },
    })
    this.clients.set(client, slot)
  }

  #onZab(seen) {
    this.sim.note(`zab ${seen.sid}`, seen.kind, 'zxid' in seen ? seen.zxid.toString(16) : seen)
    if (seen.kind === 'leaderServes' || seen.kind === 'learnerServes') this.whole.add(seen.sid)
    this.options.count(seen.kind)
    this.checker.on(seen)
  }

  /** Cuts the power of a host, and restarts its processes after `downMs`. */
  crashHost(host, downMs) {
    if (!host.up) return
    host.crash()
    this.sim.schedule(this.sim.now + downMs, () => {
      host.restart()
      for (const slot of [...this.servers.values(), ...this.clients.values()]) {
        if (slot.host === host) slot.start()
      }
    })
  }

  /**
   * True if server `sid` can lose its disk without a loss of data, because all other voters have
   * the history.
   */
  mayWipe(sid) {
    const { everyVoter } = this.operator
    const areOthersWhole = [...everyVoter].every(other => other === sid || this.whole.has(other))
    return areOthersWhole && this.operator.mayWipe(sid)
  }

  wipe(sid) {
    this.servers.get(sid)?.process?.kill()
    this.host(sid).disk.wipe()
    this.whole.delete(sid)
    this.operator.onWiped(sid)
    this.checker.forget(sid)
  }
}

const SERVES = new Set(['leader', 'follower', 'observer'])
/**
 * The probability that a client closes an abandoned connection normally, as Java clients do,
 * instead of resetting it.
 */
const GENTLE_CHANCE = 0.5

/**
 * Wraps a client's runtime so that it closes connections normally instead of resetting them.
 * Requests that it sent on an abandoned connection can then still reach the server later.
 */
function closesGently(runtime) {
  const { network } = runtime
  const connect = async (address, options) => {
    const connection = await network.connect(address, options)
    connection.destroy = reason => connection.close(reason)
    return connection
  }
  const listen = (address, run) => network.listen(address, run)
  const resolve = host => network.resolve(host)
  const reverse = ip => network.reverse(ip)
  return { ...runtime, network: { connect, listen, resolve, reverse } }
}

async function writeMyId({ disk }, sid) {
  await disk.makeDirectory('/data')
  const file = await disk.open('/data/myid', 'write')
  await file.write(0, Buffer.from(`${sid}\n`))
  await file.close()
}
