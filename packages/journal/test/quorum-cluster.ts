/* Runs the production JournalNode and writer code on simulated hosts and a simulated network. */
import { assert } from '@baton/runtime'
import { Simulation } from '@baton/simulation'
import type { SimProcess, SimulationOptions } from '@baton/simulation'
import { Configuration, IpcClient } from '@baton/hadoop'
import { httpFetch, QuorumJournal, readJournalNodeConfig, type JournalNode } from '../src/index.ts'
import { simHttp } from '../../../test/simulated/worlds/journal/sim-http.ts'
import type { JournalNodeConfig, SegmentFetch } from '../src/index.ts'
import type { EditsChunk, QuorumJournalOptions } from '../src/index.ts'
import { NAMESPACE, ops, startOp } from './journal-world.ts'
import { upgraderOf, type Upgrader } from './upgrader.ts'
import { createTestJournalNode } from './test-journal-node.ts'

const RPC_PORT = 8485
const HTTP_PORT = 8480
const NAMES = ['jn1', 'jn2', 'jn3']
const LAYOUT = -67

export interface Outcome<T> {
  result?: T
  error?: unknown
}

export class QuorumCluster {
  readonly sim: Simulation
  readonly nodes = new Map<string, { process: SimProcess; node: JournalNode }>()
  /** The size of each JournalNode's edits cache. */
  readonly cacheBytesMax: number
  /** Replaces parts of the configuration of the JournalNodes that start afterwards. */
  configChanges: Partial<JournalNodeConfig> = {}
  /** The mount points that the hosts declare and have not mounted, by host. */
  readonly missingMounts = new Map<string, string>()
  /** True if the JournalNodes copy segments from each other, and restore a lost journal. */
  readonly #isSynced: boolean
  #writerCount = 0
  #startingCount = 0

  constructor(
    options: SimulationOptions & { readonly cacheBytesMax?: number; readonly isSynced?: boolean },
  ) {
    this.#isSynced = options.isSynced ?? false
    this.sim = new Simulation(options)
    this.cacheBytesMax = options.cacheBytesMax ?? 0
    for (const name of NAMES) this.startNode(name)
  }

  startNode(name: string): void {
    this.#startingCount += 1
    this.sim.host(name).spawn('journalnode', async (runtime, process) => {
      const node = createTestJournalNode({
        runtime,
        config: this.#config(name),
        startHttp: simHttp(runtime.network),
        lockText: `${process.pid}@${name}`,
        hostName: name,
        version: 'test',
        findMissingMount: async () => this.missingMounts.get(name),
      })
      this.nodes.set(name, { process, node })
      await node.start()
      this.#startingCount -= 1
    })
  }

  #config(name: string): JournalNodeConfig {
    const cache: readonly (readonly [string, string])[] =
      this.cacheBytesMax === 0
        ? []
        : [
            ['dfs.ha.tail-edits.in-progress', 'true'],
            ['dfs.journalnode.edit-cache-size.bytes', String(this.cacheBytesMax)],
          ]
    const conf = Configuration.fromEntries([
      ['dfs.journalnode.edits.dir', '/edits'],
      ['dfs.journalnode.rpc-address', `${name}:${RPC_PORT}`],
      ['dfs.journalnode.http-address', `${name}:${HTTP_PORT}`],
      ['dfs.journalnode.enable.sync', String(this.#isSynced)],
      [
        'dfs.namenode.shared.edits.dir',
        `qjournal://${NAMES.map(host => `${host}:${RPC_PORT}`).join(';')}/j`,
      ],
      ...cache,
    ])
    return { ...readJournalNodeConfig(conf), ...this.configChanges }
  }

  /** Waits until every started JournalNode is serving. */
  serving(): Promise<void> {
    return this.sim.runUntil(() => this.#startingCount === 0)
  }

  kill(name: string): void {
    const found = this.nodes.get(name)
    assert(found !== undefined, 'it was started')
    found.process.kill()
  }

  restart(name: string): Promise<void> {
    this.kill(name)
    this.startNode(name)
    return this.serving()
  }

  /**
   * Starts a new simulated process with a `QuorumJournal`, which a test can use to write or read
   * edits.
   */
  async writer(options: Partial<QuorumJournalOptions> = {}): Promise<Writer> {
    const name = `nn${++this.#writerCount}`
    let journal: QuorumJournal | undefined
    let real: SegmentFetch | undefined
    const process = this.sim.host(name).spawn('namenode', runtime => {
      real = httpFetch(runtime)
      journal = new QuorumJournal({
        runtime,
        journalNodes: NAMES.map(host => ({ host, port: RPC_PORT })),
        journalId: 'j',
        namespace: NAMESPACE,
        user: 'hdfs',
        transfer: real,
        ...options,
      })
    })
    await this.serving()
    await this.sim.runUntil(() => journal !== undefined)
    assert(journal !== undefined && real !== undefined, 'it was made')
    return new Writer(this.sim, process, journal, real)
  }

  /** Runs one upgrade step on all JournalNodes from a separate process. */
  async upgrade<T>(step: (upgrader: Upgrader) => Promise<T>): Promise<T> {
    let done: Promise<T> | undefined
    let isOver = false
    this.sim.host('upgrader').spawn('namenode', runtime => {
      const client = new IpcClient(runtime, { user: 'hdfs' })
      const journalNodes = NAMES.map(host => ({ host, port: RPC_PORT }))
      done = step(upgraderOf(client, journalNodes, 'j'))
      const end = (): void => {
        client.close()
        isOver = true
      }
      done.then(end, end)
    })
    await this.sim.runUntil(() => isOver)
    assert(done !== undefined, 'it was begun')
    return done
  }

  /**
   * Creates a writer, and lets it format the journal and run recovery, so that it is ready to start
   * a segment.
   */
  async activeWriter(options: Partial<QuorumJournalOptions> = {}): Promise<Writer> {
    const writer = await this.writer(options)
    await writer.run(journal => journal.format(false))
    await writer.run(journal => journal.recoverUnfinalizedSegments())
    return writer
  }

  /** Lists the files in a JournalNode's directory. */
  files(name: string): readonly string[] {
    const current = '/edits/j/current/'
    const paths = this.sim.host(name).disk.paths()
    return paths.filter(path => path.startsWith(current)).map(path => path.slice(current.length))
  }

  segments(name: string): readonly string[] {
    return this.files(name).filter(file => file.startsWith('edits_'))
  }

  content(name: string, file: string): Uint8Array {
    const bytes = this.sim.host(name).disk.peek(`/edits/j/current/${file}`)
    assert(bytes !== undefined, `${name} has ${file}`)
    return bytes
  }
}

export class Writer {
  readonly #sim: Simulation
  readonly process: SimProcess
  readonly journal: QuorumJournal

  /** Downloads segments over this writer's simulated network. */
  readonly transfer: SegmentFetch

  constructor(
    sim: Simulation,
    process: SimProcess,
    journal: QuorumJournal,
    transfer: SegmentFetch,
  ) {
    this.#sim = sim
    this.process = process
    this.transfer = transfer
    this.journal = journal
  }

  /**
   * Starts `work` on this writer's journal without waiting for it. The returned object receives the
   * result or the error once the simulation has run far enough.
   */
  begin<T>(work: (journal: QuorumJournal) => Promise<T>): Outcome<T> {
    const outcome: Outcome<T> = {}
    work(this.journal).then(
      result => Object.assign(outcome, { result: result ?? 'done' }),
      (error: unknown) => Object.assign(outcome, { error }),
    )
    return outcome
  }

  /** Runs the work to completion and returns its result or throws its error. */
  async run<T>(work: (journal: QuorumJournal) => Promise<T>): Promise<T> {
    const outcome = this.begin(work)
    await this.#sim.runUntil(() => 'result' in outcome || 'error' in outcome)
    if ('error' in outcome) throw outcome.error
    return outcome.result as T
  }

  /** Begins a segment, and writes it up to `lastTxid`. */
  async segment(firstTxid: number, lastTxid = firstTxid): Promise<void> {
    await this.run(journal => journal.startLogSegment(firstTxid, LAYOUT))
    await this.run(journal => journal.journal(firstTxid, 1, startOp(firstTxid)))
    if (lastTxid > firstTxid) await this.write(firstTxid + 1, lastTxid)
  }

  async write(firstTxid: number, lastTxid = firstTxid): Promise<void> {
    const count = lastTxid - firstTxid + 1
    await this.run(journal => journal.journal(firstTxid, count, ops(firstTxid, count)))
  }

  async read(
    sinceTxid: number,
    options = { inProgressOk: false, onlyDurable: false },
  ): Promise<{ readonly lastTxid: number; readonly edits: readonly EditsChunk[] }> {
    const edits: EditsChunk[] = []
    const take = (chunk: EditsChunk): void => {
      edits.push({ ...chunk, records: chunk.records.slice() })
    }
    const lastTxid = await this.run(journal => journal.readEdits(sinceTxid, options, take))
    return { lastTxid, edits }
  }
}
