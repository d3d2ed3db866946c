import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { decodeActiveNodeInfo } from '@baton/hadoop'
import type { ControllerEvent } from '@baton/zkfc'
import { Teardown, until } from '../../support/child.ts'
import type { Child, Ended } from '../../support/child.ts'
import { eventsIn } from '../../support/controller-events.ts'
import { LockWatch } from '../../support/lock-watch.ts'
import type { LockState } from '../../support/lock-watch.ts'
import { NameNodeProbe } from '../../support/name-node-probe.ts'
import { ROOT } from '../../support/paths.ts'
import { NAMESERVICE } from '../../support/site.ts'
import type { SiteKeys } from '../../support/site.ts'
import { StandInCluster, StandInHost } from '../../support/stand-in-cluster.ts'

export { NAMESERVICE }
export type NameNodeId = 'nn1' | 'nn2'
export const IDS: readonly NameNodeId[] = ['nn1', 'nn2']
export const otherThan = (id: NameNodeId): NameNodeId => (id === 'nn1' ? 'nn2' : 'nn1')

/** The part of the cluster's state that must stay the same when a test sends invalid input. */
export interface Snapshot {
  readonly states: readonly string[]
  readonly lock: LockState | undefined
  readonly breadcrumb: string | undefined
  readonly fenced: readonly string[]
}

/**
 * The smallest stand-in cluster: a server, a JournalNode, two NameNodes and their controllers, with
 * one address and one set of files. Tests start its daemons one by one, and watch the election.
 */
export class Rig extends StandInCluster {
  readonly conf = join(this.directory, 'conf')
  readonly ports = {} as Record<NameNodeId, { rpc: number; http: number; zkfc: number }>
  probe!: NameNodeProbe
  lock!: LockWatch

  /** Starts the server and the JournalNode, and formats the election znode and the journal. */
  static async create(name: string, keys: SiteKeys = {}): Promise<Rig> {
    const rig = new Rig(name, new Teardown())
    const shared = { address: '127.0.0.1', directory: rig.directory }
    rig.nameNodes = IDS.map(namenodeId => new StandInHost(rig, { namenodeId, ...shared }))
    rig.servers = [rig.#host('nn1')]
    for (const id of IDS) {
      await rig.#host(id).choosePorts()
      const { 8020: rpc, 9870: http, 8019: zkfc } = rig.#host(id).ports
      rig.ports[id] = { rpc, http, zkfc }
    }
    rig.#writeFiles(keys)
    rig.probe = new NameNodeProbe(rig.ports)
    rig.lock = new LockWatch(rig.connectString, NAMESERVICE)
    rig.teardown.add(() => rig.probe.close())
    rig.teardown.add(() => rig.lock.close())
    await rig.format()
    return rig
  }

  /** Starts all daemons. Waits until nn1 is active and nn2's controller watches the lock znode. */
  static async start(name: string, keys: SiteKeys = {}): Promise<Rig> {
    const rig = await Rig.create(name, keys)
    for (const id of IDS) rig.startNameNode(id)
    rig.startController('nn1')
    await rig.untilActive('nn1')
    rig.startController('nn2')
    await rig.untilHeard('nn2', 'lockHeldByOther')
    return rig
  }

  get serverPort(): number {
    return this.#host('nn1').ports[2181]
  }

  get server(): Child {
    return this.#host('nn1').running('baton-server')
  }

  get journalNode(): Child {
    return this.#host('nn1').running('baton-journalnode')
  }

  startServer(): Promise<void> {
    return this.#host('nn1').start('baton-server')
  }

  /** Starts a NameNode. `prefix` is a wrapper command, such as `env`. */
  startNameNode(id: NameNodeId, prefix: readonly string[] = []): Child {
    return this.#host(id).spawn('namenode', [...prefix, ...this.#host(id).command('namenode')])
  }

  stateDirectory(id: NameNodeId): string {
    return this.#host(id).stateDirectory
  }

  /** Returns a controller's command. It names the NameNode, because both have the same address. */
  controllerCommand(id: NameNodeId): readonly string[] {
    return [...this.#host(id).command('baton-zkfc'), '-D', `dfs.ha.namenode.id=${id}`]
  }

  /** Starts a controller. `prefix` is a wrapper command, such as `env`. */
  startController(
    id: NameNodeId,
    extra: readonly string[] = [],
    prefix: readonly string[] = [],
  ): Child {
    return this.#host(id).spawn('baton-zkfc', [...prefix, ...this.controllerCommand(id), ...extra])
  }

  controller(id: NameNodeId): Child {
    return this.#host(id).running('baton-zkfc')
  }

  nameNode(id: NameNodeId): Child {
    return this.#host(id).running('namenode')
  }

  /** Returns the events that a controller has logged across all its restarts, the oldest first. */
  events(id: NameNodeId): readonly ControllerEvent[] {
    return eventsIn(this.controller(id).log)
  }

  async untilHeard(
    id: NameNodeId,
    kind: ControllerEvent['kind'],
    from = 0,
  ): Promise<ControllerEvent> {
    const told = (): ControllerEvent | undefined =>
      this.events(id)
        .slice(from)
        .find(event => event.kind === kind)
    const options = { watch: [this.controller(id)] }
    return until(`the controller of ${id} tells ${kind}`, told, options)
  }

  async untilActive(id: NameNodeId): Promise<void> {
    const ids = async (): Promise<boolean> => (await this.probe.active()).join() === id
    await until(`only ${id} is active`, ids, { watch: this.#watched(id) })
  }

  async untilState(id: NameNodeId, state: string): Promise<void> {
    await until(`${id} is ${state}`, async () => (await this.probe.state(id)) === state, {
      watch: this.#watched(id),
    })
  }

  /**
   * Waits until the cluster is stable, and returns the id of the active NameNode. Stable means that
   * one NameNode is active and the other is standby. In addition, the active NameNode's controller
   * must hold the lock znode and must have finished the activation.
   */
  async untilSettled(): Promise<NameNodeId> {
    return until('one active, one standby', () => this.#settled(), {
      watch: IDS.map(id => this.controller(id)),
    })
  }

  async #settled(): Promise<NameNodeId | undefined> {
    const states = await Promise.all(IDS.map(id => this.probe.state(id)))
    const active = IDS[states.indexOf('active')]
    if (active === undefined || !states.includes('standby')) return undefined
    const lock = await this.lock.read()
    if (lock === undefined) return undefined
    const holder = decodeActiveNodeInfo(Buffer.from(lock.data, 'hex')).namenodeId
    const kinds = this.events(active).map(({ kind }) => kind)
    const isDone = kinds.lastIndexOf('activationEnded') >= kinds.lastIndexOf('activationStarted')
    return holder === active && isDone ? active : undefined
  }

  async snapshot(): Promise<Snapshot> {
    const [states, lock, breadcrumb] = await Promise.all([
      Promise.all(IDS.map(async id => (await this.probe.state(id)) ?? 'down')),
      this.lock.read(),
      this.lock.breadcrumb(),
    ])
    return { states, lock, breadcrumb, fenced: this.fenced }
  }

  baton(args: readonly string[], input = ''): Promise<Ended> {
    return this.#host('nn1').baton(args, input)
  }

  stop(): Promise<void> {
    return this.teardown.run()
  }

  #host(id: NameNodeId): StandInHost {
    return this.nameNodes[IDS.indexOf(id)]
  }

  #watched(id: NameNodeId): Child[] {
    const { daemons } = this.#host(id)
    return [daemons.get('namenode'), daemons.get('baton-zkfc')].filter(child => child !== undefined)
  }

  #writeFiles(keys: SiteKeys): void {
    const core = { 'ha.zookeeper.session-timeout.ms': '5000', ...keys.core }
    this.#host('nn1').writeSite({ ...keys, core })
    const zoo = sampleZooCfg({
      tickTime: '1000',
      dataDir: join(this.directory, 'server'),
      clientPort: String(this.serverPort),
      clientPortAddress: '127.0.0.1',
    })
    writeFileSync(join(this.conf, 'zoo.cfg'), `${zoo}admin.enableServer=false\n`)
  }
}

/**
 * Returns the text of the sample `deploy/conf/zoo.cfg`, in which the keys in `values` have new
 * values. The server creates its data without the file `initialize`.
 */
export function sampleZooCfg(given: Readonly<Record<string, string>>): string {
  const values = { 'db.autocreate': 'true', ...given }
  const lines = readFileSync(join(ROOT, 'deploy/conf/zoo.cfg'), 'utf8').split('\n')
  const replaced = lines.map(line => {
    const key = line.split('=')[0] ?? ''
    return key in values ? `${key}=${values[key]}` : line
  })
  return replaced.join('\n')
}
