import { userInfo } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { kerberosLogin } from '@baton/client'
import { IpcClient, ZKFCProtocol } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { until } from '../support/child.ts'
import type { Child, Teardown } from '../support/child.ts'
import { HadoopCluster, otherThan } from '../support/hadoop-cluster.ts'
import type { ControllerKind, NameNodeId } from '../support/hadoop-cluster.ts'
import { startKerberosCluster } from '../support/kerberos-cluster.ts'
import type { Realm } from '../support/kerberos-cluster.ts'
import { LockWatch } from '../support/lock-watch.ts'
import type { NameNodeProbe } from '../support/name-node-probe.ts'

export const IDS = ['nn1', 'nn2'] as const
export { otherThan }

const POLL_EVERY_MS = 50

/**
 * A real Hadoop cluster with one Apache ZooKeeper server, for the failover benchmarks. Only the
 * failover controllers are replaced between runs.
 */
export class FailoverRig {
  readonly cluster: HadoopCluster
  readonly probe: NameNodeProbe
  readonly lock: LockWatch
  readonly #client = new IpcClient(createNodeRuntime(), { user: userInfo().username })

  private constructor(cluster: HadoopCluster, lock: LockWatch) {
    this.cluster = cluster
    this.lock = lock
    this.probe = cluster.probe
  }

  static async start(
    teardown: Teardown,
    core: Readonly<Record<string, string | undefined>>,
    /**
     * The Kerberos realm. If it is given, all ports use Kerberos with the protection level
     * `privacy`.
     */
    realm?: Realm,
  ): Promise<FailoverRig> {
    const options = { teardown, core, coordination: 'apache', javaFlags: [] } as const
    const cluster =
      realm === undefined
        ? await HadoopCluster.start(options)
        : (await startKerberosCluster(options, realm)).cluster
    await cluster.formatZooKeeper('baton')
    const sasl = realm && kerberosLogin()
    const watch = new LockWatch(cluster.connectString, cluster.nameservice, sasl)
    const rig = new FailoverRig(cluster, watch)
    teardown.add(() => rig.lock.close())
    teardown.add(() => rig.#client.close())
    return rig
  }

  /**
   * Replaces both failover controllers with new ones of the given kind (Baton's or Hadoop's), and
   * returns the id of the active NameNode.
   */
  async controllers(kind: ControllerKind, build?: string): Promise<NameNodeId> {
    this.cluster.controllerBuild = build
    for (const id of IDS) await this.cluster.controllers.get(id)?.kill()
    await until('the old lock is gone', async () => (await this.lock.read()) === undefined)
    for (const id of IDS) {
      const child = this.cluster.nameNodes.get(id)
      if (child === undefined || child.exitCode !== undefined) await this.cluster.startNameNode(id)
      this.cluster.clearControllerState(id)
    }
    this.cluster.startController(kind, 'nn1')
    await until('the lock is held', async () => (await this.lock.read()) !== undefined)
    await this.active('nn1')
    this.cluster.startController(kind, 'nn2')
    await this.cluster.untilWatches('nn2')
    return 'nn1'
  }

  async active(id: NameNodeId): Promise<void> {
    await until(`${id} active`, async () => (await this.probe.active()).join() === id)
  }

  controller(id: NameNodeId): Child {
    const child = this.cluster.controllers.get(id)
    if (child === undefined) throw new Error(`no controller beside ${id}`)
    return child
  }

  /**
   * Asks the controller of NameNode `to` for a graceful failover. `haadmin -failover` sends the
   * same request, but runs some checks first.
   */
  async gracefulFailover(to: NameNodeId): Promise<void> {
    const address = { host: '127.0.0.1', port: this.cluster.ports[to].zkfc }
    const options = { rpcTimeoutMs: 60_000, connectTimeoutMs: 10_000 }
    await this.#client.call(address, ZKFCProtocol.gracefulFailover, {}, options)
  }

  async restartNameNode(id: NameNodeId): Promise<void> {
    await this.cluster.nameNodes.get(id)?.kill()
    await this.cluster.startNameNode(id)
    await until(`${id} standby`, async () => (await this.probe.state(id)) === 'standby')
  }

  /**
   * Runs `fault` and waits until NameNode `to` is active. Returns how long the cluster had no
   * active NameNode, measured as the longest time between two `active` answers. Both NameNodes are
   * polled every 50 ms.
   */
  async noActiveMs(to: NameNodeId, fault: () => Promise<void> | void): Promise<number> {
    const watch = new ActiveWatch(this.probe)
    await sleep(200)
    await fault()
    await this.active(to)
    await sleep(200)
    return watch.stop()
  }

  /**
   * Runs `fault`, and then polls the NameNodes for `forMs`. Returns the longest time in which no
   * NameNode answered that it was active.
   */
  async longestGapMs(forMs: number, fault: () => Promise<void> | void): Promise<number> {
    const watch = new ActiveWatch(this.probe)
    await sleep(200)
    await fault()
    await sleep(forMs)
    return watch.stop()
  }
}

class ActiveWatch {
  readonly #probe: NameNodeProbe
  readonly #timer: NodeJS.Timeout
  #lastActiveAt = performance.now()
  #longestMs = 0

  constructor(probe: NameNodeProbe) {
    this.#probe = probe
    this.#timer = setInterval(() => {
      for (const id of IDS) void this.#ask(id)
    }, POLL_EVERY_MS)
  }

  async #ask(id: NameNodeId): Promise<void> {
    if ((await this.#probe.state(id)) !== 'active') return
    const now = performance.now()
    this.#longestMs = Math.max(this.#longestMs, now - this.#lastActiveAt)
    this.#lastActiveAt = now
  }

  stop(): number {
    clearInterval(this.#timer)
    return Math.max(this.#longestMs, performance.now() - this.#lastActiveAt)
  }
}
