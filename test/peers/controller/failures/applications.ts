import { Application } from '../../../harness/application.ts'
import { until } from '../../../harness/child.ts'
import type { Child } from '../../../harness/child.ts'
import type { NameNodeId } from '../../../harness/hadoop-cluster.ts'
import type { HostCluster } from '../../../harness/host-cluster.ts'

/**
 * `default` has Hadoop's defaults, and `advised` the settings of `baton client-config`. `repeating`
 * sends pings from a host with `net.ipv4.tcp_retries2=5`, so it repeats its calls after a network
 * outage of 13 s. `agent` has Hadoop's defaults, and `baton client-agent` on its host.
 */
export type ApplicationKind = 'default' | 'advised' | 'repeating' | 'agent'

/** The applications need this many spare hosts, because the sysctl and the agent affect a whole host. */
export const APPLICATION_HOSTS = 3

/** The applications work slowly, because many clusters share the machine. */
const WORKS = { directories: 2_000, creates: 2_000, renames: 2_000, deletes: 2_000 }
/** The first call of each kind of work, as the NameNode's audit log names it. */
const CALLS = ['mkdirs', 'create', 'rename', 'delete']

const REPEATING = {
  'ipc.ping.interval': '1000',
  'ipc.client.connect.timeout': '500',
  'dfs.client.failover.max.attempts': '2000',
  'dfs.client.failover.sleep.max.millis': '500',
}

/** Hadoop's client gives up a call after 120 s, a connection after 20 s, and sleeps for up to 23 s. */
const OWN_TIMEOUTS_MS = 165_000

/** What a failure did to one application. */
export interface ApplicationOutcome {
  readonly kind: ApplicationKind
  /** The duration of its longest step. Undefined if it is still waiting for a NameNode. */
  readonly longestPauseMs: number | undefined
  readonly failed: readonly string[]
  readonly lost: readonly string[]
}

/** The applications of one cluster. They use Hadoop's own client, and need no DataNodes. */
export class Applications {
  readonly #cluster: HostCluster
  readonly #all: ReadonlyMap<ApplicationKind, Application>

  private constructor(cluster: HostCluster, all: ReadonlyMap<ApplicationKind, Application>) {
    this.#cluster = cluster
    this.#all = all
  }

  static async start(
    cluster: HostCluster,
    kinds: readonly ApplicationKind[],
  ): Promise<Applications> {
    const host = cluster.hosts.length + 1
    const [otherHost, agentHost] = [host + 1, host + 2]
    await cluster.startClientAgent(agentHost)
    await cluster.fabric.setSysctl(otherHost, 'net.ipv4.tcp_retries2', 5)
    const advice = await cluster.hadoop.baton('client-config', ['--json'])
    if (advice.exitCode !== 0) throw new Error(`baton client-config failed: ${advice.text}`)
    const options = {
      default: { host, settings: {} },
      advised: { host, settings: JSON.parse(advice.stdout) as Record<string, string> },
      repeating: { host: otherHost, settings: REPEATING },
      agent: { host: agentHost, settings: {} },
    }
    const started = [...kinds, 'agent' as const].map(async name => {
      const application = await Application.start(cluster, { name, works: WORKS, ...options[name] })
      return [name, application] as const
    })
    return new Applications(cluster, new Map(await Promise.all(started)))
  }

  /** Runs `action` while no application makes a call. Then they all begin their next changes. */
  async whileResting(action: () => Promise<unknown>): Promise<void> {
    await Promise.all([...this.#all.values()].map(application => application.untilRests()))
    await action()
    for (const application of this.#all.values()) application.work()
  }

  /**
   * Runs `holdUp`, which keeps `nameNode` from syncing its edits. Returns when the NameNode has
   * applied a further change of each kind for each application, which it can only have in memory.
   */
  async leaveChangesWaiting(nameNode: Child, holdUp: () => unknown): Promise<void> {
    let from = 0
    await this.whileResting(async () => {
      await holdUp()
      from = nameNode.log.length
    })
    const lines = [...this.#all.keys()].flatMap(kind =>
      CALLS.map(call => `cmd=${call}\tsrc=/${kind}/`),
    )
    const hasAll = (): boolean => {
      const log = nameNode.log.slice(from)
      return lines.every(line => log.includes(line))
    }
    await until('the NameNode has all changes in its memory', hasAll, { watch: [nameNode] })
  }

  /**
   * Waits until all applications, or only the one of the kind `only`, have worked since `time`.
   * Returns without an error if their own timeouts pass first.
   */
  async waitForWorkSince(time: number, only?: ApplicationKind): Promise<void> {
    const awaited = [...this.#all].filter(([kind]) => kind === (only ?? kind))
    const deadline = Date.now() + OWN_TIMEOUTS_MS
    const isOver = (): boolean =>
      Date.now() > deadline || awaited.every(([, each]) => each.hasWorkedSince(time))
    await until('the applications work', isOver, { everyMs: 500 })
  }

  /** Returns the longest pause since `startedAt` of those that have worked since `servedAt`. */
  pauses(startedAt: number, servedAt: number): ReadonlyMap<ApplicationKind, number> {
    const working = [...this.#all].filter(([, each]) => each.hasWorkedSince(servedAt))
    return new Map(working.map(([kind, each]) => [kind, each.longestStep(startedAt).durationMs]))
  }

  /** Has each application look for all its acknowledged changes on the NameNode `active`. */
  verify(active: NameNodeId): Promise<Omit<ApplicationOutcome, 'longestPauseMs'>[]> {
    const { host, rpc } = this.#cluster.hadoop.ports[active]
    const verified = [...this.#all].map(async ([kind, application]) => {
      const { lost } = await application.verify(`hdfs://${host}:${rpc}`)
      return { kind, lost, failed: application.failures() }
    })
    return Promise.all(verified)
  }
}
