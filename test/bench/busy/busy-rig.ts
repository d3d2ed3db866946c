import { randomUUID } from 'node:crypto'
import { cpus } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { otherThan } from '../../real/lab/actions.ts'
import { TAILINGS } from '../../real/lab/busy-site.ts'
import { Cluster, succeeded } from '../../real/lab/cluster.ts'
import { sum } from '../../real/lab/history.ts'
import { operate } from '../../real/lab/operator.ts'
import type { Part } from '../../real/lab/part.ts'
import type { Setup } from '../../real/lab/schedule.ts'
import { VARIANTS } from '../../real/lab/variants.ts'
import { until } from '../../support/child.ts'
import type { Teardown } from '../../support/child.ts'
import { EditWriter } from '../../support/edit-writer.ts'
import { FileChurn } from '../../support/file-churn.ts'
import type { ControllerKind } from '../../support/hadoop-cluster.ts'
import { BATON } from '../../support/paths.ts'

/** A change of roles begins when this share of a segment is written, so that it ends before the roll. */
const PEAK_SHARE = 0.85
const LONG_WAIT = { everyMs: 250, withinMs: 600_000 }

/** A cluster of the laboratory under load, with a writer that retries at once and measures the waits. */
export class BusyRig {
  readonly cluster: Cluster
  readonly setup: Setup
  readonly writer: EditWriter
  readonly #churns: FileChurn[] = []
  active: Part
  standby: Part

  private constructor(cluster: Cluster, setup: Setup) {
    this.cluster = cluster
    this.setup = setup
    this.writer = new EditWriter(cluster.probe, this.#ids, 'written/edit', { pauseMs: 50 })
  }

  static async start(teardown: Teardown, setup: Setup, controllers: ControllerKind) {
    const cluster = await Cluster.start(teardown, BATON, setup, VARIANTS[setup.variant])
    await cluster.reset(setup, controllers)
    const rig = new BusyRig(cluster, setup)
    teardown.add(() => rig.writer.stop().then(() => rig.setRate(0)))
    return rig
  }

  get #ids(): string[] {
    return this.cluster.partsOf('nn').map(({ name }) => name)
  }

  async setRate(editsPerSecond: number): Promise<void> {
    await this.#churns.at(-1)?.stop()
    const { clientProbe } = this.cluster
    this.#churns.push(new FileChurn(clientProbe, this.#ids, `/${randomUUID()}`, editsPerSecond))
  }

  /** Starts the daemons that have ended, and finds the roles. */
  async repair(): Promise<void> {
    const { cluster } = this
    for (const part of cluster.parts) part.start()
    const options = { everyMs: 1000, watch: cluster.parts.map(({ child }) => child) }
    await until('the cluster is whole', async () => !(await cluster.problem()), options)
    const name = await until('a NameNode is active', async () => (await cluster.probe.active())[0])
    ;[this.active, this.standby] = [name, otherThan(name)].flatMap(id => cluster.partsOf(id))
  }

  /** Runs a command on the standby's host, and returns its output. */
  async command(line: string): Promise<string> {
    return succeeded(await operate(this.cluster, this.standby.host, line)).stdout
  }

  async txidOf({ host }: Part): Promise<number> {
    const { JournalTransactionInfo } = await this.#info(host, 'JournalTransactionInfo')
    return Number(JSON.parse(JournalTransactionInfo).LastAppliedOrWrittenTxId)
  }

  async lag(): Promise<number> {
    const loaded = await this.txidOf(this.standby)
    return (await this.txidOf(this.active)) - loaded
  }

  /** Returns a function that tells the rate of edits and the machine's idle time since this call. */
  async startMeter() {
    const read = async () => ({
      txid: await this.txidOf(this.active),
      atMs: performance.now(),
      idleMs: sum(cpus().map(({ times }) => times.idle)) / cpus().length,
    })
    const first = await read()
    return async () => {
      const { txid, atMs, idleMs } = await read()
      return {
        rate: (1000 * (txid - first.txid)) / (atMs - first.atMs),
        idlePercent: (100 * (idleMs - first.idleMs)) / (atMs - first.atMs),
      }
    }
  }

  /** Waits until the open segment is nearly complete, and returns the rate of edits. */
  async untilLargestLag(): Promise<number> {
    const meter = await this.startMeter()
    const seconds = PEAK_SHARE * TAILINGS[this.setup.tailing].rollSeconds
    const isLargest = async () => {
      const openTxns = (await this.txidOf(this.active)) - (await this.#segmentStart())
      const { rate } = await meter()
      return rate > 0 && openTxns >= seconds * rate && rate
    }
    // A shorter time gives no reliable rate.
    await sleep(5000)
    return until('the open segment is nearly complete', isLargest, LONG_WAIT)
  }

  async untilSegmentIsLoaded(): Promise<void> {
    const written = await this.txidOf(this.active)
    const isLoaded = async () => {
      const start = await this.#segmentStart()
      return start > written && (await this.txidOf(this.standby)) >= start - 1
    }
    await until('the standby loads the open segment', isLoaded, LONG_WAIT)
  }

  async untilWritten(): Promise<void> {
    const { length } = this.writer.acknowledged
    await until('a write succeeds', () => this.writer.acknowledged.length > length)
  }

  /** Ends the work, and asks a NameNode that has read the last changes from the JournalNodes. */
  async findLostChanges(): Promise<string[]> {
    await Promise.all([this.setRate(0), this.writer.stop()])
    await this.repair()
    await this.cluster.activateAnother()
    const [name] = await this.cluster.probe.active(LONG_WAIT.withinMs)
    return (
      await Promise.all([this.writer, ...this.#churns].map(one => one.missingOn(name)))
    ).flat()
  }

  /** Returns NaN between two segments. */
  async #segmentStart(): Promise<number> {
    const { NameJournalStatus } = await this.#info(this.active.host, 'NameJournalStatus')
    return Number(/beginning at txid (\d+)/.exec(NameJournalStatus)?.[1])
  }

  #info(host: number, attribute: string) {
    return this.cluster.bean(host, `NameNodeInfo::${attribute}`)
  }
}
