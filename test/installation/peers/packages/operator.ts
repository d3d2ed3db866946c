/**
 * Maintains a pair as deploy/manual/maintenance.md says, and notices a NameNode that exits unasked.
 */
import { expect } from 'vitest'
import type { SystemdHost } from '../../systemd/host.ts'
import type { JavaPair } from './java-pair.ts'

export const NAMENODE_UNIT = 'hadoop-hdfs-namenode.service'

/** Describes the NameNode's process. Rejects unless the host has exactly one. */
export async function nameNodeOn(host: SystemdHost) {
  const printed = await host.mustRun(`pid=$(pgrep -f '^[^ ]*java -Dproc_namenode'); cd "/proc/$pid"
    cut -d ' ' -f 1,22 stat; readlink exe; basename "$(tail -n 1 cgroup)"; tr '\\0' '\\n' <cmdline`)
  const [pidAndStart, java, unit, ...args] = printed.split('\n')
  return { pidAndStart, java, unit, heap: args.findLast(word => word.startsWith('-Xmx')) }
}

export class Operator {
  readonly pair: JavaPair
  /** The host whose NameNode the operator has made active. */
  active: SystemdHost
  standby: SystemdHost
  /** The NameNodes' processes that the operator has started. */
  readonly #started = new Map<SystemdHost, string>()

  private constructor(pair: JavaPair) {
    this.pair = pair
    this.active = pair.hosts[0]
    this.standby = pair.hosts[1]
  }

  static async of(pair: JavaPair): Promise<Operator> {
    const operator = new Operator(pair)
    for (const host of operator.nameNodeHosts) await operator.#recordNameNode(host)
    return operator
  }

  /** The active NameNode's host is the last. */
  get nameNodeHosts(): SystemdHost[] {
    return [this.standby, this.active]
  }

  /** The active NameNode's host is the last. */
  get allHosts(): SystemdHost[] {
    return [this.standby, this.pair.hosts[2], this.active]
  }

  /**
   * Runs `work`, which may restart all daemons of its host, on one host after the other. Only
   * `baton ok-to-stop` decides when the next host's turn comes, and when to switch over.
   */
  async inTurn(hosts: SystemdHost[], work: (host: SystemdHost) => Promise<unknown>): Promise<void> {
    for (const host of hosts) {
      await this.#untilOkToStop(host)
      await this.expectUndisturbed()
      await work(host)
      if (this.#started.has(host)) await this.#recordNameNode(host)
    }
  }

  /** Runs `work`, which loses the active NameNode's host, and brings it back with a standby. */
  async replaceActive(work: (host: SystemdHost) => Promise<unknown>): Promise<void> {
    const lost = this.active
    this.active = this.standby
    this.standby = lost
    await work(lost)
    await this.#recordNameNode(lost)
  }

  /** Checks that no NameNode has exited or lost its role unasked, and that the client still writes. */
  async expectUndisturbed(): Promise<void> {
    for (const [host, pidAndStart] of this.#started) {
      expect(await nameNodeOn(host), host.name).toMatchObject({ pidAndStart })
      expect(await host.property(NAMENODE_UNIT, 'NRestarts'), host.name).toBe('0')
    }
    expect(await this.pair.beanOn(this.active, 'NameNodeStatus')).toMatchObject({ State: 'active' })
    await this.pair.client.mustRun('pgrep -f "[W]riter.java" || ! tail -n 60 /tmp/writer.out')
  }

  async #untilOkToStop(host: SystemdHost): Promise<void> {
    if (host === this.active) {
      const ask = async () => (await host.run('sudo -u hdfs baton ok-to-stop')).text
      await expect
        .poll(ask, { timeout: 300_000, interval: 4000 })
        .toMatch(/First run sudo -u hdfs baton switchover/)
      await host.mustRun('sudo -u hdfs baton switchover')
      this.active = this.standby
      this.standby = host
    }
    await host.mustRun('sudo -u hdfs baton ok-to-stop --wait 300')
  }

  async #recordNameNode(host: SystemdHost): Promise<void> {
    this.#started.set(host, (await nameNodeOn(host)).pidAndStart)
  }
}
