import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import type { Address } from '@baton/runtime'
import { freePorts, until } from './child.ts'
import type { Teardown } from './child.ts'
import { EnsembleServer } from './ensemble-server.ts'
import type { JavaOptions, Mode } from './ensemble-server.ts'
import { SERVER_LINES } from './zookeeper.ts'
import type { CoordinationKind } from './zookeeper.ts'

export interface ServerSpec {
  readonly kind: CoordinationKind
  readonly observer?: boolean
}

/**
 * Converts a string such as `bbj` into a list of servers. Each letter is one server: `b` is Baton
 * and `j` is Apache ZooKeeper. A capital letter makes the server an observer.
 */
export function serversOf(word: string, ours: CoordinationKind = 'baton'): readonly ServerSpec[] {
  return [...word].map(letter => ({
    kind: letter.toLowerCase() === 'b' ? ours : 'apache',
    observer: letter !== letter.toLowerCase(),
  }))
}

/** The host and ports at which other servers reach a server, as in a `server.N` line of zoo.cfg. */
export interface PeerAddress {
  readonly host: string
  readonly quorumPort: number
  readonly electionPort: number
}

/**
 * The network in which test servers run: their addresses, and how to run a command on a server's
 * host. Server ids start at 1.
 */
export interface Fabric {
  clientAddress(sid: number): Address
  /** Returns the address that server `viewer` has in its zoo.cfg for server `sid`. */
  peerAddress(viewer: number, sid: number): PeerAddress
  /** Wraps a command so that it runs on the host of server `sid`. */
  command(sid: number, command: readonly string[]): readonly string[]
}

export interface EnsembleOptions {
  readonly directory: string
  readonly servers: readonly ServerSpec[]
  readonly teardown: Teardown
  /** The network in which the servers run. By default all servers run on 127.0.0.1. */
  readonly fabric?: Fabric
  readonly java?: JavaOptions
  /**
   * Additional lines for every server's zoo.cfg. They override the default lines for the same keys.
   */
  readonly extra?: readonly string[]
}

/** An ensemble of 1 to 10 servers, each of which is Apache ZooKeeper or Baton. */
export class Ensemble {
  readonly servers: readonly EnsembleServer[]
  readonly #specs: readonly ServerSpec[]

  private constructor(options: EnsembleOptions, fabric: Fabric) {
    const { servers: specs, java = {}, teardown } = options
    this.#specs = specs
    const oneVoter = specs.filter(spec => spec.observer !== true).length === 1
    this.servers = specs.map((spec, at) => {
      const sid = at + 1
      const directory = join(options.directory, `server-${sid}`)
      mkdirSync(directory, { recursive: true })
      const lines = [
        ...COMMON_LINES,
        ...(oneVoter && specs.length > 1 ? ['standaloneEnabled=false'] : []),
        ...(spec.observer === true ? ['peerType=observer'] : []),
        ...specs.map((other, index) => serverLine(fabric, sid, index + 1, other)),
        ...(options.extra ?? []),
      ]
      const command = (words: readonly string[]): readonly string[] => fabric.command(sid, words)
      const client = fabric.clientAddress(sid)
      const place = { sid, directory, client, lines, command }
      return new EnsembleServer(place, spec.kind, { java, teardown })
    })
  }

  static async create(options: EnsembleOptions): Promise<Ensemble> {
    const { length } = options.servers
    if (length < 1 || length > 10) throw new RangeError(`an ensemble of ${length} servers`)
    return new Ensemble(options, options.fabric ?? (await loopbackFabric(length)))
  }

  /** Creates an ensemble, starts it, and waits until all servers serve. */
  static async start(options: EnsembleOptions): Promise<Ensemble> {
    const ensemble = await Ensemble.create(options)
    for (const server of ensemble.servers) server.start()
    await ensemble.serving()
    return ensemble
  }

  get connectString(): string {
    return this.servers.map(server => server.connectString).join(',')
  }

  get clients(): readonly Address[] {
    return this.servers.map(server => server.client)
  }

  get voters(): readonly EnsembleServer[] {
    return this.servers.filter((_, at) => this.#specs[at]?.observer !== true)
  }

  server(sid: number): EnsembleServer {
    const server = this.servers[sid - 1]
    if (server === undefined) throw new RangeError(`no server ${sid}`)
    return server
  }

  others(sid: number): readonly EnsembleServer[] {
    return this.servers.filter(server => server.sid !== sid)
  }

  /** Waits until `srvr` shows that each of these servers is serving, and returns their modes. */
  async serving(servers: readonly EnsembleServer[] = this.servers): Promise<readonly Mode[]> {
    const modes: Mode[] = []
    for (const server of servers) {
      const what = `server ${server.sid} (${server.kind}) serves`
      const watch = servers.map(each => each.child)
      const mode = await until(what, () => server.mode(), { watch })
      modes.push(mode)
    }
    return modes
  }

  /** Waits until a running server is the leader, and returns that server. */
  async leader(): Promise<EnsembleServer> {
    return until(
      'a leader',
      async () => {
        for (const server of this.voters) {
          if (!server.isRunning) continue
          const mode = await server.mode()
          if (mode === 'leader' || mode === 'standalone') return server
        }
        return undefined
      },
      { watch: this.voters.filter(server => server.isRunning).map(each => each.child) },
    )
  }

  /**
   * Restarts a server as Baton or as Apache ZooKeeper (`kind`) on the same data directory, and
   * waits until all running servers serve clients. If it was the leader, they had an election.
   */
  async replace(sid: number, kind: CoordinationKind): Promise<void> {
    const server = this.server(sid)
    if (server.isRunning) await server.stop()
    server.start(kind)
    await this.serving([server, ...this.others(sid).filter(other => other.isRunning)])
  }

  async stop(): Promise<void> {
    const running = this.servers.filter(server => server.isRunning)
    await Promise.all(running.map(server => server.stop()))
  }

  async kill(): Promise<void> {
    const running = this.servers.filter(server => server.isRunning)
    await Promise.all(running.map(server => server.kill()))
  }
}

const COMMON_LINES: readonly string[] = [
  ...SERVER_LINES,
  'initLimit=10',
  'syncLimit=5',
  'maxClientCnxns=0',
]

function serverLine(fabric: Fabric, viewer: number, sid: number, spec: ServerSpec): string {
  const { host, quorumPort, electionPort } = fabric.peerAddress(viewer, sid)
  const role = spec.observer === true ? 'observer' : 'participant'
  return `server.${sid}=${host}:${quorumPort}:${electionPort}:${role}`
}

/** Puts all servers on 127.0.0.1, each with three free ports. */
export async function loopbackFabric(count: number): Promise<Fabric> {
  const ports = await freePorts(3 * count)
  const port = (sid: number, which: number): number => ports[3 * (sid - 1) + which] ?? 0
  const host = '127.0.0.1'
  return {
    clientAddress: sid => ({ host, port: port(sid, 0) }),
    peerAddress: (_viewer, sid) => ({
      host,
      quorumPort: port(sid, 1),
      electionPort: port(sid, 2),
    }),
    command: (_sid, command) => command,
  }
}
