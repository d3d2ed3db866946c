/*
 * Simulates JournalNodes, each on its own host under a supervisor, and writers that take over from
 * each other at any time, like NameNodes that all believe they are active.
 */
import { readJournalNodeConfig } from '@baton/journal'
import { Configuration } from '@baton/hadoop'
import { DiskError, NetworkError } from '@baton/runtime'
import { Simulation } from '@baton/simulation'
import { Slot } from '../slot.ts'
import { spyOnJournals } from './core-spy.ts'
import { JournalChecker } from './journal-checker.ts'
import { JournalReader } from './journal-reader.ts'
import { JournalWriter, TIMEOUT_MS } from './journal-writer.ts'
import { Overwrites } from './overwrites.ts'
import { PromiseChecker } from './promise-checker.ts'
import { simHttp } from './sim-http.ts'
import { startTestJournalNode } from '../../../../packages/journal/test/test-journal-node.ts'

export const RPC_PORT = 8485
const HTTP_PORT = 8480
/**
 * The number of bytes by which a JournalNode preallocates its edit log files. With the real value
 * of 1 MiB, a run would spend most of its time writing padding.
 */
const GROWTH_BYTES = 8 * 1024
const IN_MEMORY = [
  ['dfs.ha.tail-edits.in-progress', 'true'],
  ['dfs.journalnode.edit-cache-size.bytes', String(64 * 1024)],
]
/**
 * How long a JournalNode that has lost its disk waits before it restores its journal from the other
 * JournalNodes. The time is deliberately much shorter than the writers' timeout, to test that no
 * edit is lost even without a long wait.
 */
const MAJORITY_WAIT_MS_MAX = TIMEOUT_MS / 10
/**
 * The values from which a run picks the maximum network delay of a tailing reader. With a long
 * delay, one JournalNode's answer can describe a much later state of the journal than the other
 * answers do.
 */
const READER_LINK_MS_MAX = [1, 60, 900]
/**
 * How long the writers and readers may take to finish at the end of a run. The limit is high,
 * because reading one segment takes seconds over the slowest link, and a reader may be a hundred
 * segments behind.
 */
const QUIET_MS_MAX = 600_000
export const JOURNAL_ID = 'ns1'
export const EDITS_DIRECTORY = '/data'

export const NAMESPACE = {
  buildVersion: 'b',
  unused: 0,
  blockPoolID: 'BP-1',
  softwareVersion: '3.4.3',
  storageInfo: { layoutVersion: -67, namespceID: 7, clusterID: 'c1', cTime: 0 },
}

export const NO_TAILING = { readerCount: 0, updateCommittedTxid: false, inMemory: false }

export class JournalWorldSim {
  sim
  options
  random
  names
  nodes = new Map()
  writers = new Map()
  readers = new Map()
  checker
  overwrites = new Overwrites(this, `${EDITS_DIRECTORY}/${JOURNAL_ID}/current`)
  /** The hosts that run without the disk of their JournalNode. */
  unmounted = new Set()
  #promises
  ends = []
  isLoadOver = false
  /** Called each time before a simulated process runs a callback. */
  onTurn = () => {}
  #turnOf
  #reigns = 0

  constructor(options) {
    this.options = { count: () => {}, ...options }
    this.sim = new Simulation({ seed: options.seed, traceMax: options.traceMax ?? 2_000 })
    this.random = this.sim.random.fork('journals')
    this.names = Array.from({ length: options.nodeCount }, (_, at) => `jn${at + 1}`)
    this.checker = new JournalChecker(text => this.sim.fail('a checker', text))
    this.#promises = new PromiseChecker(text => this.sim.fail('a checker', text))
    this.#watch(options.spy)
    for (const name of this.names) this.#addNode(name)
    for (let at = 1; at <= options.writerCount; at += 1) this.#addWriter(`nn${at}`)
    const { readerCount } = options.tailing
    for (let at = 1; at <= readerCount; at += 1) this.#addReader(`standby${at}`)
  }

  /** The host of the process whose code is running now. */
  get turnOf() {
    return this.#turnOf?.host.name ?? ''
  }

  #watch(spy) {
    this.sim.beforeTurn = process => {
      this.#turnOf = process
      this.onTurn(process)
    }
    spyOnJournals({
      onJournalInput: (core, input) => {
        this.#promises.onInput(core, input)
        spy?.onJournalInput(core, input)
      },
      onJournalEffects: (core, effects) => {
        // Ignore the effects of a JournalNode whose host has lost power, because its answers are
        // never sent.
        if (!this.host(this.turnOf).up) return
        // A JournalNode without its disk knows nothing, and must stay blank.
        if (this.unmounted.has(this.turnOf) && core.state.info === undefined) return
        this.#promises.onEffects(this.turnOf, core, effects)
        this.overwrites.onEffects(this.turnOf, core, effects)
        spy?.onJournalEffects(core, effects)
      },
      onWriterAnswer: ({ failure }) => {
        const message = failure?.message ?? ''
        // No operator copies files in this world.
        if (/More than one segment file|would write over/.test(message))
          this.sim.fail('a checker', `a JournalNode takes its own files for a conflict: ${message}`)
        if (this.overwrites.count === 0 && /has overwritten/.test(message))
          this.sim.fail('a checker', `a JournalNode raises a false alarm: ${message}`)
      },
      onWriterCall: (node, call) => spy?.onWriterCall(node, call),
    })
  }

  /** Later tests in this process must not be shown to this world. */
  dispose() {
    spyOnJournals(undefined)
  }

  host(name) {
    return this.sim.host(name)
  }

  get addresses() {
    return this.names.map(host => ({ host, port: RPC_PORT }))
  }

  /** Starts the JournalNodes and formats them, as an administrator does before the first write. */
  async start() {
    for (const slot of this.nodes.values()) slot.start()
    await this.run('admin', async writer => {
      await writer.format()
    })
    for (const slot of this.#users) slot.start()
  }

  /**
   * Starts a long-lived writer process, and returns a function that runs one task on that writer.
   * The function resolves to undefined if the task succeeded, and otherwise to the reason why it
   * failed. It does not throw for such a failure, because injected faults are expected to make
   * tasks fail.
   */
  async hire(host) {
    let writer
    this.host(host).spawn('writer', runtime => {
      writer = this.#writer(runtime, host)
    })
    await this.sim.runUntil(() => writer !== undefined)
    return async task => {
      let ended
      const end = why => void (ended = { why })
      const run = async () => {
        if (writer !== undefined) await task(writer)
      }
      run().then(
        () => end(),
        error => {
          this.#expect(host, error)
          end(this.ends.at(-1))
        },
      )
      await this.sim.runUntil(() => ended !== undefined, { limitMs: 240_000 })
      return ended?.why
    }
  }

  /** Runs one task on a new writer, and retries if it fails. */
  async run(host, task) {
    let isDone = false
    const attempt = () => {
      this.host(host).spawn('task', async (runtime, self) => {
        const writer = this.#writer(runtime, host)
        try {
          await task(writer)
          isDone = true
        } catch (error) {
          this.#expect(host, error)
          this.sim.schedule(this.sim.now + 500, attempt)
        }
        writer.close()
        self.exit(0)
      })
    }
    attempt()
    try {
      await this.sim.runUntil(() => isDone, { limitMs: 240_000 })
    } catch (error) {
      const text = error instanceof Error ? error.message : String(error)
      throw new Error(`healed, yet ${host} cannot: ${this.ends.at(-1)}\n${text}`)
    }
  }

  /** Cuts a host's power and restores it after `downMs`. */
  crashHost(name, downMs) {
    if (name === this.overwrites.unawareVictim) return
    const host = this.host(name)
    host.crash()
    this.sim.schedule(this.sim.now + downMs, () => {
      host.restart()
      this.nodes.get(name)?.start()
    })
  }

  /**
   * Replaces a JournalNode's disk with an empty one, but only if all other JournalNodes still have
   * their data. Baton guarantees a safe restore of a lost journal only under that condition.
   */
  wipe(name) {
    if (!this.areAllWhole || this.overwrites.victim !== undefined) return false
    const slot = this.nodes.get(name)
    this.host(name).crash()
    this.loseDisk(name)
    this.sim.schedule(this.sim.now + 200, () => {
      this.host(name).restart()
      slot?.start()
    })
    return true
  }

  /**
   * Reboots a host without the disk of its JournalNode. Returns the function that reboots it with that
   * disk, which then hides whatever was written below the mount point.
   */
  bootWithoutDisk(name) {
    if (this.unmounted.has(name) || name === this.overwrites.unawareVictim) return undefined
    const { disk } = this.host(name)
    this.crashHost(name, 200)
    const files = disk.paths().map(path => [path, disk.peek(path)])
    disk.wipe()
    this.unmounted.add(name)
    return () => {
      this.crashHost(name, 200)
      disk.wipe()
      for (const [path, bytes] of files) disk.put(path, bytes)
      this.unmounted.delete(name)
    }
  }

  /** Erases everything on a host's disk. */
  loseDisk(name) {
    this.host(name).disk.wipe()
    this.#promises.diskLost(name)
  }

  get areAllWhole() {
    const path = `${EDITS_DIRECTORY}/${JOURNAL_ID}/current/VERSION`
    return this.names.every(name => this.host(name).disk.paths().includes(path))
  }

  /** Stops the writers and brings every JournalNode back up. */
  async quieten() {
    for (const slot of this.#users) slot.supervised = false
    await this.sim.runUntil(
      () => {
        for (const [name, slot] of this.nodes) {
          if (!this.host(name).up) this.host(name).restart()
          slot.start()
        }
        return this.#users.every(({ process }) => process === undefined)
      },
      { limitMs: QUIET_MS_MAX },
    )
  }

  get #users() {
    return [...this.writers.values(), ...this.readers.values()]
  }

  #addNode(name) {
    const main = (runtime, self) => this.#nodeMain(name, runtime, self)
    const slot = new Slot({
      host: this.host(name),
      name: 'journalnode',
      main,
      restartMs: () => this.random.between(50, 1_500),
    })
    this.nodes.set(name, slot)
  }

  async #nodeMain(name, runtime, self) {
    const shared = this.addresses.map(({ host, port }) => `${host}:${port}`).join(';')
    const conf = Configuration.fromEntries([
      ['dfs.journalnode.edits.dir', EDITS_DIRECTORY],
      ['dfs.journalnode.rpc-address', `${name}:${RPC_PORT}`],
      ['dfs.journalnode.http-address', `${name}:${HTTP_PORT}`],
      ['dfs.namenode.shared.edits.dir', `qjournal://${shared}/${JOURNAL_ID}`],
      ...(this.options.tailing.inMemory ? IN_MEMORY : []),
    ])
    const config = { ...readJournalNodeConfig(conf), majorityWaitMsMax: MAJORITY_WAIT_MS_MAX }
    try {
      await startTestJournalNode({
        runtime,
        config,
        startHttp: simHttp(runtime.network),
        hostName: name,
        version: 'sim',
        growthBytes: GROWTH_BYTES,
        findMissingMount: async () => (this.unmounted.has(name) ? EDITS_DIRECTORY : undefined),
      })
      await new Promise(() => {})
    } catch (error) {
      this.#expect(name, error)
      self.exit(1)
    }
  }

  #addWriter(name) {
    const main = async (runtime, self) => {
      const writer = this.#writer(runtime, name)
      const reignMs = this.random.between(0, 2 * this.options.reignMs)
      try {
        await writer.reign(reignMs)
      } catch (error) {
        this.#expect(name, error)
      }
      writer.close()
      self.exit(0)
    }
    const slot = new Slot({
      host: this.host(name),
      name: 'writer',
      main,
      restartMs: () => this.random.between(0, this.options.reignMs),
    })
    this.writers.set(name, slot)
  }

  /**
   * Adds a reader that tails the journal. The reader has its own random number stream, so adding it
   * does not change the other random choices of the run.
   */
  #addReader(host) {
    const random = this.sim.random.fork(host)
    this.sim.network.setApart(host)
    for (const name of this.names) {
      const maxMs = random.pick(READER_LINK_MS_MAX)
      this.sim.network.setLink(host, name, { minMs: 0.2, maxMs, loss: 0 })
    }
    const main = async (runtime, self) => {
      const reader = new JournalReader(runtime, {
        name: host,
        addresses: this.addresses,
        random,
        checker: this.checker,
        isOver: () => this.isLoadOver,
        count: this.options.count,
      })
      try {
        await reader.tail()
      } catch (error) {
        this.#expect(host, error)
      }
      reader.close()
      self.exit(0)
    }
    const restartMs = () => random.between(0, 500)
    this.readers.set(host, new Slot({ host: this.host(host), name: 'reader', main, restartMs }))
  }

  #writer(own, host) {
    this.#reigns += 1
    const runtime = this.options.wrapWriter?.(own) ?? own
    return new JournalWriter(runtime, {
      name: `${host}/${this.#reigns}`,
      addresses: this.addresses,
      random: this.sim.random.fork(`writer/${this.#reigns}`),
      checker: this.checker,
      isOver: () => this.isLoadOver,
      updateCommittedTxid: this.options.tailing.updateCommittedTxid,
      count: this.options.count,
    })
  }

  /**
   * Checks an error that a process has thrown. An error that an injected fault can cause is
   * accepted. Any other error fails the run.
   */
  #expect(who, error) {
    const known =
      error instanceof NetworkError ||
      error instanceof DiskError ||
      (error instanceof Error &&
        /^(QuorumError|IpcError|RemoteException|JournalError)$/.test(error.name))
    if (!known) throw error
    this.ends.push(`${who}: ${error.message}`)
    this.sim.note(who, 'ended', error.message.split('\n')[0])
    this.options.count(`ended ${error.name}`)
  }
}
