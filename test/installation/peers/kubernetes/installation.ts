import { join } from 'node:path'
import { Child, run, until } from '../../../support/child.ts'
import type { Ended } from '../../../support/child.ts'
import { CHART, parseObjects } from '../../chart.ts'
import type { Cluster } from './cluster.ts'

export const NAMESPACE = 'hdfs'
export const NAMENODES = ['namenode-0', 'namenode-1'] as const
/** A rollout of all pods takes minutes on a busy machine. */
export const PATIENCE = { withinMs: 900_000, everyMs: 3000 }
const RELEASE = 'hdfs'

interface ContainerState {
  readonly running?: { readonly startedAt: string }
  readonly terminated?: {
    readonly exitCode: number
    readonly startedAt: string | null
    readonly finishedAt: string | null
  }
}

interface PodStatus {
  readonly containerStatuses?: readonly ContainerStatus[]
  readonly initContainerStatuses?: readonly ContainerStatus[]
}

interface ContainerStatus {
  readonly name: string
  readonly ready: boolean
  readonly state: ContainerState
  readonly lastState: ContainerState
}

/** Java exits with 143 on SIGTERM. */
const CLEAN_EXIT_CODES = [0, 143]

export interface Values {
  readonly [name: string]: unknown
}

const isMap = (value: unknown): value is Values => (value as object)?.constructor === Object

function merge(values: Values, changes: Values): Values {
  const merged = Object.entries(changes).map(([name, change]) => {
    const old = values[name]
    return [name, isMap(old) && isMap(change) ? merge(old, change) : change]
  })
  return { ...values, ...Object.fromEntries(merged) }
}

/** An operator's values for the chart, and what runs in their namespace. */
export class Installation {
  readonly #cluster: Cluster
  readonly namespace: string
  /** The folder of the chart for the next installation or upgrade. */
  chart = CHART
  #values: Values

  constructor(cluster: Cluster, namespace: string, values: Values) {
    this.#cluster = cluster
    this.namespace = namespace
    this.#values = values
  }

  kubectl(...args: string[]): Promise<string> {
    return this.#cluster.kubectl(['--namespace', this.namespace, ...args])
  }

  /** Changes the values for the next installation or upgrade. */
  set(changes: Values): void {
    this.#values = merge(this.#values, changes)
  }

  /** Installs or upgrades the release. The changes are kept only if Helm succeeds. */
  async upgrade(changes: Values = {}, ...options: string[]): Promise<void> {
    const values = merge(this.#values, changes)
    const command = ['upgrade', '--install', RELEASE, this.chart, '--values=-', '--timeout=15m']
    await this.#helm([...command, ...options], JSON.stringify(values))
    this.#values = values
  }

  /** Begins an upgrade, and hangs up on Helm if it runs for longer. Returns the newest revision. */
  async upgradeAndLoseTerminal(
    changes: Values,
    afterMs: number,
    ...options: string[]
  ): Promise<number> {
    const helm = [
      'helm',
      'upgrade',
      RELEASE,
      this.chart,
      '--values=-',
      `--namespace=${this.namespace}`,
    ]
    const command = ['timeout', '--signal=HUP', String(afterMs / 1000), ...helm, ...options]
    await run(this.#cluster.control.command(command), {
      input: JSON.stringify(merge(this.#values, changes)),
    })
    return JSON.parse(await this.#helm(['history', RELEASE, '--max=1', '--output=json']))[0]
      .revision
  }

  /** Returns to a revision, by default the previous one. */
  async rollBack(revision = 0): Promise<void> {
    await this.#helm(['rollback', RELEASE, String(revision), '--force-conflicts', '--timeout=15m'])
    this.#values = JSON.parse(await this.#helm(['get', 'values', RELEASE, '--output=json']))
  }

  /** Applies the rendered manifests as Argo CD does: first the hooks, each as a new object. */
  async sync(changes: Values): Promise<void> {
    const values = merge(this.#values, changes)
    const command = ['template', RELEASE, this.chart, '--values=-', '--skip-tests']
    const objects = parseObjects(await this.#helm(command, JSON.stringify(values)))
    for (const { metadata } of objects) metadata.namespace ??= this.namespace
    const annotationOf = (object, name: string) => object.metadata.annotations?.[`helm.sh/${name}`]
    const hooks = objects.filter(object => annotationOf(object, 'hook')?.includes('pre-upgrade'))
    hooks.sort((a, b) => annotationOf(a, 'hook-weight') - annotationOf(b, 'hook-weight'))
    for (const hook of hooks) {
      const name = `${hook.kind}/${hook.metadata.name}`
      await this.kubectl('delete', name, '--ignore-not-found')
      await this.#cluster.apply(hook)
      if (hook.kind === 'Job')
        await this.kubectl('wait', name, '--for=condition=Complete', '--timeout=15m')
    }
    await this.#cluster.apply(...objects.filter(object => !hooks.includes(object)))
    this.#values = values
  }

  /** Uninstalls the release, and waits until its pods are gone. The volumes stay. */
  async uninstall(): Promise<void> {
    await this.#helm(['uninstall', RELEASE])
    await this.untilGone('server', 'journalnode', 'namenode', 'datanode')
  }

  /** A pod that waited for the others of its role would need much longer. */
  async untilGone(...roles: string[]): Promise<void> {
    const selector = `--selector=app.kubernetes.io/component in (${roles.join()})`
    await this.kubectl('wait', '--for=delete', 'pod', selector, '--timeout=3m')
  }

  /** Runs `helm test`, and returns the output of its pods. */
  test(): Promise<string> {
    return this.#helm(['test', RELEASE, '--logs', '--timeout=10m'])
  }

  #helm(args: readonly string[], input = ''): Promise<string> {
    return this.#cluster.helm(['--namespace', this.namespace, ...args], input)
  }

  /** Installs the chart, and waits for its pods. */
  async install(): Promise<void> {
    await this.upgrade()
    await this.kubectl('rollout', 'status', 'statefulset', '--timeout=15m')
  }

  async storeFirstFile(): Promise<void> {
    await this.inNameNode('namenode-0', 'hdfs dfs -put /etc/hostname /first-file')
  }

  /** Returns a field of each pod with the label `app`, such as `metadata.uid`. */
  async fieldOfPods(app: string, field: string): Promise<readonly string[]> {
    const output = `--output=jsonpath={.items[*].${field}}`
    return (await this.kubectl('get', 'pods', `--selector=app=${app}`, output)).split(' ')
  }

  /** Runs a shell script in the container of a NameNode. */
  inNameNode(pod: string, script: string): Promise<string> {
    return this.kubectl('exec', pod, '--container=namenode', '--', 'sh', '-ec', script)
  }

  /** Runs a shell script in the volume of a pod, on its node. The pod does not have to exist. */
  async inVolume(pod: string, script: string): Promise<string> {
    const name = await this.kubectl(
      'get',
      `pvc/data-${pod}`,
      '--output=jsonpath={.spec.volumeName}',
    )
    const place = '--output=jsonpath={.spec.nodeAffinity..values[0]} {.spec.local.path}'
    const [node = '', path] = (await this.kubectl('get', `pv/${name}`, place)).split(' ')
    return this.#cluster.host(node).run(`cd ${path}; ${script}`)
  }

  /** Runs a command in the container of a NameNode's controller. */
  exec(pod: string, ...command: string[]): Promise<Ended> {
    const exec = ['kubectl', 'exec', '--namespace', this.namespace, pod, '--container=controller']
    return run(this.#cluster.control.command([...exec, '--', ...command]))
  }

  async isActive(pod: string): Promise<boolean> {
    return (await this.exec(pod, 'curl', '-fs', 'localhost:9872/health/active')).exitCode === 0
  }

  async roles(): Promise<{ readonly active: string; readonly standby: string }> {
    const find = async () => {
      for (const [active, standby] of [NAMENODES, [NAMENODES[1], NAMENODES[0]]] as const) {
        if (await this.isActive(active)) return { active, standby }
      }
      return undefined
    }
    return until('a NameNode is active', find, PATIENCE)
  }

  nodeOf(pod: string): Promise<string> {
    return this.kubectl('get', 'pod', pod, '--output=jsonpath={.spec.nodeName}')
  }

  /** Waits until all rollouts are over, all pods are ready, and `baton status` finds no fault. */
  async settle(): Promise<void> {
    await this.kubectl('rollout', 'status', 'statefulset,deployment', '--timeout=15m')
    let last = ''
    const isWell = async (): Promise<boolean> => {
      const { exitCode, text } = await this.exec('namenode-0', 'baton', 'status')
      last = text
      return exitCode === 0
    }
    await until('baton status exits with 0', isWell, { everyMs: 5000 }).catch((cause: unknown) => {
      throw new Error(last, { cause })
    })
    await this.kubectl(
      'wait',
      '--for=condition=Ready',
      'pod',
      '--selector=app!=baton-jobs,app.kubernetes.io/component!=jobs',
      '--timeout=5m',
    )
  }

  /** Returns the containers that were restarted, or did not exit cleanly, during `operation`. */
  async crashesDuring(operation: () => Promise<void>): Promise<readonly string[]> {
    // Kubernetes gives times in whole seconds.
    const beganMs = 1000 * Math.floor(Date.now() / 1000)
    const watch = ['kubectl', 'get', 'pods', '--namespace', this.namespace, '--watch']
    const format = '--output=jsonpath=["{.metadata.name}", {.status}]{"\\n"}'
    const watcher = new Child({
      name: 'the watch of the pods',
      command: this.#cluster.control.command([...watch, format]),
      logFile: join(this.#cluster.folder, `pods-${beganMs}.log`),
    })
    try {
      await until('the watch has begun', () => watcher.log !== '', { watch: [watcher] })
      await operation()
      if (watcher.exitCode !== undefined) throw new Error(`${watcher.name} has ended too early`)
    } finally {
      // nsenter passes no signal on, so signal the whole process group.
      if (watcher.exitCode === undefined) process.kill(-watcher.pid, 'SIGKILL')
    }
    const lines = watcher.log.split('\n').filter(line => line.endsWith('}]'))
    const pods = lines.map(line => JSON.parse(line) as [string, PodStatus])
    const ready = new Set(pods.flatMap(readyRunsIn))
    return [...new Set(pods.flatMap(pod => crashesIn(pod, beganMs, ready)))]
  }
}

function containersIn(status: PodStatus): readonly ContainerStatus[] {
  return [...(status.containerStatuses ?? []), ...(status.initContainerStatuses ?? [])]
}

/** Names each run of a container that is ready, by the time of its start. */
function readyRunsIn([pod, status]: [string, PodStatus]): readonly string[] {
  return containersIn(status).flatMap(({ name, ready, state }) =>
    ready ? `${pod}/${name} ${state.running?.startedAt}` : [],
  )
}

function crashesIn(
  [pod, status]: [string, PodStatus],
  sinceMs: number,
  readyRuns: ReadonlySet<string>,
): readonly string[] {
  return containersIn(status).flatMap(({ name, state, lastState }) => {
    const isClean = CLEAN_EXIT_CODES.includes(state.terminated?.exitCode ?? 0)
    return [lastState.terminated, isClean ? undefined : state.terminated].flatMap(end => {
      if (end === undefined || !(Date.parse(end.finishedAt ?? '') >= sinceMs)) return []
      const phase = readyRuns.has(`${pod}/${name} ${end.startedAt}`) ? '' : ' while starting'
      return `${pod}/${name} exited with ${end.exitCode}${phase} at ${end.finishedAt}`
    })
  })
}
