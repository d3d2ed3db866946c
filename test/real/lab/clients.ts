import { setTimeout as sleep } from 'node:timers/promises'
import { Application } from '../../support/application.ts'
import { until } from '../../support/child.ts'
import { EditWriter } from '../../support/edit-writer.ts'
import { FileChurn } from '../../support/file-churn.ts'
import { succeeded } from './cluster.ts'
import type { Cluster } from './cluster.ts'
import type { ApplicationHistory } from './history.ts'
import { AGENT_HOST, CLIENT_HOST, FAST_HOST } from './hosts.ts'
import { operate } from './operator.ts'
import { PORTS } from './schedule.ts'
import type { Schedule } from './schedule.ts'

export const WRITES_PER_SECOND = 5
const WAIT_MS_MIN = 1_000
/** On a busy site, the standbys lack the edits of this time when the first failure comes. */
const HEAD_START_MS = 30_000

/** The kinds of application. The sysctl and the agent affect a whole host, so each has its own. */
export const APPLICATIONS = {
  default: () => ({ host: CLIENT_HOST, settings: {} }),
  advised: async cluster => ({ host: CLIENT_HOST, settings: (await advice(cluster)).settings }),

  async agent(cluster) {
    const agent = cluster.addAgent(AGENT_HOST)
    agent.start()
    const { child } = agent
    await until('the agent runs', () => child.log.includes('watching the'), { watch: [child] })
    return { host: AGENT_HOST, settings: {} }
  },

  /** Follows the steps of `baton client-config --fast`. */
  async fast(cluster) {
    const { settings, text } = await advice(cluster, ' --fast')
    const [, retries] = /tcp_retries2=(\d+)/.exec(text) ?? []
    if (retries === undefined || text.includes('write-txns')) {
      throw new Error(`the cluster is not ready for baton client-config --fast: ${text}`)
    }
    await cluster.fabric.setSysctl(FAST_HOST, 'net.ipv4.tcp_retries2', retries)
    return { host: FAST_HOST, settings }
  },

  /** Repeats its calls after a network outage of 13 s. */
  async repeating(cluster) {
    await cluster.fabric.setSysctl(FAST_HOST, 'net.ipv4.tcp_retries2', 5)
    const settings = {
      'ipc.ping.interval': '1000',
      'ipc.client.connect.timeout': '500',
      'dfs.client.failover.max.attempts': '2000',
      'dfs.client.failover.sleep.max.millis': '500',
    }
    return { host: FAST_HOST, settings }
  },
} satisfies Record<string, (cluster: Cluster) => unknown>

const USUAL = ['default', 'advised', 'agent']
const CHANGES = { directories: 2000, creates: 2000, renames: 2000, deletes: 2000 }
/** The first call of each of these kinds of work, as the NameNode's audit log names it. */
const CALLS = ['mkdirs', 'create', 'rename', 'delete']

/** The values of `clients=`. Each kind of work has its rest between two steps, in milliseconds. */
const CLIENTS = {
  write: {
    works: { reads: 500, marks: 500, creates: 2000, renames: 1000, deletes: 1000, appends: 1000 },
  },
  /** A write ends a NameNode that has lost its JournalNodes, which can hide what controllers do. */
  read: { works: { reads: 500 } },
  changes: { works: CHANGES },
  repeats: { works: CHANGES, names: [...USUAL, 'repeating'] },
  /** The writer's requests can occupy all 10 handler threads of a NameNode. */
  crowd: { works: CHANGES, threads: 12 },
  timed: {
    works: { directories: 200, renames: 1000, deletes: 1000, files: 2000, log: 1000 },
    names: [...USUAL, 'fast'],
  },
}

/** The clients of a cluster. An application starts when it is first needed, and rests between runs. */
export class Clients {
  /** The applications of this run, by name. They use Hadoop's own client. */
  applications: (readonly [string, Application])[] = []
  /** An impatient client, which measures when the cluster serves. Only a run with limits has it. */
  writer: EditWriter | undefined
  /**
   * With `load=busy`, this client begins an edit 10 ms after the last one. It calls each NameNode from
   * that NameNode's own host, so an edit is in flight during a cut even if the cut began between two.
   */
  load: EditWriter | undefined
  /** The clients of a busy site. They never rest. */
  churn: FileChurn | undefined
  readonly #cluster: Cluster
  readonly #started = new Map<string, Application>()
  #root = ''
  /** The length of nn1's log when the last quiet time ended. */
  #logLength = 0

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  async prepare({ setup }: Schedule): Promise<void> {
    const { names = USUAL } = CLIENTS[setup.clients]
    const start = async (name: string): Promise<void> => {
      const options = { name, works: { directories: 1000 } }
      const own = await APPLICATIONS[name](this.#cluster)
      const application = await Application.start(this.#cluster, { ...options, ...own })
      await application.untilRests()
      this.#started.set(name, application)
    }
    await all(names.filter(name => !this.#started.has(name)).map(start))
    this.applications = names.map(name => [name, this.#started.get(name)])
  }

  /** Makes all clients begin new work below `root`. */
  async begin(root: string, { setup, limits }: Schedule): Promise<void> {
    const { works, threads } = CLIENTS[setup.clients]
    const nameNodes = this.#cluster.partsOf('nn').map(({ name }) => name)
    this.#root = root
    if (setup.edits > 0) {
      this.churn = new FileChurn(this.#cluster.clientProbe, nameNodes, `${root}/churn`, setup.edits)
      await sleep(HEAD_START_MS)
    }
    await Promise.all(this.applications.map(([name, each]) => each.begin(`${root}/${name}`, works)))
    const pace = { threads, pauseMs: 1000 / WRITES_PER_SECOND }
    this.writer =
      limits && new EditWriter(this.#cluster.clientProbe, nameNodes, `${root.slice(1)}/edit`, pace)
    this.load =
      setup.load === 'busy'
        ? new EditWriter(this.#cluster.probe, nameNodes, `${root.slice(1)}/load/edit`)
        : undefined
  }

  async untilRest(): Promise<void> {
    await Promise.all(this.applications.map(([, each]) => each.untilRests()))
  }

  /** Waits until no change is under way. The returned function makes all begin their next change. */
  async quiet(): Promise<() => void> {
    await this.untilRest()
    const writes = await Promise.all([this.writer?.readOnly(), this.load?.readOnly()])
    return () => {
      this.#logLength = this.#nameNode.log.length
      for (const write of writes) write?.()
      for (const [, each] of this.applications) each.work()
    }
  }

  async untilChanged(): Promise<void> {
    const lines = this.applications.flatMap(([name]) =>
      CALLS.map(call => `cmd=${call}\tsrc=${this.#root}/${name}/`),
    )
    const hasAll = (): boolean => {
      const log = this.#nameNode.log.slice(this.#logLength)
      return lines.every(line => log.includes(line))
    }
    await until('nn1 has all changes in its memory', hasAll, { watch: [this.#nameNode] })
  }

  /** Returns the applications that have not yet done each kind of work since a wall-clock time. */
  waitingSince(time: number): string[] {
    return this.applications.filter(([, each]) => !each.hasWorkedSince(time)).map(([name]) => name)
  }

  /** Returns what the clients saw. They read their data back from `active`, never from an Observer. */
  histories(startedAt: number, active: string | undefined): Promise<ApplicationHistory[]> {
    const since = (time: number): number => time - startedAt
    const [{ host } = {}] = this.#cluster.partsOf(active ?? '')
    const uri = active && `hdfs://${this.#cluster.hosts.name(host)}:${PORTS.rpc}`
    const histories = this.applications.map(async ([name, each]) => ({
      name,
      ...(active === undefined ? { lost: [], verifiedCount: 0 } : await each.verify(uri)),
      waits: [...each.steps('done'), ...each.steps('failed')]
        .filter(({ durationMs, endedAt }) => durationMs > WAIT_MS_MIN && since(endedAt) > 0)
        .map(step => ({ from: since(step.startedAt), to: since(step.endedAt) })),
      marks: each
        .steps('done')
        .flatMap(({ work, endedAt }) => (work === 'marks' ? [since(endedAt)] : [])),
      reads: each.reads().map(([at, count]) => [since(at), count] as const),
      failed: each.failures(),
    }))
    const ofWriters = Object.entries({ writer: this.writer, load: this.load, churn: this.churn })
      .filter(([, writer]) => writer !== undefined && active !== undefined)
      .map(async ([name, writer]) => {
        const [lost, verifiedCount] = [await writer.missingOn(active), writer.acknowledged.length]
        return { name, waits: [], marks: [], reads: [], failed: [], lost, verifiedCount }
      })
    return Promise.all([...histories, ...ofWriters])
  }

  get #nameNode() {
    return this.#cluster.partsOf('nn1')[0].child
  }
}

async function advice(cluster: Cluster, flags = '') {
  const { stdout, text } = succeeded(await operate(cluster, 1, `client-config --json${flags}`))
  return { settings: JSON.parse(stdout), text }
}

/**
 * Like `Promise.all`, but waits for all even if one rejects. Otherwise the clean-up could run while
 * another task still starts a process or freezes a disk.
 */
export async function all<T>(tasks: readonly Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(tasks)
  return Promise.all(tasks)
}
