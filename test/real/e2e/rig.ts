import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { decodeActiveNodeInfo } from '@baton/hadoop'
import type { ControllerEvent } from '@baton/zkfc'
import { canConnect, freePorts, run, Teardown, until } from '../../support/child.ts'
import type { Child, Ended } from '../../support/child.ts'
import { eventsIn } from '../../support/controller-events.ts'
import { LockWatch } from '../../support/lock-watch.ts'
import type { LockState } from '../../support/lock-watch.ts'
import { NameNodeProbe } from '../../support/name-node-probe.ts'
import { BATON, ROOT, temporaryDirectory } from '../../support/paths.ts'
import { writeSite } from '../../support/site.ts'
import { unitSetting } from '../../support/systemd-unit.ts'

/*
 * Runs all of Baton as real processes on loopback: a server, a JournalNode, two reference NameNodes
 * and two controllers. It uses the files and command lines of deploy/, with other hosts, ports,
 * directories and timeouts. The fencing method really kills the NameNode, and records that it ran.
 */

export type NameNodeId = 'nn1' | 'nn2'
export const IDS: readonly NameNodeId[] = ['nn1', 'nn2']
export const NAMESERVICE = 'mycluster'
export const SESSION_TIMEOUT_MS = 5_000
export const otherThan = (id: NameNodeId): NameNodeId => (id === 'nn1' ? 'nn2' : 'nn1')

type PortsOf = Readonly<Record<NameNodeId, { rpc: number; http: number; zkfc: number }>>

/** The part of the cluster's state that must stay the same when a test sends invalid input. */
export interface Snapshot {
  readonly states: readonly string[]
  readonly lock: LockState | undefined
  readonly breadcrumb: string | undefined
  readonly fenced: readonly string[]
}

export interface RigOptions {
  readonly core?: Readonly<Record<string, string>>
  readonly hdfs?: Readonly<Record<string, string>>
}

export class Rig {
  readonly directory: string
  readonly serverPort: number
  readonly ports: PortsOf
  readonly probe: NameNodeProbe
  readonly lock: LockWatch
  readonly nameNodes = new Map<NameNodeId, Child>()
  readonly controllers = new Map<NameNodeId, Child>()
  readonly #journalNode: { readonly rpc: number; readonly http: number }
  readonly #teardown = new Teardown()
  #server: Child | undefined
  /** The JournalNode's process. It is undefined until the JournalNode has been started. */
  journalNode!: Child

  private constructor(
    { path: directory, remove }: ReturnType<typeof temporaryDirectory>,
    ports: readonly number[],
    options: RigOptions,
  ) {
    this.#teardown.add(remove)
    const port = (at: number): number => ports[at] ?? 0
    this.directory = directory
    this.serverPort = port(0)
    this.ports = {
      nn1: { rpc: port(1), http: port(2), zkfc: port(3) },
      nn2: { rpc: port(4), http: port(5), zkfc: port(6) },
    }
    this.#journalNode = { rpc: port(7), http: port(8) }
    for (const name of ['conf', 'logs', 'pids', 'state']) mkdirSync(join(directory, name))
    this.#writeFiles(options)
    this.probe = new NameNodeProbe(this.ports)
    this.lock = new LockWatch(this.connectString, NAMESERVICE)
    this.#teardown.add(() => this.probe.close())
    this.#teardown.add(() => this.lock.close())
  }

  /** Starts the server and the JournalNode, and formats the election znode and the journal. */
  static async create(name: string, options: RigOptions = {}): Promise<Rig> {
    const rig = new Rig(temporaryDirectory(name), await freePorts(9), options)
    rig.startServer()
    await Promise.all([rig.untilServes(), rig.#startJournalNode()])
    const formatJournal = ['reference-namenode', '--conf', rig.conf, '--id', 'nn1', '--format']
    const formats = [['zkfc', '-D', 'dfs.ha.namenode.id=nn1', '-formatZK'], formatJournal]
    for (const { exitCode, text } of await Promise.all(formats.map(args => rig.baton(args)))) {
      if (exitCode !== 0) throw new Error(`cannot format: ${text}`)
    }
    return rig
  }

  /** Starts all daemons. Waits until nn1 is active and nn2's controller watches the lock znode. */
  static async start(name: string, options: RigOptions = {}): Promise<Rig> {
    const rig = await Rig.create(name, options)
    for (const id of IDS) rig.startNameNode(id)
    rig.startController('nn1')
    await rig.untilActive('nn1')
    rig.startController('nn2')
    await rig.untilHeard('nn2', 'lockHeldByOther')
    return rig
  }

  get connectString(): string {
    return `127.0.0.1:${this.serverPort}`
  }

  get conf(): string {
    return join(this.directory, 'conf')
  }

  get server(): Child {
    if (this.#server === undefined) throw new Error('the server was not started')
    return this.#server
  }

  startServer(): void {
    const command = serviceCommand('baton-server.service', {
      '/etc/baton/zoo.cfg': join(this.conf, 'zoo.cfg'),
    })
    this.#server = this.#child('server', command)
  }

  async untilServes(): Promise<void> {
    await until('the server listens', () => canConnect('127.0.0.1', this.serverPort), {
      watch: [this.server],
    })
  }

  async #startJournalNode(): Promise<void> {
    const child = this.#child('journalnode', [...BATON, 'journalnode'])
    this.journalNode = child
    const { rpc } = this.#journalNode
    await until('the JournalNode listens', () => canConnect('127.0.0.1', rpc), { watch: [child] })
  }

  /** Starts a NameNode. `prefix` is a wrapper command, such as `env`. */
  startNameNode(id: NameNodeId, prefix: readonly string[] = []): Child {
    const args = ['--conf', this.conf, '--id', id]
    const child = this.#child(id, [...prefix, ...BATON, 'reference-namenode', ...args])
    writeFileSync(join(this.directory, 'pids', id), `${child.pid}\n`)
    this.nameNodes.set(id, child)
    return child
  }

  stateDirectory(id: NameNodeId): string {
    return join(this.directory, 'state', id)
  }

  /**
   * Returns the command with which the systemd unit starts a controller. In this test cluster both
   * controllers run on one host, so a controller cannot find its NameNode by the host name. The
   * command therefore also sets the NameNode's id.
   */
  controllerCommand(id: NameNodeId, extra: readonly string[] = []): readonly string[] {
    const command = serviceCommand('baton-zkfc.service', { '%S': this.stateDirectory(id) })
    return [...command, '-D', `dfs.ha.namenode.id=${id}`, ...extra]
  }

  /** Starts a controller. `prefix` is a wrapper command, such as `env`. */
  startController(
    id: NameNodeId,
    extra: readonly string[] = [],
    prefix: readonly string[] = [],
  ): Child {
    const child = this.#child(`zkfc-${id}`, [...prefix, ...this.controllerCommand(id, extra)])
    this.controllers.set(id, child)
    return child
  }

  controller(id: NameNodeId): Child {
    const child = this.controllers.get(id)
    if (child === undefined) throw new Error(`no controller beside ${id}`)
    return child
  }

  nameNode(id: NameNodeId): Child {
    const child = this.nameNodes.get(id)
    if (child === undefined) throw new Error(`NameNode ${id} was not started`)
    return child
  }

  /**
   * Returns the events that the controller of `id` has logged across all its restarts, the oldest
   * first.
   */
  events(id: NameNodeId): readonly ControllerEvent[] {
    return eventsIn(readFileSync(this.#logFile(`zkfc-${id}`), 'utf8'))
  }

  async untilHeard(
    id: NameNodeId,
    kind: ControllerEvent['kind'],
    from = 0,
  ): Promise<ControllerEvent> {
    const told = (): ControllerEvent | undefined =>
      this.events(id)
        .slice(from)
        .find(event => event.kind === kind)
    const options = { watch: [this.controller(id)] }
    return until(`the controller of ${id} tells ${kind}`, told, options)
  }

  async untilActive(id: NameNodeId): Promise<void> {
    const ids = async (): Promise<boolean> => (await this.probe.active()).join() === id
    await until(`only ${id} is active`, ids, { watch: this.#watched(id) })
  }

  async untilState(id: NameNodeId, state: string): Promise<void> {
    await until(`${id} is ${state}`, async () => (await this.probe.state(id)) === state, {
      watch: this.#watched(id),
    })
  }

  /**
   * Waits until the cluster is stable, and returns the id of the active NameNode. Stable means that
   * one NameNode is active and the other is standby. In addition, the active NameNode's controller
   * must hold the lock znode and must have finished the activation.
   */
  async untilSettled(): Promise<NameNodeId> {
    return until('one active, one standby', () => this.#settled(), {
      watch: [...this.controllers.values()],
    })
  }

  async #settled(): Promise<NameNodeId | undefined> {
    const states = await Promise.all(IDS.map(id => this.probe.state(id)))
    const active = IDS[states.indexOf('active')]
    if (active === undefined || !states.includes('standby')) return undefined
    const lock = await this.lock.read()
    if (lock === undefined) return undefined
    const holder = decodeActiveNodeInfo(Buffer.from(lock.data, 'hex')).namenodeId
    const kinds = this.events(active).map(({ kind }) => kind)
    const isDone = kinds.lastIndexOf('activationEnded') >= kinds.lastIndexOf('activationStarted')
    return holder === active && isDone ? active : undefined
  }

  /**
   * The ids of the NameNodes against which the fencing script has run so far, the oldest run first.
   */
  get fenced(): readonly string[] {
    const marks = readFileSync(join(this.directory, 'fenced'), 'utf8')
    return marks.split('\n').filter(line => line !== '')
  }

  async snapshot(): Promise<Snapshot> {
    const [states, lock, breadcrumb] = await Promise.all([
      Promise.all(IDS.map(async id => (await this.probe.state(id)) ?? 'down')),
      this.lock.read(),
      this.lock.breadcrumb(),
    ])
    return { states, lock, breadcrumb, fenced: this.fenced }
  }

  /**
   * Runs a `baton` command with this test cluster's configuration. `input` is the command's
   * standard input.
   */
  async baton(args: readonly string[], input = ''): Promise<Ended> {
    return run([...BATON, ...args], { env: { HADOOP_CONF_DIR: this.conf }, input })
  }

  async stop(): Promise<void> {
    await this.#teardown.run()
  }

  #watched(id: NameNodeId): Child[] {
    return [this.nameNodes.get(id), this.controllers.get(id)].filter(child => child !== undefined)
  }

  #logFile(name: string): string {
    return join(this.directory, 'logs', `${name}.log`)
  }

  #child(name: string, command: readonly string[]): Child {
    const env = { HADOOP_CONF_DIR: this.conf }
    return this.#teardown.start({ name, command, logFile: this.#logFile(name), env })
  }

  #writeFiles(options: RigOptions): void {
    writeFileSync(join(this.directory, 'fenced'), '')
    writeFileSync(join(this.directory, 'fence.sh'), FENCE_SCRIPT, { mode: 0o755 })
    const zoo = sampleZooCfg({
      tickTime: '1000',
      dataDir: join(this.directory, 'server'),
      clientPort: String(this.serverPort),
      clientPortAddress: '127.0.0.1',
    })
    writeFileSync(join(this.conf, 'zoo.cfg'), `${zoo}admin.enableServer=false\n`)
    const core = {
      'hadoop.tmp.dir': join(this.directory, 'tmp'),
      'ha.zookeeper.quorum': this.connectString,
      'ha.zookeeper.session-timeout.ms': String(SESSION_TIMEOUT_MS),
      // Give the controller more time to see that a killed NameNode process is gone. On a busy
      // machine, the kernel may need longer than the default limit to end the process.
      'baton.zkfc.process-evidence.limit.ms': '5000',
      ...options.core,
    }
    const fence = `shell(${this.directory}/fence.sh ${this.directory} $target_namenodeid)`
    const journalNode = `127.0.0.1:${this.#journalNode.rpc}`
    const hdfs: Record<string, string> = {
      'dfs.ha.fencing.methods': fence,
      'dfs.journalnode.edits.dir': join(this.directory, 'edits'),
      'dfs.journalnode.rpc-address': journalNode,
      'dfs.journalnode.http-address': `127.0.0.1:${this.#journalNode.http}`,
      'dfs.namenode.shared.edits.dir': `qjournal://${journalNode}/${NAMESERVICE}`,
      'dfs.ha.tail-edits.in-progress': 'true',
      ...options.hdfs,
    }
    for (const id of IDS) {
      const { rpc, http, zkfc } = this.ports[id]
      const suffix = `${NAMESERVICE}.${id}`
      hdfs[`dfs.namenode.rpc-address.${suffix}`] ??= `127.0.0.1:${rpc}`
      hdfs[`dfs.namenode.http-address.${suffix}`] ??= `127.0.0.1:${http}`
      hdfs[`dfs.namenode.name.dir.${suffix}`] ??= `file://${this.directory}/name-${id}`
      hdfs[`dfs.ha.zkfc.port.${suffix}`] ??= String(zkfc)
    }
    writeSite(this.conf, { core, hdfs })
  }
}

/**
 * The fencing script. It records that it ran, kills the NameNode whose pid is in a file, and waits
 * until that process is gone.
 */
const FENCE_SCRIPT = `#!/bin/sh
echo "$2" >> "$1/fenced"
pid=$(cat "$1/pids/$2") || exit 2
kill -9 "$pid" 2>/dev/null
tries=0
while kill -0 "$pid" 2>/dev/null && ! grep -q '^State:.Z' "/proc/$pid/status" 2>/dev/null; do
  tries=$((tries + 1))
  [ "$tries" -lt 250 ] || exit 1
  sleep 0.02
done
exit 0
`

function serviceCommand(unit: string, places: Readonly<Record<string, string>>): string[] {
  const [, , ...args] = unitSetting(unit, 'ExecStart').split(' ') // after `/usr/bin/env baton`
  const placed = args.map(word =>
    Object.entries(places).reduce((text, [from, to]) => text.replace(from, to), word),
  )
  return [...BATON, ...placed]
}

/**
 * Returns the text of the sample `deploy/zoo.cfg`, in which the keys in `values` have new values.
 */
export function sampleZooCfg(values: Readonly<Record<string, string>>): string {
  const lines = readFileSync(join(ROOT, 'deploy/zoo.cfg'), 'utf8').split('\n')
  const replaced = lines.map(line => {
    const key = line.split('=')[0] ?? ''
    return key in values ? `${key}=${values[key]}` : line
  })
  return replaced.join('\n')
}
