import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Child, run, until } from '../../../support/child.ts'
import type { Ended } from '../../../support/child.ts'
import { ROOT } from '../../../support/paths.ts'
import type { Cluster } from './cluster.ts'

export const NAMESPACE = 'hdfs'
export const NAMENODES = ['namenode-0', 'namenode-1'] as const
/** A rollout of all pods takes minutes on a busy machine. */
export const PATIENCE = { withinMs: 900_000, everyMs: 3000 }
const ROLLOUT_POLICY = join(ROOT, 'deploy/container/kubernetes/rollout-policy.yaml')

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

/** An operator's copy of the manifests, and what it runs in the cluster. */
export class Installation {
  readonly #cluster: Cluster
  readonly folder: string

  /** `deploy` is a copy of the folder `deploy`. */
  constructor(cluster: Cluster, deploy: string) {
    this.#cluster = cluster
    this.folder = join(deploy, 'container/kubernetes')
  }

  kubectl(...args: string[]): Promise<string> {
    return this.#cluster.kubectl(['--namespace', NAMESPACE, ...args])
  }

  /** Replaces text in a file of the manifests. Throws if that changes nothing. */
  edit(file: string, pattern: string | RegExp, replacement: string): void {
    const before = readFileSync(join(this.folder, file), 'utf8')
    const after = before.replace(pattern, replacement)
    if (after === before) throw new Error(`${file} does not contain ${pattern}`)
    writeFileSync(join(this.folder, file), after)
  }

  useImage(tag: string): void {
    this.edit('kustomization.yaml', /(baton-ha\n +newTag:).*/, `$1 ${tag}`)
  }

  useHadoop(tag: string): void {
    this.edit('kustomization.yaml', /(apache\/hadoop\n +newTag:).*/, `$1 ${tag}`)
  }

  enable(...components: string[]): void {
    for (const name of components) {
      this.edit('kustomization.yaml', `# - components/${name}`, `- components/${name}`)
    }
  }

  async apply(): Promise<void> {
    await this.kubectl('apply', '--kustomize', this.folder)
  }

  /** Applies the manifests to a namespace that refuses pods below the level `restricted`. */
  async installAndStoreFile(): Promise<void> {
    const levels = ['enforce', 'warn'].map(mode => `pod-security.kubernetes.io/${mode}=restricted`)
    await this.kubectl('label', 'namespace', NAMESPACE, ...levels)
    await this.kubectl('apply', '--filename', ROLLOUT_POLICY)
    await this.kubectl('apply', '--kustomize', this.folder, '--warnings-as-errors')
    await this.kubectl('rollout', 'status', 'statefulset', '--timeout=15m')
    await this.inNameNode('namenode-0', 'hdfs dfs -put /etc/hostname /first-file')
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
    const exec = ['kubectl', 'exec', '--namespace', NAMESPACE, pod, '--container=controller']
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
    await this.kubectl('wait', '--for=condition=Ready', 'pod', '--all', '--timeout=5m')
  }

  /** Returns the containers that were restarted, or did not exit cleanly, during `operation`. */
  async crashesDuring(operation: () => Promise<void>): Promise<readonly string[]> {
    // Kubernetes gives times in whole seconds.
    const beganMs = 1000 * Math.floor(Date.now() / 1000)
    const watch = ['kubectl', 'get', 'pods', '--namespace', NAMESPACE, '--watch']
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
