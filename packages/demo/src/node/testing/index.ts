/** Real servers for the tests of programs. This file defines the exports of `baton-ha/testing`. */
import { checkOptions } from '@baton/client'
import { HostProcess } from './host-process.ts'

export interface TestingOptions {
  /** Further keys of zoo.cfg, such as `{ tickTime: 200 }`. */
  readonly config?: Readonly<Record<string, string | number | boolean>>
}

/** Baton's client, or any client's session id as a number, as hexadecimal text or as 8 bytes. */
export type SessionReference = Client | bigint | string | Uint8Array

interface Client {
  readonly session: { readonly id: bigint } | undefined
  readonly isOver: boolean
  onState(listener: () => void): () => void
}

/** One server of a `TestingCluster`. */
export interface TestingMember {
  readonly port: number
  readonly connectString: string
  /** Stops the server, and keeps its data and its port for `restart`. */
  stop(): Promise<void>
  /** Stops the server if it runs, and starts it. If a majority runs, it waits until that serves. */
  restart(): Promise<void>
}

class Servers {
  readonly connectString: string
  readonly servers: readonly TestingMember[]
  readonly #host: HostProcess

  protected constructor({ host, ports }: Started) {
    this.#host = host
    this.servers = ports.map(port => ({
      port,
      connectString: `127.0.0.1:${port}`,
      stop: async () => void (await host.call('stop', [port])),
      restart: async () => void (await host.call('restart', [port])),
    }))
    this.connectString = this.servers.map(server => server.connectString).join()
  }

  /** Stops all servers, and keeps their data, sessions and ports for `restart`. */
  async stop(): Promise<void> {
    await this.#host.call(
      'stop',
      this.servers.map(({ port }) => port),
    )
  }

  /** Stops the servers that run, starts all, and waits until they serve. */
  async restart(): Promise<void> {
    await this.#host.call(
      'restart',
      this.servers.map(({ port }) => port),
    )
  }

  /** Waits until the running servers have a leader, and returns it. */
  async leader(): Promise<TestingMember> {
    const port = await this.#host.call('findLeader')
    return this.servers.find(server => server.port === port) as TestingMember
  }

  /**
   * Ends a session, so that its ephemeral znodes disappear and its client is told that it has
   * expired. Given Baton's client, the call also waits until that client has been told.
   */
  async expireSession(session: SessionReference): Promise<void> {
    const id = sessionIdOf(session)
    await this.#host.call('expireSession', String(id))
    if (!isClient(session)) return
    while (!session.isOver && session.session?.id === id) {
      let forget = (): void => {}
      await new Promise<void>(resolve => (forget = session.onState(resolve)))
      forget()
    }
  }

  /** Stops the servers and deletes their data. That also happens when this process ends. */
  close(): Promise<void> {
    return this.#host.close()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}

/** One server on a free port of 127.0.0.1 (Curator `TestingServer`). */
export class TestingServer extends Servers {
  static async start(options: TestingOptions = {}): Promise<TestingServer> {
    return new TestingServer(await startServers('TestingServer', 1, options))
  }

  get port(): number {
    return (this.servers[0] as TestingMember).port
  }
}

/** An ensemble on free ports of 127.0.0.1 (Curator `TestingCluster`). */
export class TestingCluster extends Servers {
  static async start(count = 3, options: TestingOptions = {}): Promise<TestingCluster> {
    if (!Number.isInteger(count) || count < 1) {
      throw new RangeError('TestingCluster.start: give the number of servers first, as in start(3)')
    }
    return new TestingCluster(await startServers('TestingCluster', count, options))
  }
}

interface Started {
  readonly host: HostProcess
  readonly ports: readonly number[]
}

async function startServers(
  name: string,
  count: number,
  options: TestingOptions,
): Promise<Started> {
  checkOptions(name, options, { config: true })
  const host = new HostProcess(name)
  try {
    return { host, ports: (await host.call('start', { count, ...options })) as number[] }
  } catch (error) {
    await host.close()
    throw error
  }
}

function isClient(session: SessionReference): session is Client {
  return typeof session === 'object' && session !== null && 'onState' in session
}

function sessionIdOf(session: SessionReference): bigint {
  const id = isClient(session) ? session.session?.id : session
  if (typeof id === 'bigint') return id
  const text = ArrayBuffer.isView(id) ? Buffer.from(id).toString('hex') : id
  const digits = typeof text === 'string' ? /^(?:0x)?([\da-f]{1,16})$/i.exec(text)?.[1] : undefined
  if (digits !== undefined) return BigInt.asIntN(64, BigInt(`0x${digits}`))
  throw new RangeError(
    "expireSession: give Baton's client after its first answered call, or a session id as a bigint, as hexadecimal text or as 8 bytes",
  )
}
