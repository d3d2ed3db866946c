import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Address } from '@baton/runtime'
import { CLIENT_TLS, storeLines, writeStores } from '../support/certificates.ts'
import { freePorts, Teardown } from '../support/child.ts'
import { Ensemble, loopbackFabric, serversOf } from '../support/ensemble.ts'
import { runLoad } from '../support/load/load.ts'
import type { LoadKind, LoadOptions, LoadResult } from '../support/load/load.ts'
import { PauseClient } from '../support/load/pause-client.ts'
import { temporaryDirectory, withBuild } from '../support/paths.ts'

/** Java runs with 1 GB of heap and the default garbage collector. */
const JAVA_FLAGS: readonly string[] = ['-Xmx1g']
const HOST = '127.0.0.1'
const CLOCK_TICKS_PER_SECOND = 100

export interface RigOptions {
  /** Lines for the zoo.cfg of Baton's servers. */
  readonly batonLines: readonly string[]
  /** Lines for the zoo.cfg of all servers. */
  readonly lines?: readonly string[]
  readonly java?: readonly string[]
  /** The folder of another build of Baton. */
  readonly build?: string | undefined
  /** If this is set, each server also has a TLS port, and these lines are added to its zoo.cfg. */
  readonly secured?: readonly string[]
}

/** An ensemble in a temporary directory, with the loads and faults that the benchmarks need. */
export class EnsembleRig {
  /** One letter for each server: `b` is Baton and `j` is Apache ZooKeeper (see `serversOf`). */
  readonly word: string
  readonly ensemble: Ensemble
  /** The servers' TLS ports, if they have any. */
  readonly secureClients: readonly Address[]
  readonly #teardown: Teardown

  private constructor(
    word: string,
    ensemble: Ensemble,
    secureClients: readonly Address[],
    teardown: Teardown,
  ) {
    this.word = word
    this.ensemble = ensemble
    this.secureClients = secureClients
    this.#teardown = teardown
  }

  /** Creates the ensemble's directories and configuration files, but does not start any server. */
  static async create(word: string, options: RigOptions): Promise<EnsembleRig> {
    const teardown = new Teardown()
    const directory = temporaryDirectory(`bench-ensemble-${word}`)
    teardown.add(directory.remove)
    const { batonLines, lines = [], secured, build } = options
    const tlsLines = secured === undefined ? [] : storeLines('ssl', writeStores(directory.path))
    const ensemble = await Ensemble.create({
      directory: directory.path,
      servers: serversOf(word),
      teardown,
      java: { flags: options.java ?? JAVA_FLAGS, logged: false },
      fabric: {
        ...(await loopbackFabric(word.length)),
        command: (_sid, command) => withBuild(command, build),
      },
      extra: [...lines, ...tlsLines, ...(secured ?? [])],
    })
    const ports = secured === undefined ? [] : await freePorts(word.length)
    for (const [at, server] of ensemble.servers.entries()) {
      const secure = ports[at] === undefined ? [] : securePort(ports[at])
      server.configure([...secure, ...(server.kind === 'baton' ? batonLines : [])])
    }
    const secureClients = ports.map(port => ({ host: HOST, port }))
    return new EnsembleRig(word, ensemble, secureClients, teardown)
  }

  static async start(word: string, options: RigOptions): Promise<EnsembleRig> {
    const rig = await EnsembleRig.create(word, options)
    try {
      for (const server of rig.ensemble.servers) server.start()
      await rig.ensemble.serving()
      return rig
    } catch (error) {
      await rig.stop()
      throw error
    }
  }

  /**
   * Runs the load generator against the ensemble. If the load uses only one connection, that
   * connection is made to a follower. Requests then take the same path with Baton and with Apache
   * ZooKeeper, whichever server is the leader.
   */
  async load(
    kind: LoadKind,
    shape: { connections: number; inFlight: number; forMs: number; warmMs?: number },
  ): Promise<LoadResult> {
    const isAlone = shape.connections === 1
    const servers = isAlone ? await this.serversForOneClient() : this.ensemble.clients
    return runChecked({ servers, kind, ...shape })
  }

  /** Returns the client addresses of the followers, or the address of a standalone server. */
  async serversForOneClient(): Promise<readonly Address[]> {
    const { sid } = await this.ensemble.leader()
    const followers = this.ensemble.others(sid).map(server => server.client)
    return followers.length > 0 ? followers : this.ensemble.clients
  }

  /** Sends many writes and reads, so that the JVM or Node compiles the code that handles them. */
  async warmUp(): Promise<void> {
    const shape = { connections: 9, inFlight: 32 }
    await this.load('write', { ...shape, forMs: 3_000 * this.word.length })
    await this.load('read', { ...shape, forMs: 1_000 * this.word.length })
  }

  /** Runs the load generator against the TLS client ports of the servers. */
  async secureLoad(
    kind: LoadKind,
    shape: { connections: number; inFlight: number; forMs: number; warmMs?: number },
  ): Promise<LoadResult> {
    const servers = this.secureClients
    return runChecked({ servers, kind, tls: CLIENT_TLS, ...shape })
  }

  /** Creates `count` znodes of `valueBytes` each, as fast as the ensemble accepts them. */
  fill(count: number, valueBytes: number, inFlight = 32): Promise<LoadResult> {
    const servers = this.ensemble.servers.filter(s => s.isRunning).map(s => s.client)
    const shape = { connections: 3 * servers.length, inFlight, forMs: 600_000 }
    return runChecked({ servers, kind: 'create', ...shape, operationsMax: count, valueBytes })
  }

  /**
   * Starts clients that keep writing in order to measure pauses of the service. They connect to
   * every server except the server with the id `avoid`. On each server, one client writes
   * continuously, and the other clients wait between their writes.
   */
  async pauseClients(
    name: string,
    avoid: number,
    sessionTimeoutMs: number,
  ): Promise<PauseClient[]> {
    const clients = this.ensemble.others(avoid).flatMap(server =>
      THINK_MS.map(
        (thinkMs, at) =>
          new PauseClient({
            server: server.client,
            path: `/pause-${name}-${server.sid}-${at}`,
            thinkMs,
            sessionTimeoutMs,
          }),
      ),
    )
    await Promise.all(clients.map(client => client.ready()))
    await sleep(500)
    for (const client of clients) client.takeLongestPauseMs()
    return clients
  }

  /** Restarts a server, and waits until the whole ensemble serves again. */
  async restartServer(sid: number): Promise<void> {
    const server = this.ensemble.server(sid)
    if (server.isRunning) await server.kill()
    server.start()
    await this.ensemble.serving()
    await sleep(500)
  }

  /** Returns the resident memory of each server in MB. */
  memoryMb(): readonly number[] {
    return this.ensemble.servers.map(server => server.child.residentBytes() / 1_000_000)
  }

  /** Returns the processor time that each server has used so far, in seconds. */
  cpuSeconds(): readonly number[] {
    return this.ensemble.servers.map(server => cpuSecondsOf(server.child.pid))
  }

  async stop(): Promise<void> {
    await this.#teardown.run()
  }
}

/**
 * How long each client of a server waits between two writes. The first client writes almost
 * continuously, and the others are idle most of the time.
 */
const THINK_MS: readonly number[] = [1, 50, 50, 50, 50]

/** Returns the zoo.cfg lines for a TLS client port. Apache ZooKeeper needs Netty for it. */
function securePort(port: number): readonly string[] {
  return [
    `secureClientPort=${port}`,
    `secureClientPortAddress=${HOST}`,
    'serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory',
  ]
}

/** Runs a load, and rejects if one of its requests fails. */
export async function runChecked(options: LoadOptions): Promise<LoadResult> {
  const result = await runLoad(options)
  if (result.failed > 0) throw new Error(`${result.failed} of ${result.operations} requests failed`)
  return result
}

function cpuSecondsOf(pid: number): number {
  const text = readFileSync(`/proc/${pid}/stat`, 'utf8')
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ')
  return (Number(fields[11]) + Number(fields[12])) / CLOCK_TICKS_PER_SECOND
}
