import type { Condition } from '@baton/runtime/node/until'
import { Gauge, type Instruments, type StateWatch } from '@baton/drill'
import { JOURNALNODES, NAMENODES, PATIENCE_MS, SERVERS } from './demo-cluster.ts'
import type { DemoCluster, NameNodeId, ServerName } from './demo-cluster.ts'

/** The operations with which the steps of `baton demo` cause faults and wait for recovery. */
export class DemoActions extends Gauge<NameNodeId> {
  readonly cluster: DemoCluster
  readonly watch: StateWatch<NameNodeId>

  constructor(cluster: DemoCluster, instruments: Omit<Instruments<NameNodeId>, 'events'>) {
    super({ ...instruments, events: () => cluster.events() })
    this.cluster = cluster
    this.watch = instruments.watch
  }

  override until<T>(what: string, check: Condition<T>): Promise<T> {
    return super.until(what, check, PATIENCE_MS)
  }

  /** Waits for a leader of the ensemble, and returns its name. */
  leader(): Promise<ServerName> {
    return this.until('a server leads the coordination service', async () => {
      return SERVERS[(await this.#modes()).indexOf('leader')]
    })
  }

  async untilServing(): Promise<void> {
    for (const name of SERVERS) await this.until(`${name} serves`, () => this.cluster.modeOf(name))
    for (const name of JOURNALNODES) {
      await this.until(`${name} serves`, () => this.cluster.txnsWrittenBy(name))
    }
  }

  #modes(): Promise<readonly (string | undefined)[]> {
    return Promise.all(SERVERS.map(name => this.cluster.modeOf(name)))
  }

  /** Waits until the kernel shows the NameNode's process as stopped. Returns the wait in ms. */
  untilFrozen(id: NameNodeId): Promise<number> {
    return this.#timeUntil(`${id} is frozen`, () => this.cluster.isStopped(id))
  }

  /** Waits until the NameNode's process has exited. Returns the wait in ms. */
  untilGone(id: NameNodeId): Promise<number> {
    return this.#timeUntil(`${id} has been killed`, () => !this.cluster.signal(id, 0))
  }

  async #timeUntil(what: string, check: Condition<true>): Promise<number> {
    const startedAt = performance.now()
    await this.until(what, check)
    return performance.now() - startedAt
  }

  /** Replaces the daemons that the user has started, because the demo cannot cut those off. */
  async restartOutsiders(): Promise<void> {
    for (const name of this.cluster.outsiders) {
      await this.cluster.restart(name)
      await this.untilWritesFlow()
      await this.untilSettled()
    }
  }

  /**
   * Waits until the active NameNode's controller holds its lease, which is its time-limited
   * permission to let the NameNode run. By then the controller has identified the NameNode's
   * process. Some faults of the demo depend on that: the controller can then suspend the process if
   * the host loses its network, and can prove that the process has died.
   */
  async untilLeaseHeld(): Promise<void> {
    await this.until("the active NameNode's controller holds its lease", async () => {
      const { active } = this.watch
      const report = (await this.cluster.reports()).find(({ namenodeId }) => namenodeId === active)
      return report?.lease?.problem === ''
    })
  }

  /**
   * Simulates a power loss of the NameNode's host. All daemons of that host are stopped with
   * SIGSTOP, and the fencing script fails as if the host were unreachable.
   */
  async powerOff(id: NameNodeId): Promise<void> {
    const leader = await this.leader()
    this.cluster.powerOff(id, leader === 'server1' ? 'server2' : 'server1')
  }

  /**
   * Waits until one NameNode is active, the other is standby, both controllers have joined the
   * election, and writes succeed.
   */
  async untilSettled(): Promise<void> {
    const isSettled = (): boolean => {
      const states = NAMENODES.map(id => this.watch.stateOf(id)).sort()
      return states.join() === 'active,standby'
    }
    await this.until('one NameNode is active and one standby', isSettled)
    await this.until('both controllers are in the election', () => this.cluster.areInElection())
    await this.untilWritesFlow()
  }
}
