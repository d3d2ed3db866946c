import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { canConnect, freePort, run, until } from './child.ts'
import type { Child, Ended, Teardown } from './child.ts'
import { BATON, temporaryDirectory } from './paths.ts'
import { writeSite } from './site.ts'
import type { SiteKeys } from './site.ts'
import { unitSetting } from './systemd-unit.ts'

/*
 * Runs all of Baton as real processes on loopback, with reference NameNodes in place of Hadoop's.
 * It uses the site files and command lines of deploy/, with other hosts, ports and directories.
 */

export const DAEMONS = ['baton-server', 'baton-journalnode', 'namenode', 'baton-zkfc'] as const
export type Daemon = (typeof DAEMONS)[number]
/** The daemons that must listen before the others start. */
export const SERVICES = DAEMONS.slice(0, 2)

/** The default ports of Hadoop and ZooKeeper. Each host uses free ports in their place. */
export const USUAL_PORTS = [2181, 2888, 3888, 8485, 8480, 8020, 9870, 8019] as const
type UsualPort = (typeof USUAL_PORTS)[number]
const PORT_OF = {
  'baton-server': 2181,
  'baton-journalnode': 8485,
  namenode: 8020,
  'baton-zkfc': 8019,
} as const

export class StandInCluster<Host extends StandInHost = StandInHost> {
  readonly directory: string
  readonly teardown: Teardown
  /** The hosts with a coordination server and a JournalNode. */
  servers: readonly Host[] = []
  /** The hosts with a NameNode and its controller. */
  nameNodes: readonly Host[] = []

  protected constructor(name: string, teardown: Teardown) {
    const { path, remove } = temporaryDirectory(name)
    teardown.add(remove)
    this.directory = path
    this.teardown = teardown
    writeFileSync(join(path, 'fenced'), '')
    writeFileSync(join(path, 'fence.sh'), FENCE_SCRIPT, { mode: 0o755 })
  }

  /** Starts the servers and JournalNodes, and formats the election znode and the journal. */
  protected async format(): Promise<void> {
    await Promise.all(this.servers.flatMap(host => SERVICES.map(daemon => host.start(daemon))))
    const formats = [
      'zkfc -D dfs.ha.namenode.id=nn1 -formatZK',
      'reference-namenode --id nn1 --format',
    ]
    const ended = await Promise.all(formats.map(line => this.nameNodes[0].baton(line)))
    for (const { exitCode, text } of ended) {
      if (exitCode !== 0) throw new Error(`cannot format: ${text}`)
    }
  }

  /** Returns `host:port` of the same service on each of the `servers`. */
  addresses(port: UsualPort): readonly string[] {
    return this.servers.map(host => host.endpoint(port))
  }

  get connectString(): string {
    return this.addresses(2181).join(',')
  }

  /** The ids of the NameNodes against which the fencing script has run, the oldest run first. */
  get fenced(): readonly string[] {
    return readFileSync(join(this.directory, 'fenced'), 'utf8').match(/.+/g) ?? []
  }
}

/** The files and ports for one daemon of each kind. Hosts may share an address and a directory. */
export class StandInHost<Cluster extends StandInCluster = StandInCluster> {
  readonly cluster: Cluster
  readonly namenodeId: string
  readonly address: string
  readonly directory: string
  readonly conf: string
  /** Stands for systemd's directory for state, `%S`. */
  readonly stateDirectory: string
  /** The file from which the fencing script reads the NameNode's process id. */
  readonly pidFile: string
  /** The latest process of each daemon, which may have exited. */
  readonly daemons = new Map<Daemon, Child>()
  readonly ports = {} as Record<UsualPort, number>

  constructor(cluster: Cluster, { namenodeId, address, directory }: Record<string, string>) {
    this.cluster = cluster
    this.namenodeId = namenodeId
    this.address = address
    this.directory = directory
    this.conf = join(directory, 'conf')
    this.stateDirectory = join(directory, 'state', namenodeId)
    this.pidFile = join(cluster.directory, `${namenodeId}.pid`)
    for (const name of ['logs', 'state']) mkdirSync(join(directory, name), { recursive: true })
  }

  async choosePorts(usual: readonly UsualPort[] = USUAL_PORTS): Promise<void> {
    for (const port of usual) this.ports[port] = await freePort()
  }

  endpoint(port: UsualPort): string {
    return `${this.address}:${this.ports[port]}`
  }

  get environment(): Readonly<Record<string, string>> {
    return { HADOOP_CONF_DIR: this.conf }
  }

  /** Returns the command that starts a daemon. Baton's daemons use that of their systemd unit. */
  command(daemon: Daemon): readonly string[] {
    if (daemon === 'namenode') return [...BATON, 'reference-namenode', '--id', this.namenodeId]
    const args = unitSetting(`${daemon}.service`, 'ExecStart')
      .split(' ')
      .slice(2) // after `/usr/bin/env baton`
      .map(word => word.replace('/etc/baton', this.conf).replace('%S', this.stateDirectory))
    return [...BATON, ...args]
  }

  spawn(daemon: Daemon, command = this.command(daemon)): Child {
    const name = `${daemon}-${this.namenodeId}`
    const logFile = join(this.directory, 'logs', `${name}.log`)
    const child = this.cluster.teardown.start({ name, command, logFile, env: this.environment })
    this.daemons.set(daemon, child)
    if (daemon === 'namenode') writeFileSync(this.pidFile, `${child.pid}\n`)
    return child
  }

  /**
   * Starts a daemon, unless it is running or does not belong on this host. Waits until a server or
   * JournalNode listens.
   */
  async start(daemon: Daemon): Promise<void> {
    const isService = SERVICES.includes(daemon)
    if (!isService && !this.cluster.nameNodes.includes(this)) return
    let child = this.daemons.get(daemon)
    if (child === undefined || child.exitCode !== undefined) child = this.spawn(daemon)
    if (!isService) return
    await until(`${child.name} listens`, () => this.listens(daemon), { watch: [child] })
  }

  listens(daemon: Daemon): Promise<boolean> {
    return canConnect(this.address, this.ports[PORT_OF[daemon]])
  }

  running(daemon: Daemon): Child {
    const child = this.daemons.get(daemon)
    if (child === undefined) throw new Error(`${daemon} of ${this.namenodeId} was not started`)
    return child
  }

  /** Runs `baton` with this host's files. If `args` is one string, a shell splits it. */
  baton(args: string | readonly string[], input = ''): Promise<Ended> {
    const command =
      typeof args === 'string'
        ? ['sh', '-c', `exec "$@" ${args}`, 'sh', ...BATON]
        : [...BATON, ...args]
    return run(command, { env: this.environment, input })
  }

  writeSite(keys: SiteKeys): void {
    const { cluster } = this
    writeSite(this.conf, {
      nameNodes: cluster.nameNodes.map(({ namenodeId: id, address, ports, directory }) => ({
        id,
        host: address,
        ports: { rpc: ports[8020], http: ports[9870], zkfc: ports[8019] },
        directory: `${directory}/name-${id}`,
      })),
      journalNodes: cluster.addresses(8485),
      ownJournalNode: {
        host: this.address,
        ports: { rpc: this.ports[8485], http: this.ports[8480] },
        directory: join(this.directory, 'edits'),
      },
      core: {
        'hadoop.tmp.dir': join(this.directory, 'tmp'),
        'ha.zookeeper.quorum': cluster.connectString,
        // Give the controller more time to see that a killed NameNode process is gone. On a busy
        // machine, the kernel may need longer than the default limit to end the process.
        'baton.zkfc.process-evidence.limit.ms': '5000',
        ...keys.core,
      },
      hdfs: {
        'dfs.ha.fencing.methods': `shell(${cluster.directory}/fence.sh ${cluster.directory} $target_namenodeid)`,
        'dfs.ha.tail-edits.in-progress': 'true',
        ...keys.hdfs,
      },
    })
  }
}

/** Records that it ran, kills the NameNode, and waits until that process is gone. */
const FENCE_SCRIPT = `#!/bin/sh
echo "$2" >> "$1/fenced"
[ -e "$1/$2.pid" ] || { echo "that host does not answer" >&2; exit 2; }
pid=$(cat "$1/$2.pid")
kill -9 "$pid" 2>/dev/null
tries=0
while kill -0 "$pid" 2>/dev/null && ! grep -q '^State:.Z' "/proc/$pid/status" 2>/dev/null; do
  tries=$((tries + 1))
  [ "$tries" -lt 250 ] || exit 1
  sleep 0.02
done
exit 0
`
