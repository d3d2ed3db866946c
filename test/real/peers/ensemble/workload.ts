/*
 * Clients that concurrently read and write a few znodes. They switch to new znodes every few
 * seconds. That keeps the history of each znode short, so that its linearizability can be checked
 * quickly.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { ZooKeeper } from '@baton/client'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect } from 'vitest'
import { until } from '../../../support/child.ts'
import type { Ensemble } from '../../../support/ensemble.ts'
import type { EnsembleServer } from '../../../support/ensemble-server.ts'
import { checkHistory } from '../../../support/linearizability/check-history.ts'
import { callsOf, isWrite } from '../../../support/linearizability/client-history.ts'
import type { Answer, FinalTree, Request } from '../../../support/linearizability/client-history.ts'
import {
  RecordedClient,
  Recorder,
  statSeen,
} from '../../../support/linearizability/recorded-client.ts'
import { Dice } from '../server/differential/random-script.ts'

export const ROOT = '/history'
const PATHS_AT_ONCE = 4
const PATHS_FOR_MS = 2_000
const THINK_MS = 15
const KINDS = ['close', 'create', 'delete', 'exists', 'getChildren', 'getData', 'set', 'sync']

export interface WorkloadOptions {
  readonly ensemble: Ensemble
  readonly clients: number
  readonly seed: number
  readonly sessionTimeoutMs?: number
  /** Returns a client's connect string. By default each client knows all servers. */
  readonly connectString?: (client: number) => string
}

export class Workload {
  readonly recorder = new Recorder(() => performance.now())
  readonly seed: number
  expiredSessions = 0
  readonly #options: WorkloadOptions
  readonly #clients: RecordedClient[]
  readonly #loops: readonly Promise<void>[]
  readonly #beganAt = performance.now()
  #running = true
  #closing = false
  #value = 0

  private constructor(options: WorkloadOptions) {
    this.seed = options.seed
    this.#options = options
    this.#clients = Array.from({ length: options.clients }, (_, at) => this.#open(at))
    this.#loops = this.#clients.map((_, at) => this.#loop(at, new Dice(options.seed + at)))
  }

  static async start(options: WorkloadOptions): Promise<Workload> {
    const workload = new Workload(options)
    await workload.progress(20)
    return workload
  }

  /** Waits until `count` more writes have been acknowledged. */
  async progress(count: number): Promise<void> {
    const before = this.#acknowledgedWrites()
    const enough = (): boolean => this.#acknowledgedWrites() >= before + count
    await until(`${count} more acknowledged writes (seed ${this.seed})`, enough)
  }

  /**
   * Stops the clients, reads the tree of each of these servers, and fails if any guarantee was
   * violated.
   */
  async judge(servers: readonly EnsembleServer[] = this.#options.ensemble.servers): Promise<void> {
    this.#running = false
    await Promise.all(this.#loops)
    this.#closing = true
    await Promise.all(this.#clients.map(client => client.close()))
    const finals: FinalTree[] = []
    for (const server of servers) finals.push(await this.#finalTree(server))
    const kinds = new Set(callsOf(this.recorder.history).map(call => call.request.kind))
    expect([...kinds].sort(), 'kinds of requests made').toEqual(KINDS)
    const judgement = checkHistory(this.recorder.history, finals)
    expect(judgement.problems.slice(0, 3), `seed ${this.seed}`).toEqual([])
    expect(judgement.unknown, `seed ${this.seed}: not judged`).toEqual([])
    expect(judgement.znodeCount).toBeGreaterThan(0)
  }

  #acknowledgedWrites(): number {
    return callsOf(this.recorder.history).filter(
      call => isWrite(call.request) && call.answer.kind === 'ok',
    ).length
  }

  /** Opens a session for the client with the index `at`, and the next one when that has expired. */
  #open(at: number): RecordedClient {
    const { connectString, ensemble, sessionTimeoutMs = 10_000 } = this.#options
    const client = new RecordedClient({
      client: `client-${at}`,
      recorder: this.recorder,
      runtime: createNodeRuntime(),
      connectString: connectString?.(at) ?? ensemble.connectString,
      sessionTimeoutMs,
    })
    client.zk.onState(state => {
      if (state !== 'expired' || this.#closing) return
      this.expiredSessions += 1
      this.#clients[at] = this.#open(at)
    })
    return client
  }

  #call(at: number, request: Request): Promise<Answer> {
    return new Promise(resolve => this.#clients[at].call(request, resolve))
  }

  async #loop(at: number, dice: Dice): Promise<void> {
    await this.#call(at, { kind: 'create', path: ROOT, value: 'root', ephemeral: false })
    while (this.#running) {
      await this.#step(at, dice)
      await sleep(dice.below(2 * THINK_MS))
    }
  }

  #step(at: number, dice: Dice): Promise<unknown> {
    const round = Math.floor((performance.now() - this.#beganAt) / PATHS_FOR_MS)
    const path = `${ROOT}/${round}-${dice.below(PATHS_AT_ONCE)}`
    const ownPath = `${path}-client-${at}`
    const value = `v${this.#value++}`
    const roll = dice.below(100)
    if (roll < 35) return this.#write(at, path, value)
    if (roll < 45) return this.#compareAndSet(at, path, value)
    if (roll < 50) return this.#call(at, { kind: 'create', path: ownPath, value, ephemeral: true })
    if (roll < 53) return this.#call(at, { kind: 'delete', path, version: -1 })
    if (roll < 60) return this.#call(at, { kind: 'sync', path: ROOT })
    const watch = dice.chance(50)
    if (roll < 80) return this.#call(at, { kind: 'getData', path, watch })
    if (roll < 90) return this.#call(at, { kind: 'exists', path, watch })
    return this.#call(at, { kind: 'getChildren', path: ROOT, watch })
  }

  async #write(at: number, path: string, value: string): Promise<void> {
    const answer = await this.#call(at, { kind: 'set', path, value, version: -1 })
    if (answer.kind !== 'refused' || answer.why !== 'noNode') return
    await this.#call(at, { kind: 'create', path, value: `${value}-new`, ephemeral: false })
  }

  async #compareAndSet(at: number, path: string, value: string): Promise<void> {
    const seen = await this.#call(at, { kind: 'getData', path, watch: false })
    if (seen.kind !== 'ok' || !seen.stat) return
    await this.#call(at, { kind: 'set', path, value, version: seen.stat.version })
  }

  async #finalTree(server: EnsembleServer): Promise<FinalTree> {
    const zookeeper = new ZooKeeper({
      runtime: createNodeRuntime(),
      connectString: server.connectString,
      sessionTimeoutMs: 10_000,
    })
    try {
      await zookeeper.sync(ROOT)
      const { children } = await zookeeper.getChildren(ROOT)
      const paths = [ROOT, ...children.map(name => `${ROOT}/${name}`)]
      const rows = await Promise.all(
        paths.map(async path => {
          const { data, stat } = await zookeeper.getData(path)
          const value = Buffer.from(data ?? []).toString()
          return [path, { value, stat: statSeen(stat) }] as const
        }),
      )
      const name = `server ${server.sid} (${server.kind})`
      return { server: name, at: this.recorder.moment(), znodes: new Map(rows) }
    } finally {
      await zookeeper.close()
    }
  }
}
