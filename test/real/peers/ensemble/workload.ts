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
import type { FinalTree } from '../../../support/linearizability/client-history.ts'
import { Dice } from '../server/differential/random-script.ts'
import { RecordedClient, Recorder, statSeen } from './recorded-client.ts'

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
  readonly recorder = new Recorder()
  readonly clients: readonly RecordedClient[]
  readonly seed: number
  readonly #ensemble: Ensemble
  readonly #loops: readonly Promise<void>[]
  readonly #beganAt = performance.now()
  #running = true
  #value = 0

  private constructor(options: WorkloadOptions) {
    this.seed = options.seed
    this.#ensemble = options.ensemble
    this.clients = Array.from(
      { length: options.clients },
      (_, at) =>
        new RecordedClient({
          name: `client-${at}`,
          recorder: this.recorder,
          connectString: options.connectString?.(at) ?? options.ensemble.connectString,
          sessionTimeoutMs: options.sessionTimeoutMs ?? 10_000,
        }),
    )
    this.#loops = this.clients.map((client, at) => this.#loop(client, new Dice(options.seed + at)))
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

  get expiredSessions(): number {
    return this.clients.reduce((sum, client) => sum + client.expiredCount, 0)
  }

  /**
   * Stops the clients, reads the tree of each of these servers, and fails if any guarantee was
   * violated.
   */
  async judge(servers: readonly EnsembleServer[] = this.#ensemble.servers): Promise<void> {
    this.#running = false
    await Promise.all(this.#loops)
    await Promise.all(this.clients.map(client => client.close()))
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

  async #loop(client: RecordedClient, dice: Dice): Promise<void> {
    await client.create(ROOT, 'root')
    while (this.#running) {
      await this.#step(client, dice)
      await sleep(dice.below(2 * THINK_MS))
    }
  }

  async #step(client: RecordedClient, dice: Dice): Promise<void> {
    const round = Math.floor((performance.now() - this.#beganAt) / PATHS_FOR_MS)
    const path = `${ROOT}/${round}-${dice.below(PATHS_AT_ONCE)}`
    const value = `v${this.#value++}`
    const kind = dice.below(100)
    if (kind < 35) await this.#write(client, path, value)
    else if (kind < 45) await this.#compareAndSet(client, path, value)
    else if (kind < 50) await client.create(`${path}-${client.name}`, value, true)
    else if (kind < 53) await client.delete(path)
    else if (kind < 60) await client.sync(ROOT)
    else if (kind < 80) await client.getData(path, dice.chance(50))
    else if (kind < 90) await client.exists(path, dice.chance(50))
    else await client.getChildren(ROOT, dice.chance(50))
  }

  async #write(client: RecordedClient, path: string, value: string): Promise<void> {
    const answer = await client.set(path, value)
    if (answer.kind !== 'refused' || answer.why !== 'noNode') return
    await client.create(path, `${value}-new`)
  }

  async #compareAndSet(client: RecordedClient, path: string, value: string): Promise<void> {
    const seen = await client.getData(path)
    if (seen.kind === 'ok' && seen.stat) await client.set(path, value, seen.stat.version)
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
      return { server: name, at: this.recorder.now(), znodes: new Map(rows) }
    } finally {
      await zookeeper.close()
    }
  }
}
