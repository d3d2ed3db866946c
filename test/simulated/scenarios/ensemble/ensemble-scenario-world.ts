/*
 * An ensemble of real servers in the simulation, with the faults that scenarios can inject. All
 * links and disks have a fixed latency, so the outcome depends only on what the servers do. Every
 * scenario checks Zab's invariants.
 */
import { PacketType } from '@baton/jute'
import { DiskError, NetworkError } from '@baton/runtime'
import { Simulation } from '@baton/simulation'
import { parseZooCfg, startServer } from '@baton/server'
import { resolveQuorum } from '../../../../packages/server/test/support/resolve-quorum.ts'
import { ZabChecker } from '../../worlds/ensemble/zab-checker.ts'
import { spyOnZab } from '../../worlds/ensemble/zab-spy.ts'
import { spyOnCores } from './core-spy.ts'
import { Narrator } from './narrator.ts'
import { ScenarioClient } from './scenario-client.ts'

const LIMITS = `tickTime=500
initLimit=6
syncLimit=2
preAllocSize=16`
const DIRECTORY = '/data/version-2'
const EXPECTED = new Set(['PersistenceError', 'ConfigError', 'EpochFileError'])
const LINK = { minMs: 1, maxMs: 1, loss: 0 }
const DISK = { minMs: 0.05, maxMs: 0.05, syncMinMs: 0.5, syncMaxMs: 0.5 }

export class EnsembleScenarioWorld {
  sim = new Simulation({ seed: 'scenario', traceMax: 400 })
  told
  rules = { emptyDisksVote: false, counterFrom: 0 }
  narrator
  sids
  running = new Map()
  clients = new Map()
  /** If true, a violation of Zab's invariants appears in the trace instead of failing the test. */
  tellsViolations = false
  /** The server ids in the zoo.cfg of servers that start from now on. */
  list
  observers = []
  /**
   * If true, a process that resumes after a pause runs its overdue timers before it reads its
   * sockets. If false, it reads first.
   */
  takesTimersFirst = true
  #options
  #processes = new Map()
  #stopSpying
  #checker
  #holds = []
  #clientRuntime

  constructor(options, told = []) {
    this.#options = options
    this.told = told
    const count = options.voterCount + options.observerCount
    this.sids = Array.from({ length: count }, (_, at) => at + 1)
    this.list = this.sids
    this.narrator = new Narrator(this.told, host => this.#nameOf(host))
    this.sim.onLog = line => this.narrator.onLog(line)
    this.sim.network.splitChance = 0
    this.sim.network.setDefault(LINK)
    this.sim.network.sampleRetransmitMs = () => RETRANSMIT_MS
    this.#orderResumes()
    for (const sid of this.sids) this.host(sid).disk.setLatency(DISK)
    this.#checker = new ZabChecker(text => this.#onViolation(text))
    this.#stopSpying = [
      spyOnZab(seen => this.#checker.on(seen)),
      spyOnCores({
        rules: this.rules,
        onElection: step => this.narrator.onElection(step),
        onLeader: step => this.#onLeader(step),
        onFollower: step => this.narrator.onFollower(step),
      }),
    ]
  }

  /**
   * When a paused process resumes, the simulation normally picks at random whether it first runs
   * its timers or reads its sockets. This method makes `takesTimersFirst` decide that instead.
   */
  #orderResumes() {
    const { random } = this.sim
    const fork = random.fork.bind(random)
    random.fork = name => {
      const forked = fork(name)
      if (name.startsWith('resume/')) forked.int = () => (this.takesTimersFirst ? 1 : 2)
      return forked
    }
  }

  dispose() {
    for (const stop of this.#stopSpying) stop()
  }

  #onViolation(text) {
    if (this.tellsViolations) this.told.push(`checker: ${text}`)
    else this.sim.fail('a checker', text)
  }

  host(sid) {
    return this.sim.host(`s${sid}`)
  }

  #nameOf(host) {
    const found = this.sim.hosts.find(({ name, ip }) => name === host || ip === host)?.name ?? host
    return found.replace(/^s(?=\d+$)/, '')
  }

  // Servers

  /** Starts a server. `as` is the id in its `myid`, and `config` is the text of its zoo.cfg. */
  start(sid, as = sid, config = this.#config()) {
    const host = this.host(sid)
    const key = this.#keyOf(sid)
    if (this.#processes.get(key)?.alive === true) throw new Error(`server ${sid} runs`)
    const main = (runtime, self) => this.#serverMain({ sid, as, config }, runtime, self)
    const process = host.spawn(`server${sid}`, main)
    process.onExit(() => this.running.delete(key))
    this.#processes.set(key, process)
  }

  /**
   * Starts server `sid` in standalone mode, on the data directory that it also uses in the
   * ensemble.
   */
  startAlone(sid) {
    const client = `clientPort=2181\nclientPortAddress=s${sid}`
    this.start(sid, sid, `dataDir=/data\n${LIMITS}\n${client}`)
  }

  #keyOf(sid) {
    return `s${sid}`
  }

  async #serverMain({ sid, as, config: text }, runtime, self) {
    const end = error => {
      if (error === undefined) return
      if (!isExpected(error)) throw error
      const text = error.message.replace(/\s*\n\s*/g, ' ')
      this.told.push(`${sid}: ENDS: ${text}`)
    }
    try {
      await runtime.disk.makeDirectory('/data')
      const file = await runtime.disk.open('/data/myid', 'write')
      await file.write(0, Buffer.from(`${as}\n`))
      await file.close()
      const config = await resolveQuorum(runtime.disk, parseZooCfg(text, 'zoo.cfg'))
      const server = await startServer({ runtime, config })
      this.running.set(this.#keyOf(sid), server)
      end((await server.whenEnded).error)
    } catch (error) {
      end(error)
    }
    self.exit(1)
  }

  #config() {
    const { voterCount, config } = this.#options
    const servers = this.list.map(sid => {
      const role = sid > voterCount || this.observers.includes(sid) ? ':observer' : ''
      const client = config.includes('ListenOnAllIPs') ? '0.0.0.0' : `s${sid}`
      return `server.${sid}=s${sid}:2888:3888${role};${client}:2181`
    })
    return ['dataDir=/data', LIMITS, ...servers, config].join('\n')
  }

  process(sid) {
    const process = this.#processes.get(this.#keyOf(sid))
    if (process?.alive !== true) throw new Error(`server ${sid} does not run`)
    return process
  }

  stateOf(sid) {
    return this.running.get(this.#keyOf(sid))?.status().serverState ?? 'down'
  }

  // Faults

  /**
   * Cuts the link from `from` to `to` at the moment when the leader would send the packet `what`.
   */
  hold(what, from, to) {
    const type = Object.entries(PacketType).find(([name]) => name.toUpperCase() === what)?.[1]
    if (type === undefined && what !== 'sync') throw new Error(`no such packet: ${what}`)
    this.#holds.push({ from, to, at: type ?? 'synchronize' })
  }

  #onLeader(step) {
    this.narrator.onLeader(step)
    for (const hold of [...this.#holds]) {
      if (hold.from !== step.sid || !isHeld(hold, step)) continue
      this.#holds = this.#holds.filter(other => other !== hold)
      this.sim.network.cut(`s${hold.from}`, `s${hold.to}`, { oneWay: true })
      const what = typeof hold.at === 'number' ? packetName(hold.at) : 'the history'
      this.told.push(`(the link ${hold.from}->${hold.to} is cut before ${what})`)
    }
  }

  /**
   * Arranges for the server to be killed while it saves the file `name`: after it has written the
   * temporary file, and just before it renames that file.
   */
  killBeforeSaving(sid, name) {
    const { disk } = this.host(sid)
    const process = this.process(sid)
    disk.onOperation = ({ kind, path }) => {
      const isSave = kind === 'rename' && path === `${DIRECTORY}/aside.${name}`
      if (!process.alive || !isSave) return undefined
      disk.onOperation = undefined
      process.kill()
      this.told.push(`(${sid} is killed before it saves ${name})`)
      return 'EIO'
    }
  }

  wipe(sid) {
    this.host(sid).disk.wipe()
    this.#checker.forget(sid)
  }

  /** Deletes old txn logs and snapshots as a cron job does, while the server runs. */
  cleanUp(sid, keptCount) {
    const host = this.host(sid)
    const zxid = path => Number.parseInt(path.split('.').at(-1), 16)
    for (const kind of ['log', 'snapshot']) {
      const paths = host.disk.paths().filter(path => path.startsWith(`${DIRECTORY}/${kind}.`))
      const old = paths.sort((a, b) => zxid(b) - zxid(a)).slice(keptCount)
      for (const path of old) host.disk.remove(path, path, host)
    }
  }

  /** Simulates an interrupted write by zeroing the end of the last record in the log. */
  tear(sid) {
    const { disk } = this.host(sid)
    const path = disk.paths().findLast(name => name.startsWith(`${DIRECTORY}/log.`))
    const bytes = Buffer.from(disk.peek(path ?? '') ?? [])
    const end = bytes.findLastIndex(byte => byte !== 0)
    disk.put(path ?? '', bytes.fill(0, end - TORN_BYTES))
  }

  /** Overwrites an epoch file, or deletes it if `text` is undefined. */
  putEpoch(sid, name, text) {
    const { disk } = this.host(sid)
    const path = `${DIRECTORY}/${name}`
    // Make the invariant checker forget this server's epochs. Otherwise it would report the
    // scenario's own edit as an epoch that has decreased.
    this.#checker.forget(sid)
    if (text === undefined) disk.remove(path, path, this.host(sid))
    else disk.put(path, Buffer.from(text))
  }

  /** Returns the content of an epoch file, or undefined if it does not exist. */
  epochOnDisk(sid, name) {
    try {
      const bytes = this.host(sid).disk.peek(`${DIRECTORY}/${name}`)
      return bytes === undefined ? undefined : Buffer.from(bytes).toString()
    } catch (error) {
      if (error instanceof DiskError && error.code === 'ENOENT') return undefined
      throw error
    }
  }

  // Clients

  async client(name) {
    const known = this.clients.get(name)
    if (known !== undefined) return known
    const runtime = (this.#clientRuntime ??= await this.#makeClientRuntime())
    const options = { timeoutMs: 10_000, readOnly: false }
    const client = new ScenarioClient(name, runtime, options, text => this.told.push(text))
    this.clients.set(name, client)
    return client
  }

  async #makeClientRuntime() {
    const made = {}
    this.sim.host('clients').spawn('clients', runtime => {
      made.runtime = runtime
      return new Promise(() => {})
    })
    await this.sim.runFor(0)
    if (made.runtime === undefined) throw new Error('the host of the clients did not start')
    return made.runtime
  }
}

const TORN_BYTES = 20
const RETRANSMIT_MS = 50

function isExpected(error) {
  if (error instanceof NetworkError || error instanceof DiskError) return true
  return error instanceof Error && EXPECTED.has(error.name)
}

function isHeld({ at, to }, { core, effects }) {
  const isTo = id => core.state.learners.get(id)?.sid === to
  return effects.some(effect => {
    if (effect.kind === 'synchronize') return at === 'synchronize' && isTo(effect.learner)
    return effect.kind === 'send' && effect.packet.type === at && effect.to.some(isTo)
  })
}

function packetName(type) {
  const name = Object.entries(PacketType).find(([, known]) => known === type)?.[0] ?? ''
  return name.toUpperCase()
}
