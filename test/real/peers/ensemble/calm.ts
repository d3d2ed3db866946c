import { expect } from 'vitest'
import type { Ensemble } from '../../../support/ensemble.ts'
import type { EnsembleServer } from '../../../support/ensemble-server.ts'
import { PauseClient } from '../../../support/load/pause-client.ts'

/**
 * Checks that a test does not disturb the healthy servers of an ensemble. Their clients must not
 * lose a connection, a write or a session, and the leader and its epoch must stay the same.
 */
export class Calm {
  readonly #ensemble: Ensemble
  readonly #clients: readonly PauseClient[]
  readonly #leader: string

  private constructor(ensemble: Ensemble, clients: readonly PauseClient[], leader: string) {
    this.#ensemble = ensemble
    this.#clients = clients
    this.#leader = leader
  }

  static async of(
    ensemble: Ensemble,
    servers: readonly EnsembleServer[] = ensemble.servers,
  ): Promise<Calm> {
    calmCount += 1
    const clients = servers.map(({ client, sid }) => {
      const path = `/calm-${calmCount}-${sid}`
      return new PauseClient({ server: client, path, thinkMs: 20 })
    })
    await Promise.all(clients.map(client => client.ready()))
    return new Calm(ensemble, clients, await leaderAndEpoch(ensemble))
  }

  /**
   * Stops the test's clients. Fails if a client lost a connection, a write or its session, or if
   * the leader has changed since this object was created.
   */
  async end(): Promise<void> {
    await Promise.all(this.#clients.map(client => client.stop()))
    expect(await leaderAndEpoch(this.#ensemble)).toBe(this.#leader)
    expect(this.#clients.flatMap(client => client.violations)).toEqual([])
    const reconnects = this.#clients.map(client => client.reconnects)
    expect(reconnects, 'connections lost').toEqual(reconnects.map(() => 0))
  }
}

let calmCount = 0

async function leaderAndEpoch(ensemble: Ensemble): Promise<string> {
  const leader = await ensemble.leader()
  const zxid = /^Zxid: 0x([0-9a-f]+)/m.exec(await leader.word('srvr'))?.[1] ?? ''
  return `server ${leader.sid} in epoch ${Number.parseInt(zxid.slice(0, -8), 16)}`
}
