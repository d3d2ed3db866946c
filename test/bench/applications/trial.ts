import { loadavg } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Application } from '../../harness/application.ts'
import { until } from '../../harness/child.ts'
import type { Teardown } from '../../harness/child.ts'
import { HadoopCluster, otherThan } from '../../harness/hadoop-cluster.ts'
import type { ControllerKind, NameNodeId } from '../../harness/hadoop-cluster.ts'
import { HdfsCluster } from '../../harness/hdfs-cluster.ts'
import { classesOf, QUICK_JAVA } from '../../harness/java.ts'
import { nameNodeBean } from '../../harness/name-node-beans.ts'
import type { Outage, Outcome, TwoActive } from './results.ts'
import type { Row } from './rows.ts'

const POLL_EVERY_MS = 50
const WATCH_EVERY_MS = 500
/** How long a trial waits for the failover. */
const FAILOVER_MS_MAX = 180_000
/** After a failover, the next clusters wait at most this long for the applications to recover. */
const RECOVERY_MS_MAX = 20_000
const LARGE_HEAP = [...QUICK_JAVA, '-Xms600m', '-Xmx600m']

/** The key that `baton client-config --fast` asks for with the default session timeout. */
const WRITE_TIMEOUT = { 'dfs.qjournal.write-txns.timeout.ms': '12000' }
/** Hadoop's guide to the Quorum Journal Manager advises a last method that always succeeds. */
const USUAL_FENCING = { 'dfs.ha.fencing.methods': 'sshfence\nshell(/bin/true)' }

type Applications = readonly [
  standard: Application,
  configured: Application,
  fast: Application,
  assisted: Application,
]

/** Formats a namespace that the clusters of all rows with the same `hasMillionFiles` can copy. */
export function createTemplate(teardown: Teardown, row: Row): Promise<string> {
  if (!row.hasMillionFiles) return HadoopCluster.createTemplate(teardown)
  return HadoopCluster.createTemplate(teardown, {
    nameNodeProgram: 'org.apache.hadoop.hdfs.server.namenode.FormatWithFiles',
    classPath: [classesOf('FormatWithFiles')],
    javaFlags: LARGE_HEAP,
  })
}

/** One run of one row: a new cluster, whose four applications rest until just before the failure. */
export class Trial {
  readonly #row: Row
  readonly #kind: ControllerKind
  readonly #cluster: HdfsCluster
  readonly #applications: Applications

  private constructor(
    row: Row,
    kind: ControllerKind,
    cluster: HdfsCluster,
    applications: Applications,
  ) {
    this.#row = row
    this.#kind = kind
    this.#cluster = cluster
    this.#applications = applications
  }

  static async start(
    teardown: Teardown,
    row: Row,
    kind: ControllerKind,
    template: string,
  ): Promise<Trial> {
    const javaFlags = row.hasMillionFiles ? LARGE_HEAP : QUICK_JAVA
    const hdfs = { ...USUAL_FENCING, ...WRITE_TIMEOUT, ...row.options?.hdfs }
    const cluster = await HdfsCluster.start(teardown, kind, {
      ...row.options,
      hdfs,
      template,
      javaFlags,
    })
    // The sysctl of the fast variant and the agent affect a whole host, so the other two run elsewhere.
    const host = cluster.dataNodeHost
    const standard = await cluster.startApplication('default', {}, host)
    standard.rest()
    const configured = await cluster.startApplication(
      'configured',
      await cluster.clientConfig(),
      host,
    )
    configured.rest()
    const fast = await cluster.startApplication('fast', await cluster.fastClientConfig())
    fast.rest()
    await cluster.hosts.startClientAgent(cluster.agentHost)
    const assisted = await cluster.startApplication('agent', {}, cluster.agentHost)
    assisted.rest()
    const trial = new Trial(row, kind, cluster, [standard, configured, fast, assisted])
    await trial.#prepare()
    return trial
  }

  get #active(): NameNodeId {
    return this.#row.options?.isLeaderBesideActive ? 'nn2' : 'nn1'
  }

  async #prepare(): Promise<void> {
    const { hosts, hadoop } = this.#cluster
    await hosts.untilReady(this.#active)
    if (this.#row.hasMillionFiles) {
      const { host, http } = hadoop.ports[otherThan(this.#active)]
      const count = Number((await nameNodeBean(http, 'FSNamesystemState', host))['FilesTotal'])
      if (!(count > 1_000_000)) throw new Error(`the standby has only ${count} inodes`)
    }
    if (this.#row.isPlanned && this.#kind === 'baton') {
      const isAllowed = async (): Promise<boolean> =>
        (await hadoop.baton('switchover', ['--dry-run'])).exitCode === 0
      await until('a switchover is possible', isAllowed, { everyMs: 2_000, withinMs: 60_000 })
    }
  }

  /**
   * Causes the failure and measures it. Calls `onTakenOver` when the part that needs a quiet machine
   * is over. After that, only an application that waits for its own timeout is left.
   */
  async measure(onTakenOver: () => void): Promise<Outcome> {
    await Promise.all(this.#applications.map(application => application.resume()))
    await this.#checkRoles()
    const faultAt = Date.now()
    const [servesAt] = await Promise.all([
      this.#untilStandbyServes(faultAt + FAILOVER_MS_MAX),
      this.#row.harm(this.#cluster, this.#active, this.#kind),
    ])
    if (servesAt === undefined) return { kind: 'noFailover', waitedMs: FAILOVER_MS_MAX }
    const load = loadavg()[0] ?? 0
    const [standard, configured, fast, assisted] = this.#applications
    const reports = [
      standard.report(faultAt),
      configured.report(faultAt),
      fast.report(faultAt).finally(() => fast.rest()),
      assisted.report(faultAt).finally(() => assisted.rest()),
    ] as const
    const recovered = Promise.allSettled(this.#row.isHostLost ? reports.slice(2) : reports)
    void Promise.race([recovered, sleep(RECOVERY_MS_MAX, null, { ref: false })]).then(onTakenOver)
    const allReports = Promise.all(reports)
    const [[withDefaults, withClientConfig, withFast, withAgent], twoActive] = await Promise.all([
      allReports,
      this.#watchOldNameNode(servesAt, allReports),
    ])
    const outage = this.#outage(faultAt, servesAt)
    const applications = { withDefaults, withClientConfig, withFast, withAgent }
    return { kind: 'failover', faultAt, load, outage, twoActive, ...applications }
  }

  /**
   * Reads from the old NameNode until `end` has settled, and returns how long after `servesAt` it
   * still answered. Returns undefined if it never did.
   */
  async #watchOldNameNode(servesAt: number, end: Promise<unknown>): Promise<TwoActive | undefined> {
    const { probe } = this.#cluster.hadoop
    const ended = Promise.allSettled([end]).then(() => true)
    let found: TwoActive | undefined
    do {
      // The read fails if the NameNode is a standby, frozen or gone.
      const answers = await probe.exists(this.#active, '/', 1_000).catch(() => false)
      if (answers) found = { forMs: Date.now() - servesAt, hasEnded: false }
      else found &&= { ...found, hasEnded: true }
    } while (!(await Promise.race([ended, sleep(WATCH_EVERY_MS, false)])))
    return found
  }

  /** Fails if a role has moved since the start, because the run would then measure another row. */
  async #checkRoles(): Promise<void> {
    const { hosts, hadoop } = this.#cluster
    const active = await hadoop.active()
    if (active !== this.#active) throw new Error(`${active} became active before the failure`)
    const { sid } = await hosts.ensemble.leader()
    if ((sid === hosts.hostOf(active)) !== (this.#row.options?.isLeaderBesideActive ?? false)) {
      throw new Error(`the leader of the ensemble moved to host ${sid} before the failure`)
    }
  }

  /** Returns when the standby first answered a read, or undefined if it did not by `deadline`. */
  async #untilStandbyServes(deadline: number): Promise<number | undefined> {
    const { probe } = this.#cluster.hadoop
    const standby = otherThan(this.#active)
    while ((await probe.state(standby)) !== 'active') {
      if (Date.now() > deadline) return undefined
      await sleep(POLL_EVERY_MS)
    }
    await probe.exists(standby, '/')
    return Date.now()
  }

  #outage(faultAt: number, servesAt: number): Outage {
    const beganAt = this.#row.isPlanned ? this.#leftStateAt(this.#active, 'active') : faultAt
    const calledAt = this.#leftStateAt(otherThan(this.#active), 'standby')
    return {
      totalMs: servesAt - beganAt,
      untilCalledMs: calledAt - beganAt,
      activationMs: servesAt - calledAt,
    }
  }

  /** Reads from a NameNode's log when it last began a transition out of `state`. */
  #leftStateAt(id: NameNodeId, state: 'active' | 'standby'): number {
    const lines = this.#cluster.hadoop.nameNodes.get(id)?.log.split('\n') ?? []
    const line = lines.findLast(each =>
      each.endsWith(`Stopping services started for ${state} state`),
    )
    if (line === undefined) throw new Error(`the log of ${id} shows no transition from ${state}`)
    const [day, time = ''] = line.split(' ')
    return new Date(`${day}T${time.replace(',', '.')}`).getTime()
  }
}
