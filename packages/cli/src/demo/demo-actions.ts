import type { ServiceState } from '@baton/hadoop'
import { Gauge, type Instruments } from './measure/gauge.ts'
import type { StateWatch } from './measure/state-watch.ts'
import { NAMENODES, SERVERS } from './demo-cluster.ts'
import type { DemoCluster, NameNodeId } from './demo-cluster.ts'

/** The operations with which the steps of `baton demo` cause faults and wait for recovery. */
export class DemoActions extends Gauge<NameNodeId> {
  readonly cluster: DemoCluster
  readonly watch: StateWatch<NameNodeId>

  constructor(cluster: DemoCluster, instruments: Omit<Instruments<NameNodeId>, 'events'>) {
    super({ ...instruments, events: () => cluster.events() })
    this.cluster = cluster
    this.watch = instruments.watch
  }

  /** Waits for a leader of the ensemble. Returns its id and the time that the wait took. */
  async leader(): Promise<{ readonly id: number; readonly afterMs: number }> {
    const startedAt = performance.now()
    const id = await this.until('a server leads the coordination service', async () => {
      const at = (await this.#modes()).indexOf('leader')
      return at >= 0 && at + 1
    })
    return { id, afterMs: performance.now() - startedAt }
  }

  async untilServing(): Promise<void> {
    const serve = async (): Promise<boolean> => !(await this.#modes()).includes(undefined)
    await this.until('every server serves', serve)
  }

  #modes(): Promise<readonly (string | undefined)[]> {
    return Promise.all(SERVERS.map(name => this.cluster.modeOf(name)))
  }

  /** Waits until the JournalNode has written an edit since it started. Returns the wait in ms. */
  async untilJournalNodeWrites(id: number): Promise<number> {
    const startedAt = performance.now()
    await this.until(`JournalNode ${id} accepts edits`, async () => {
      return ((await this.cluster.txnsWrittenBy(`journalnode${id}`)) ?? 0) > 0
    })
    return performance.now() - startedAt
  }

  /**
   * Waits until the active NameNode's controller holds its lease, which is its time-limited
   * permission to let the NameNode run. By then the controller has identified the NameNode's
   * process. Some faults of the demo depend on that: the controller can then suspend the process if
   * the host loses its network, and can prove that the process has died.
   */
  async untilLeaseHeld(): Promise<void> {
    const active = await this.active()
    await this.until(`the controller of ${active} holds its lease`, async () => {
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
    this.cluster.powerOff(id, leader.id === 1 ? 'server2' : 'server1')
  }

  async untilState(id: NameNodeId, state: ServiceState): Promise<void> {
    await this.until(`${id} is ${state}`, () => this.watch.stateOf(id) === state)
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
