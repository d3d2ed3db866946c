/** The servers of one test, with the files of `baton server --ensemble`, all in this process. */
import { appendFile } from 'node:fs/promises'
import { ZooKeeper } from '@baton/client'
import { isMajority } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import {
  isKnownKey,
  readZooCfg,
  sessionPassword,
  startServer,
  type RunningServer,
} from '@baton/server'
import { freePorts } from '@baton/runtime/node/free-ports'
import { until } from '@baton/runtime/node/until'
import { writeMissing } from '../../ensemble/ensemble-files.ts'
import { serverMode } from '../../ensemble/server-mode.ts'

const HOST = '127.0.0.1'
/** A test's data need not survive a power failure, and all its clients have one address. */
const CONFIG = { forceSync: 'no', preAllocSize: 1024, maxClientCnxns: 0, standaloneEnabled: true }
/** The keys of zoo.cfg that a test cannot set. */
const OWN_KEYS = /^(clientPort|clientPortAddress|dataDir|dataLogDir|server\.\d+)$/
/** No wait needs to be aborted, because closing ends this process. */
const NEVER = new AbortController().signal

export class TestEnsemble {
  readonly #runtime = createNodeRuntime()
  readonly #directory: string
  /** The zoo.cfg of each server, by its client port. */
  readonly #files = new Map<number, string>()
  readonly #running = new Map<number, RunningServer>()

  constructor(directory: string) {
    this.#directory = directory
  }

  /** Returns the client ports. */
  async start({ count, config }: { count: number; config?: object }): Promise<number[]> {
    for (const key of Object.keys(config ?? {})) {
      if (OWN_KEYS.test(key))
        throw new Error(`${key} is chosen automatically; remove it from config`)
      if (!isKnownKey(key)) throw new Error(`zoo.cfg has no key "${key}"; correct it in config`)
    }
    const members = []
    for (let id = 1; id <= count; id++) {
      const [port = 0, quorumPort = 0, electionPort = 0] = await freePorts(3)
      const directory = `${this.#directory}/server${id}`
      const ports = { clientAddress: { host: HOST, port }, quorumPort, electionPort }
      members.push({ id, observer: false, directory, file: `${directory}/zoo.cfg`, ...ports })
    }
    const lines = Object.entries({ ...CONFIG, ...config }).map(([key, to]) => `${key}=${to}\n`)
    for (const member of members) {
      await writeMissing(this.#runtime.disk, member, members)
      await appendFile(member.file, lines.join(''))
      this.#files.set(member.clientAddress.port, member.file)
    }
    const ports = [...this.#files.keys()]
    await this.restart(ports)
    return ports
  }

  async stop(ports: readonly number[]): Promise<void> {
    await Promise.all(ports.map(port => this.#running.get(port)?.stop()))
    for (const port of ports) this.#running.delete(port)
  }

  async restart(ports: readonly number[]): Promise<void> {
    await this.stop(ports)
    for (const [port, file] of this.#files) {
      if (!ports.includes(port)) continue
      const config = await readZooCfg(this.#runtime.disk, file)
      this.#running.set(port, await startServer({ runtime: this.#runtime, config }))
    }
    if (this.#hasMajority) await this.findLeader()
  }

  /** Waits until all running servers serve, and returns the leader's client port. */
  findLeader(): Promise<number> {
    if (!this.#hasMajority) {
      const counts = `${this.#running.size} of ${this.#files.size}`
      throw new Error(`${counts} servers run, which is no majority; restart a server first`)
    }
    const ports = [...this.#running.keys()]
    const find = async (): Promise<number | undefined> => {
      const modes = await Promise.all(
        ports.map(port => serverMode(this.#runtime, { host: HOST, port })),
      )
      return modes.includes(undefined) ? undefined : ports.find((_, at) => modes[at] !== 'follower')
    }
    return until('the servers serve', find, NEVER)
  }

  /** The session's owner can take it back before it is closed, so this repeats until it is gone. */
  async expireSession(decimalId: string): Promise<void> {
    const id = BigInt(decimalId)
    const name = `session 0x${BigInt.asUintN(64, id).toString(16)}`
    if (id === 0n || !(await this.#takeOverAndClose(id))) {
      throw new Error(`there is no ${name}; give the id of a client that is connected`)
    }
    await until(`${name} has ended`, async () => !(await this.#takeOverAndClose(id)), NEVER)
  }

  /** Returns false if the session does not exist. */
  async #takeOverAndClose(id: bigint): Promise<boolean> {
    const connectString = `${HOST}:${await this.findLeader()}`
    const session = { id, password: sessionPassword(id) }
    const zk = new ZooKeeper({ runtime: this.#runtime, connectString, session })
    const state = await new Promise(resolve => zk.onState(resolve))
    await zk.close()
    return state !== 'expired'
  }

  get #hasMajority(): boolean {
    return isMajority(this.#running.size, this.#files.size)
  }
}
