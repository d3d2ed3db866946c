import { Configuration, IpcClient } from '@baton/hadoop'
import type { RequestSource } from '@baton/hadoop'
import { HAServiceProtocol } from '@baton/hadoop'
import { Simulation, type SimProcess } from '@baton/simulation'
import {
  JOURNAL_HOSTS,
  SHARED_EDITS,
  startJournalNode,
} from '../../../test/simulated/worlds/controllers/journal-quorum.ts'
import { NamespaceProtocol, ReferenceNameNode } from '../src/index.ts'
import type { ReferenceNameNodeOptions } from '../src/index.ts'

export const CALL = { rpcTimeoutMs: 20_000, connectTimeoutMs: 2_000 }
const NAMES = ['nn1', 'nn2', 'nn3']

export function conf(extra: readonly (readonly [string, string])[] = []): Configuration {
  return Configuration.fromEntries([
    ['dfs.nameservices', 'mycluster'],
    ['dfs.ha.namenodes.mycluster', NAMES.join(',')],
    ...NAMES.map(name => [`dfs.namenode.rpc-address.mycluster.${name}`, `${name}:8020`] as const),
    ['dfs.ha.automatic-failover.enabled', 'true'],
    SHARED_EDITS,
    ...extra,
  ])
}

/** A simulated cluster with reference NameNodes, three JournalNodes and a client. */
export class World {
  readonly sim: Simulation
  readonly nodes = new Map<string, ReferenceNameNode>()
  readonly processes = new Map<string, SimProcess>()
  readonly journalNodes = new Map<string, SimProcess>()
  #client: IpcClient | undefined

  private constructor(seed: number) {
    this.sim = new Simulation({ seed })
    this.sim.host('client').spawn('client', runtime => {
      this.#client = new IpcClient(runtime, { user: 'hdfs' })
    })
  }

  /** Creates a cluster whose JournalNodes have a formatted journal. */
  static async create(seed: number): Promise<World> {
    const world = new World(seed)
    for (const name of JOURNAL_HOSTS) await world.startJournalNode(name)
    expectTrue(await world.format())
    return world
  }

  /** Creates a cluster whose JournalNodes are not formatted. */
  static async unformatted(seed: number): Promise<World> {
    const world = new World(seed)
    for (const name of JOURNAL_HOSTS) await world.startJournalNode(name)
    return world
  }

  async startJournalNode(name: string): Promise<void> {
    let serves = false
    const started = this.sim.host(name).spawn('journalnode', async runtime => {
      await startJournalNode(name, runtime)
      serves = true
    })
    this.journalNodes.set(name, started)
    await this.sim.runUntil(() => serves)
  }

  async format(force = false): Promise<boolean> {
    let made: boolean | undefined
    this.sim.host('admin').spawn('format', async runtime => {
      const whose = { nameserviceId: 'mycluster', namenodeId: 'nn1', superuser: 'hdfs' }
      made = await ReferenceNameNode.format({ runtime, conf: conf(), ...whose }, force)
    })
    await this.sim.runUntil(() => made !== undefined)
    return made === true
  }

  get client(): IpcClient {
    if (this.#client === undefined) throw new Error('the client process has not started')
    return this.#client
  }

  /**
   * Starts a NameNode and waits until it serves, or rejects with its startup error. If `lingers` is
   * true, the simulated process stays alive after the NameNode stops, so that tests can detect
   * leaked timers and connections.
   */
  async start(
    name: string,
    options: Partial<ReferenceNameNodeOptions> = {},
    lingers = false,
  ): Promise<void> {
    this.nodes.delete(name)
    let failure: unknown
    const process = this.sim.host(name).spawn(name, async (runtime, self) => {
      try {
        const node = await ReferenceNameNode.start({
          runtime,
          conf: conf(),
          nameserviceId: 'mycluster',
          namenodeId: name,
          superuser: 'hdfs',
          ...options,
        })
        this.nodes.set(name, node)
        const { exitCode } = await node.whenEnded
        if (!lingers) self.exit(exitCode)
      } catch (error) {
        failure = error
        self.exit(1)
      }
    })
    this.processes.set(name, process)
    await this.sim.runUntil(() => this.nodes.has(name) || failure !== undefined)
    if (failure !== undefined) throw failure
  }

  /** Runs the simulation until the promise settles, and returns its result. */
  async settle<T>(promise: Promise<T>): Promise<T> {
    let settled = false
    const noted = promise.finally(() => {
      settled = true
    })
    noted.catch(() => {}) // awaited below
    await this.sim.runUntil(() => settled)
    return noted
  }

  transition(
    name: string,
    target: 'Active' | 'Standby' | 'Observer',
    source: RequestSource = 'zkfc',
  ) {
    const method = HAServiceProtocol[`transitionTo${target}`]
    return this.client.call({ host: name, port: 8020 }, method, { source }, CALL)
  }

  status(name: string) {
    return this.client.call(
      { host: name, port: 8020 },
      HAServiceProtocol.getServiceStatus,
      {},
      CALL,
    )
  }

  mkdir(name: string, path: string) {
    return this.client.call({ host: name, port: 8020 }, NamespaceProtocol.mkdir, { path }, CALL)
  }

  append(name: string, path: string, entry: string) {
    const request = { path, entry }
    return this.client.call({ host: name, port: 8020 }, NamespaceProtocol.append, request, CALL)
  }

  async entries(name: string, path: string): Promise<readonly string[]> {
    const request = { path, from: 0, countMax: 10_000 }
    const address = { host: name, port: 8020 }
    return (await this.client.call(address, NamespaceProtocol.read, request, CALL)).entries
  }

  ls(name: string, path: string) {
    return this.client.call({ host: name, port: 8020 }, NamespaceProtocol.ls, { path }, CALL)
  }

  /** Returns the file names of the segments on a JournalNode. */
  segments(name: string): readonly string[] {
    const paths = this.sim.host(name).disk.paths()
    return paths.flatMap(path => /\/current\/(edits_.*)$/.exec(path)?.[1] ?? [])
  }
}

function expectTrue(held: boolean): void {
  if (!held) throw new Error('the journal could not be formatted')
}
