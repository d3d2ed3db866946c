import { appendFileSync, chmodSync, chownSync, cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Child, run } from '../harness/child.ts'
import type { Ended } from '../harness/child.ts'
import { Namespace } from '../harness/namespace.ts'
import { MANIFESTS, podNames, readKustomization } from './kubernetes.ts'
import type { Container, PodSpec, Probe, StatefulSet, Volume } from './kubernetes.ts'
import type { Image } from './package-image.ts'
import { PATH } from '../harness/debian.ts'

/**
 * A function that replaces a container whose image is not Baton's. It returns the command to run
 * instead of that container, or undefined if the container should be skipped.
 */
export type StandIn = (pod: string, container: Container) => readonly string[] | undefined

interface Surroundings {
  readonly image: Image
  readonly folder: string
  readonly standIn: StandIn
  /** The Kubernetes node. All pods are attached to its network bridge. */
  readonly node: Namespace
}

const RESTART_MS = 1000

/**
 * A stand-in for a Kubernetes cluster with one node. It starts the pods of StatefulSets, each with
 * its own address, host name and volumes, restarts containers that exit, and runs probes. Pod names
 * resolve as with a headless service.
 */
export class Pods {
  readonly #surroundings: Surroundings
  readonly #pods = new Map<string, Pod>()
  #addressCount = 1

  private constructor(surroundings: Surroundings) {
    this.#surroundings = surroundings
  }

  static async create(options: Omit<Surroundings, 'node'>): Promise<Pods> {
    mkdirSync(options.folder)
    const bridge = 'ip link add name pods type bridge; ip addr add 10.1.0.1/16 dev pods'
    const up = 'ip link set lo up; ip link set pods up'
    const node = await Namespace.create({ make: ['-n'], enter: ['-n'] }, `${bridge}; ${up}`)
    return new Pods({ ...options, node })
  }

  async start(sets: readonly StatefulSet[]): Promise<void> {
    const all = sets.flatMap(set => podNames(set).map(name => this.#start(name, set)))
    await Promise.all(all)
  }

  pod(name: string): Pod {
    const pod = this.#pods.get(name)
    if (pod === undefined) throw new Error(`there is no pod ${name}`)
    return pod
  }

  /** Acts like `kubectl delete pod`. The new pod has the same volumes and a new address. */
  async replace(name: string): Promise<void> {
    const { set } = this.pod(name)
    await this.pod(name).stop()
    await this.#start(name, set)
  }

  async notReady(): Promise<readonly string[]> {
    const answers = await Promise.all([...this.#pods.values()].map(pod => pod.failedProbes()))
    return answers.flat()
  }

  async close(): Promise<void> {
    await Promise.all([...this.#pods.values()].map(pod => pod.stop()))
    this.#surroundings.node.close()
  }

  async #start(name: string, set: StatefulSet): Promise<void> {
    const host = ++this.#addressCount
    const address = `10.1.0.${host}`
    const pod = await Pod.create(this.#surroundings, name, set, address)
    this.#pods.set(name, pod)
    const names = [...this.#pods.values()].map(
      each => `${each.address} ${each.name}.${each.set.spec.serviceName}\n`,
    )
    const { root } = this.#surroundings.image
    writeFileSync(join(root, 'etc/hosts'), ['127.0.0.1 localhost\n', ...names].join(''))
    pod.start()
  }
}

class Pod {
  readonly name: string
  readonly set: StatefulSet
  readonly address: string
  readonly #surroundings: Surroundings
  readonly #namespace: Namespace
  readonly #running = new Map<string, Child>()
  readonly #loops: Promise<void>[] = []
  #isStopping = false

  private constructor(
    surroundings: Surroundings,
    name: string,
    set: StatefulSet,
    address: string,
    namespace: Namespace,
  ) {
    this.#surroundings = surroundings
    this.name = name
    this.set = set
    this.address = address
    this.#namespace = namespace
  }

  static async create(
    surroundings: Surroundings,
    name: string,
    set: StatefulSet,
    address: string,
  ): Promise<Pod> {
    const kind = { make: ['-n', '-u'], enter: ['-n', '-u'] }
    const namespace = await Namespace.create(kind, `hostname ${name}; ip link set lo up`)
    const port = `pod${address.split('.').at(-1)}`
    const link = `ip link add name ${port} type veth peer name eth0 netns ${namespace.pid}`
    await surroundings.node.run(['sh', '-ec', `${link}; ip link set ${port} master pods up`])
    const own = `ip addr add ${address}/16 dev eth0; ip link set eth0 up`
    await namespace.run(['sh', '-ec', own])
    const pod = new Pod(surroundings, name, set, address, namespace)
    for (const volume of pod.#spec.volumes) pod.#fill(volume)
    for (const { metadata } of set.spec.volumeClaimTemplates) {
      const folder = pod.#volume(metadata.name)
      chownSync(folder, 0, pod.#spec.securityContext.fsGroup)
      chmodSync(folder, 0o2775)
    }
    return pod
  }

  get #spec(): PodSpec {
    return this.set.spec.template.spec
  }

  /** The pod's long-running containers: its ordinary containers and its sidecars. */
  get #lasting(): readonly Container[] {
    const { initContainers = [], containers } = this.#spec
    return [...initContainers.filter(({ restartPolicy }) => restartPolicy), ...containers]
  }

  start(): void {
    this.#loops.push(this.#startAll())
  }

  async #startAll(): Promise<void> {
    const { initContainers = [], containers } = this.#spec
    for (const container of initContainers) {
      if (container.restartPolicy === 'Always') this.#loops.push(this.#keep(container))
      else
        while (!this.#isStopping && (await this.#runOnce(container)) !== 0) await sleep(RESTART_MS)
    }
    for (const container of containers) this.#loops.push(this.#keep(container))
  }

  async #keep(container: Container): Promise<void> {
    while (!this.#isStopping) {
      await this.#runOnce(container)
      if (!this.#isStopping) await sleep(RESTART_MS)
    }
  }

  async #runOnce(container: Container): Promise<number> {
    const command = this.#commandOf(container)
    if (command === undefined) return 0
    const logFile = this.logFile(container.name)
    appendFileSync(logFile, '--- started\n')
    const child = new Child({ name: `${this.name}/${container.name}`, command, logFile })
    this.#running.set(container.name, child)
    const exitCode = await child.exited
    appendFileSync(logFile, `--- ended with ${exitCode}\n`)
    return exitCode
  }

  logFile(container: string): string {
    return join(this.#surroundings.folder, `${this.name}.${container}.log`)
  }

  /** Sends a signal to a container's main process. */
  signal(container: string, signal: NodeJS.Signals): void {
    this.#running.get(container)?.signal(signal)
  }

  /** Runs a command in a container, like `kubectl exec`. */
  async exec(container: string, command: readonly string[]): Promise<Ended> {
    const found = this.#lasting.find(({ name }) => name === container)
    if (found === undefined) throw new Error(`${this.name} has no container ${container}`)
    return run(this.#inside(found, command))
  }

  /** Stops the pod. Sends SIGTERM first to its ordinary containers, and then to its sidecars. */
  async stop(): Promise<void> {
    this.#isStopping = true
    const sidecars = new Set((this.#spec.initContainers ?? []).map(({ name }) => name))
    for (const isSidecar of [false, true]) {
      const these = [...this.#running].filter(([name]) => sidecars.has(name) === isSidecar)
      await Promise.all(these.map(([, child]) => child.stop()))
    }
    await Promise.all(this.#loops)
    this.#namespace.close()
  }

  async failedProbes(): Promise<readonly string[]> {
    const asked = this.#lasting.flatMap(container =>
      [container.readinessProbe, container.livenessProbe].map(async probe => {
        if (probe === undefined || (await this.#passesProbe(container, probe))) return []
        return [`${this.name}/${container.name}: ${JSON.stringify(probe)}`]
      }),
    )
    return (await Promise.all(asked)).flat()
  }

  /**
   * Runs a container's probe from the Kubernetes node, as the kubelet does. Returns true if it
   * passes.
   */
  async #passesProbe({ ports = [] }: Container, { httpGet, tcpSocket }: Probe): Promise<boolean> {
    const wanted = httpGet?.port ?? tcpSocket?.port
    const port = ports.find(({ name }) => name === wanted)?.containerPort
    const ask =
      httpGet === undefined
        ? ['bash', '-c', `</dev/tcp/${this.address}/${port}`]
        : ['curl', '-fsSm5', `http://${this.address}:${port}${httpGet.path}`]
    const { node, image } = this.#surroundings
    return (await run(node.command(['chroot', image.root, ...ask]))).exitCode === 0
  }

  #commandOf(container: Container): readonly string[] | undefined {
    const { image, standIn } = this.#surroundings
    if (container.image !== 'baton-ha') {
      const command = standIn(this.name, container)
      return command && this.#inside(container, command)
    }
    const { command = image.entryPoint, args = image.defaultArguments } = container
    return this.#inside(container, [...command, ...args])
  }

  /**
   * Wraps a command so that it runs with the volumes, account and environment that the Kubernetes
   * manifest gives the container.
   */
  #inside(container: Container, command: readonly string[]): readonly string[] {
    const { root } = this.#surroundings.image
    const { runAsUser, runAsGroup } = this.#spec.securityContext
    const mounts = container.volumeMounts.flatMap(({ name, mountPath, subPath = '' }) => {
      const from = join(this.#volume(name), subPath)
      return [
        `if [ -d '${from}' ]; then mkdir -p '${root}${mountPath}'; else`,
        `mkdir -p "$(dirname '${root}${mountPath}')"; touch '${root}${mountPath}'; fi`,
        `mount --bind '${from}' '${root}${mountPath}'`,
      ]
    })
    const isReadOnly = container.securityContext?.readOnlyRootFilesystem === true
    const script = [
      `mount --bind '${root}' '${root}'`,
      ...mounts,
      `mount -t proc proc '${root}/proc'; mount --rbind /dev '${root}/dev'`,
      ...(isReadOnly ? [`mount -o remount,bind,ro '${root}'`] : []),
      'exec "$@"',
    ]
    const variables = (container.env ?? []).map(
      ({ name, value, valueFrom }) =>
        `${name}=${value ?? this.#field(valueFrom?.fieldRef.fieldPath ?? '')}`,
    )
    const enter = ['chroot', `--userspec=${runAsUser}:${runAsGroup}`, root, '/usr/bin/env', '-i']
    const mounted = ['unshare', '-m', 'sh', '-ec', script.join('\n'), 'sh', ...enter]
    return this.#namespace.command([...mounted, `PATH=${PATH}`, ...variables, ...command])
  }

  #field(path: string): string {
    if (path === 'metadata.name') return this.name
    if (path === "metadata.labels['apps.kubernetes.io/pod-index']")
      return this.name.replace(/.*-/, '')
    throw new Error(`${path}?`)
  }

  #fill({ name, configMap, downwardAPI }: Volume): void {
    const folder = this.#volume(name)
    const maps = readKustomization().configMapGenerator
    const files = maps.find(map => map.name === configMap?.name)?.files ?? []
    for (const file of files) cpSync(join(MANIFESTS, file), join(folder, file))
    for (const { path, fieldRef } of downwardAPI?.items ?? []) {
      writeFileSync(join(folder, path), this.#field(fieldRef.fieldPath))
    }
  }

  /**
   * Returns the folder that holds one of the pod's volumes. Like a persistent volume, the folder is
   * kept for the next pod with the same name.
   */
  #volume(name: string): string {
    const path = join(this.#surroundings.folder, this.name, name)
    mkdirSync(path, { recursive: true })
    return path
  }
}
