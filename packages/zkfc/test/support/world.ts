import { Configuration } from '@baton/hadoop'
import { ReferenceNameNode } from '@baton/reference-namenode'
import { replaceFile } from '@baton/runtime'
import type { Runtime, StartHttp } from '@baton/runtime'
import { Simulation } from '@baton/simulation'
import type { SimProcess } from '@baton/simulation'
import { parseZooCfg, startServer } from '@baton/server'
import { resolveQuorum } from '../../../server/test/support/resolve-quorum.ts'
import { readZkfcConfig } from '../../src/config/config.ts'
import type { ControllerEvent } from '../../src/core/events.ts'
import { formatZk } from '../../src/daemon/format-zk.ts'
import { noLocalProcesses } from './no-local-processes.ts'
import type { LocalProcesses } from '../../src/process/local-processes.ts'
import { Zkfc } from '../../src/daemon/zkfc.ts'
import type { ZkfcOptions } from '../../src/daemon/zkfc-parts.ts'
import {
  SHARED_EDITS,
  startJournalNodes,
} from '../../../../test/simulated/worlds/controllers/journal-quorum.ts'

export type NodeId = 'nn1' | 'nn2' | 'nn3'

export interface WorldOptions {
  readonly seed?: number
  readonly nodes?: readonly NodeId[]
  readonly entries?: readonly (readonly [string, string])[]
  /** Simulates the fencing command and returns its exit code. */
  readonly onFence?: (target: string) => number
  /** Lets processes exit with an error, for tests of how the other processes react. */
  readonly mayCrash?: boolean
  /** The simulation of another world, for a second cluster that uses its coordination server. */
  readonly sim?: Simulation
  /** The host of each NameNode. The default is its id. */
  readonly hosts?: Partial<Record<NodeId, string>>
  /** Returns further options of a controller. */
  readonly controller?: (runtime: Runtime) => Partial<ZkfcOptions>
  /** The weights of an ensemble on `zk1`, `zk2` and so on. The default is one server on `zk`. */
  readonly weights?: readonly number[]
}

const NS = 'mycluster'

function describeEnsemble(weights: readonly number[]): string {
  const ids = weights.map((_, at) => at + 1)
  const members = ids.map(id => `server.${id}=zk${id}:2888:3888\nweight.${id}=${weights[id - 1]}`)
  return ['initLimit=10', 'syncLimit=5', `group.1=${ids.join(':')}`, ...members].join('\n')
}

/** A cluster in virtual time: one coordination server, and NameNodes with their controllers. */
export class World {
  readonly sim: Simulation
  readonly nodes: readonly NodeId[]
  readonly events: ControllerEvent[] = []
  readonly fenced: string[] = []
  readonly nameNodes = new Map<NodeId, { process: SimProcess; node?: ReferenceNameNode }>()
  readonly controllers = new Map<NodeId, { process: SimProcess; zkfc?: Zkfc }>()
  localProcesses: LocalProcesses = { ...noLocalProcesses, bootId: () => Promise.resolve('boot-1') }
  /** Starts the HTTP server of a controller. */
  startHttp: ((id: NodeId) => StartHttp) | undefined
  readonly #hostOf: (id: NodeId) => string
  readonly #entries: readonly (readonly [string, string])[]
  readonly #controller: WorldOptions['controller']
  readonly #weights: WorldOptions['weights']
  readonly #servers: readonly string[]

  constructor(options: WorldOptions = {}) {
    const failOnCrash = options.mayCrash !== true
    this.sim = options.sim ?? new Simulation({ seed: options.seed ?? 1, failOnCrash })
    this.#hostOf = id => options.hosts?.[id] ?? id
    this.nodes = options.nodes ?? ['nn1', 'nn2']
    this.#entries = options.entries ?? []
    this.#controller = options.controller
    this.#weights = options.weights
    this.#servers = options.weights?.map((_, at) => `zk${at + 1}`) ?? ['zk']
    for (const id of this.nodes) {
      const host = this.sim.host(this.#hostOf(id))
      host.onExec((_command, { env }) => {
        const target = env['target_namenodeid'] ?? '?'
        this.fenced.push(target)
        const exitCode = options.onFence?.(target) ?? 0
        return { exitCode, stdout: '', stderr: '', timedOut: false }
      })
    }
  }

  conf(id: NodeId): Configuration {
    const perNode = this.nodes.map(
      node => [`dfs.namenode.rpc-address.${NS}.${node}`, `${this.#hostOf(node)}:8020`] as const,
    )
    return Configuration.fromEntries([
      ['dfs.nameservices', NS],
      [`dfs.ha.namenodes.${NS}`, this.nodes.join(',')],
      ...perNode,
      ['dfs.ha.automatic-failover.enabled', 'true'],
      ['dfs.ha.fencing.methods', 'shell(fence)'],
      SHARED_EDITS,
      ['ha.zookeeper.quorum', this.#servers.map(host => `${host}:2181`).join()],
      ['dfs.ha.zkfc.nn.http.timeout.ms', '0'],
      ['dfs.ha.namenode.id', id],
      ...this.#entries,
    ])
  }

  async startServer(): Promise<void> {
    const lines = ['dataDir=/data', 'clientPort=2181', 'clientPortAddress=0.0.0.0']
    if (this.#weights) lines.push(describeEnsemble(this.#weights))
    let startedCount = 0
    for (const [at, host] of this.#servers.entries()) {
      this.sim.host(host).spawn('server', async runtime => {
        const { disk } = runtime
        if (this.#weights) {
          await disk.makeDirectory('/data')
          await replaceFile(disk, '/data/myid', Buffer.from(String(at + 1)))
        }
        const config = await resolveQuorum(disk, parseZooCfg(lines.join('\n'), 'zoo.cfg'))
        await startServer({ runtime, config })
        startedCount += 1
      })
    }
    await this.sim.runUntil(() => startedCount === this.#servers.length)
  }

  /** Starts the JournalNodes, and formats the journal and the election's znode. */
  async format(): Promise<void> {
    await startJournalNodes(this.sim)
    let done = false
    this.sim.host('admin').spawn('format', async runtime => {
      const config = await readZkfcConfig(this.conf('nn1'), NS, runtime)
      const confirm = (): Promise<boolean> => Promise.resolve(false)
      await formatZk(runtime, config, {
        force: false,
        interactive: false,
        confirm,
        ask: confirm,
        nodes: [],
      })
      const whose = { nameserviceId: NS, namenodeId: 'nn1' }
      await ReferenceNameNode.format({
        runtime,
        conf: this.conf('nn1').with([SHARED_EDITS]),
        ...whose,
      })
      done = true
    })
    await this.sim.runUntil(() => done)
  }

  startNameNode(id: NodeId): void {
    const entry: { process: SimProcess; node?: ReferenceNameNode } = {
      process: this.sim.host(this.#hostOf(id)).spawn(
        'namenode',
        async (runtime, self) => {
          const node = await ReferenceNameNode.start({
            runtime,
            conf: this.conf(id).with([SHARED_EDITS]),
            nameserviceId: NS,
            namenodeId: id,
          })
          entry.node = node
          void node.whenEnded.then(({ exitCode }) => self.exit(exitCode))
        },
        { mayCrash: true },
      ),
    }
    this.nameNodes.set(id, entry)
  }

  startController(id: NodeId): Zkfc | undefined {
    const entry: { process: SimProcess; zkfc?: Zkfc } = {
      process: this.sim.host(this.#hostOf(id)).spawn('zkfc', async (runtime: Runtime, self) => {
        const zkfc = new Zkfc({
          runtime,
          conf: this.conf(id),
          identity: { nameserviceId: NS, namenodeId: id },
          localProcesses: this.localProcesses,
          listeners: [event => void this.events.push(event)],
          stateDirectory: '/state',
          user: 'hdfs',
          ...this.#controller?.(runtime),
          ...(this.startHttp && { startHttp: this.startHttp(id) }),
        })
        entry.zkfc = zkfc
        await zkfc.start()
        const { exitCode } = await zkfc.whenEnded
        self.exit(exitCode)
      }),
    }
    this.controllers.set(id, entry)
    return entry.zkfc
  }

  /** Formats and starts the whole cluster. Resolves once `first` is confirmed active. */
  async startAll(first: NodeId = 'nn1'): Promise<void> {
    await this.startServer()
    await this.format()
    for (const id of this.nodes) this.startNameNode(id)
    this.startController(first)
    await this.sim.runUntil(() => this.isActive(first))
    for (const id of this.nodes) if (id !== first) this.startController(id)
    await this.sim.runUntil(() => this.nodes.every(id => id === first || this.isStandby(id)))
  }

  status(id: NodeId): ReturnType<Zkfc['status']> | undefined {
    return this.controllers.get(id)?.zkfc?.status()
  }

  isActive(id: NodeId): boolean {
    return this.status(id)?.role === 'active'
  }

  /** True if the controller has sent its NameNode to standby and is watching the lock. */
  isStandby(id: NodeId): boolean {
    const status = this.status(id)
    return status?.role === 'standby' && status.task === 'none' && status.expected === 'standby'
  }

  zkfc(id: NodeId): Zkfc {
    const found = this.controllers.get(id)?.zkfc
    if (found === undefined) throw new Error(`the controller of ${id} is not running`)
    return found
  }

  kinds(id: NodeId): readonly string[] {
    return this.events.filter(event => event.namenodeId === id).map(event => event.kind)
  }
}
